//! Wake-ups from real threads, which the scheduler cannot tell from lost ones if they come late.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use super::{Object, Run, What};
use crate::panics::lock;

/// The number of tests that are running.
static LISTENERS: AtomicUsize = AtomicUsize::new(0);
/// The numbers of the stand-ins that a real thread has notified during those tests.
static NOTIFIED: Mutex<BTreeSet<u64>> = Mutex::new(BTreeSet::new());

/// Records that a thread outside any check has notified `object`.
pub(crate) fn notify_from_outside(object: Object) {
    if let Object::StandIn(stand_in) = object
        && LISTENERS.load(SeqCst) > 0
    {
        lock(&NOTIFIED).insert(stand_in.number);
    }
}

/// An RAII guard during whose life the notifications from outside are recorded.
pub(crate) struct Listener(());

impl Listener {
    pub(crate) fn new() -> Self {
        LISTENERS.fetch_add(1, SeqCst);
        Self(())
    }

    /// Returns whether a real thread has notified an object at which a thread of `run` has stopped.
    pub(crate) fn has_heard_of(&self, run: &Run) -> bool {
        let notified = lock(&NOTIFIED);
        let mut objects = run.last_events().filter_map(|event| match &event.what {
            What::Parks => run.parking,
            other => other.object(),
        });
        objects.any(|object| matches!(object, Object::StandIn(it) if notified.contains(&it.number)))
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let mut notified = lock(&NOTIFIED);
        if LISTENERS.fetch_sub(1, SeqCst) == 1 {
            notified.clear();
        }
    }
}
