//! A lock built from a channel.

use std::time::Duration;

use crate::channel::{Receiver, Sender, first_come};

/// A lock built from a channel of capacity 1. A thread acquires the lock by sending a token, and
/// releases it by receiving the token. Go programs use this idiom when they need a timeout
/// ([`wait_for`](Self::wait_for)), because `select` can wait on several channels at once.
///
/// ```
/// let lock = bisim::lock::TokenLock::new();
/// let token = lock.acquire().expect("nobody has it");
/// assert!(lock.acquire().is_none());
/// drop(token);
/// assert!(lock.acquire().is_some());
/// ```
///
/// # When to use it
///
/// Use it if a task must hold a lock across an `await`. Threads and tasks get it in the order in
/// which they began to wait. Otherwise prefer a [`Mutex`](super::Mutex), which costs several times
/// less. Only the holder can release the lock, by dropping its [`Token`]. A thread that panics
/// drops its token too.
///
/// Source: the usual Go idiom, a `chan struct{}` of capacity 1.
#[derive(Debug)]
pub struct TokenLock {
    put: Sender<()>,
    taken: Receiver<()>,
}

/// An RAII guard for a [`TokenLock`]. Dropping it releases the lock.
#[derive(Debug)]
#[must_use = "the lock is freed when the token is dropped"]
pub struct Token<'a> {
    lock: &'a TokenLock,
}

impl TokenLock {
    /// Creates an unlocked lock.
    pub fn new() -> Self {
        let (put, taken) = first_come();
        Self { put, taken }
    }

    /// Tries to acquire the lock without blocking. Returns `None` if it is held, or if a task is
    /// about to take its turn.
    #[must_use = "the lock is released at once if the token is not kept"]
    pub fn acquire(&self) -> Option<Token<'_>> {
        // Create the token only on success: dropping one frees the lock.
        self.put.try_send(()).is_ok().then(|| Token { lock: self })
    }

    /// Acquires the lock, blocking until it is available.
    pub fn wait(&self) -> Token<'_> {
        self.put.send(()).expect("the lock itself holds the receiver");
        Token { lock: self }
    }

    /// Like [`wait`](Self::wait), for a task on any runtime. The call takes its place in the queue
    /// at its first poll.
    ///
    /// A dropped future passes its turn on. One that is woken, and then kept but never polled,
    /// keeps all others from the lock.
    pub async fn wait_async(&self) -> Token<'_> {
        self.put.send_async(()).await.expect("the lock itself holds the receiver");
        Token { lock: self }
    }

    /// Tries to acquire the lock, blocking for at most `timeout`. Returns `None` on timeout.
    #[must_use = "the lock is released at once if the token is not kept"]
    pub fn wait_for(&self, timeout: Duration) -> Option<Token<'_>> {
        self.put.send_timeout((), timeout).is_ok().then(|| Token { lock: self })
    }
}

impl Default for TokenLock {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Token<'_> {
    fn drop(&mut self) {
        self.lock.taken.try_recv().expect("the holder's token is in the channel");
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
    use std::time::Duration;

    use super::TokenLock;
    use crate::sync::watchdog::watched;

    #[test]
    fn who_fails_to_acquire_frees_nothing() {
        let lock = TokenLock::new();
        let token = lock.acquire();
        assert!(token.is_some());
        for _ in 0..3 {
            assert!(lock.acquire().is_none());
        }
        drop(token);
        assert!(lock.acquire().is_some());
    }

    #[test]
    fn who_waits_gives_up_after_a_while_and_frees_nothing() {
        let lock = TokenLock::new();
        let token = lock.wait_for(Duration::ZERO);
        assert!(token.is_some());
        assert!(lock.wait_for(Duration::ZERO).is_none());
        assert!(lock.wait_for(Duration::from_millis(1)).is_none() && lock.acquire().is_none());
        drop(token);
        assert!(lock.wait_for(Duration::MAX).is_some());
    }

    #[test]
    fn it_excludes_and_a_panic_frees_it() {
        watched(|| {
            let (lock, count) = (TokenLock::new(), AtomicU32::new(0));
            std::thread::scope(|scope| {
                for _ in 0..4 {
                    scope.spawn(|| {
                        for _ in 0..200 {
                            let token = lock.wait();
                            let seen = count.load(Relaxed);
                            count.store(seen + 1, Relaxed);
                            drop(token);
                        }
                    });
                }
            });
            assert_eq!(count.into_inner(), 800);
            let panicked = catch_unwind(AssertUnwindSafe(|| {
                let _token = lock.acquire();
                panic!("with the token");
            }));
            assert!(panicked.is_err() && lock.acquire().is_some());
        });
    }
}
