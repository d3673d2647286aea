//! An unbounded channel. The receiver of loom's own never notices that the senders are gone.

use std::collections::VecDeque;
use std::sync::mpsc::{RecvError, SendError};
use std::sync::{Arc, PoisonError};

use super::blocking::{Condvar, Mutex, MutexGuard};

struct Shared<T> {
    /// The values, oldest first, and whether one side of the channel is gone.
    state: Mutex<(VecDeque<T>, bool)>,
    changed: Condvar,
}

/// One side of a channel. Dropping it disconnects the channel.
struct Side<T>(Arc<Shared<T>>);

impl<T> Side<T> {
    fn lock(&self) -> MutexGuard<'_, (VecDeque<T>, bool)> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Drop for Side<T> {
    fn drop(&mut self) {
        self.lock().1 = true;
        self.0.changed.notify_all();
    }
}

/// The stand-in for `channel`.
pub fn channel<T>() -> (Sender<T>, Receiver<T>) {
    let shared = Arc::new(Shared { state: Mutex::default(), changed: Condvar::new() });
    (Sender(Arc::new(Side(Arc::clone(&shared)))), Receiver(Side(shared)))
}

/// The stand-in for `Sender`.
pub struct Sender<T>(Arc<Side<T>>);

impl<T> Sender<T> {
    /// The stand-in for `send`.
    pub fn send(&self, value: T) -> Result<(), SendError<T>> {
        match &mut *self.0.lock() {
            (_, true) => return Err(SendError(value)),
            (values, false) => values.push_back(value),
        }
        self.0.0.changed.notify_one();
        Ok(())
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

/// The stand-in for `Receiver`.
pub struct Receiver<T>(Side<T>);

impl<T> Receiver<T> {
    /// The stand-in for `recv`.
    pub fn recv(&self) -> Result<T, RecvError> {
        let must_wait =
            |(values, is_gone): &mut (VecDeque<T>, bool)| values.is_empty() && !*is_gone;
        let state = self.0.0.changed.wait_while(self.0.lock(), must_wait);
        state.unwrap_or_else(PoisonError::into_inner).0.pop_front().ok_or(RecvError)
    }
}
