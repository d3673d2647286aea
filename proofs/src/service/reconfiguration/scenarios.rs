//! The coverage goals of membership changes: the rare cases that random schedules must reach.

use bisim::protocol::Event;
use bisim::service::{Body, Entry, Request, Role};

use crate::cluster::{Scene, Situation};
use crate::service::sampled::{Message, Node, each, stop};

pub(super) fn situations() -> Vec<Situation<Node>> {
    let new = Situation::<Node>::new;
    vec![
        new("a leader has proposed a stop", |at| at.node.leads() && from_stop(at.node).count() > 0)
            .critical(),
        new("a command follows a stop", |at| {
            from_stop(at.node).any(|entry| matches!(entry, Entry::Call(_)))
        }),
        new("a log holds two stops", |at| at.node.pending().filter_map(stop).count() > 1),
        new("one member alone has applied a stop", |at| {
            let level = at.nodes().filter(|other| number(other) >= number(at.node));
            is_starting(at) && level.count() == 1
        })
        .critical(),
        new("a crash at the start of a configuration", |at| at.event.is_none() && is_starting(at)),
        new("a leader proposes its own removal", |at| {
            let removes = |it: &_| matches!(it, Entry::Stop(next) if next.removed.contains(&at.id));
            at.node.leads() && at.node.pending().any(removes)
        }),
        new("a stop replaces all voters", |at| {
            let is_new = |id| !at.node.configuration().members.is_voter(id);
            at.node
                .pending()
                .any(|it| matches!(it, Entry::Stop(next) if next.members.voters().all(is_new)))
        }),
        new("a deposed leader misses a stop", |at| {
            let mut others = at.nodes().filter(|it| it.leads() && it.term() > at.node.term());
            at.node.leads() && others.any(|leader| from_stop(leader).count() > 0)
        }),
        new("two configurations have leaders", |at| {
            at.node.leads() && at.nodes().any(|it| it.leads() && number(it) != number(at.node))
        }),
        new("a removed member still votes", |at| {
            at.node.term() > 0 && at.nodes().any(|it| it.configuration().removed.contains(&at.id))
        }),
        new("a removed member is a donor", |at| {
            let is_fetch =
                |(_, it): (_, &Message)| each!(it, it => matches!(it.body, Body::Fetch(..)));
            at.node.role() == Role::Removed && at.message().is_some_and(is_fetch)
        }),
        new("a message of a stopped core arrives", |at| {
            at.message().is_some_and(|(_, message)| {
                each!(message, it => matches!(it.body, Body::Core(old, _) if old < number(at.node)))
            })
        }),
        new("a read at a leader whose machine is behind", |at| {
            let reads = matches!(at.event, Some(Event::Request(Request::Read(..))));
            reads && at.node.is_ready() && each!(at.node, it => it.has_work())
        }),
        new("a snapshot of a later configuration arrives", |at| {
            at.message().is_some_and(|(_, message)| {
                let applied = at.node.applied().max(1);
                each!(message, it => matches!(&it.body, Body::Chunk(_, of, _) if of.base > applied))
            })
        }),
    ]
}

/// Returns a member's unapplied log entries, starting at the first stop entry.
pub(super) fn from_stop(node: &Node) -> impl Iterator<Item = &Entry> {
    node.pending().skip_while(|entry| stop(entry).is_none())
}

fn number(node: &Node) -> u64 {
    node.configuration().number
}

/// Returns whether a member's last applied entry is a stop entry, and it has pending writes.
fn is_starting(at: &Scene<'_, Node>) -> bool {
    number(at.node) > 1 && at.unsynced > 0 && each!(at.node, it => it.applied() == it.base())
}
