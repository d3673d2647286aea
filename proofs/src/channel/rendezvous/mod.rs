//! The checks of the unbuffered channel. It shares its code, its mapping and its scenarios with
//! [`channel`](super::channel).

mod bugs;

use bisim_models::channel::rendezvous::Rendezvous;

use crate::channel::channel::{ChannelAlgorithm, words};
use crate::channel::timeouts;
use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::{ShippedConstants, Threads};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_fault(words::fault);

/// Returns the target: its model, its conformance checks and its seeded bugs.
fn target() -> Target {
    Target {
        title: "an unbuffered channel, in which each send waits for a receive",
        papers: &["Hoare, Communicating Sequential Processes, CACM 21(8), 1978"],
        files: &[
            "models/src/channel/rendezvous.rs",
            "impls/src/channel/mod.rs",
            "benches/channel.rs",
        ],
        systems: vec![
            Threads::<ChannelAlgorithm<Rendezvous>>::boxed(),
            ShippedConstants::<ChannelAlgorithm<Rendezvous>>::boxed(),
            Box::new(timeouts::RENDEZVOUS),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<Rendezvous>("channel")
    }
}
