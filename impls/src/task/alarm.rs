//! Timers as channels.

use std::ops::Deref;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use crate::channel::{Receiver, Sender, bounded};
use crate::scheduler::{Executor, Timer};

/// It has no workers, so its timer thread fires each alarm itself.
static ALARMS: LazyLock<Executor> = LazyLock::new(|| Executor::new(0));
const NEVER_SHUT_DOWN: &str = "a static executor is never shut down";

/// A channel on which a timer sends, from [`after`] or [`every`]. It dereferences to its
/// [`Receiver`], so a task or a thread can receive from it, also in a select.
///
/// Its clones share the timer and the channel. Dropping the last one stops the timer, and closes
/// the channel.
#[derive(Clone, Debug)]
#[must_use = "the timer stops when this is dropped"]
pub struct Alarm(Arc<Running>);

#[derive(Debug)]
struct Running {
    receiver: Receiver<()>,
    /// Keeps the channel open after the timer has ended. A closed channel would always be ready.
    _sender: Sender<()>,
    /// `None` if the value was due at once.
    timer: Option<Timer<()>>,
}

impl Alarm {
    /// Creates the channel, and lets `start` schedule a timer that sends on it, if one is needed.
    fn new(start: impl FnOnce(Sender<()>) -> Option<Timer<()>>) -> Self {
        let (sender, receiver) = bounded(1);
        let timer = start(sender.clone());
        Self(Arc::new(Running { receiver, _sender: sender, timer }))
    }
}

impl Deref for Alarm {
    type Target = Receiver<()>;

    fn deref(&self) -> &Receiver<()> {
        &self.0.receiver
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.timer.as_ref().map(Timer::cancel);
    }
}

/// Returns a channel that delivers one value after `delay`, and then stays silent, as Go's
/// `time.After` does. Create it before a loop to limit the whole loop, or inside to limit a round.
/// With a zero delay, the value is there at once.
///
/// # Panics
/// Panics if the timer thread cannot be spawned.
pub fn after(delay: Duration) -> Alarm {
    Alarm::new(|sender| {
        let fire = move || _ = sender.try_send(());
        if delay.is_zero() {
            fire();
            return None;
        }
        Some(ALARMS.spawn_after(delay, fire).expect(NEVER_SHUT_DOWN))
    })
}

/// Returns a channel that delivers a value at each multiple of `period` from now, as Go's
/// `time.Ticker` does. It buffers one value, so a slow receiver misses the others. A period below
/// one millisecond counts as one.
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
pub fn every(period: Duration) -> Alarm {
    Alarm::new(|sender| {
        let fire = move || _ = sender.try_send(());
        Some(ALARMS.spawn_every(period, fire).expect(NEVER_SHUT_DOWN))
    })
}

/// Returns a future that is ready once `delay` has passed since this call. Dropping it stops its
/// timer.
///
/// # Panics
/// Panics if the timer thread cannot be spawned.
pub fn sleep(delay: Duration) -> impl Future<Output = ()> + Send {
    let alarm = after(delay);
    async move { _ = alarm.recv_async().await }
}
