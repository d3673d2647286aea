//! The steps, messages and state of Paxos, in plain words.

use bisim_models::paxos::paxos::AcceptorState;
use bisim_small::paxos::{Body, Vote};

use super::{Message, Node, Paxos, state};
use crate::cluster::{Input, Step, Value, announce, letter};

pub(super) fn step(step: &Step<Paxos>) -> String {
    let (id, announced) = (step.id, announce::<Paxos>(step.id, &step.input));
    let Some(Message { to, ballot, body, .. }) = step.sent.first() else {
        return match step.after.chosen.filter(|_| step.after.chosen != step.before.chosen) {
            Some(value) => format!("{announced}, and learns that {} is chosen", letter(value)),
            None => announced,
        };
    };
    match (&step.input, body) {
        (Input::Propose(value), Body::Prepare) => {
            format!("node {id} wants {}, and prepares ballot {ballot}", letter(*value))
        }
        (_, Body::Promise { last_vote }) => {
            format!("node {id} promises ballot {ballot} to {to}, and reports {}", vote(last_vote))
        }
        (_, Body::Accept { value }) => format!("{announced}, and proposes {}", letter(*value)),
        (_, Body::Accepted { value }) => {
            format!("node {id} votes for {} in ballot {ballot}", letter(*value))
        }
        (Input::Deliver(request), Body::Refused) => {
            format!("node {id} refuses {} from {to}", message(request))
        }
        _ => announced,
    }
}

pub(super) fn message(Message { ballot, body, .. }: &Message) -> String {
    match body {
        Body::Prepare => format!("a request to promise ballot {ballot}"),
        Body::Promise { last_vote } => {
            format!("a promise for ballot {ballot} ({})", vote(last_vote))
        }
        Body::Accept { value } => format!("the proposal of {} in ballot {ballot}", letter(*value)),
        Body::Accepted { value } => format!("a vote for {} in ballot {ballot}", letter(*value)),
        Body::Refused => format!("a refusal that names ballot {ballot}"),
    }
}

fn vote(vote: &Option<Vote<Value>>) -> String {
    match vote {
        Some(Vote { ballot, value }) => format!("a vote for {} in ballot {ballot}", letter(*value)),
        None => "no vote".to_owned(),
    }
}

pub(super) fn node(node: &Node) -> String {
    let learned = node.chosen.map_or("nothing".to_owned(), |value| letter(value).to_string());
    format!("{}; it has learned {learned}", acceptor(&state::acceptor(node)))
}

pub(super) fn acceptor(acceptor: &AcceptorState) -> String {
    let promise = acceptor.max_bal.map_or("nothing".to_owned(), |bal| format!("ballot {bal}"));
    format!("has promised {promise} and {}", last_vote(acceptor))
}

pub(super) fn last_vote(acceptor: &AcceptorState) -> String {
    match acceptor.max_vbal.zip(acceptor.max_val) {
        Some((bal, val)) => format!("has last voted for {} in ballot {bal}", letter(val)),
        None => "has not voted".to_owned(),
    }
}
