//! The checks of remote procedure calls. The clients and the server can crash, and the network
//! loses, duplicates and reorders messages.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use crate::cluster::Nodes;
use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::simulation::shipped;

pub use mapping::RpcNodes;
pub use scenarios::{RpcScope, SimulatedRpc};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_words_of_code(&words::CODE);

/// Returns the target `rpc`: its model, checks and seeded bugs.
pub fn target() -> Target {
    Target {
        title: "remote procedure calls that execute at least once, at most once or exactly once",
        papers: &[
            "Birrell, Nelson, Implementing Remote Procedure Calls, 1984",
            "Lee et al., Implementing Linearizability at Large Scale and Low Latency, 2015",
        ],
        files: &["models/src/rpc/rpc.rs", "impls/src/rpc/README.md"],
        simulation: Some(shipped::<scenarios::SimulatedCallers>),
        bugs: bugs::bugs(),
        ..Nodes::<RpcNodes>::target("rpc")
    }
}
