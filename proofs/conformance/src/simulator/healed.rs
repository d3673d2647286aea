//! The network topology during the recovery phase of a simulation.

/// The nodes and links that work after the simulator stops injecting faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
pub enum Healed {
    /// A majority of the nodes is fully connected. The others stay crashed or disconnected.
    #[default]
    Majority,
    /// All nodes run, but each can exchange messages only with its neighbours in a chain.
    Chain,
    /// All nodes run, but messages pass only between one central node and each of the others.
    Star,
}

impl Healed {
    /// Returns whether this topology links `one` and `other`. `hub` is the centre of a star.
    pub(super) fn connects(self, one: u64, other: u64, hub: u64) -> bool {
        match self {
            Self::Majority => true,
            Self::Chain => one.abs_diff(other) == 1,
            Self::Star => one == hub || other == hub,
        }
    }
}
