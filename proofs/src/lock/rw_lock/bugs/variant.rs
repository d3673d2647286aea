//! The code of the readers-writer lock, written so that a mutant can change one function of it.

use std::marker::PhantomData;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use super::super::mapping::{Call, RwLockAlgorithm};
use super::super::scenarios::written;
use crate::threads::{Check, Plain, Runtime, Scenario, System, Tell, Word};

pub(super) const READER: u32 = 1;
pub(super) const READERS: u32 = (1 << 17) - 1;
pub(super) const WAITING: u32 = 1 << 17;
pub(super) const READERS_WAIT: u32 = 1 << 30;
pub(super) const WRITERS_WAIT: u32 = READERS_WAIT - WAITING;
pub(super) const WRITER: u32 = 1 << 31;

/// A copy of the steps of `impls/src/lock/raw_rw_lock.rs`, without the spinning. A mutant overrides
/// a step to seed a bug.
pub trait Variant: Default + Send + Sync + 'static {
    /// Returns the lock's `state` with one more reader, or `None` if a reader must wait.
    fn with_reader(state: u32) -> Option<u32> {
        (state & (WRITER | WRITERS_WAIT) == 0).then_some(state + READER)
    }

    /// Returns whether a writer may take the lock in `state`.
    fn is_free(state: u32) -> bool {
        state & (WRITER | READERS) == 0
    }

    /// Returns the value of the eventcount `events`, before the thread tries to take the lock.
    fn read<W: Word>(events: &W) -> u32 {
        events.fetch_add(0, Acquire)
    }

    /// Returns the eventcount value to sleep on. The default is `read`, from before the attempt.
    fn read_again<W: Word>(_events: &W, read: u32) -> u32 {
        read
    }

    /// Decrements the reader count in `state`, and returns the previous state.
    fn leave<W: Word>(state: &W) -> u32 {
        state.fetch_add(READER.wrapping_neg(), Release)
    }

    /// Returns whether a writer wakes the readers when it unlocks in the state `before`.
    fn wakes_readers(before: u32) -> bool {
        before & (WRITERS_WAIT | READERS_WAIT) == READERS_WAIT
    }

    /// Returns whether a writer wakes the readers when it times out in the state `before`.
    fn withdrawal_wakes_readers(before: u32) -> bool {
        before & WRITERS_WAIT == WAITING && before & (WRITER | READERS_WAIT) == READERS_WAIT
    }

    /// Downgrades the caller's write lock to a read lock.
    fn downgrade<R: Runtime>(lock: &Varied<R, Self>) {
        let before = lock.state.fetch_add((WRITER - READER).wrapping_neg(), Release);
        if Self::wakes_readers(before) {
            lock.wake_readers();
        }
    }
}

/// A readers-writer lock that runs the steps of the variant `V`, and protects a non-atomic counter.
#[derive(Debug)]
pub struct Varied<R: Runtime, V> {
    state: R::Word,
    /// The eventcounts of the readers and of the writers.
    readers: R::Word,
    writers: R::Word,
    count: R::Plain,
    variant: PhantomData<V>,
}

impl<R: Runtime, V> Default for Varied<R, V> {
    fn default() -> Self {
        Self {
            state: Word::new(0),
            readers: Word::new(0),
            writers: Word::new(0),
            count: R::Plain::default(),
            variant: PhantomData,
        }
    }
}

impl<R: Runtime, V: Variant> Varied<R, V> {
    /// Applies `change` in a CAS loop that first expects `seen`. Returns `false` if it gets `None`.
    fn attempt(&self, mut seen: u32, change: impl Fn(u32) -> Option<u32>) -> bool {
        while let Some(next) = change(seen) {
            match self.state.compare_exchange(seen, next, Acquire, Relaxed) {
                Ok(_) => return true,
                Err(now) => seen = now,
            }
        }
        false
    }

    /// Atomically updates the state with `enter`, or with `stay` if `enter` returns `None`. Returns
    /// whether `enter` succeeded.
    fn enter_or(&self, enter: impl Fn(u32) -> Option<u32>, stay: impl Fn(u32) -> u32) -> bool {
        let mut seen = self.state.load(Relaxed);
        loop {
            let next = enter(seen);
            let to = next.unwrap_or_else(|| stay(seen));
            match self.state.compare_exchange(seen, to, Acquire, Relaxed) {
                Ok(_) => return next.is_some(),
                Err(now) => seen = now,
            }
        }
    }

    pub(super) fn read(&self, waits: bool, timed: bool) -> bool {
        if self.attempt(self.state.load(Relaxed), V::with_reader) {
            return true;
        }
        if !waits {
            return false;
        }
        loop {
            let read = V::read(&self.readers);
            if self.enter_or(V::with_reader, |state| state | READERS_WAIT) {
                return true;
            }
            if !self.readers.wait(V::read_again(&self.readers, read), timed) {
                return false;
            }
        }
    }

    fn write(&self, waits: bool, timed: bool) -> bool {
        if self.attempt(0, |state| V::is_free(state).then_some(state | WRITER)) {
            return true;
        }
        if !waits {
            return false;
        }
        let mut counted = 0;
        loop {
            let read = V::read(&self.writers);
            let enter = |state| V::is_free(state).then(|| state - counted + WRITER);
            if self.enter_or(enter, |state| state - counted + WAITING) {
                return true;
            }
            counted = WAITING;
            if !self.writers.wait(V::read_again(&self.writers, read), timed) {
                let before = self.state.fetch_add(WAITING.wrapping_neg(), Relaxed);
                if V::withdrawal_wakes_readers(before) {
                    self.wake_readers();
                }
                return false;
            }
        }
    }

    pub(super) fn unlock_read(&self) {
        let before = V::leave(&self.state);
        if before & READERS == READER && before & WRITERS_WAIT != 0 {
            self.wake_writer();
        }
    }

    pub(super) fn unlock_write(&self) {
        let before = self.state.fetch_add(WRITER.wrapping_neg(), Release);
        if before & WRITERS_WAIT != 0 {
            self.wake_writer();
        } else if V::wakes_readers(before) {
            self.wake_readers();
        }
    }

    fn wake_writer(&self) {
        self.writers.fetch_add(1, Release);
        self.writers.wake_one();
    }

    fn wake_readers(&self) {
        self.state.fetch_and(!READERS_WAIT, Relaxed);
        self.readers.fetch_add(1, Release);
        self.readers.wake_all();
    }

    /// Reads the counter twice, releases the read lock, and asserts that both reads agree.
    fn look_under_the_lock(&self) -> bool {
        let (one, other) = (self.count.get(), self.count.get());
        self.unlock_read();
        Check::MutualExclusion
            .assert(one == other, format_args!("{one} became {other} under a reader"));
        true
    }
}

impl<R: Runtime, V: Variant> System<RwLockAlgorithm> for Varied<R, V> {
    type Runtime = R;

    fn new(_: &Scenario<Call>, _: &Tell<RwLockAlgorithm>) -> Self {
        Self::default()
    }

    fn call(&self, _thread: usize, call: Call) -> bool {
        let waits = !matches!(call, Call::TryRead | Call::TryLock);
        let timed = matches!(call, Call::TimedRead | Call::TimedLock);
        if call.reads() {
            return self.read(waits, timed) && self.look_under_the_lock();
        }
        if !self.write(waits, timed) {
            return false;
        }
        let count = self.count.get() + 1;
        self.count.set(count);
        if call == Call::Downgrade {
            V::downgrade(self);
            let read = self.count.get();
            Check::MutualExclusion
                .assert(read == count, format_args!("{count} became {read} in a downgrade"));
            return self.look_under_the_lock();
        }
        self.unlock_write();
        true
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        written(self.count.get(), results)
    }
}

/// The variant that overrides no function, and so has no bug.
#[derive(Debug, Default)]
pub struct Unchanged;

impl Variant for Unchanged {}
