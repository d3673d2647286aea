//! Membership changes: a stop entry in the log ends one configuration and names the next.

mod bugs;
mod mapping;
mod recovery;
mod scenarios;
mod theorem;
mod words;

use bisim_models::service::reconfiguration::Reconfiguration;

use super::sampled::Members;
use crate::cluster::Schedules;
use crate::evidence::Target;
use crate::shared::entry::Entry;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_theorem(theorem::theorem)
    .with_rewording(words::reword)
    .with_words_of_code(&super::sampled::words::CODE);

/// Returns the target `reconfiguration`: its model, checks and seeded bugs.
fn target() -> Target {
    Target {
        title: "membership changes by a stop entry in the log, on Raft, Zab or Multi-Paxos",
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
