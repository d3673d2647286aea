//! Shipped members on random schedules, in lockstep with a model.
//!
//! A member forgets old entries and old cores, so the model's state is no function of the
//! cluster's. It runs beside the cluster instead: after each event it takes the actions that the
//! event names, and the member's variables must then agree with it.

mod action;
mod bounds;
mod lockstep;
mod network;
mod node;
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

/// A bug of the code.
pub(super) type Code = NodeMutation<Node>;

/// The check that a member's variables agree with the model's.
const STATE: &str = "state of a member";

/// A model that members refine.
pub(crate) trait Mapping: Spec + Sized {
    /// The facts about earlier events that the labels need.
    type Memory: Plain + Eq + Default;

    /// The claim in a few words.
    const CLAIM: &'static str;
    /// Every sampled cluster allows so many changes of members, or more.
    const CHANGES: u32;
    /// True if the model allows a machine to fall behind its core. Some machines then stall.
    const STALLS: bool;

    /// Sets the constants that a cluster needs, besides `nodes` and `founders`.
    fn constants(params: Params) -> Params;

    /// Takes the actions that an event names. Returns `None` if one is disabled.
    fn follow(
        turn: &Turn<'_>,
        memory: &mut Self::Memory,
        model: &mut Follower<'_, Self>,
    ) -> Option<()>;

    /// Compares a member after an event with its node in the model.
    fn compare(&self, state: &Self::State, turn: &Turn<'_>, node: &Node) -> Result<(), Mismatch>;

    /// The situations that a sample must reach.
    fn situations() -> Vec<Situation<Node>>;
}

/// Converts an index or a configuration's number. The models omit the entry that names the
/// founders, and so count one less.
pub(super) fn counted(number: u64) -> usize {
    number.saturating_sub(1) as usize
}

pub(super) fn voters(configuration: &Configuration) -> SmallSet {
    configuration.members.voters().map(|id| id.0 as usize).collect()
}

/// Returns the next voters, if an entry is a stop.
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
