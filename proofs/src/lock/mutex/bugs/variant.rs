//! The code of the mutex, written so that a mutant can change one function of it.

use std::marker::PhantomData;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::lock::RawLock;
use crate::threads::{Runtime, Word};

pub(super) const UNLOCKED: u32 = 0;
pub(super) const LOCKED: u32 = 1;
pub(super) const CONTENDED: u32 = 2;

/// A copy of the steps of `impls/src/lock/raw_mutex.rs`, without the spinning. A mutant overrides a
/// step to seed a bug. In each step, `word` is the futex word that holds the lock's state.
pub trait Variant: Default + Send + Sync + 'static {
    /// Takes the lock if it is free, and returns whether it did.
    fn acquire<W: Word>(word: &W) -> bool {
        word.compare_exchange(UNLOCKED, LOCKED, Acquire, Relaxed).is_ok()
    }

    /// Marks the lock as contended. Returns `true` if it was free, so that the caller now holds it.
    fn mark<W: Word>(word: &W) -> bool {
        word.swap(CONTENDED, Acquire) == UNLOCKED
    }

    /// Does the same as [`mark`](Self::mark), for a thread that has just woken up.
    fn mark_again<W: Word>(word: &W) -> bool {
        Self::mark(word)
    }

    /// Sleeps if the lock is contended. Returns `false` if `timed` is set and the wait timed out.
    fn sleep<W: Word>(word: &W, timed: bool) -> bool {
        word.wait(CONTENDED, timed)
    }

    /// Frees the lock, and wakes a sleeper if there may be one.
    fn free<W: Word>(word: &W) {
        if word.swap(UNLOCKED, Release) == CONTENDED {
            word.wake_one();
        }
    }

    /// Runs after a thread has failed to get the lock. The default does nothing.
    fn give_up<W: Word>(_word: &W) {}
}

/// The variant that overrides no function, and so has no bug.
#[derive(Debug, Default)]
pub struct Unchanged;

impl Variant for Unchanged {}

/// A mutex that runs the steps of the variant `V` on the runtime `R`.
#[derive(Debug)]
pub struct Varied<R: Runtime, V> {
    word: R::Word,
    variant: PhantomData<V>,
}

impl<R: Runtime, V> Default for Varied<R, V> {
    fn default() -> Self {
        Self { word: Word::new(UNLOCKED), variant: PhantomData }
    }
}

impl<R: Runtime, V: Variant> Varied<R, V> {
    fn wait(&self, timed: bool) -> bool {
        let mut taken = V::mark(&self.word);
        while !taken {
            if !V::sleep(&self.word, timed) {
                V::give_up(&self.word);
                return false;
            }
            taken = V::mark_again(&self.word);
        }
        true
    }
}

impl<R: Runtime, V: Variant> RawLock for Varied<R, V> {
    fn lock(&self) {
        if !V::acquire(&self.word) {
            self.wait(false);
        }
    }

    fn try_lock(&self) -> bool {
        let taken = V::acquire(&self.word);
        if !taken {
            V::give_up(&self.word);
        }
        taken
    }

    fn timed_lock(&self) -> bool {
        V::acquire(&self.word) || self.wait(true)
    }

    fn unlock(&self) {
        V::free(&self.word);
    }
}
