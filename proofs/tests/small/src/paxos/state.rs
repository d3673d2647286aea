//! The messages and the state of the small Paxos, in the types of the model.

use bisim_models::common::SortedSet;
use bisim_models::paxos::{Acceptor, Ballot, paxos as model};
use bisim_small::paxos::{self as small, Body, Vote};

use super::{Message, Node, Paxos};
use crate::cluster::{Id, Run, Value};

/// Converts a ballot. It saturates, so a ballot that is too large never equals a small one.
pub(super) fn ballot(ballot: small::Ballot) -> Ballot {
    ballot.try_into().unwrap_or(Ballot::MAX)
}

pub(super) fn promise(
    from: Id,
    promised: small::Ballot,
    vote: &Option<Vote<Value>>,
) -> model::Message {
    let (mbal, mval) = vote.as_ref().map(|vote| (ballot(vote.ballot), vote.value)).unzip();
    model::Message::OneB { acc: from as Acceptor, bal: ballot(promised), mbal, mval }
}

/// Converts a message. The model has no refusals, and its messages have no receiver.
pub(super) fn message(message: &Message) -> Option<model::Message> {
    let (acc, bal) = (message.from as Acceptor, ballot(message.ballot));
    Some(match message.body {
        Body::Prepare => model::Message::OneA { bal },
        Body::Promise { ref last_vote } => promise(message.from, message.ballot, last_vote),
        Body::Accept { value } => model::Message::TwoA { bal, val: value },
        Body::Accepted { value } => model::Message::TwoB { acc, bal, val: value },
        Body::Refused => return None,
    })
}

pub(super) fn acceptor(node: &Node) -> model::AcceptorState {
    let small::Durable { promised, last_vote, .. } = &node.durable;
    let (max_vbal, max_val) = last_vote.as_ref().map(|it| (ballot(it.ballot), it.value)).unzip();
    model::AcceptorState { max_bal: (*promised > 0).then(|| ballot(*promised)), max_vbal, max_val }
}

/// Converts a whole run, without the help of a model that has followed it.
pub(super) fn of(run: &Run<Paxos>) -> model::State {
    let sent = run.played().iter().flat_map(|played| &played.step.sent);
    let msgs: SortedSet<_> = sent.filter_map(message).collect();
    model::State { acceptors: run.cluster().nodes().iter().map(acceptor).collect(), msgs }
}
