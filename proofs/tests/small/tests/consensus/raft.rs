//! The odds, the bounds and the fault-free rounds of Raft.

use bisim_models::raft::State;
use bisim_small_proofs::cluster::{Cluster, Difference, Event};
use bisim_small_proofs::raft::{Node, Raft, leads, rules};

use super::{Bounds, Calm, Checked};

impl Checked for Raft {
    const EVENTS_PER_NODE: usize = 100;
    const CASES: u32 = 600;
    const KINDS: &[&str] = &["requestvote", "vote", "appendentries", "appended"];

    fn weight(node: &Node, event: Event, haste: u32) -> u32 {
        match (event, leads(node)) {
            (Event::Timeout(_), false) => haste,
            (Event::Propose(_), true) => 24,
            (Event::Heartbeat(_), true) => 8,
            // These calls must change nothing.
            (Event::Timeout(_), true) => 1,
            _ => u32::from(haste > 1),
        }
    }

    /// A leader must emerge, and every connected server must commit a new command.
    fn make_progress(calm: &mut Calm<'_, Self>) -> Result<(), Difference> {
        let longest = calm.nodes().iter().map(|node| node.durable.log.len()).max().unwrap_or(0);
        let rounds = 30 + 2 * longest;
        // The round in which each election timer was last restarted.
        let mut restarted = vec![0; calm.connected.len()];
        // The term and the index of the new command.
        let mut new = None;
        for round in 0..rounds {
            for id in calm.connected.clone() {
                let (node, earlier_steps) = (&calm.nodes()[id], calm.steps.len());
                let term = node.durable.term;
                if leads(node) && new.is_none_or(|(of_new, _)| of_new < term) {
                    new = Some((term, node.durable.log.len() + 1));
                    calm.settle(Event::Propose(id))?;
                } else if leads(node) {
                    calm.settle(Event::Heartbeat(id))?;
                } else if round > restarted[id] + 1 + id {
                    calm.settle(Event::Timeout(id))?;
                }
                let resets = calm.steps[earlier_steps..].iter().filter(|it| it.results.reset_timer);
                resets.for_each(|step| restarted[step.id] = round);
            }
            let has_committed = |node: &Node| {
                new.is_some_and(|(term, index)| {
                    node.durable.term == term && node.commit_index >= index
                })
            };
            if calm.nodes().iter().all(has_committed) {
                return Ok(());
            }
        }
        let rule = if new.is_some() { rules::SEND_ENTRIES } else { rules::START_ELECTION };
        let what = format!("after {rounds} rounds, a server has not committed a new command");
        Err(Difference { what, rule })
    }

    fn is_within(cluster: &Cluster<Self>, _: &[Event], bounds: &Bounds) -> bool {
        // The servers start in term 1, which has no election.
        cluster.nodes().iter().map(|node| &node.durable).all(|durable| {
            durable.term <= 1 + bounds.attempts as u64 && durable.log.len() <= bounds.commands
        })
    }

    fn history(_: &State) -> Option<&State> {
        None
    }
}
