//! The parts of [`bisim_conformance::one_step`] that the consensus targets share.
//!
//! The guards of the consensus specifications read one node and some messages. So a test needs no
//! cluster. It draws the state of one node under a *local invariant*, and one input. It calls the
//! implementation's `handle`, and requires that
//!
//! 1. each message and each recorded step waits for the node's latest write;
//! 2. the recorded steps are steps of the model, with the same state and messages;
//! 3. they fire transitions of the specification, whose state then equals the model's;
//! 4. the local invariant holds again, and only a restart lowers the decided index.
//!
//! This is the induction step of the refinement. IronFleet (Hawblitzel et al., 2015) proves such a
//! step; Claessen and Svensson (2008) test induction steps at random, as this check does.
//!
//! <!-- expect: exit 0; slow; exit 0; slow -->
//! ```sh
//! cargo test -p bisim-family -F raft one_step
//! bisim conform paxos
//! bisim bugs raft/stale-vote
//! bisim conform paxos --exhaustive
//! ```
//!
//! The last command takes about five minutes. A failure prints a shrunk state and its input, and
//! `bisim replay` runs its file again. Every transition of the specification must fire, or the
//! result is vacuous. None is left to the network or the environment: a message stays for ever in
//! these specifications, and a restart is an input.
//!
//! # The cases
//!
//! - Raft: a sample draws 2 to 7 nodes, 4 terms, 5 entries, every switch of `Config`.
//!   `--exhaustive` enumerates 2 or 3 nodes, 2 terms, 2 entries.
//! - Paxos: a sample draws 2 to 7 acceptors, 6 ballots, any set of roles. `--exhaustive` enumerates
//!   2 or 3 acceptors, 3 ballots, one role.
//! - Multi-Paxos: a sample draws 2 to 5 nodes, 5 ballots, 4 slots, small batches. `--exhaustive`
//!   enumerates 2 or 3 nodes, 2 ballots, 2 slots.
//! - Zab: a sample draws 2 to 5 nodes, 4 epochs, 4 transactions. `--exhaustive` enumerates 2 or 3
//!   nodes, 2 epochs, 2 transactions.
//!
//! A state has a disk and writes in flight, and a log may have a snapshot. An input is a message, a
//! timer, a request, a broken link, a write that becomes durable, a compaction or a restart. One
//! draw in eight tests for overflow: it adds an offset of about 2³², 2⁶², 2⁶³ or 2⁶⁴ to the terms,
//! and usually to the indices. The check subtracts it for the model. The enumeration adds no
//! offset, and fixes the ids, the switches, the fields of flow control and the commands of a log.
//!
//! # The local invariants
//!
//! Each target's function `invariant` names all its clauses. In all four, applying the pending
//! writes to the state on disk gives the state in memory. The terms of a log ascend, and snapshot ≤
//! commit index ≤ last index.
//!
//! The models of Paxos and Multi-Paxos give leaders and learners no state, so the memory of such a
//! node has nothing to be compared with. But that memory stands for messages that were sent
//! earlier. For example, a node that has learned a value claims that a quorum has voted for it, in
//! a ballot up to the node's promise. The check starts the model in a state in which the drawn
//! node's claims are true. After the step, the claims of the node's new state must be true in the
//! model, and so must those of each message that it has sent.
//!
//! The check also runs random schedules of a cluster. Every state that they reach must satisfy the
//! local invariant, and every message the part of the assumption that its receiver can evaluate.
//!
//! # Seeded bugs
//!
//! Each seeded bug of these four implementations has a mutant that one step must kill, or a listed
//! reason. The check is vacuous if a bug has neither, or if one step does show a listed bug. `bisim
//! conform` prints the reasons. The bugs that only harm progress need no entry.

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
    let bytes = postcard::to_vec(from).expect("a node has a serde form");
    postcard::from_bytes_exact(&bytes).expect("both types have the same fields")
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
