//! The situations that sampling and simulation of Multi-Paxos must reach.

use bisim::consensus::{Consensus as _, Opaque};
use bisim::paxos::multi_paxos::{Accept, LogIndex, Message, Node, Role, Server, Suffix};

use super::has_small_batches;
use crate::cluster::{Scene, Situation};
use crate::shared::consensus::{Host, situations};

/// Returns the situations that random schedules must reach.
pub(in crate::paxos::multi_paxos) fn sampled<C: Opaque + 'static, P: Host<Node<C>>>()
-> Vec<Situation<P>> {
    let shared = [situations::of_leaders(), situations::of_disks()];
    shared.into_iter().chain([phase_1(), phase_2()]).flatten().collect()
}

fn phase_1<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a candidate gets a promise", |scene| promise(scene).is_some()).critical(),
        new("a candidate gets a promise of its earlier ballot", |scene| {
            matches!(arrival(scene), Some((server, Message::Promise(ballot, _)))
                if server.role() == Role::Candidate && *ballot < server.promised())
        }),
        new("promises report different values for a slot", |scene| {
            promise(scene).is_some_and(|(server, votes)| {
                let own = server.log().entries_from(votes.after.next());
                own.iter().zip(&*votes.entries).any(|(own, vote)| own.command != vote.command)
            })
        }),
    ]
}

fn phase_2<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a leader gets a vote from its earlier reign", |scene| old_vote(scene).is_some()),
        new("a leader gets a vote from its earlier reign for an undecided slot", |scene| {
            old_vote(scene).is_some_and(|(server, last)| last > server.decided())
        }),
        new("a later ballot overwrites a vote with another value", |scene| {
            accept(scene).is_some_and(|(server, accept)| {
                let own = server.log().entries_from(accept.after.next());
                accept.after <= server.decided()
                    && own.iter().zip(&*accept.entries).any(|(own, new)| own.command != new.command)
            })
        })
        .critical(),
        new("an acceptor has votes beyond the new leader's log", |scene| {
            accept(scene).is_some_and(|(server, accept)| {
                let log = server.log();
                log.last_term() < accept.ballot && log.last_index() > accept.opened
            })
        }),
        new("proposals arrive after a gap", |scene| {
            accept(scene).is_some_and(|(server, accept)| {
                !accept.entries.is_empty() && accept.after > server.log().last_index()
            })
        }),
        new("a decision reaches an acceptor with votes of another ballot", |scene| {
            matches!(arrival(scene), Some((server, Message::Decided(ballot, last)))
                if *ballot != server.log().last_term()
                    && server.decided() < server.log().last_index().min(*last))
        }),
    ]
}

/// Returns the situations that need snapshots.
pub(in crate::paxos::multi_paxos) fn snapshots<C: Opaque + 'static, P: Host<Node<C>>>()
-> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a promise carries a snapshot", |scene| {
            promise(scene).is_some_and(|(_, votes)| votes.snapshot.is_some())
        }),
        new("an acceptor gets a snapshot", |scene| {
            accept(scene)
                .is_some_and(|(server, of)| of.snapshot.is_some() && of.after > server.decided())
        })
        .critical(),
        new("an acceptor that needs a snapshot hears of a later ballot", |scene| {
            accept(scene).is_some_and(|(server, of)| {
                of.ballot > server.promised()
                    && of.entries.is_empty()
                    && scene.on_majority(|disk| disk.log.discarded() > server.decided())
            })
        })
        .critical(),
        new("a new leader proposes slots that the acceptor has discarded", |scene| {
            accept(scene).is_some_and(|(server, of)| {
                of.ballot > server.log().last_term() && of.after < server.log().discarded()
            })
        }),
        new("a leader sends a snapshot to an acceptor that has not voted", |scene| {
            matches!(arrival(scene), Some((server, Message::Behind(ballot, decided)))
                if (server.role(), server.promised()) == (Role::Leader, *ballot)
                    && *decided < server.log().discarded())
        })
        .critical(),
        new("a preempted leader's snapshot is beyond the acceptor's votes", |scene| {
            matches!(arrival(scene), Some((server, Message::Accept(of)))
                if of.ballot < server.promised()
                    && of.snapshot.is_some()
                    && of.after > server.log().last_index())
        }),
        new("a late snapshot is behind the acceptor's decisions", |scene| {
            accept(scene)
                .is_some_and(|(server, of)| of.snapshot.is_some() && of.after < server.decided())
        }),
    ]
}

/// Returns the situations that need batches which end before the leader's log does.
pub(in crate::paxos::multi_paxos) fn batches<C: Opaque + 'static, P: Host<Node<C>>>()
-> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a ballot's first batch ends before votes that it must replace", |scene| {
            accept(scene).is_some_and(|(server, of)| is_too_short(server, of))
        }),
        new("a short first batch contradicts a vote in a decided slot", |scene| {
            accept(scene).is_some_and(|(server, of)| {
                let decided = (of.after.0 + 1..=of.decided.0).zip(&*of.entries);
                let mut pairs =
                    decided.filter_map(|(at, new)| Some((server.log().get(LogIndex(at))?, new)));
                is_too_short(server, of) && pairs.any(|(own, new)| own.command != new.command)
            })
        }),
        new("a short first batch of a later ballot decides an acceptor's vote", |scene| {
            accept(scene).is_some_and(|(server, of)| {
                let own = server.log().get(server.decided().next());
                let new = || of.entries.get((server.decided().0 - of.after.0) as usize);
                is_too_short(server, of)
                    && of.ballot > server.promised()
                    && of.decided > server.decided()
                    && own.zip(new()).is_some_and(|(own, new)| own.command == new.command)
            })
        }),
        new("a leader gets a vote that ends before its opening", |scene| {
            matches!(arrival(scene), Some((server, Message::Accepted(ballot, last)))
                if (server.role(), server.promised()) == (Role::Leader, *ballot)
                    && !scene.node.core().is_own(last.0 + 1))
        }),
    ]
}

/// Returns whether a ballot's first batch leaves no gap, but ends before votes it must replace.
fn is_too_short<C>(server: &Server<C>, accept: &Accept<C>) -> bool {
    let last = LogIndex(accept.after.0 + accept.entries.len() as u64);
    accept.ballot > server.log().last_term()
        && (accept.after..last).contains(&server.decided())
        && last < server.log().last_index().min(accept.opened)
}

/// Returns the situations that only the longer runs of the simulator reach reliably.
pub(super) fn rare<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("an acceptor's first proposals of a ballot carry a stale snapshot", |scene| {
            accept(scene).is_some_and(|(server, accept)| opens_with_stale_snapshot(server, accept))
        }),
        new("a candidate lacks more than one promise may carry", |scene| {
            matches!(arrival(scene), Some((server, Message::Prepare(ballot, decided)))
            if *ballot > server.promised()
                && has_small_batches(scene.id)
                && server.decided().0 > server.log().discarded().max(*decided).0 + 32)
        }),
    ]
}

/// Returns whether `accept` begins a ballot for `server` with a snapshot older than its decisions.
pub(super) fn opens_with_stale_snapshot<C>(server: &Server<C>, accept: &Accept<C>) -> bool {
    accept.ballot > server.log().last_term()
        && accept.snapshot.is_some()
        && accept.after < server.decided()
}

fn arrival<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Message<C>)> {
    Some((scene.node.core().server()?, scene.message()?.1))
}

/// Returns the server and the reported votes, if a candidate receives a promise for its ballot.
fn promise<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Suffix<C>)> {
    let (server, Message::Promise(ballot, votes)) = arrival(scene)? else { return None };
    (server.role() == Role::Candidate && *ballot == server.promised()).then_some((server, votes))
}

/// Returns the server and the arriving `Accept`, unless the server has promised a higher ballot.
fn accept<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Accept<C>)> {
    let (server, Message::Accept(accept)) = arrival(scene)? else { return None };
    (accept.ballot >= server.promised()).then_some((server, accept))
}

/// Returns the last slot of a vote that reaches a leader from one of its earlier ballots.
fn old_vote<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, LogIndex)> {
    let (server, Message::Accepted(ballot, last)) = arrival(scene)? else { return None };
    (server.role() == Role::Leader && *ballot < server.promised()).then_some((server, *last))
}
