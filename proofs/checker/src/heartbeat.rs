//! Signs of progress, from which a watchdog tells a slow check from one that hangs.
//!
//! A check calls [`beat`] once for each unit of work that must end soon: a case, an execution, a
//! seed or a state. The signs belong to the whole process, so a watchdog can watch only one check.
//! This module serves the repository's own tests, and is no part of the stable interface.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::report::Trace;

/// Returns remarks on a run, and its steps so far. It returns `None` instead of blocking.
pub type Describe = Box<dyn Fn() -> Option<(String, Trace)> + Send>;

static HAS_BEATEN: AtomicBool = AtomicBool::new(false);
static IS_WATCHED: AtomicBool = AtomicBool::new(false);

fn current() -> MutexGuard<'static, Option<Describe>> {
    static CURRENT: Mutex<Option<Describe>> = Mutex::new(None);
    CURRENT.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Notes that the check has made progress.
#[inline]
pub fn beat() {
    // Workers share the flag's cache line as long as they only read it.
    if !HAS_BEATEN.load(Relaxed) {
        HAS_BEATEN.store(true, Relaxed);
    }
}

/// Returns whether the check has made progress since the last call.
pub fn take_beat() -> bool {
    HAS_BEATEN.swap(false, Relaxed)
}

/// Makes [`running`] keep the descriptions of runs from now on.
pub fn watch() {
    IS_WATCHED.store(true, Relaxed);
}

/// A guard that keeps the description of a run until it is dropped.
#[derive(Debug)]
pub struct Running(());

/// Registers the description of a run that begins. Without a watchdog, it does nothing.
#[must_use]
pub fn running(describe: impl FnOnce() -> Describe) -> Option<Running> {
    IS_WATCHED.load(Relaxed).then(|| {
        *current() = Some(describe());
        Running(())
    })
}

impl Drop for Running {
    fn drop(&mut self) {
        *current() = None;
    }
}

/// Describes the run in progress, if it has registered a description.
pub fn current_run() -> Option<(String, Trace)> {
    current().as_ref()?()
}
