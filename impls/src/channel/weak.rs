//! A sender that does not keep its channel open.

use std::fmt;
use std::sync::{Arc, Weak};

use super::Sender;
use super::shared::Shared;

/// A sender that does not keep its channel open; [`Sender::downgrade`] makes it.
///
/// A thread that receives may want to send to itself. If it kept a [`Sender`] for that, the channel
/// would never close, and the thread would never end. With a weak one it ends when all others have
/// dropped their senders. Here a job that fails goes back to the end of the queue:
///
/// ```
/// use bisim::channel::{Sender, bounded, unbounded};
///
/// let (jobs, queue) = unbounded::<(u32, Sender<&str>)>();
/// let again = jobs.downgrade();
/// let worker = std::thread::spawn(move || {
///     for (attempt, reply) in queue {
///         if attempt == 3 {
///             let _ = reply.send("done at the third attempt");
///         } else if let Some(again) = again.upgrade() {
///             again.send((attempt + 1, reply)).expect("this thread receives");
///         }
///     }
/// });
/// let (reply, answer) = bounded(1);
/// jobs.send((1, reply)).unwrap();
/// assert_eq!(answer.recv(), Ok("done at the third attempt"));
/// drop(jobs);
/// worker.join().unwrap();
/// ```
///
/// A thread that must finish such jobs even when nobody else sends keeps the upgraded sender until
/// it has none. Into a bounded channel it should use [`Sender::try_send`]: nobody else makes room.
pub struct WeakSender<T> {
    shared: Weak<Shared<T>>,
}

impl<T> WeakSender<T> {
    pub(super) fn new(shared: &Arc<Shared<T>>) -> Self {
        Self { shared: Arc::downgrade(shared) }
    }

    /// A sender; `None` if all senders have been dropped. It keeps the channel open as any other
    /// does, so drop it soon.
    pub fn upgrade(&self) -> Option<Sender<T>> {
        let shared = self.shared.upgrade()?;
        let mut state = shared.lock();
        if state.senders.handles == 0 {
            return None;
        }
        state.senders.handles += 1;
        drop(state);
        Some(Sender { shared })
    }
}

impl<T> Clone for WeakSender<T> {
    fn clone(&self) -> Self {
        Self { shared: Weak::clone(&self.shared) }
    }
}

impl<T> fmt::Debug for WeakSender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WeakSender { .. }")
    }
}
