//! Runs the service's members on random schedules, in lockstep with a model.
//!
//! A member discards old entries and old cores, so the model's state cannot be computed from the
//! cluster's. The model runs alongside instead: after each event it takes the actions to which the
//! event maps, and the member's variables must then equal the model's.

mod action;
mod bounds;
mod lockstep;
mod network;
mod node;
pub(crate) mod words;
mod restart;
mod turn;
mod users;
mod world;

use bisim::service::{Configuration, Entry};
use bisim_models::common::{Params, Plain, SmallSet, Spec};

use crate::cluster::{NodeMutation, Situation};
use crate::refinement::Mismatch;
pub(super) use bounds::{Bounds, READERS, WRITERS};
pub(super) use lockstep::{Follower, Members};
pub(super) use network::Wires;
pub(super) use node::{Message, Node, Of, Record, each};
pub(super) use turn::Turn;
pub(super) use users::{ORDER, STALE};

/// A seeded bug in the implementation of a member.
pub(super) type Code = NodeMutation<Node>;

/// The name of the check that a member's variables equal the model's.
const STATE: &str = "state of a member";

/// A model, with the refinement mapping from the service's members to it.
pub(crate) trait Mapping: Spec + Sized {
    /// The history that `follow` keeps in order to map later events to actions.
    type Memory: Plain + Eq + Default;

    /// The refinement claim, as reports print it.
    const CLAIM: &'static str;
    /// The lowest limit on membership changes that a sampled cluster may have.
    const CHANGES: u32;
    /// Whether the model lets a state machine lag behind the log. If so, schedules stall some.
    const STALLS: bool;

    /// Sets the model's parameters for a cluster. `params` already has `nodes` and `founders`.
    fn constants(params: Params) -> Params;

    /// Takes the model's actions to which the event `turn` maps. Returns `None` if one is disabled.
    fn follow(
        turn: &Turn<'_>,
        memory: &mut Self::Memory,
        model: &mut Follower<'_, Self>,
    ) -> Option<()>;

    /// Compares a member after an event with its node in the model.
    fn compare(&self, state: &Self::State, turn: &Turn<'_>, node: &Node) -> Result<(), Mismatch>;

    /// Returns the coverage goals that the random schedules must reach.
    fn situations() -> Vec<Situation<Node>>;
}

/// Converts a member's log index or configuration number to the model's, which is one less. The
/// models omit the first entry, which holds the initial membership.
pub(super) fn counted(number: u64) -> usize {
    number.saturating_sub(1) as usize
}

pub(super) fn voters(configuration: &Configuration) -> SmallSet {
    configuration.members.voters().map(|id| id.0 as usize).collect()
}

/// Returns the voters of the next configuration, if `entry` is a stop entry.
pub(super) fn stop(entry: &Entry) -> Option<SmallSet> {
    if let Entry::Stop(next) = entry { Some(voters(next)) } else { None }
}

/// Requires that a variable has the same value in member and model.
pub(super) fn same<T: PartialEq + std::fmt::Debug>(
    name: &str,
    member: T,
    model: T,
) -> Result<(), Mismatch> {
    Mismatch::unless(member == model, STATE, || {
        format!("{name}: the member has {member:?}, and the model {model:?}")
    })
}
