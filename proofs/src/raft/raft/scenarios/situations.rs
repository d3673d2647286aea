//! The situations that sampling and simulation of Raft must reach.

use bisim::consensus::Opaque;
use bisim::raft::{
    AppendEntries, AppendResult, Entry, InstallSnapshot, LogIndex, Message, Node, Role, Server,
};

use crate::cluster::{Scene, Situation};
use crate::shared::consensus::{Host, situations};

/// Returns the situations that random schedules must reach.
pub(super) fn sampled<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let shared = [situations::of_leaders(), situations::of_disks()];
    shared.into_iter().chain([elections(), replication(), snapshots()]).flatten().collect()
}

fn elections<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a candidate gets the deciding vote", |scene| {
            let Some((server, Message::RequestVoteResponse(vote))) = arrival(scene) else {
                return false;
            };
            let votes = server.peers().iter().filter(|peer| peer.vote() == Some(true)).count();
            (server.role(), server.current_term()) == (Role::Candidate, vote.term)
                && vote.vote_granted
                && votes == server.peers().len() / 2
        })
        .critical(),
        new("a candidate gets a vote of an earlier term", |scene| {
            matches!(arrival(scene), Some((server, Message::RequestVoteResponse(vote)))
                if server.role() == Role::Candidate && vote.term < server.current_term())
        }),
        new("a candidate's log is longer but older than the voter's", |scene| {
            matches!(arrival(scene), Some((server, Message::RequestVote(request)))
                if request.last_log_index > server.log().last_index()
                    && request.last_log_term < server.log().last_term())
        }),
        new("a leader gets an acknowledgment from its earlier reign", |scene| {
            matches!(arrival(scene), Some((server, Message::AppendEntriesResponse(response)))
                if server.role() == Role::Leader
                    && response.term < server.current_term()
                    && matches!(response.result, AppendResult::Success { .. }))
        }),
    ]
}

fn replication<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a follower overwrites an entry", |scene| overwritten(scene).is_some()).critical(),
        new("Figure 8 (c): a majority stores an uncommitted entry of an earlier term", |scene| {
            let Some((server, Message::AppendEntriesResponse(response))) = arrival(scene) else {
                return false;
            };
            let AppendResult::Success { match_index: index } = response.result else {
                return false;
            };
            let entry = server.log().get(index);
            (server.role(), server.current_term()) == (Role::Leader, response.term)
                && index > server.commit_index()
                && entry.is_some_and(|entry| entry.term < response.term)
                && scene.on_majority(|disk| disk.log.get(index) == entry)
        })
        .critical(),
        new("a late AppendEntries ends before the follower's log", |scene| {
            accepted(scene).is_some_and(|(server, request)| {
                request.term == server.log().last_term()
                    && request.prev_log_index.forward(request.entries.len())
                        < Some(server.log().last_index())
            })
        }),
        new("the leader's commit index is beyond the entries of its message", |scene| {
            accepted(scene).is_some_and(|(server, request)| {
                let last = request.prev_log_index.forward(request.entries.len());
                last < Some(request.leader_commit.min(server.log().last_index()))
            })
        }),
        new("the entry before the new ones has another term", |scene| {
            matches!(arrival(scene), Some((server, Message::AppendEntries(request)))
                if request.term >= server.current_term()
                    && (server.log().get(request.prev_log_index))
                        .is_some_and(|entry| entry.term != request.prev_log_term))
        }),
    ]
}

fn snapshots<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a snapshot arrives in several chunks", |scene| {
            chunk(scene).is_some_and(|(received, chunk)| chunk.done && chunk.offset == received)
        })
        .critical(),
        new("entries arrive that the follower has discarded", |scene| {
            accepted(scene).is_some_and(|(server, request)| {
                !request.entries.is_empty() && request.prev_log_index < server.log().discarded()
            })
        }),
        new("a chunk arrives twice", |scene| {
            chunk(scene).is_some_and(|(received, of)| !of.data.is_empty() && of.offset < received)
        }),
        new("the term changes during a snapshot transfer", |scene| {
            let Some((server, message)) = arrival(scene) else { return false };
            let term = match message {
                Message::RequestVote(request) => request.term,
                Message::AppendEntries(request) => request.term,
                Message::InstallSnapshot(request) => request.term,
                _ => return false,
            };
            server.partial_snapshot().is_some() && term > server.current_term()
        }),
    ]
}

/// Returns the situations that only the longer runs of the simulator reach reliably.
pub(super) fn rare<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("Figure 8 (d): an entry that a majority stores is overwritten", |scene| {
            overwritten(scene).is_some_and(|(index, entry)| {
                scene.on_majority(|disk| disk.log.get(index) == Some(entry))
            })
        }),
        new("new entries follow some that the follower has discarded", |scene| {
            accepted(scene).is_some_and(|(server, request)| {
                let last = request.prev_log_index.forward(request.entries.len());
                request.prev_log_index < server.log().discarded()
                    && last > Some(server.log().last_index())
            })
        }),
        new("a snapshot arrives for a prefix of the follower's log", |scene| {
            matches!(arrival(scene), Some((server, Message::InstallSnapshot(chunk)))
                if chunk.done
                    && chunk.term >= server.current_term()
                    && chunk.last_included_index < server.log().last_index())
        }),
    ]
}

fn arrival<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Message<C>)> {
    Some((scene.node.core().server()?, scene.message()?.1))
}

/// Returns an AppendEntries request that passes the checks of term and log.
fn accepted<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a AppendEntries<C>)> {
    let (server, Message::AppendEntries(request)) = arrival(scene)? else { return None };
    let matches = server.log().contains(request.prev_log_index, request.prev_log_term);
    (request.term >= server.current_term() && matches).then_some((server, request))
}

/// Returns the first entry that a request overwrites.
fn overwritten<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(LogIndex, &'a Entry<C>)> {
    let (server, request) = accepted(scene)?;
    let index = server.log().compare(request.prev_log_index, &request.entries).cut_after?.next();
    Some((index, server.log().get(index)?))
}

/// Returns the length of the server's partial snapshot, and an arriving chunk of that snapshot.
fn chunk<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(usize, &'a InstallSnapshot<C>)> {
    let (server, Message::InstallSnapshot(chunk)) = arrival(scene)? else { return None };
    let partial = server.partial_snapshot().filter(|_| chunk.term >= server.current_term())?;
    (partial.last_included_index == chunk.last_included_index)
        .then_some((partial.state.len(), chunk))
}
