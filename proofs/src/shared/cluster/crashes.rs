//! The crashes that precede a check of recovery.

use stateright::Property;

use super::{Checked, Cluster, Network};

/// The number of crashes that a run may have before its fault-free rounds.
pub(crate) const CRASHES: u32 = 6;

/// Returns the `sometimes` property that at least one node has crashed.
pub(crate) fn has_crashed<P: Checked, N: Network<P::Message>>() -> Property<Cluster<P, N>> {
    Property::<Cluster<P, N>>::sometimes("a node has crashed", |_, state| {
        state.crashes_left < CRASHES
    })
}
