//! `sleep`, `after` and `every`, and the thread that serves them.

use std::future::poll_fn;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, OnceLock, Weak};
use std::task::{Poll, Waker, ready};
use std::time::{Duration, Instant};

use super::hooks::HAS_STARTED_WORK;
use super::timer_queue::{Clock, TimerQueue, tick_at};
use crate::channel::{self, Receiver, WeakSender};
use crate::lock::{Condvar, Mutex, MutexGuard};
use crate::scheduler::TimerKey;
use crate::sync::budget::Admission;
use crate::sync::{Thread, discard, usual_stack};

/// Returns a future that is ready once `delay` has passed since this call. Dropping it stops its
/// timer.
///
/// # Panics
/// Panics if the timer thread cannot be spawned.
pub fn sleep(delay: Duration) -> impl Future<Output = ()> + Send {
    let deadline = clock().now().saturating_add(delay);
    let mut admission = Admission::default();
    let mut pending: Option<(Timer, Waker)> = None;
    poll_fn(move |context| {
        let waker = context.waker();
        ready!(admission.poll(waker));
        if TIMERS.has_reached(deadline) || clock().now() >= deadline {
            if let Some((timer, _)) = pending.take() {
                // The timer has expired or is about to, so a cancel would only take the lock.
                mem::forget(timer);
            }
            return Poll::Ready(());
        }
        if pending.as_ref().is_none_or(|(_, earlier)| !earlier.will_wake(waker)) {
            pending = Some((Timer::start(deadline, Action::Wake(waker.clone())), waker.clone()));
        }
        Poll::Pending
    })
}

/// Returns a channel that delivers one value after `delay`, and then stays silent, as Go's
/// `time.After` does. Create it before a loop to limit the whole loop, or inside to limit a round.
/// With a zero delay, the value is there at once.
///
/// Dropping the last receiver stops the timer. So does a close, after which a receive is always
/// ready. Only one receiver gets the value, so close a channel of your own to stop several tasks.
///
/// # Panics
/// Panics if the timer thread cannot be spawned.
#[must_use = "the timer stops when its receiver is dropped"]
pub fn after(delay: Duration) -> Receiver<()> {
    channel::with_timer(|sender| {
        if delay.is_zero() {
            send(&sender);
            return None;
        }
        Some(Timer::start(clock().now().saturating_add(delay), Action::Send(sender)))
    })
}

/// Returns a channel that delivers a value at each multiple of `period` from now, as Go's
/// `time.Ticker` does. It buffers one value, so a slow receiver misses the others. A period below
/// one millisecond counts as one.
///
/// Dropping the last receiver stops the timer. So does a close, after which a receive is always
/// ready.
///
/// ```
/// use bisim::task::{block_on, every};
///
/// let ticks = every(std::time::Duration::from_millis(1));
/// block_on(async {
///     for _ in 0..3 {
///         ticks.recv_async().await.unwrap();
///     }
/// });
/// ```
///
/// # Panics
/// Panics if the timer thread cannot be spawned.
#[must_use = "the timer stops when its receiver is dropped"]
pub fn every(period: Duration) -> Receiver<()> {
    let (start, period) = (clock().now(), period.max(Duration::from_millis(1)));
    channel::with_timer(|sender| {
        let ticker = Arc::new(Ticker { sender, start, period, timer: Mutex::new(None) });
        ticker.schedule(start);
        ticker
    })
}

/// The state of [`every`]. Its channel owns it.
struct Ticker {
    sender: WeakSender<()>,
    start: Duration,
    period: Duration,
    /// The timer of the next tick.
    timer: Mutex<Option<Timer>>,
}

impl Ticker {
    /// Starts the timer of the next tick, at the time `now`.
    fn schedule(self: &Arc<Self>, now: Duration) {
        let deadline = next_deadline(self.start, self.period, now);
        // Lock first: the new timer may expire at once, and its successor must be stored after it.
        let mut timer = self.timer.lock();
        *timer = Some(Timer::start(deadline, Action::Tick(Arc::downgrade(self))));
    }
}

/// Returns the first multiple of `period` after `start` whose timer has not expired at `now`.
pub(super) fn next_deadline(start: Duration, period: Duration, now: Duration) -> Duration {
    // Timers expire at whole milliseconds, so a deadline in the current one has not been missed.
    let elapsed = Duration::from_millis(tick_at(now)).saturating_sub(start);
    let into_period = Duration::from_nanos_u128(elapsed.as_nanos() % period.as_nanos());
    (start + elapsed - into_period).saturating_add(period)
}

/// Sends on a timer's channel, unless that is full or closed.
fn send(sender: &WeakSender<()>) {
    if let Some(sender) = sender.upgrade() {
        _ = sender.try_send(());
    }
}

/// The timers of the process.
static TIMERS: TimerQueue<Action> = TimerQueue::new();

/// An RAII guard that cancels its timer.
struct Timer(TimerKey);

impl Timer {
    /// Lets the timer thread run `action` once the [`clock`] has reached `deadline`.
    fn start(deadline: Duration, action: Action) -> Self {
        HAS_STARTED_WORK.set(true);
        Self(TIMERS.insert(deadline, action))
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        TIMERS.cancel(self.0);
    }
}

/// The work of an expired timer.
enum Action {
    Wake(Waker),
    Send(WeakSender<()>),
    Tick(Weak<Ticker>),
}

impl Action {
    fn run(self) {
        match self {
            Self::Wake(waker) => waker.wake(),
            Self::Send(sender) => send(&sender),
            Self::Tick(ticker) => {
                let Some(ticker) = ticker.upgrade() else { return };
                // The send comes last, because it runs a waker, which may panic.
                ticker.schedule(clock().now());
                send(&ticker.sender);
            }
        }
    }
}

/// Returns the clock of all timers. The first call starts the timer thread.
fn clock() -> &'static impl Clock {
    static START: OnceLock<Instant> = OnceLock::new();
    START.get_or_init(|| {
        let thread = Thread::start("bisim-timers".to_owned(), usual_stack(), run_timers);
        thread.unwrap_or_else(|error| panic!("cannot spawn the timer thread: {error}"));
        Instant::now()
    })
}

/// Runs the action of each timer that expires, for ever.
fn run_timers() {
    let mut expired = Vec::new();
    loop {
        TIMERS.wait_for_expired(clock(), &mut expired);
        for action in expired.drain(..) {
            // A waker's panic must not stop the other timers.
            discard(catch_unwind(AssertUnwindSafe(|| action.run())));
        }
    }
}

impl Clock for Instant {
    fn now(&self) -> Duration {
        self.elapsed()
    }

    fn wait_until<T>(&self, condvar: &Condvar, guard: &mut MutexGuard<'_, T>, deadline: Duration) {
        condvar.wait_for(guard, deadline.saturating_sub(self.elapsed()));
    }
}
