//! Zab: the model `zab`, and the shipped nodes that refine it.

mod bugs;
mod mapping;
mod scenarios;
pub(crate) mod tie;

use crate::cluster::Nodes;
use crate::evidence::Target;
use crate::simulation::shipped;

pub use mapping::ZabNodes;
pub use scenarios::SimulatedZab;

/// The target.
pub fn target() -> Target {
    Target {
        title: "a leader broadcasts transactions in one order",
        papers: &[
            "Junqueira, Reed, Serafini, Zab: High-performance broadcast, 2011",
            "apache/zookeeper, zookeeper-specifications/protocol-spec/Zab.tla",
        ],
        files: &["models/src/zab/mod.rs", "impls/src/zab/README.md", "benches/raft.rs"],
        simulation: Some(shipped::<SimulatedZab>),
        bugs: bugs::bugs(),
        ..Nodes::<ZabNodes>::target("zab")
    }
}
