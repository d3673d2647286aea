//! The events of members as actions of the model `read-index`.
//!
//! `Elect`, `Ready` and `Decide` come from the cores and their disks. So the sample also checks
//! that each core keeps the rules of the abstract log.

use std::collections::BTreeMap;

use bisim::service::{Step, Ticket};
use bisim_models::common::Params;
use bisim_models::service::read_index::{Action, Epoch, ReadIndex, State};

use crate::cluster::Situation;
use crate::refinement::Mismatch;
use crate::service::sampled::{Follower, Mapping, Node, READERS, Turn, counted, same, stop};

type Model<'a> = Follower<'a, ReadIndex>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Memory {
    /// The latest durable promise of each node.
    promised: BTreeMap<usize, Epoch>,
    /// The latest round of each leader.
    rounds: BTreeMap<usize, Ticket>,
}

impl Mapping for ReadIndex {
    type Memory = Memory;

    const CLAIM: &'static str = "the members refine read-index";
    const CHANGES: u32 = 0;
    // The model's leader applies an entry in the step in which it decides it.
    const STALLS: bool = false;

    fn constants(params: Params) -> Params {
        let clients = params.get("nodes") * READERS;
        params.with("clients", clients).with("rotation", 0).with("crashes", 1)
    }

    fn follow(turn: &Turn<'_>, memory: &mut Memory, model: &mut Model<'_>) -> Option<()> {
        if let Some((configuration, term)) = turn.durable().and_then(|record| record.promise()) {
            memory.promised.insert(turn.id, (counted(configuration), term));
        }
        turn.steps.iter().try_for_each(|step| memory.take(turn, step, model))?;
        let leader = turn.node.filter(|node| node.leads());
        leader.map_or(Some(()), |node| memory.lead(turn.id, node.term(), node.is_ready(), model))
    }

    fn compare(&self, state: &State, turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
        let id = turn.id;
        same("applied", counted(member.applied()), state.nodes[id].applied)?;
        same("configuration", counted(member.configuration().number), state.configuration(id))
    }

    fn situations() -> Vec<Situation<Node>> {
        super::scenarios::situations()
    }
}

impl Memory {
    fn take(&mut self, turn: &Turn<'_>, step: &Step<()>, model: &mut Model<'_>) -> Option<()> {
        let n = turn.id;
        let action = match *step {
            Step::Apply { index: 1, .. } | Step::Install(1) => return Some(()),
            Step::Apply { index, ref entry, donor: None, .. }
                if counted(index) > model.state.log.len() =>
            {
                self.lead(n, turn.before.node.as_ref().map_or(0, Node::term), false, model)?;
                Action::Decide(n, stop(entry))
            }
            Step::Apply { index, .. } | Step::Install(index) => Action::Learn(n, counted(index)),
            Step::Recover(index) => Action::Crash(n, counted(index)),
            Step::Read(client, _) => Action::Read(client.0 as usize),
            Step::BeginRound { round, term, .. } => {
                self.lead(n, term.0, true, model)?;
                self.rounds.insert(n, round);
                Action::BeginRound(n)
            }
            // The confirmation of a round that is over is a stutter.
            Step::Confirm(leader, round)
                if self.rounds.get(&(leader.0 as usize)) == Some(&round)
                    && model.state.nodes[leader.0 as usize].round.is_some() =>
            {
                Action::Confirm(n, leader.0 as usize)
            }
            Step::EndRound(_) => Action::EndRound(n),
            Step::Answer(client, _) => Action::Answer(n, client.0 as usize),
            _ => return Some(()),
        };
        model.take(action)
    }

    /// Takes `Elect` when a member first acts as the leader of a term, and `Ready` likewise.
    fn lead(&self, n: usize, term: u64, is_ready: bool, model: &mut Model<'_>) -> Option<()> {
        let (node, epoch) = (model.state.nodes[n], (model.state.configuration(n), term));
        // A sole voter leads at once, but is elected only when its own promise is durable.
        if self.promised.get(&n) < Some(&epoch) {
            return Some(());
        }
        if !node.leads || node.promised != epoch {
            let voters = model.spec.voters(&model.state, n).iter();
            let quorum = voters.filter(|voter| self.promised.get(voter) >= Some(&epoch));
            model.take(Action::Elect(n, term, quorum.collect()))?;
        }
        if is_ready && !model.state.nodes[n].is_ready {
            model.take(Action::Ready(n))?;
        }
        Some(())
    }
}
