//! A `Member` refuses a change that reuses the id of a removed member. The model has no such rule,
//! so this test calls the code directly.

use std::collections::VecDeque;

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::service::{
    Core, Journal, Member, Membership, MultiPaxos, Raft, Refusal, Reply, Request, RequestId,
    Settings, Zab,
};
use bisim_proofs::simulation::service::Table;
use libtest_mimic::Completion;

use crate::runner::Checked;

pub(super) fn check() -> Checked {
    let expected = [
        Reply::Reconfigured(RequestId(1), 2),
        Reply::Refused(RequestId(2), Refusal::Removed(NodeId(1))),
        Reply::Reconfigured(RequestId(3), 3),
    ];
    for replies in [replies::<Raft>(), replies::<Zab>(), replies::<MultiPaxos>()] {
        if replies != expected {
            let changes = "a leader removes node 1, adds it again, and then adds node 2";
            return Err(format!("{changes}: it replies {replies:?}, not {expected:?}").into());
        }
    }
    Ok(Completion::Completed)
}

/// Returns the replies of a sole voter that removes the learner 1, and then adds the learners 1 and
/// 2 in turn. Its writes are durable at once, and its messages are lost.
fn replies<C: Core>() -> Vec<Reply> {
    let alone = Membership::of([NodeId(0)]);
    let with = |learner| alone.clone().with_learner(NodeId(learner), "");
    let change = |id, from, members| {
        Event::Request(Request::Reconfigure { id: RequestId(id), from, members })
    };
    let mut member = Member::<C, Table>::founding(NodeId(0), with(1), Settings::default());
    let (mut effects, mut replies) = (Effects::<_, Vec<_>>::new(), Vec::new());
    let changes = [change(1, 1, alone.clone()), change(2, 2, with(1)), change(3, 2, with(2))];
    for event in [Event::Recover(Journal::default())].into_iter().chain(changes) {
        let mut events = VecDeque::from([event]);
        while let Some(event) = events.pop_front() {
            member.handle(event, &mut effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Write { record, .. } => events.push_back(Event::Durable(record)),
                    Effect::Reply { reply, .. } => replies.push(reply),
                    _ => {}
                }
            }
        }
    }
    replies
}
