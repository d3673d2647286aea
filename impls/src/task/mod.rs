//! Running a future on a thread, and timers for tasks on any runtime.
//!
//! A task can await [a channel](crate::channel#tasks), a [`select!`](crate::select), a
//! [`WaitGroup`](crate::lock::WaitGroup) and a [`TokenLock`](crate::lock::TokenLock). None of them
//! depends on a runtime, and threads can use the same values with the blocking calls.
//!
//! ```
//! use std::time::Duration;
//!
//! use bisim::{channel, select, task};
//!
//! let (_sender, receiver) = channel::bounded::<&str>(1);
//! let reply = task::block_on(async {
//!     select! {
//!         recv(receiver) -> reply => reply.ok(),
//!         recv(task::after(Duration::from_millis(5))) => None,
//!     }
//! });
//! assert_eq!(reply, None);
//! ```
//!
//! All timers share one thread, which starts with the first and ends with the process. They use the
//! real clock, in whole milliseconds, and never fire early.

#[cfg(not(any(model_loom, model_shuttle)))]
mod alarm;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use crate::lock::Semaphore;

#[cfg(not(any(model_loom, model_shuttle)))]
pub use alarm::{Alarm, after, every, sleep};

/// Runs `future` on this thread, which sleeps while the future waits, and returns its output.
///
/// It runs no other task meanwhile, so a call inside a task holds that task's worker. It provides
/// no sockets or timers of another runtime.
pub fn block_on<F: IntoFuture>(future: F) -> F::Output {
    let wake_ups = Arc::new(WakeUps(Semaphore::new(0)));
    let waker = Waker::from(Arc::clone(&wake_ups));
    let mut future = pin!(future.into_future());
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
            return output;
        }
        wake_ups.0.acquire();
        // One poll answers all wake-ups that came before it.
        while wake_ups.0.try_acquire() {}
    }
}

/// One permit for each wake-up that no poll has answered.
struct WakeUps(Semaphore);

impl Wake for WakeUps {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        // A semaphore that is full has a permit already.
        _ = self.0.try_release();
    }
}
