//! The protocol that lets idle workers sleep without missing a new task.

use std::time::Duration;

use crate::sync::Ordering::{Relaxed, SeqCst};
use crate::sync::{self, AtomicU32, AtomicU64, Deadline, Waited, fence};

/// An eventcount on which idle workers sleep, with a count of those workers.
///
/// A worker that has found no task [announces](Self::announce) that it is idle, searches once more,
/// and then [sleeps](Self::sleep) unless a notification has arrived since. A thread that pushes a
/// task checks for idle workers *afterwards*, in [`notify_one`](Self::notify_one). Each side
/// writes, issues a fence, and then reads the other side's write. So either the worker's last
/// search finds the task, or the pusher sees the idle worker.
///
/// While no worker is idle, a push costs one fence and one load, and wakes no thread.
///
/// Sources: Reed and Kanodia, "Synchronization with Eventcounts and Sequencers", CACM 22(2), 1979.
/// The write-then-read pattern is Dekker's.
///
/// # Memory orderings
///
/// | where | ordering | pairs with |
/// |---|---|---|
/// | `announce`, fence | SeqCst | the fence in `notify_one` and in `notify_all` |
/// | `notify_one`, `notify_all`, fence | SeqCst | the fence in `announce` |
///
/// # Bounds
///
/// The epoch wraps at 2³². A worker that is suspended between its announcement and its sleep for
/// exactly that many notifications would miss them.
#[derive(Debug)]
#[repr(align(128))]
pub struct Sleep {
    /// The number of workers that are asleep or about to sleep.
    idle: AtomicU64,
    /// The number of notifications that found an idle worker. Workers sleep on this word.
    epoch: AtomicU32,
}

impl Sleep {
    sync::constructor! {
        /// Creates a `Sleep` with no idle workers.
        pub fn new() -> Self {
            Self { idle: AtomicU64::new(0), epoch: AtomicU32::new(0) }
        }
    }

    /// Counts the worker as idle, and returns the epoch: the number of events so far. The worker
    /// must then search for a task, call [`sleep`](Self::sleep) if it finds none, and in any case
    /// call [`retire`](Self::retire).
    pub fn announce(&self) -> u32 {
        self.idle.fetch_add(1, Relaxed);
        // Unlike a load, adding 0 reads the latest epoch. Relaxed suffices: if it reads an event,
        // the notifier's fence before that event synchronizes with the fence below.
        let epoch = self.epoch.fetch_add(0, Relaxed);
        // SeqCst: pairs with the fence in `notify_one` and `notify_all`.
        fence(SeqCst);
        epoch
    }

    /// Sleeps unless the epoch has changed since [`announce`](Self::announce) returned it.
    pub fn sleep(&self, epoch: u32) {
        sync::wait(&self.epoch, epoch, Deadline::NEVER);
    }

    /// Like [`sleep`](Self::sleep), but also ends after `length`. Returns whether it has ended in
    /// that way. The worker has then consumed no wake-up, and may sleep again with the same epoch.
    pub(super) fn nap(&self, epoch: u32, length: Duration) -> bool {
        sync::wait(&self.epoch, epoch, Deadline::after(length)) == Waited::Expired
    }

    /// Stops counting the worker as idle. Call it once after each [`announce`](Self::announce).
    pub fn retire(&self) {
        self.idle.fetch_sub(1, Relaxed);
    }

    /// Wakes a worker for a task that the caller has pushed. Returns whether a worker was idle.
    #[inline]
    pub fn notify_one(&self) -> bool {
        // SeqCst: pairs with the fence in `announce`.
        fence(SeqCst);
        self.hint_one()
    }

    /// Like [`notify_one`](Self::notify_one), but without the fence, so it may miss a worker that
    /// is just becoming idle. That worker then sleeps although a task is queued. Use it only for a
    /// task that the pusher runs itself if no worker steals it.
    #[inline]
    pub fn hint_one(&self) -> bool {
        let idle = self.has_idle();
        if idle {
            self.wake_one();
        }
        idle
    }

    /// Returns whether a worker has announced itself, and has not yet retired.
    #[inline]
    pub(super) fn has_idle(&self) -> bool {
        self.idle.load(Relaxed) > 0
    }

    #[cold]
    fn wake_one(&self) {
        self.raise();
        sync::wake_one(&self.epoch);
    }

    /// Wakes all sleeping workers, for an event that concerns each of them.
    pub fn notify_all(&self) {
        // SeqCst: pairs with the fence in `announce`.
        fence(SeqCst);
        if self.has_idle() {
            self.raise();
            sync::wake_all(&self.epoch);
        }
    }

    fn raise(&self) {
        self.epoch.fetch_add(1, Relaxed);
    }
}

impl Default for Sleep {
    fn default() -> Self {
        Self::new()
    }
}
