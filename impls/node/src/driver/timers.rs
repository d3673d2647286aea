//! A member's timers. A stall of the member postpones its election and lease timeouts, so that it
//! does not mistake its own stall for its peers' silence.

use std::collections::BTreeMap;
use std::time::Duration;

use bisim::consensus::Timeout;
use bisim::service::Timer;

#[derive(Clone)]
pub(super) struct Timers {
    tick: Duration,
    rng: fastrand::Rng,
    /// The deadline of each armed timer, or `None` until the next [`start`](Self::start) sets it.
    times: BTreeMap<Timer, Option<Duration>>,
}

impl Timers {
    pub(super) fn new(tick: Duration, seed: u64) -> Self {
        Self { tick, rng: fastrand::Rng::with_seed(seed), times: BTreeMap::new() }
    }

    pub(super) fn arm(&mut self, timer: Timer) {
        self.times.insert(timer, None);
    }

    pub(super) fn cancel(&mut self, timer: Timer) {
        self.times.remove(&timer);
    }

    /// Picks a random deadline for each timer that was armed since the last call.
    pub(super) fn start(&mut self, now: Duration) {
        for (timer, time) in &mut self.times {
            time.get_or_insert_with(|| {
                let (least, most) = timer.ticks().into_inner();
                now + self.tick * self.rng.u32(least * 1000..=most * 1000) / 1000
            });
        }
    }

    pub(super) fn first(&self) -> Option<Duration> {
        self.times.values().flatten().copied().min()
    }

    /// Removes and returns the earliest timer, if it is due.
    pub(super) fn pop(&mut self, now: Duration) -> Option<Timer> {
        let first = self.first().filter(|first| *first <= now)?;
        self.times.extract_if(.., |_, time| *time == Some(first)).next().map(|(timer, _)| timer)
    }

    /// Compensates for a stall of this member. If the earliest timer is at least a tick late,
    /// postpones the election and lease timeouts by the lateness beyond that tick. They then fire
    /// no sooner than a tick from `now`, so that the member can first read its waiting messages.
    pub(super) fn discount_stall(&mut self, now: Duration) {
        let Some(stall) = self.first().and_then(|first| now.checked_sub(first + self.tick)) else {
            return;
        };
        for timeout in [Timeout::Election, Timeout::Lease] {
            if let Some(Some(time)) = self.times.get_mut(&Timer::Core(timeout)) {
                *time = (*time + stall).max(now + self.tick);
            }
        }
    }
}
