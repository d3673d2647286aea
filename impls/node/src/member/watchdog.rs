//! The thread that detects a slow engine step or disk write, and serves the sockets in a slow step.
//!
//! The engine's thread serves the sockets itself between steps, which saves a thread switch for
//! each message. Without the watchdog, a member in a long step would therefore look dead.

use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;

use crate::activity::Activity;
use crate::network::{Hub, Stall};

/// The time between two checks for a stall, and the duration of an engine step from which the
/// watchdog serves the sockets.
const PERIOD: Duration = Duration::from_millis(100);
/// The time for which the watchdog serves the sockets, before it checks again.
const TURN: Duration = Duration::from_millis(10);
/// The duration from which a step or a disk write counts as a stall.
const STALL: Duration = Duration::from_secs(1);
/// The number of election timeouts after which the watchdog warns that an engine step is stuck. It
/// waits at least `STALL`.
const STUCK: u32 = 10;

/// The last value read from an `Activity` counter. If the value is odd (work is running), the
/// `Instant` is the time at which the watchdog first saw it.
struct Sample(u64, Instant);

impl Sample {
    fn new() -> Self {
        Self(0, Instant::now())
    }

    /// Returns a lower bound on how long `activity` has been running, or about zero if it is idle.
    fn age(&mut self, activity: &Activity) -> Duration {
        let count = activity.count();
        if count != self.0 || count.is_multiple_of(2) {
            *self = Self(count, Instant::now());
        }
        self.1.elapsed()
    }
}

/// Watches a member until the sender of `stop` is dropped.
pub(crate) fn watch(runtime: &Runtime, hub: &Hub, stop: &Receiver<()>) {
    let [mut step, mut query, mut write] = [(); 3].map(|()| Sample::new());
    let (activities, mut pause) = (&hub.activities, PERIOD);
    while stop.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
        let step = step.age(&activities.step);
        let stall = match (query.age(&activities.query), write.age(&activities.write)) {
            (query, _) if step >= STALL && query >= PERIOD => Some(Stall::Query),
            _ if step >= STALL => Some(Stall::Step),
            (_, write) => (write >= STALL).then_some(Stall::Disk),
        };
        activities.set_stall(stall);
        if stall == Some(Stall::Disk) {
            hub.warn(format!(
                "a write to the disk has taken more than {STALL:?}: check the disk, or stop this \
                 member so that the others continue without it"
            ));
        } else if step >= STALL.max(STUCK * hub.election_timeout()) {
            hub.warn(
                "a call into the state machine appears to be stuck: check it for an infinite loop \
                 or a blocking call"
                    .into(),
            );
        }
        pause = if step >= PERIOD { Duration::ZERO } else { PERIOD };
        if pause.is_zero() {
            runtime.block_on(async { tokio::time::sleep(TURN).await });
        }
    }
}
