//! A blocked call: how it sleeps, and how exactly one other thread ends its wait.

use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{self, AtomicU32, Deadline, Waited};

/// The wait has not ended, and the thread is awake.
const AWAKE: u32 = 0;
/// The wait has not ended, and the thread sleeps, or is about to.
const ASLEEP: u32 = 1;
/// The thread itself has ended the wait: it gave up.
const GIVEN_UP: u32 = 2;
/// The smallest value of a word that says how the wait has ended.
const ENDED: u32 = GIVEN_UP;

/// The reason why another thread has ended a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It took the value that was to be sent, or handed over one.
    Met,
    /// It closed the channel.
    Closed,
}

/// One blocked call. Its wait ends once, by the first thread that changes the word.
#[derive(Debug)]
pub(super) struct Waiter {
    word: AtomicU32,
}

impl Waiter {
    pub(super) fn new() -> Self {
        Self { word: AtomicU32::new(AWAKE) }
    }

    /// Returns whether no thread has ended the wait.
    pub(super) fn waits(&self) -> bool {
        self.word.load(Relaxed) < ENDED
    }

    /// Ends the wait with this case, unless it has ended already. Says whether the thread sleeps,
    /// so that it must be woken; `None` if the wait had ended. A call that does not select has one
    /// case, number 0.
    pub(super) fn serve(&self, case: u32, outcome: Outcome) -> Option<bool> {
        let closed = u32::from(outcome == Outcome::Closed);
        self.end(ENDED + 1 + 2 * case + closed)
    }

    /// Ends this thread's own wait, so that no other thread can complete the call. Returns `false`
    /// if another thread has ended the wait first.
    pub(super) fn give_up(&self) -> bool {
        self.end(GIVEN_UP).is_some()
    }

    /// Wakes the thread, whose wait has ended.
    pub(super) fn wake(&self) {
        sync::wake_one(&self.word);
    }

    /// Waits until another thread has ended the wait, and says how and with which case; `None`
    /// when the deadline has passed before.
    pub(super) fn sleep(&self, deadline: Deadline) -> Option<(usize, Outcome)> {
        // A wait that ends while the word is AWAKE saves both threads a system call.
        sync::spin_until(|| !self.waits());
        loop {
            if let Some(ended) = self.ended() {
                return Some(ended);
            }
            if sync::wait(&self.word, ASLEEP, deadline) == Waited::Expired {
                return None;
            }
        }
    }

    /// Returns the case and the outcome with which another thread has ended the wait. Panics if
    /// none has, so call it only after `give_up` has failed.
    pub(super) fn expect_outcome(&self) -> (usize, Outcome) {
        self.ended().expect("a call that cannot give up has been met, or its channel closed")
    }

    /// The end of the wait, if another thread has ended it. If none has, the word says from now on
    /// that the thread sleeps, so that it is woken.
    fn ended(&self) -> Option<(usize, Outcome)> {
        // Acquire: pairs with the Release in `end`. All that the thread did before it ended
        // the wait happens before the next step of this thread. That a receive happens before the
        // send that waited for it completes is the rule of the Go memory model.
        match self.word.compare_exchange(AWAKE, ASLEEP, Relaxed, Acquire) {
            Err(word) if word > ENDED => {
                let closed = (word - ENDED - 1) % 2 == 1;
                let case = (word - ENDED - 1) / 2;
                let outcome = if closed { Outcome::Closed } else { Outcome::Met };
                Some((case as usize, outcome))
            }
            _ => None,
        }
    }

    /// Ends the wait with the outcome `how`. Returns whether the thread sleeps, or `None` if the
    /// wait had already ended.
    fn end(&self, how: u32) -> Option<bool> {
        let mut word = self.word.load(Relaxed);
        while word < ENDED {
            // Release: pairs with the Acquire in `ended`.
            match self.word.compare_exchange(word, how, Release, Relaxed) {
                Ok(_) => return Some(word == ASLEEP),
                Err(other) => word = other,
            }
        }
        None
    }
}
