//! The refinement mapping from the service's members to the model `read-index`.
//!
//! - The steps `Read`, `BeginRound`, `Confirm`, `EndRound` and `Answer` are the actions of the same
//!   names. `Recover` is `Crash`.
//! - The first `Apply` of an index by any member is `Decide`. Later ones and `Install` are `Learn`.
//! - `Elect` and `Ready` are inferred from the consensus cores' states and durable promises, so the
//!   check also tests that each core keeps the rules of the model's log.
//!
//! After each event, the member's applied index and configuration number must equal the model's.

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
    /// The latest configuration and term that each node has promised on its disk.
    promised: BTreeMap<usize, Epoch>,
    /// The id of each leader's latest round of leadership confirmation.
    rounds: BTreeMap<usize, Ticket>,
}

impl Mapping for ReadIndex {
    type Memory = Memory;

    const CLAIM: &'static str = "the members refine read-index";
    const CHANGES: u32 = 0;
    // State machines must not lag: the model's leader decides and applies an entry in one step.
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
            // Map only confirmations of the leader's current round. Others are stuttering steps.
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

    /// Takes the model's `Elect` for leader `n`, and `Ready` if `is_ready`, unless already taken.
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
