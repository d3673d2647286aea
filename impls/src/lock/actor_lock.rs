//! A lock that an actor thread manages on behalf of its clients.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::channel::{Receiver, Sender, bounded};
use crate::sync::{self, Thread};

/// A message from a client to the actor thread. The `u64` is the client's ID.
enum Request {
    /// The client asks for the lock.
    Acquire(u64, Sender<bool>),
    /// The client releases the lock.
    Release(u64, Sender<bool>),
    /// The client was dropped.
    Leave(u64),
}

/// A lock that a dedicated thread manages. Clients acquire and release it by sending messages.
///
/// [`LockClient::acquire`] returns whether the client got the lock. Only the holder can release it:
/// the actor refuses a release from any other client. Dropping a client releases its lock, even
/// during a panic, so a failed client cannot block the others.
///
/// ```
/// let lock = bisim::lock::ActorLock::start();
/// let (one, other) = (lock.client(), lock.client());
/// assert!(one.acquire() && !other.acquire());
/// assert!(!other.release());
/// drop(one);
/// assert!(other.acquire());
/// ```
///
/// # When to use it
///
/// Use this design if the actor does more than manage the lock, such as logging the holders or
/// sending them over a network. Each call takes two messages, and each message may have to wake a
/// thread, so a call costs hundreds of times as much as locking a [`Mutex`](super::Mutex). This is
/// not a distributed lock: it does not handle a crashed actor or delayed messages.
///
/// Source: the channel-based lock of introductory texts on Go; model `actor-lock`.
#[derive(Debug)]
pub struct ActorLock {
    requests: Sender<Request>,
    clients: AtomicU64,
}

/// A client of an [`ActorLock`].
#[derive(Debug)]
pub struct LockClient {
    name: u64,
    requests: Sender<Request>,
}

impl ActorLock {
    /// The capacity of the request channel. Clients block while it is full.
    const WAITING: usize = 64;

    /// Creates the lock and spawns its actor thread. The thread exits once the lock and all its
    /// clients are dropped.
    ///
    /// # Panics
    /// Panics if the operating system cannot spawn a thread.
    pub fn start() -> Self {
        let (requests, asked) = bounded(Self::WAITING);
        let name = "owner of a lock".to_owned();
        let owner = Thread::start(name, sync::usual_stack(), move || serve(&asked));
        drop(owner.expect("the system starts a thread"));
        Self { requests, clients: AtomicU64::new(0) }
    }

    /// Creates a client with a unique ID.
    pub fn client(&self) -> LockClient {
        let name = self.clients.fetch_add(1, Relaxed);
        LockClient { name, requests: self.requests.clone() }
    }
}

/// Runs the actor: serves one request at a time until the lock and all clients are dropped.
fn serve(asked: &Receiver<Request>) {
    let mut holder = None;
    while let Ok(request) = asked.recv() {
        match request {
            Request::Acquire(client, reply) => {
                let free = holder.is_none();
                if free {
                    holder = Some(client);
                }
                // If the send fails, the client is gone, and its `Leave` follows.
                let _ = reply.send(free);
            }
            Request::Release(client, reply) => {
                let owns = holder == Some(client);
                if owns {
                    holder = None;
                }
                let _ = reply.send(owns);
            }
            Request::Leave(client) => holder = holder.filter(|holder| *holder != client),
        }
    }
}

impl LockClient {
    /// Tries to acquire the lock, without waiting for it to become free. Returns `true` on success,
    /// and `false` if any client already holds it, including this one.
    #[must_use = "the lock is granted only if this returns `true`"]
    pub fn acquire(&self) -> bool {
        self.ask(Request::Acquire)
    }

    /// Releases the lock. Returns `false` and changes nothing if this client does not hold it.
    pub fn release(&self) -> bool {
        self.ask(Request::Release)
    }

    /// Sends a request with a new reply channel, and waits for the reply.
    fn ask(&self, request: impl FnOnce(u64, Sender<bool>) -> Request) -> bool {
        let (reply, answer) = bounded(1);
        let asked = self.requests.send(request(self.name, reply));
        // The actor thread outlives its clients, so it always replies.
        asked.is_ok() && answer.recv().unwrap_or(false)
    }
}

impl Drop for LockClient {
    fn drop(&mut self) {
        let _ = self.requests.send(Request::Leave(self.name));
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
    use std::thread;

    use super::ActorLock;
    use crate::sync::watchdog::watched;

    #[test]
    fn a_client_that_panics_gives_the_lock_back() {
        watched(|| {
            let lock = ActorLock::start();
            let client = lock.client();
            let panicked = thread::spawn(move || {
                assert!(client.acquire());
                panic!("with the lock");
            });
            assert!(panicked.join().is_err());
            let other = lock.client();
            assert!(other.acquire() && !other.acquire() && other.release() && !other.release());
        });
    }

    #[test]
    fn it_excludes() {
        watched(|| {
            let (lock, count) = (ActorLock::start(), AtomicU32::new(0));
            thread::scope(|scope| {
                for _ in 0..4 {
                    let client = lock.client();
                    scope.spawn(|| {
                        let client = client;
                        for _ in 0..50 {
                            while !client.acquire() {
                                thread::yield_now();
                            }
                            let seen = count.load(Relaxed);
                            count.store(seen + 1, Relaxed);
                            assert!(client.release());
                        }
                    });
                }
            });
            assert_eq!(count.into_inner(), 200);
        });
    }
}
