//! Known bugs of the counter that never falls below 0.

use bisim::counter::gossip::{self as code, Counter as _, Replica, Request, Update};
use bisim::protocol::{Event, NodeId};
use bisim_models::counter::gossip::{Action, EscrowCounter, Gossip, Payload as _, State};

use crate::checker::Mutation;
use crate::cluster::{NodeMutation, Nodes};
use crate::counter::gossip::GossipNodes;
use crate::evidence::{Bug, explored, known};
use crate::refinement::Failure;

/// Returns a mutant in which a node with no escrow share decrements by taking its peer's share.
fn borrowing() -> NodeMutation<Replica<code::EscrowCounter>> {
    NodeMutation::on_event(|node: &Replica<code::EscrowCounter>, event| {
        let (to, mut copy) = (node.id(), node.counter().clone());
        if let Event::Request(Request::Update(Update::Decrement(amount))) = event
            && copy.rights(to) == 0
            && let Ok(change) = copy.update(NodeId(to.0 ^ 1), Update::Transfer { to, amount })
        {
            copy.merge(&change);
            return vec![Event::Recover(copy), event];
        }
        vec![event]
    })
}

pub(super) fn bugs() -> Vec<Bug> {
    let model = Mutation::new(|_: &Gossip<_>, state: &State<EscrowCounter>, action| {
        let Action::Decrement { node } = *action else { return None };
        let mut next = state.clone();
        let copy = &mut next.counter[usize::from(node)];
        copy.u.0[usize::from(node)] += 1;
        next.sum -= 1;
        (state.counter[usize::from(node)].value() > 0).then_some(Ok(next))
    });
    let bug = known("counter/looks-at-value", "own")
        .title(
            "a node allows a decrement because its local value is positive, without checking its \
             own escrow share",
        )
        .source("O'Neil 1986, section 1")
        .killed_by([
            explored(model, "no node sees a value below 0"),
            Nodes::<GossipNodes<code::EscrowCounter>>::explored(borrowing(), Failure::Disabled),
        ]);
    vec![bug]
}
