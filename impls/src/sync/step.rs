//! The atomic steps that loom and shuttle executions report. The loom and shuttle builds of this
//! crate re-export these types, so all builds share them.

/// An operation on an atomic variable, with the values that it saw.
///
/// A plain load of a futex word is not reported: it may return a stale value, and a lock's
/// correctness must not depend on it. Loads of `AtomicU64` and `AtomicPtr` are reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Operation {
    /// A load that returns the latest value. Only shuttle guarantees this.
    Load {
        /// The value loaded.
        value: u32,
    },
    /// A load that may return a stale value, under loom.
    Look {
        /// The value loaded. For a pointer, it equals `change`.
        value: u32,
        /// The index of the modification that wrote the value, starting at 1. The initial value has
        /// index 0.
        change: u32,
    },
    /// A store.
    Store {
        /// The value stored.
        new: u32,
    },
    /// An unconditional read-modify-write, such as a swap or an addition.
    Swap {
        /// The value before.
        old: u32,
        /// The value after.
        new: u32,
    },
    /// A compare-exchange, which succeeds if `old` equals `expected`.
    CompareExchange {
        /// The value before.
        old: u32,
        /// The value that the operation expected.
        expected: u32,
        /// The value stored on success.
        new: u32,
    },
    /// A futex wait that puts the thread to sleep, because the word has the expected value.
    Sleep {
        /// The value of the word.
        word: u32,
        /// True if the thread has a deadline.
        timed: bool,
    },
    /// A futex wait that returns at once, because the word does not have the expected value.
    Refuse {
        /// The value of the word.
        word: u32,
    },
    /// A sleeping thread times out before another thread wakes it.
    Expire,
    /// The thread wakes a sleeper, if there is one. A spurious wake-up has the same effect, so it
    /// is reported as a thread that wakes itself.
    Wake {
        /// The number of the woken thread, or `None` if no thread was asleep.
        woken: Option<usize>,
    },
    /// The thread wakes all sleepers.
    WakeAll {
        /// The number of threads woken.
        woken: usize,
    },
}

/// An operation on an atomic variable, with the state of the variable afterwards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct AtomicStep {
    /// The variable's ID. An execution numbers its variables in order of creation.
    pub object: usize,
    /// The operation.
    pub operation: Operation,
    /// The variable's value after the operation, or the value read if the operation is a load.
    pub word: u32,
    /// The threads that sleep on the variable, longest sleeper first.
    pub sleepers: Vec<usize>,
}

/// A step of an executor's tasks. A `task` is the address of its cell, and `found` the value of
/// that cell's state before the step.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum TaskStep {
    Accept { task: usize },
    Wake { task: usize, found: u32 },
    Begin { task: usize },
    Register,
    Park { is_parked: bool },
    RunQueue { section: Section, owner: usize, has_slot: bool, queued: usize, is_active: bool },
    StopWatching,
    Close,
    Exit,
}

/// A critical section of a run queue. Its [`TaskStep`] has the state afterwards.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Section {
    Put,
    Take,
    Steal,
    Rescue,
    Inspect,
}
