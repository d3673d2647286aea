//! The agreement invariant of consensus, checked on simulated replicas.

use std::collections::BTreeMap;

use bisim::consensus::Consensus;
use bisim::protocol::NodeId;
use bisim::replica::Replica;
use bisim::state_machine::{KeyValue, LoggedOf};

use super::failures::OTHER_DECISION;
use super::{Invariants, View};
use crate::cluster::Checked;

/// The key-value state machine that simulated replicas run.
pub type Store = KeyValue<u32, u64>;

/// The invariant that all replicas decide the same command at each index, and undo no decision.
#[derive(Default)]
pub struct Agreement {
    decided: BTreeMap<u64, LoggedOf<Store>>,
    /// The last log index that each running node has decided.
    last: BTreeMap<NodeId, u64>,
}

impl<C> Invariants<Replica<C, Store>> for Agreement
where
    C: Consensus<Command = LoggedOf<Store>>,
    Replica<C, Store>: Checked,
{
    fn look(&mut self, view: &View<'_, Replica<C, Store>>) -> Result<(), String> {
        let View { id, node, pending, .. } = *view;
        let Some(node) = node else {
            self.last.remove(&id);
            return Ok(());
        };
        // Skip a node that waits for a write, because a crash could still undo its decisions.
        if pending {
            return Ok(());
        }
        let decided = node.core().decided();
        let last = self.last.insert(id, decided).unwrap_or_default();
        if decided < last {
            return Err(format!("{id}'s decided index fell from {last} to {decided}"));
        }
        for place in last + 1..=decided {
            let Some(command) = node.core().command(place) else { continue };
            let first = self.decided.entry(place).or_insert_with(|| command.clone());
            if first != command {
                return Err(format!(
                    "{id} has decided {command:?} at index {place}, where {first:?} \
                     {OTHER_DECISION}"
                ));
            }
        }
        Ok(())
    }

    fn settled(&self, nodes: &[&Replica<C, Store>]) -> Result<(), String> {
        let same = |node: &&Replica<C, Store>| {
            node.machine() == nodes[0].machine()
                && node.core().decided() == nodes[0].core().decided()
        };
        if nodes.iter().all(same) {
            Ok(())
        } else {
            Err("the replicas do not agree on their final state".to_owned())
        }
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        vec![("commands decided", self.decided.len() as u64)]
    }
}
