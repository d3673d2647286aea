//! Follows one step of a server through the refinement mapping, the model and the specification.
//!
//! The other servers are initial. The network holds only the message that arrives.

use std::sync::LazyLock;

use bisim::protocol::NodeId;
use bisim::raft::{AppendEntries, Durable, Entry, LogIndex, Message, Term};
use bisim_conformance::one_step::{Input, Outcome};
use bisim_models::raft::{self as model, Action, Constants, Raft, Role, last_term};
use bisim_prover::Shadow;

use super::{Add, Context, Implementation, LIMITS, RaftNode, SPECIFIED};
use crate::cluster::{ClusterState, Envelope, Network as _, NodeRefinement, Shared, Site};
use crate::raft::raft::{RaftNetwork, RaftScope, RaftState, SMALL};
use crate::refinement::Refinement as _;
use crate::shared::consensus::one_step::{Command as _, MOST_NODES, same};
use crate::shared::ties::{Checked, elements};

/// The mappings to the model with all extensions. Element `n - 1` is for a cluster of `n` nodes.
static MAPPINGS: LazyLock<Vec<Implementation>> = LazyLock::new(|| {
    let all = RaftScope { commands: 2, snapshots: 1, max_entries: 3, window: 3, ..SMALL };
    let scope = |nodes| RaftScope { nodes, check_quorum: true, ..all };
    (1..=MOST_NODES as u32).map(|nodes| Implementation::new(scope(nodes), None)).collect()
});

pub(super) fn step(
    context: &Context,
    outcome: &Outcome<RaftNode>,
) -> Result<Vec<&'static str>, String> {
    let (nodes, me) = (context.setting.nodes, outcome.before.node.core().id());
    let (mapping, archive) = (&MAPPINGS[nodes as usize - 1], archive(context));
    let cluster = |node: &RaftNode, disk: &Durable<Add>, sent: &[Envelope<Message<Add>>]| {
        let mut state = cluster(nodes, node, disk, archive.clone());
        sent.iter().for_each(|envelope| state.network.send(envelope.clone()));
        state
    };
    let arrived = outcome.input.arrival();
    let arrived =
        arrived.map(|(from, message)| Envelope { from, to: me, message: message.clone() });
    let before = cluster(&outcome.before.node, &outcome.before.disk, arrived.as_slice());
    // A step adds at most one term and two entries, and the model counts terms from 1.
    let (max_term, max_log) = (LIMITS.terms[1] as u16 + 2, LIMITS.length[1] as usize + 2);
    let constants = Constants { max_term, max_log, ..mapping.specification().constants.clone() };
    let mut run = SPECIFIED.run(Raft { constants }, nodes, mapping.map(&before))?;
    assume_server(me.0 as usize, &run.state.servers[me.0 as usize], &mut run.shadow)?;
    for (message, _) in run.state.messages.iter() {
        assume_message(message, &mut run.shadow)?;
    }

    if outcome.input == Input::Restart {
        run.take(&Action::Restart { i: me.0 as u8 })?;
    }
    if outcome.steps().next().is_none()
        && let Some(m) = arrived.and_then(|envelope| mapping.message(&before, &envelope))
    {
        run.take(&Action::DropMessage { m })?;
    }
    let mut sent = Vec::new();
    for stages in [&outcome.stages, &outcome.later] {
        let Some(last) = stages.last() else { continue };
        for released in stages.iter().map(|stage| &stage.released) {
            let mut actions = released.steps.iter().filter_map(|of| mapping.action(&before, of));
            actions.try_for_each(|action| run.take(&action))?;
            let messages = released.sent.iter().cloned();
            sent.extend(messages.map(|(to, message)| Envelope { from: me, to, message }));
        }
        same(&run.state, &mapping.map(&cluster(&outcome.after.node, &last.disk, &sent)))?;
    }
    run.fired()
}

/// Returns an empty network that has carried both logs. The mapping finds discarded entries there.
fn archive(context: &Context) -> RaftNetwork {
    let mut network = RaftNetwork::noting(true);
    for log in [&context.own, &context.theirs] {
        let entry = |of: &Entry<u64>| Entry { term: of.term, command: Add::of(of.command) };
        let message = Message::AppendEntries(AppendEntries {
            term: Term(0),
            prev_log_index: LogIndex(0),
            prev_log_term: Term(0),
            entries: log.iter().map(entry).collect(),
            leader_commit: LogIndex(0),
        });
        network.send(Envelope { from: NodeId(0), to: NodeId(0), message });
    }
    network.retain(|_| false);
    network
}

fn cluster(nodes: u32, node: &RaftNode, disk: &Durable<Add>, network: RaftNetwork) -> RaftState {
    let site = |node, disk| Shared::new(Site { node, disk, pending: vec![], armed: vec![] });
    let mut sites = vec![site(None, Durable::default()); nodes as usize];
    sites[node.core().id().0 as usize] = site(Some(node.clone()), disk.clone());
    let (replies, taken) = Default::default();
    ClusterState { sites, network, crashes_left: 0, counted: 0, replies, taken }
}

/// Sets server `n` to `server` in an initial state of the specification. Ghost arguments are 0.
fn assume_server(n: usize, server: &model::Server, shadow: &mut Shadow<'_>) -> Checked {
    let model::Server { durable, volatile } = server;
    shadow.assume("current", &[n, 1], 0)?;
    shadow.assume("current", elements![n, durable.current_term], 1)?;
    for (name, index) in [("commit_index", volatile.commit_index), ("snapshot", durable.snapshot)] {
        shadow.assume(name, &[n, 0, 0, 0], 0)?;
        shadow.assume(name, &[n, index.into(), 0, 0], 1)?;
    }
    shadow.assume("candidate", &[n], (volatile.state == Role::Candidate).into())?;
    shadow.assume("leader", &[n], (volatile.state == Role::Leader).into())?;
    durable.voted_for.iter().try_for_each(|m| shadow.assume("voted_for", elements![n, *m], 1))?;
    volatile.votes_granted.iter().try_for_each(|m| shadow.assume("granted", &[n, m], 1))?;
    for (i, entry) in (1_u16..).zip(durable.log.iter()) {
        shadow.assume("log", elements![n, i, entry.term], 1)?;
        shadow.assume("command", elements![n, i], entry.value.into())?;
        shadow.assume("unsynced", elements![n, i], (i > durable.synced).into())?;
        for (m, last) in volatile.match_index.iter().enumerate() {
            shadow.assume("matched", elements![n, m, i, entry.term], (i <= *last).into())?;
        }
    }
    Ok(())
}

/// Adds only the facts that `message` implies to the specification's state.
fn assume_message(message: &model::Message, shadow: &mut Shadow<'_>) -> Checked {
    let (t, from, to) = (message.mterm(), message.msource(), message.mdest());
    let (previous, entries, commit) = match *message {
        model::Message::RequestVoteRequest { mlast_log_index: i, mlast_log_term: u, .. } => {
            return shadow.assume("vote_request", elements![from, t, i, u], 1);
        }
        model::Message::RequestVoteResponse { mvote_granted, .. } => {
            return shadow.assume("vote", elements![from, t, to], mvote_granted.into());
        }
        model::Message::AppendEntriesResponse { msuccess, mmatch_index: i, .. } => {
            return shadow.assume("acked", elements![from, t, i, 0_u8], msuccess.into());
        }
        model::Message::AppendEntriesRequest {
            mprev_log_index: i,
            mprev_log_term: u,
            ref mentries,
            mcommit_index,
            ..
        } => ((i, u), mentries, mcommit_index),
        model::Message::InstallSnapshotRequest { ref msnapshot, .. } => {
            let last = model::last_index(msnapshot);
            shadow.assume("sent_snapshot", elements![t, last, last_term(msnapshot)], 1)?;
            ((0, 0), msnapshot, last)
        }
    };
    shadow.assume("sent_to", elements![t, to], 1)?;
    shadow.assume("sent_commit", elements![t, commit, 0_u8, 0_u8], 1)?;
    let entries = || (previous.0 + 1..).zip(entries.iter());
    for (i, u) in entries().map(|(i, entry)| (i, entry.term)).chain([previous]) {
        shadow.assume("sent", elements![t, i, u], 1)?;
        // By the invariant `sent_is_true`, each sent entry is also in the ghost `term_log`.
        shadow.assume("term_log", elements![t, i, u], 1)?;
    }
    entries()
        .try_for_each(|(i, of)| shadow.assume("sent_command", elements![t, i], of.value.into()))
}
