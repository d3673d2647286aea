//! Known bugs of the counter that goes up and down.

use bisim::counter::gossip::{self as code, Counter as _, Replica, Request, Update};
use bisim::protocol::{Effect, Event};
use bisim_models::common::Disabled;
use bisim_models::counter::gossip::{Action, Gossip, PnCounter, State};

use crate::checker::Mutation;
use crate::cluster::{NodeMutation, Nodes};
use crate::counter::gossip::GossipNodes;
use crate::evidence::{Bug, explored, known};
use crate::refinement::Failure;

/// Returns a mutant in which a decrement lowers the increment count, so that a merge undoes it.
fn lowering() -> NodeMutation<Replica<code::PnCounter>> {
    NodeMutation::on_effects(|node: &Replica<code::PnCounter>, event, effects, _| {
        let Event::Request(Request::Update(Update::Decrement(amount))) = *event else { return };
        let lower = node.counter().increments().count(node.id()).saturating_sub(amount);
        for effect in effects {
            if let Effect::Write { record, .. } = effect {
                let change = code::PnCounter::default().update(node.id(), Update::Increment(lower));
                *record = change.expect("a count starts at 0");
            }
        }
    })
}

pub(super) fn bugs() -> Vec<Bug> {
    let model = Mutation::new(|_: &Gossip<_>, state: &State<PnCounter>, action| {
        let Action::Decrement { node } = *action else { return None };
        let mut next = state.clone();
        let count = &mut next.counter[usize::from(node)].p.0[usize::from(node)];
        let Some(lower) = count.checked_sub(1) else { return Some(Err(Disabled("it is 0"))) };
        *count = lower;
        next.sum -= 1;
        Some(Ok(next))
    });
    let bug = known("counter/lowers-increments", "C7")
        .title(
            "a decrement lowers the increment count P instead of raising the decrement count N, so \
             a merge undoes it",
        )
        .source("Shapiro et al. 2011, specification 7")
        .killed_by([
            explored(model, "no node forgets"),
            Nodes::<GossipNodes<code::PnCounter>>::explored(lowering(), Failure::WrongEnd),
        ])
        .harming("copies that agree have counted every update once", &[]);
    vec![bug]
}
