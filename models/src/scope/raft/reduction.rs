//! Raft's view and symmetry.

use crate::common::{SmallSet, SortedSet, Symmetry};
use crate::raft::{
    Durable, Election, Ghost, Indices, Message, Role, Server, ServerId, State, Volatile, VoterLog,
};
use crate::scope::renaming::{least, new_name};

pub(super) fn of(servers: usize) -> Symmetry<State> {
    Symmetry::with_representative(servers, rename, |state| {
        let viewed = |order: &[usize]| {
            let mut renamed = rename(state, order);
            renamed.servers.change().iter_mut().enumerate().for_each(forget);
            renamed
        };
        least((0..state.servers.len()).map(|i| facts(state, i as ServerId)), viewed, State::cmp)
    })
}

/// The view. `Timeout` resets the votes before a candidate reads them, and `BecomeLeader` resets
/// the indices before a leader does. `OneVoteInATerm` reads the votes that a leader was granted.
fn forget((i, server): (usize, &mut Server)) {
    let volatile = &mut server.volatile;
    if volatile.state != Role::Candidate {
        volatile.votes_responded = SmallSet::EMPTY;
    }
    if volatile.state == Role::Follower {
        volatile.votes_granted = SmallSet::EMPTY;
    }
    if volatile.state == Role::Leader {
        // A leader sends nothing to itself.
        volatile.next_index.set(i, 1);
    } else {
        let servers = volatile.next_index.len();
        volatile.next_index = Indices::repeat(1, servers);
        volatile.match_index = Indices::repeat(0, servers);
    }
}

/// Facts about a server that depend neither on names nor on forgotten variables.
fn facts(state: &State, i: ServerId) -> impl Ord {
    let Server { durable, volatile } = state.server(i);
    let messages = || state.messages.iter().map(|(m, _)| m);
    (
        (durable.current_term, volatile.state, durable.voted_for.map(|vote| vote == i)),
        (durable.log.len(), volatile.commit_index),
        (messages().any(|m| m.msource() == i), messages().any(|m| m.mdest() == i)),
    )
}

fn rename(state: &State, order: &[usize]) -> State {
    State {
        servers: order.iter().map(|&old| rename_server(&state.servers[old], order)).collect(),
        messages: state.messages.iter().map(|(m, n)| (rename_message(m, order), n)).collect(),
        ghost: state.ghost.as_ref().map(|ghost| rename_ghost(ghost, order).into()),
    }
}

fn rename_server(Server { durable, volatile }: &Server, order: &[usize]) -> Server {
    let voted_for = durable.voted_for.map(|candidate| new_name(order, candidate));
    Server {
        durable: Durable { voted_for, ..durable.clone() },
        volatile: Volatile {
            votes_responded: volatile.votes_responded.renamed(order),
            votes_granted: volatile.votes_granted.renamed(order),
            next_index: order.iter().map(|&old| volatile.next_index[old]).collect(),
            match_index: order.iter().map(|&old| volatile.match_index[old]).collect(),
            ..*volatile
        },
    }
}

fn rename_message(m: &Message, order: &[usize]) -> Message {
    let mut renamed = m.clone();
    let (Message::RequestVoteRequest { msource, mdest, .. }
    | Message::RequestVoteResponse { msource, mdest, .. }
    | Message::AppendEntriesRequest { msource, mdest, .. }
    | Message::AppendEntriesResponse { msource, mdest, .. }
    | Message::InstallSnapshotRequest { msource, mdest, .. }) = &mut renamed;
    (*msource, *mdest) = (new_name(order, *msource), new_name(order, *mdest));
    renamed
}

fn rename_ghost(ghost: &Ghost, order: &[usize]) -> Ghost {
    let voters = |logs: &VoterLog| {
        let mut logs = logs.clone();
        logs.iter_mut().for_each(|(voter, _)| *voter = new_name(order, *voter));
        logs.sort();
        logs
    };
    let elections = ghost.elections.iter().map(|election| Election {
        eterm: election.eterm,
        eleader: new_name(order, election.eleader),
        elog: election.elog.clone(),
        evotes: election.evotes.renamed(order),
        evoter_log: voters(&election.evoter_log),
    });
    Ghost {
        elections: elections.collect::<SortedSet<_>>().into(),
        all_logs: ghost.all_logs.clone(),
        voter_log: order.iter().map(|&old| voters(&ghost.voter_log[old])).collect(),
    }
}
