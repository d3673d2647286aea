//! The readers-writer lock without the data that it protects.

use std::time::Duration;

use super::eventcount::Eventcount;
use super::expect_taken;
use super::rw_state::{
    READER, READERS, READERS_WAIT, WAITING, WRITER, WRITERS_WAIT, is_free, lets_readers_in,
};
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{self, AtomicWide, Deadline, Waited, Wide};

/// A writer-preferring readers-writer lock that holds no data.
///
/// One atomic word stores the number of active readers, whether a writer holds the lock, the number
/// of waiting writers, and whether readers are waiting. No reader can acquire the lock while the
/// word counts a waiting writer, so a stream of readers cannot starve writers. Readers and writers
/// sleep on separate eventcounts. Without contention, locking and unlocking take one atomic
/// read-modify-write each.
///
/// Sources: Courtois, Heymans, Parnas, "Concurrent Control with 'Readers' and 'Writers'", CACM
/// 14(10), 1971, problem 2; Mara Bos, *Rust Atomics and Locks* (2023), chapter 9, "Reader-Writer
/// Lock"; Reed and Kanodia 1979 for eventcounts.
///
/// # Memory orderings
///
/// | where | ordering | pairs with | when it is relaxed |
/// |---|---|---|---|
/// | `try_read`, `try_write`, … | Acquire | the Release of earlier holders | a race |
/// | `unlock_read`, `unlock_write`, … | Release | the Acquire of the next holder | a race |
/// | `Eventcount::read` | Acquire | the Release in `advance` | not detected, see below |
/// | `Eventcount::advance` | Release | the Acquire in `read` | not detected, see below |
/// | all others | Relaxed | nothing: they say nothing about the data | |
///
/// A thread that sees an event must also see the preceding change to the lock's state, which is a
/// different atomic word. loom performs every read-modify-write on the latest value, so it does not
/// detect that this ordering is missing. A real processor may still need it.
///
/// `bisim conform rw-lock --weaken` weakens each of them in turn.
#[derive(Debug)]
pub struct RawRwLock {
    state: AtomicWide,
    readers: Eventcount,
    writers: Eventcount,
}

impl RawRwLock {
    sync::constructor! {
        /// Creates an unlocked readers-writer lock.
        pub fn new() -> Self {
            Self {
                state: AtomicWide::new(0),
                readers: Eventcount::new(),
                writers: Eventcount::new(),
            }
        }
    }

    /// Tries to acquire a read lock without blocking. Returns `false` if a writer holds the lock or
    /// is waiting for it.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_read(&self) -> bool {
        self.read_from(self.state.load(Relaxed))
    }

    /// Tries to acquire a read lock, and retries as long as the state admits readers. `seen` is a
    /// guess of the current state. Returns `true` on success.
    #[inline]
    fn read_from(&self, mut seen: Wide) -> bool {
        while lets_readers_in(seen) {
            // Acquire: pairs with the Release of the last writer.
            match self.state.compare_exchange(seen, seen + READER, Acquire, Relaxed) {
                Ok(_) => return true,
                Err(now) => seen = now,
            }
        }
        false
    }

    /// Acquires a read lock, blocking until it is available.
    ///
    /// Read locks are not reentrant. If a writer starts to wait between two calls on the same
    /// thread, the reader and the writer deadlock.
    #[inline]
    pub fn read(&self) {
        if !self.try_read() {
            self.read_contended(Deadline::NEVER);
        }
    }

    /// Tries to acquire a read lock, blocking for at most `timeout`. Returns `true` on success.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_read_for(&self, timeout: Duration) -> bool {
        self.try_read() || (!timeout.is_zero() && self.read_contended(Deadline::after(timeout)))
    }

    /// Releases a read lock, which the current thread must hold.
    ///
    /// If there is no reader, the reader count underflows. The lock may then stay unavailable
    /// forever, and a later writer may panic. A debug build panics at once. The same applies to
    /// [`unlock_write`](Self::unlock_write) and [`downgrade`](Self::downgrade) if there is no
    /// writer.
    #[inline]
    pub fn unlock_read(&self) {
        // Release: pairs with the Acquire of the next writer, which must not overwrite data that is
        // still being read.
        let before = self.state.fetch_sub(READER, Release);
        expect_taken(|| before & READERS != 0);
        if before & (WRITERS_WAIT | READERS_WAIT) != 0 {
            self.reader_left(before);
        }
    }

    /// Tries to acquire the write lock without blocking. Returns `true` on success. It may overtake
    /// waiting writers.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_write(&self) -> bool {
        // Guess that the lock is free and has no waiters. A load before the compare-and-swap would
        // fetch the cache line twice.
        self.write_from(0)
    }

    /// Tries to acquire the write lock, and retries as long as no thread holds the lock. `seen` is
    /// a guess of the current state. Returns `true` on success.
    #[inline]
    fn write_from(&self, mut seen: Wide) -> bool {
        while is_free(seen) {
            // Acquire: pairs with the Release of the last writer and of all readers before.
            match self.state.compare_exchange(seen, seen | WRITER, Acquire, Relaxed) {
                Ok(_) => return true,
                Err(now) => seen = now,
            }
        }
        false
    }

    /// Acquires the write lock, blocking until it is available.
    #[inline]
    pub fn write(&self) {
        if !self.try_write() {
            self.write_contended(Deadline::NEVER);
        }
    }

    /// Tries to acquire the write lock, blocking for at most `timeout`. Returns `true` on success.
    #[inline]
    #[must_use = "the lock is held only if this returns `true`"]
    pub fn try_write_for(&self, timeout: Duration) -> bool {
        self.try_write() || (!timeout.is_zero() && self.write_contended(Deadline::after(timeout)))
    }

    /// Releases the write lock, which the current thread must hold. See
    /// [`unlock_read`](Self::unlock_read) for what happens otherwise.
    #[inline]
    pub fn unlock_write(&self) {
        // Release: pairs with the Acquire of the next thread.
        let before = self.state.fetch_sub(WRITER, Release);
        expect_taken(|| before & WRITER != 0);
        if before & (WRITERS_WAIT | READERS_WAIT) != 0 {
            self.wake(before);
        }
    }

    /// Returns whether a thread holds the lock at this moment.
    pub fn is_locked(&self) -> bool {
        !is_free(self.state.load(Relaxed))
    }

    /// Returns whether a writer holds the lock at this moment.
    pub fn is_written(&self) -> bool {
        self.state.load(Relaxed) & WRITER != 0
    }

    /// Atomically turns the write lock into a read lock, so that no other writer can acquire it in
    /// between. The current thread must hold the write lock; see
    /// [`unlock_read`](Self::unlock_read).
    #[inline]
    pub fn downgrade(&self) {
        // Release: pairs with the Acquire of the readers that now enter.
        let before = self.state.fetch_sub(WRITER - READER, Release);
        expect_taken(|| before & WRITER != 0);
        if before & (WRITERS_WAIT | READERS_WAIT) == READERS_WAIT {
            self.wake_readers();
        }
    }

    /// Wakes waiters after a read unlock: one writer if this was the last reader, or all readers if
    /// the reader count was at its maximum. `before` is the state before the unlock.
    #[cold]
    fn reader_left(&self, before: Wide) {
        if before & READERS == READER && before & WRITERS_WAIT != 0 {
            self.writers.wake_one();
        } else if before & READERS == READERS {
            self.wake_readers();
        }
    }

    /// Wakes waiters after a write unlock: one writer if any is waiting, and otherwise all readers.
    /// `before` is the state before the unlock.
    #[cold]
    fn wake(&self, before: Wide) {
        if before & WRITERS_WAIT != 0 {
            self.writers.wake_one();
        } else {
            self.wake_readers();
        }
    }

    /// Clears the `READERS_WAIT` flag, and wakes all readers.
    #[cold]
    fn wake_readers(&self) {
        // Clear the flag first. Otherwise a woken reader could set it and sleep again, and this
        // thread would then clear it while that reader sleeps.
        self.state.fetch_and(!READERS_WAIT, Relaxed);
        self.readers.wake_all();
    }

    /// Acquires a read lock on the slow path. Returns `false` on timeout.
    #[cold]
    fn read_contended(&self, deadline: Deadline) -> bool {
        loop {
            // Read the eventcount first, so that `wait` notices any wake-up after the attempt.
            let event_count = self.readers.read();
            if self.enter_or_mark() {
                return true;
            }

            if self.readers.wait(event_count, deadline) == Waited::Expired {
                // Try once more. Guess that the state is 0 (unlocked), so that the compare-and-swap
                // reads the latest state. A load may be stale.
                return self.read_from(0);
            }
        }
    }

    /// Acquires a read lock if possible, and otherwise sets the `READERS_WAIT` flag. Returns
    /// whether it acquired the lock.
    fn enter_or_mark(&self) -> bool {
        let mut seen = self.state.load(Relaxed);
        loop {
            let enters = lets_readers_in(seen);
            // Write the flag even if it is set: unlike a load, a successful compare-and-swap reads
            // the latest state.
            let next = if enters { seen + READER } else { seen | READERS_WAIT };
            match self.state.compare_exchange(seen, next, Acquire, Relaxed) {
                Ok(_) => return enters,
                Err(now) => seen = now,
            }
        }
    }

    /// Acquires the write lock on the slow path. Returns `false` on timeout.
    ///
    /// The writer announces itself before it spins or sleeps, so no reader enters meanwhile.
    #[cold]
    fn write_contended(&self, deadline: Deadline) -> bool {
        let mut announced = false;
        loop {
            // Read the eventcount first, so that `wait` notices any wake-up after the attempt.
            let event_count = self.writers.read();
            if self.enter_or_announce(announced) {
                return true;
            }
            announced = true;

            if self.writers.wait(event_count, deadline) == Waited::Expired {
                // Try while this thread is still counted, or the readers behind it could overtake.
                let has_entered = self.enter_or_announce(true);
                if !has_entered {
                    self.withdraw();
                }
                return has_entered;
            }
        }
    }

    /// Acquires the write lock if it is free, and otherwise counts this thread as a waiting writer.
    /// `announced` is `true` if the thread is already counted. Returns whether it acquired the
    /// lock.
    fn enter_or_announce(&self, announced: bool) -> bool {
        let counted = if announced { WAITING } else { 0 };
        let mut seen = self.state.load(Relaxed);
        loop {
            let enters = is_free(seen);
            // Only surplus unlocks can fill the count. Its overflow could clear `WRITER`.
            let has_room = enters || announced || seen & WRITERS_WAIT != WRITERS_WAIT;
            assert!(has_room, "a lock was released more often than it was acquired");
            // Write even if nothing changes: unlike a load, a successful compare-and-swap reads the
            // latest state.
            let next = seen - counted + if enters { WRITER } else { WAITING };
            match self.state.compare_exchange(seen, next, Acquire, Relaxed) {
                Ok(_) => return enters,
                Err(now) => seen = now,
            }
        }
    }

    /// Removes a timed-out writer from the count of waiting writers. If it was the last one and no
    /// writer holds the lock, wakes the waiting readers.
    fn withdraw(&self) {
        let before = self.state.fetch_sub(WAITING, Relaxed);
        let others_wait = before & WRITERS_WAIT != WAITING;
        if !others_wait && before & (WRITER | READERS_WAIT) == READERS_WAIT {
            self.wake_readers();
        }
    }
}

impl Default for RawRwLock {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::sync::atomic::Ordering::Relaxed;
    use std::thread;
    use std::time::Duration;

    use super::super::rw_state::{READERS, READERS_WAIT, WAITING, WRITERS_WAIT};
    use super::RawRwLock;
    use crate::sync::watchdog::watched;

    #[test]
    fn a_writer_waits_behind_any_number_of_others() {
        // More than the threads that a system can have.
        const { assert!(WRITERS_WAIT / WAITING > 1 << 22) };
        let lock = RawRwLock::new();
        lock.read();
        for others in [8_191, 131_071, 1 << 22] {
            lock.state.fetch_add(others * WAITING, Relaxed);
            assert!(!lock.try_write_for(Duration::from_millis(1)) && !lock.try_read());
            lock.state.fetch_sub(others * WAITING, Relaxed);
        }
        lock.unlock_read();
        assert!(lock.try_write());
    }

    #[test]
    #[should_panic = "released more often than it was acquired"]
    fn a_count_of_writers_that_surplus_unlocks_have_filled_does_not_overflow() {
        let lock = RawRwLock::new();
        // This has the effect of 2³³ surplus calls of `unlock_read`.
        lock.state.fetch_sub(WAITING, Relaxed);
        lock.unlock_write();
        assert!(lock.try_write());
        _ = lock.try_write_for(Duration::from_millis(1));
    }

    #[test]
    fn a_reader_waits_while_there_is_no_room_for_it() {
        watched(|| {
            let lock = RawRwLock::new();
            lock.state.store(READERS, Relaxed);
            assert!(!lock.try_read() && !lock.try_write());
            thread::scope(|scope| {
                let reader = scope.spawn(|| lock.try_read_for(Duration::from_mins(1)));
                while lock.state.load(Relaxed) & READERS_WAIT == 0 {
                    thread::yield_now();
                }
                lock.unlock_read();
                assert!(reader.join().unwrap());
            });
            assert_eq!(lock.state.load(Relaxed), READERS);
        });
    }
}
