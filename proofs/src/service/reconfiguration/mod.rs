//! Changes of members: a stop entry ends one configuration and begins the next.

mod bugs;
mod mapping;
mod recovery;
mod scenarios;
mod tie;

use bisim_models::service::reconfiguration::Reconfiguration;

use super::sampled::Members;
use crate::cluster::Schedules;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target).with_theorem(tie::theorem);

/// The target.
pub fn target() -> Target {
    Target {
        title: "changes of members by a stop command, over any consensus",
        papers: &[
            "Lamport, Malkhi, Zhou, Reconfiguring a State Machine, 2010",
            "Lorch et al., The SMART way to migrate replicated stateful services, 2006",
        ],
        files: &["models/src/service/reconfiguration/mod.rs", "impls/src/service/README.md"],
        systems: vec![Schedules::<Members<Reconfiguration>>::boxed(), recovery::Check::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<Reconfiguration>("service")
    }
}
