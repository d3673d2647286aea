//! The parts of [`bisim_conformance::one_step`] that the consensus targets share.

mod setting;
mod storage;

use std::sync::OnceLock;

use bisim::consensus::{Consensus, LogIndex, quorum};
use bisim::protocol::NodeId;
use bisim_conformance::cluster;
use bisim_conformance::one_step::{Input, Outcome};
use bisim_prover::{Shadow, Specification};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::report::{brief, changes, to_value};
use crate::shared::ties::{Checked, Theorem, Tie};

pub(crate) use setting::{Limits, MOST_NODES, Setting};
pub(crate) use storage::{Command, Plan, Storage, compact, is_compacted_within, is_sorted_up_to};

/// Converts a node to a struct or a tuple with the same fields in the same order, or back. The
/// fields of nodes are private, but their serde forms are stable.
pub(crate) fn convert<T: DeserializeOwned>(from: &impl Serialize) -> T {
    let bytes = postcard::to_stdvec(from).expect("a node has a serde form");
    let converted = postcard::take_from_bytes(&bytes).ok().filter(|(_, rest)| rest.is_empty());
    converted.expect("both types have the same fields").0
}

/// Returns the last index that a majority of `members` stores, with `own` as the leader's index.
pub(crate) fn stored(
    members: impl Iterator<Item = LogIndex> + Clone,
    leader: NodeId,
    own: LogIndex,
) -> LogIndex {
    let members = (0..).zip(members).map(|(id, last)| if id == leader.0 { own } else { last });
    quorum::stored_by_majority(members).unwrap_or_default()
}

pub(crate) fn require(holds: bool, otherwise: impl FnOnce() -> String) -> Checked {
    if holds { Ok(()) } else { Err(otherwise()) }
}

/// Checks that a node's decided index does not fall, except at a restart. The models of Zab and
/// Multi-Paxos would miss that, because they only bound the index from above.
pub(crate) fn keeps_decisions<P: Consensus + cluster::Checked>(outcome: &Outcome<P>) -> Checked {
    let (before, after) = (outcome.before.node.decided(), outcome.after.node.decided());
    require(before <= after || matches!(outcome.input, Input::Restart), || {
        format!("the node forgets decisions: its decided index falls from {before} to {after}")
    })
}

/// Checks that a value of the model equals the node's value under the refinement mapping.
pub(crate) fn same<T: PartialEq + Serialize>(model: &T, node: &T) -> Checked {
    require(model == node, || {
        let changes = changes(&to_value(model), &to_value(node));
        let changes: Vec<_> = changes.iter().map(ToString::to_string).collect();
        format!("the model and the node differ (model → node): {}", changes.join("; "))
    })
}

/// A theorem's lazily parsed specification, with its initial state cached for each cluster size.
pub(crate) struct Specified {
    theorem: fn() -> Theorem,
    specification: OnceLock<Specification>,
    initial: [OnceLock<Result<Shadow<'static>, String>>; MOST_NODES + 1],
}

impl Specified {
    pub(crate) const fn new(theorem: fn() -> Theorem) -> Self {
        let initial = [const { OnceLock::new() }; MOST_NODES + 1];
        Self { theorem, specification: OnceLock::new(), initial }
    }

    fn specification(&'static self) -> &'static Specification {
        self.specification.get_or_init(|| (self.theorem)().specification())
    }

    pub(crate) fn transitions(&'static self) -> Vec<&'static str> {
        self.specification().transitions().collect()
    }

    /// Starts a run of `model` from `state`. The model's constants must depend only on `nodes`. The
    /// specification starts in its initial state, so the caller must add the facts of `state`.
    pub(crate) fn run<T: Tie>(
        &'static self,
        model: T,
        nodes: u32,
        state: T::State,
    ) -> Result<Run<T>, String> {
        let shadow = self.initial[nodes as usize].get_or_init(|| {
            let mut shadow = model.start(self.specification(), &model.initial()[0])?;
            shadow.take_fired();
            Ok(shadow)
        });
        Ok(Run { model, state, shadow: shadow.clone()? })
    }
}

/// A model and its specification, which take each step together.
pub(crate) struct Run<T: Tie> {
    model: T,
    pub(crate) state: T::State,
    pub(crate) shadow: Shadow<'static>,
}

impl<T: Tie> Run<T> {
    pub(crate) fn take(&mut self, action: &T::Action) -> Checked {
        let refuses = |who, why: &str| format!("{who} refuses {}: {why}", brief(&to_value(action)));
        let next =
            self.model.step(&self.state, action).map_err(|why| refuses("the model", why.0))?;
        let label = self.model.label(&self.state, action, &next, &mut self.shadow);
        self.state = next;
        label.map_err(|why| refuses("the specification", &why))
    }

    /// Compares the specification with the model. Returns the transitions that have fired.
    pub(crate) fn fired(&mut self) -> Result<Vec<&'static str>, String> {
        self.model.compare(&self.state, &self.shadow)?;
        Ok(self.shadow.take_fired())
    }
}
