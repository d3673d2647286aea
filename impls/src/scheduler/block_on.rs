//! Running one future on the current thread.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use crate::lock::Semaphore;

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
