//! The futex word that a thread sleeps on during one wait on a condition variable.

use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{self, AtomicU32, Deadline, Waited};

/// The waiter has not been signalled, and its thread has not slept.
const AWAKE: u32 = 0;
/// The waiter has not been signalled, and its thread may be asleep.
const ASLEEP: u32 = 1;
/// The thread that removed the waiter from the queue has signalled it.
const SIGNALLED: u32 = 2;

/// A one-shot binary semaphore. The value of its word only increases, and each wait uses a new
/// `Waiter`.
///
/// # Memory orderings
///
/// | where | ordering | pairs with | when it is relaxed |
/// |---|---|---|---|
/// | `signal` | Release | the Acquire in `sleep` | loom: the waiter misses an earlier write |
/// | `sleep`, failure | Acquire | the Release in `signal` | loom: the same |
///
/// `bisim conform condvar --weaken` relaxes each of them in turn.
pub(super) struct Waiter {
    word: AtomicU32,
}

impl Waiter {
    pub(super) fn new() -> Self {
        Self { word: AtomicU32::new(AWAKE) }
    }

    /// Signals the waiter. Makes a system call only if its thread may be asleep.
    pub(super) fn signal(&self) {
        // Release: pairs with the Acquire in `sleep`.
        if self.word.swap(SIGNALLED, Release) == ASLEEP {
            sync::wake_one(&self.word);
        }
    }

    /// Waits for the signal. Returns false if the deadline passes first.
    pub(super) fn sleep(&self, deadline: Deadline) -> bool {
        // A signal that arrives while the word is AWAKE saves both threads a system call.
        if !deadline.has_passed() {
            sync::spin_until(|| self.word.load(Relaxed) == SIGNALLED);
        }
        // Acquire: pairs with the Release in `signal`. Check the word after every wake-up, because
        // the kernel may wake the thread spuriously.
        while self.word.compare_exchange(AWAKE, ASLEEP, Relaxed, Acquire) != Err(SIGNALLED) {
            if sync::wait(&self.word, ASLEEP, deadline) == Waited::Expired {
                return false;
            }
        }
        true
    }
}
