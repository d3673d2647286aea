//! The stand-ins for `std` and `atomic_wait`, which run under loom and report their steps.
//!
//! A build script appends one line to a copy of each file, which imports these two modules.
//! They then take the place of the crates with the same names.
//!
//! `std::sync` has only the types below. A real lock or channel would block all of loom's threads,
//! so a file that uses one does not compile here.

pub(crate) mod atomic;
mod blocking;
mod mpsc;
mod sleepers;
pub(crate) mod spin;
mod thread;

/// The stand-in for the crate `atomic-wait`.
pub mod atomic_wait {
    pub use super::atomic::{wait, wake_all, wake_one};
}

/// The stand-in for the standard library.
pub mod std {
    pub use ::std::*;

    /// Hints for loops that wait.
    pub mod hint {
        pub use ::std::hint::*;

        pub use crate::stand_in::spin::pause as spin_loop;
    }

    /// Locks, atomics and channels.
    pub mod sync {
        pub use ::std::sync::{Arc, LockResult, PoisonError, TryLockError, TryLockResult, Weak};

        pub use crate::stand_in::blocking::{Condvar, Mutex, MutexGuard, WaitTimeoutResult};

        /// Atomics.
        pub mod atomic {
            pub use loom::sync::atomic::{Ordering, fence};

            pub use crate::stand_in::atomic::aliases::*;
        }

        /// Channels.
        pub mod mpsc {
            pub use ::std::sync::mpsc::{RecvError, SendError};

            pub use crate::stand_in::mpsc::{Receiver, Sender, channel};
        }
    }

    /// Threads. `scope` is the real one: only the examples use it, and they do not run here.
    pub mod thread {
        pub use ::std::thread::{Result, available_parallelism, panicking, scope};

        pub use crate::stand_in::spin::pause as yield_now;
        pub use crate::stand_in::thread::{
            Builder, JoinHandle, Thread, current, park, sleep, spawn,
        };
    }
}
