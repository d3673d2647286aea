//! A waiting call: how it sleeps, and how exactly one other thread ends its wait.

use std::task::{Poll, Waker};

use crate::lock::Mutex;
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
/// The bit of such a word that marks a notification.
const NOTIFIED: u32 = 1 << 31;

/// The reason why another thread has ended a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It took the value that was to be sent, or handed over one.
    Met,
    /// It closed the channel.
    Closed,
    /// It told a future to try again, because the buffer has a value or a place. No value has
    /// moved.
    Notified,
}

/// One waiting call. Its wait ends once, by the first thread that changes the word.
#[derive(Debug)]
pub(super) struct Waiter {
    word: AtomicU32,
    /// `None` for a thread, which sleeps on the word. A future leaves its latest waker here.
    waker: Option<Mutex<Option<Waker>>>,
}

impl Waiter {
    pub(super) fn new() -> Self {
        Self { word: AtomicU32::new(AWAKE), waker: None }
    }

    /// Creates the waiter of a future, which calls `poll` where a thread calls `sleep`.
    #[inline]
    pub(super) fn for_future() -> Self {
        Self { word: AtomicU32::new(AWAKE), waker: Some(Mutex::new(None)) }
    }

    #[inline]
    pub(super) fn is_future(&self) -> bool {
        self.waker.is_some()
    }

    /// Returns whether no thread has ended the wait.
    pub(super) fn waits(&self) -> bool {
        self.word.load(Relaxed) < ENDED
    }

    /// Ends the wait with this case, unless it has ended already. Says whether the thread sleeps,
    /// so that it must be woken; `None` if the wait had ended. A call that does not select has one
    /// case, number 0.
    #[inline]
    pub(super) fn serve(&self, case: u32, outcome: Outcome) -> Option<bool> {
        let how = match outcome {
            Outcome::Met => 0,
            Outcome::Closed => 1,
            Outcome::Notified => NOTIFIED,
        };
        self.end(ENDED + 1 + 2 * case + how)
    }

    /// Ends this thread's own wait, so that no other thread can complete the call. Returns `false`
    /// if another thread has ended the wait first.
    pub(super) fn give_up(&self) -> bool {
        self.end(GIVEN_UP).is_some()
    }

    /// Wakes the thread or the future, whose wait has ended. No channel may be locked.
    #[inline]
    pub(super) fn wake(&self) {
        if !self.is_future() {
            sync::wake_one(&self.word);
        } else if let Some(waker) = self.replace_waker(None) {
            waker.wake();
        }
    }

    /// Like `sleep`, for a future: returns the end of the wait, or arranges for `waker` to be woken
    /// then. No channel may be locked.
    #[inline]
    pub(super) fn poll(&self, waker: &Waker) -> Poll<(usize, Outcome)> {
        // Acquire: as in `ended`.
        if let Some(ended) = outcome_in(self.word.load(Acquire)) {
            return Poll::Ready(ended);
        }

        // Store the waker, and only then test the word. A thread that has taken the previous waker
        // had ended the wait before.
        self.replace_waker(Some(waker.clone()));
        let Some(ended) = self.ended() else { return Poll::Pending };
        self.replace_waker(None);
        Poll::Ready(ended)
    }

    /// Exchanges a future's waker. A wait must leave none behind, because the queue would keep its
    /// task alive, and later drop it under the channel's lock. No channel may be locked.
    #[inline]
    pub(super) fn replace_waker(&self, new: Option<Waker>) -> Option<Waker> {
        std::mem::replace(&mut *self.waker.as_ref()?.lock(), new)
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
    #[inline]
    pub(super) fn ended(&self) -> Option<(usize, Outcome)> {
        // Acquire: pairs with the Release in `end`. All that the thread did before it ended
        // the wait happens before the next step of this thread. That a receive happens before the
        // send that waited for it completes is the rule of the Go memory model.
        self.word.compare_exchange(AWAKE, ASLEEP, Relaxed, Acquire).err().and_then(outcome_in)
    }

    /// Ends the wait with the outcome `how`. Returns whether the thread sleeps, or `None` if the
    /// wait had already ended.
    #[inline]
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

/// Returns the case and the outcome in `word`, if another thread has ended the wait.
#[inline]
fn outcome_in(word: u32) -> Option<(usize, Outcome)> {
    let how = word.checked_sub(ENDED + 1)?;
    let outcome = match how & (NOTIFIED | 1) {
        0 => Outcome::Met,
        1 => Outcome::Closed,
        _ => Outcome::Notified,
    };
    Some(((how & !NOTIFIED) as usize / 2, outcome))
}
