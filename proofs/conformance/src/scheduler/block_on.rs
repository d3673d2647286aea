//! Polls a future in a check as `bisim::task` does: with one waker, and only after a wake-up.

use std::pin::Pin;
use std::ptr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{self, Context, Poll, Waker};

use super::{Name, Object, What, sleep, with};

/// The target of the waker. It has its own flag, because the thread may be inside another poll.
struct Signal {
    thread: Name,
    is_woken: AtomicBool,
    is_woken_from_outside: Arc<AtomicBool>,
}

impl Signal {
    fn object(&self) -> Object {
        Object::Waker(ptr::from_ref(self).addr())
    }
}

impl task::Wake for Signal {
    // No other thread may run here, because the code may hold one of std's locks.
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Relaxed);
        let inside = with(|world| {
            world.notify(self.object(), true);
            world.tell(What::WakesAll(vec![self.thread]), None);
        });
        self.is_woken_from_outside.fetch_or(inside.is_none(), Relaxed);
    }
}

/// Polls `future` on the running thread until it is ready.
pub(crate) fn block_on<T>(mut future: Pin<&mut impl Future<Output = T>>) -> T {
    let signal = with(|world| Signal {
        thread: world.name(),
        is_woken: AtomicBool::new(false),
        is_woken_from_outside: Arc::clone(&world.is_woken_from_outside),
    });
    let signal = Arc::new(signal.expect("only a thread of a check polls here"));
    let waker = Waker::from(Arc::clone(&signal));
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
            return output;
        }
        if signal.is_woken.load(Relaxed) {
            with(|world| world.tell(What::Yields, None));
            shuttle::thread::yield_now();
        } else {
            with(|world| world.tell(What::Suspends, None));
            sleep(signal.object(), None, false);
        }
        signal.is_woken.store(false, Relaxed);
        with(|world| world.tell(What::Polls { is_woken: true }, None));
    }
}
