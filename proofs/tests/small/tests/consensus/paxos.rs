//! The odds, the bounds and the fault-free rounds of Paxos.

use bisim_models::paxos::paxos::State;
use bisim_small::paxos::Body;
use bisim_small_proofs::cluster::{Algorithm, Cluster, Difference, Event};
use bisim_small_proofs::paxos::{Node, Paxos, rules};

use super::{Bounds, Calm, Checked};

impl Checked for Paxos {
    const EVENTS_PER_NODE: usize = 40;
    const CASES: u32 = 1_500;
    const KINDS: &[&str] = &["prepare", "promise", "accept", "accepted", "refused"];

    fn weight(node: &Node, event: Event, haste: u32) -> u32 {
        if Self::offers(node, event) { 2 * haste } else { 0 }
    }

    /// One node proposes alone. Its first ballot may be refused. Its second must succeed.
    fn make_progress(calm: &mut Calm<'_, Self>) -> Result<(), Difference> {
        let proposer = calm.connected.end - 1;
        let mut earlier_steps = 0;
        for _ in 0..2 {
            earlier_steps = calm.steps.len();
            calm.settle(Event::Propose(proposer))?;
        }
        let sent = || calm.steps[earlier_steps..].iter().flat_map(|step| &step.sent);
        let all_get = |is_kind: fn(&Body<_>) -> bool| {
            calm.connected.clone().all(|id| sent().any(|it| it.to == id && is_kind(&it.body)))
        };
        let (what, rule) = if sent().any(|it| it.body == Body::Refused) {
            ("the second ballot of a single proposer is refused too", rules::RETRY)
        } else if !all_get(|body| *body == Body::Prepare) {
            ("the proposer does not ask every acceptor for a promise", rules::PREPARE)
        } else if !all_get(|body| matches!(body, Body::Accept { .. })) {
            ("the proposer does not send a proposal to every acceptor", rules::PROPOSE)
        } else if calm.nodes().iter().any(|node| node.chosen.is_none()) {
            ("a node does not learn the chosen value", rules::LEARN)
        } else {
            return Ok(());
        };
        Err(Difference { what: what.to_owned(), rule })
    }

    fn is_within(_: &Cluster<Self>, path: &[Event], bounds: &Bounds) -> bool {
        path.iter().filter(|event| matches!(event, Event::Propose(_))).count() <= bounds.attempts
    }

    /// The model remembers every message that was sent.
    fn history(state: &State) -> Option<&State> {
        Some(state)
    }
}
