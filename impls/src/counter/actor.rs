//! A counter that an actor thread owns.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::thread::{self, ThreadId};

use crate::channel::{Sender, bounded};
use crate::sync::discard;

/// An update to an [`ActorCounter`]: a function that maps the current count to the new one, or to
/// `None` to refuse the update.
pub type Update = Box<dyn FnOnce(u64) -> Option<u64> + Send>;

/// A request to the actor thread.
struct Request {
    update: Update,
    reply: Sender<Result<u64, u64>>,
}

/// A counter that a dedicated thread owns. Other threads send it updates as messages. It replies
/// with the new value, or with the unchanged value if the update was refused.
///
/// The counter is linearizable, because the actor serves one request at a time. An update that
/// panics is refused, and the actor keeps running. The actor exits once the counter and all its
/// handles are dropped.
///
/// Source: the usual way to count with channels in Go, without shared memory. Each call takes two
/// messages, and each message may have to wake a thread. So a call takes microseconds, where
/// [`AtomicCounter`](super::AtomicCounter) takes nanoseconds. The design pays off when an update is
/// more complex than an addition.
///
/// ```
/// let counter = bisim::counter::ActorCounter::start();
/// let handle = counter.handle();
/// assert_eq!(handle.add(2), Ok(Ok(2)));
/// assert_eq!(handle.update(|value| value.checked_sub(3)), Ok(Err(2)));
/// assert_eq!(counter.stop(), 2);
/// ```
#[derive(Debug)]
pub struct ActorCounter {
    handle: Handle,
    owner: thread::JoinHandle<u64>,
}

/// A cloneable handle for reading and updating an [`ActorCounter`] from any thread.
#[derive(Clone)]
pub struct Handle {
    requests: Sender<Request>,
    owner: ThreadId,
}

/// The error returned when the actor thread has exited because of [`ActorCounter::stop`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stopped;

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the owner of the count has ended")
    }
}

impl std::error::Error for Stopped {}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").finish_non_exhaustive()
    }
}

// Only the actor thread accesses the count, and it catches the panic of each update.
impl UnwindSafe for ActorCounter {}
impl RefUnwindSafe for ActorCounter {}

impl ActorCounter {
    /// The capacity of the request channel. Callers block while it is full.
    const WAITING: usize = 64;

    /// Creates a counter at 0, and spawns its actor thread.
    ///
    /// # Panics
    /// Panics if the operating system cannot spawn a thread.
    pub fn start() -> Self {
        let (requests, asked) = bounded::<Request>(Self::WAITING);
        let owner = thread::spawn(move || {
            let mut value = 0;
            while let Ok(Request { update, reply }) = asked.recv() {
                let updated = std::panic::AssertUnwindSafe(|| update(value));
                let answer = match std::panic::catch_unwind(updated) {
                    Ok(Some(new)) => {
                        value = new;
                        Ok(new)
                    }
                    Ok(None) => Err(value),
                    Err(payload) => {
                        discard(payload);
                        Err(value)
                    }
                };
                // The client may be gone. Its update still counts.
                let _ = reply.send(answer);
            }
            value
        });
        Self { handle: Handle { requests, owner: owner.thread().id() }, owner }
    }

    /// Returns a new handle to the counter.
    pub fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Stops the actor after it has served all earlier requests, and returns the final count.
    /// Remaining handles do not keep the actor alive.
    ///
    /// # Panics
    /// Panics if called from an update of this counter, because the actor would wait for itself.
    /// That update is refused, and the actor exits when the last handle is dropped.
    pub fn stop(self) -> u64 {
        self.handle.is_not_the_owner("stops");
        self.handle.requests.close();
        self.owner.join().expect("the owner catches every panic")
    }
}

impl Handle {
    fn is_not_the_owner(&self, does: &str) {
        assert!(crate::sync::thread_id() != self.owner, "an update {does} its own owner");
    }

    /// Runs `update` on the actor thread, and waits for the result.
    ///
    /// The inner result is `Ok` with the new count, or `Err` with the unchanged count if `update`
    /// returned `None` or panicked.
    ///
    /// # Errors
    /// Returns [`Stopped`] if the actor has exited.
    ///
    /// # Panics
    /// Panics if called from an update of this counter, because the actor would wait for itself.
    /// That update is refused.
    ///
    /// # Examples
    /// ```
    /// use bisim::counter::{ActorCounter, Stopped};
    ///
    /// let counter = ActorCounter::start();
    /// let handle = counter.handle();
    /// let claim = |count| (count == 0).then_some(7);
    /// assert_eq!(handle.update(claim), Ok(Ok(7)));
    /// assert_eq!(handle.update(claim), Ok(Err(7)));
    /// counter.stop();
    /// assert_eq!(handle.update(claim), Err(Stopped));
    /// ```
    pub fn update(
        &self,
        update: impl FnOnce(u64) -> Option<u64> + Send + 'static,
    ) -> Result<Result<u64, u64>, Stopped> {
        self.is_not_the_owner("asks");
        let (reply, answer) = bounded(1);
        self.requests.send(Request { update: Box::new(update), reply }).map_err(|_| Stopped)?;
        answer.recv().map_err(|_| Stopped)
    }

    /// Adds `summand`. The inner result is `Ok` with the new count, or `Err` with the unchanged
    /// count if the sum would exceed 2⁶⁴ - 1.
    ///
    /// # Errors
    /// Returns [`Stopped`] if the actor has exited.
    pub fn add(&self, summand: u64) -> Result<Result<u64, u64>, Stopped> {
        self.update(move |value| value.checked_add(summand))
    }

    /// Returns the current count.
    ///
    /// # Errors
    /// Returns [`Stopped`] if the actor has exited.
    pub fn get(&self) -> Result<u64, Stopped> {
        // The identity update returns the current count in either variant.
        self.update(Some).map(|answer| answer.unwrap_or_else(|value| value))
    }
}
