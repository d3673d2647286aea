//! Wake-ups from real threads, which the scheduler cannot tell from lost ones if they come late.

use std::collections::BTreeSet;
use std::sync::Mutex;

use super::{Object, Run};
use crate::panics::lock;

/// The numbers of the stand-ins that a thread outside any check has notified.
static NOTIFIED: Mutex<BTreeSet<u64>> = Mutex::new(BTreeSet::new());

/// Records that a thread outside any check has notified `object`.
pub(crate) fn notify_from_outside(object: Object) {
    if let Object::StandIn(stand_in) = object {
        lock(&NOTIFIED).insert(stand_in.number);
    }
}

impl Run {
    /// Returns whether a real thread has notified a stand-in of this run, during it or later.
    pub(crate) fn is_notified_from_outside(&self) -> bool {
        let notified = lock(&NOTIFIED);
        let mut objects = self.events.iter().filter_map(|event| event.what.object());
        objects.any(|object| matches!(object, Object::StandIn(it) if notified.contains(&it.number)))
    }
}
