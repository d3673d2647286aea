//! Checks that Raft replicas make progress once faults end, and seeds bugs that prevent it.

use bisim::consensus::{Consensus as _, Managed as _, Request};
use bisim::protocol::{Effect, Event};
use bisim::raft::{AppendResult, Message, Node, Timer};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::recovery::{Calm, Recoveries, Recovers, Recovery};
use stateright::Property;

use super::{Add, RaftCluster, RaftNetwork, RaftNode, RaftScope, SMALL};
use crate::cluster::{CRASHES, Cluster, NodeMutation, has_crashed};
use crate::evidence::{Bug, known};
use crate::shared::consensus::recovery::{CLAIM, NEW, round, running, timer};
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Replicas>;
type Code = NodeMutation<RaftNode>;

pub(super) struct Replicas;

/// Raft without optional features. This check ignores the bounds on terms, logs and messages.
const PLAIN: RaftScope = RaftScope { nodes: 3, no_op: false, crashes: CRASHES, ..SMALL };

const RECOMMENDED: RaftScope = RaftScope {
    window: 3,
    no_op: true,
    fast_backtracking: true,
    eager_commit: true,
    pre_vote: true,
    check_quorum: true,
    ..PLAIN
};

impl Recovers for Replicas {
    type Node = RaftNode;
    type Network = RaftNetwork;
    type Scope = RaftScope;

    const TARGET: &'static str = "raft";
    const CLAIM: &'static str = CLAIM;
    const ROUNDS: u32 = 12;
    const STATES: u64 = 6_000;
    const SCHEDULES: u64 = 400;
    const STEPS: usize = 300;

    fn explored() -> Vec<RaftScope> {
        vec![PLAIN, RECOMMENDED]
    }

    fn draw(rng: &mut Rng) -> RaftScope {
        RaftScope {
            nodes: rng.one_of([3, 3, 3, 3, 4, 5]),
            clients: 2,
            commands: 3,
            snapshots: rng.one_of([0, 1, 2]),
            max_entries: rng.one_of([1, 2, 4]),
            window: rng.one_of([1, 2, 3]),
            no_op: rng.permille(500),
            fast_backtracking: rng.permille(500),
            eager_commit: rng.permille(500),
            pre_vote: rng.permille(500),
            check_quorum: rng.permille(500),
            ..PLAIN
        }
    }

    fn recovery(scope: RaftScope) -> Recovery<RaftNode, RaftNetwork> {
        let sometimes = Property::<RaftCluster>::sometimes;
        let situations = vec![
            has_crashed(),
            sometimes("commands are committed", |_, state| {
                running(state).any(|node| node.machine().0 > 1)
            }),
            sometimes("a node needs a snapshot", |_, state| {
                let discarded = running(state).map(|node| node.core().snapshot().0).max();
                state.sites.iter().any(|site| Some(site.disk.log.last_index().0) < discarded)
            }),
        ];
        let bounded = scope.cluster();
        let cluster = Cluster::new(bounded.nodes().to_vec(), RaftNetwork::noting(false))
            .with_requests(bounded.requests().to_vec())
            .with_crashes(CRASHES)
            .without_write_names()
            .forgetting_replies(|_| true)
            .with_properties(situations);
        Recovery::new(cluster, Self::ROUNDS, applies_new_command)
    }
}

fn applies_new_command(calm: &mut Calm<'_, RaftNode>) -> bool {
    let add = Command { client: ClientId(NEW), sequence: SequenceNumber(1), command: NEW };
    round(calm, timer::<Node<Add>>, |node| node.core().leads(), &Request::Propose(add));
    calm.nodes().all(|node| node.machine().0 >= NEW)
}

pub(super) fn steps_down_without_timer() -> Bug {
    let code = Code::on_effects(|node, _, effects, _| {
        if node.core().leads() {
            effects.retain(|effect| *effect != Effect::Arm(Timer::Election));
        }
    });
    known("raft/steps-down-without-timer", "own")
        .title("a leader that steps down does not start its election timer")
        .source("Ongaro & Ousterhout 2014, Figure 2, rules for followers")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails: this server may be the only one that can win an election.")
}

pub(super) fn never_retransmits() -> Bug {
    let code = Code::on_event(|node, event| {
        if let Event::Message { from, message: Message::AppendEntriesResponse(answer) } = &event
            && let AppendResult::Success { match_index } = answer.result
            && let Some(server) = node.core().server()
            && server.peers()[from.0 as usize].match_index() == match_index
        {
            return Vec::new();
        }
        vec![event]
    });
    known("raft/never-retransmits", "own")
        .title("a leader ignores replies that show no progress, so it never resends lost entries")
        .source("Ongaro & Ousterhout 2014, section 5.3: the leader retries indefinitely")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails.")
}

pub(super) fn ignores_old_pre_vote() -> Bug {
    let code = Code::on_event(|node, event| match &event {
        Event::Message { message: Message::PreVote(request), .. }
            if request.term <= node.core().promised() =>
        {
            Vec::new()
        }
        _ => vec![event],
    });
    known("raft/ignores-old-pre-vote", "own")
        .title("a server does not reply to a pre-vote request for a term that it has reached")
        .source("etcd-io/etcd 8501")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails: one server has the higher term, and another the newer log.")
}
