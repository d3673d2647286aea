//! The situations in which a read could be stale.

use bisim::protocol::Event;
use bisim::service::{Body, Request, Role};

use crate::cluster::{Scene, Situation};
use crate::service::sampled::{Node, each};

pub(super) fn situations() -> Vec<Situation<Node>> {
    let new = Situation::<Node>::new;
    vec![
        new("a read at a ready leader", |at| reads(at) && at.node.is_ready()).critical(),
        new("two members lead", |at| at.nodes().filter(|node| node.leads()).count() > 1),
        new("a read at a deposed leader", |at| reads_behind(at) && at.node.is_ready()),
        new("a read at a leader that is not ready", |at| {
            reads(at) && at.node.leads() && !at.node.is_ready()
        }),
        new("a read at a follower that is behind", |at| {
            reads_behind(at) && at.node.role() == Role::Follower
        }),
        new("a read at a learner", |at| reads(at) && at.node.role() == Role::Learner),
        new("a read in a stopped configuration", |at| {
            let own = at.node.configuration().number;
            reads(at) && own > 0 && at.nodes().any(|other| other.configuration().number > own)
        }),
        new("a round reaches a voter of a later term", |at| {
            let own = at.node.configuration().number;
            round(at).is_some_and(|(number, term)| number == own && term < at.node.term())
        }),
        new("a round reaches a later configuration", |at| {
            round(at).is_some_and(|(number, _)| number < at.node.configuration().number)
        }),
    ]
}

fn reads(at: &Scene<'_, Node>) -> bool {
    matches!(at.event, Some(Event::Request(Request::Read(..))))
}

/// Returns whether a read begins at a member that lacks a command which another has applied.
fn reads_behind(at: &Scene<'_, Node>) -> bool {
    reads(at) && at.nodes().any(|other| other.list().len() > at.node.list().len())
}

/// Returns the configuration and the term that the member is asked to confirm.
fn round(at: &Scene<'_, Node>) -> Option<(u64, u64)> {
    each!(at.message()?.1, message => match message.body {
        Body::Confirm(configuration, term, _) => Some((configuration, term.0)),
        _ => None,
    })
}
