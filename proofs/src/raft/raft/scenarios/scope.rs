//! The bounds and options of a check of Raft nodes, and the cluster that they define.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use bisim::consensus::Request;
use bisim::protocol::NodeId;
use bisim::raft::{Config, Members, Message, Node, Timer};
use bisim::replica::{Replica, Reply};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Command, Counter, Logged};

use super::property::properties;
use crate::cluster::{Cluster, ClusterAction, ClusterState, Move, NotedBag, scope};
use crate::raft::raft::mapping::SentEntry;
use crate::report::counted;

/// The payload of a log entry in the Raft checks, where a command adds a number to a counter.
pub type Add = Logged<u64, u64>;
/// The Raft node under test. It replicates a counter, which reveals a command that is applied
/// twice.
pub type RaftNode = Replica<Node<Add>, Counter>;
/// The network of a [`RaftCluster`]. It also records each log entry that a leader has sent.
pub type RaftNetwork = NotedBag<Message<Add>, SentEntry>;
/// A cluster of Raft nodes under test, with their disks and network.
pub type RaftCluster = Cluster<RaftNode, RaftNetwork>;
/// The state of a [`RaftCluster`]: its nodes, their disks and the network.
pub type RaftState = ClusterState<RaftNode, RaftNetwork>;

scope! {
    /// The bounds of a check of a Raft cluster, and the configuration of its nodes.
    RaftScope {
        nodes: count("the number of nodes", (1, 8), [2; 3]),
        max_term: count("the largest term, counted from 1", (1, 10_000), [2; 3]),
        max_log: count("the most entries in a log", (0, 10_000), [2; 3]),
        room: count("the most messages in flight or waiting for a write", (0, 10_000), [2; 3]),
        writes: count("the most unfinished disk writes of a node", (0, 10_000), [2; 3]),
        crashes: count("the most crashes in a run", (0, 10_000), [1; 3]),
        // `polls` counts election timeouts and duplicated pre-vote messages. A failed pre-vote is
        // not a step of the model, and could repeat forever without this bound.
        polls: count("the most pre-vote rounds in a run", (0, 10_000), [0; 3]),
        clients: count("the number of clients", (0, 16), [1; 3]),
        commands: count("the number of commands that each client sends", (0, 16), [1; 3]),
        snapshots: count("the commands between two snapshots; 0 for none", (0, 10_000), [0; 3]),
        max_entries: count("the most entries in a message", (1, 10_000), [2; 3]),
        window: count("the most unacknowledged messages to a follower", (1, 10_000), [1; 3]),
        no_op: flag("a leader begins its term with an empty entry", true),
        fast_backtracking: flag("a rejection says where the log differs", false),
        eager_commit: flag("a leader announces its commits at once", false),
        pre_vote: flag("a server runs a pre-vote before an election", false),
        check_quorum: flag("a leader steps down without a majority", false),
    }

    fn describe(&self) -> String {
        self.to_string()
    }
}

impl RaftScope {
    /// Returns the Raft configuration that every node of the cluster uses.
    pub fn config(&self) -> Config {
        let small = |number: u32| usize::try_from(number).expect("32 bits fit");
        Config {
            no_op: self.no_op,
            max_entries: small(self.max_entries),
            window: small(self.window),
            fast_backtracking: self.fast_backtracking,
            eager_commit: self.eager_commit,
            pre_vote: self.pre_vote,
            check_quorum: self.check_quorum,
            // Limit a chunk to about `max_entries` parts of a snapshot.
            max_bytes: if self.snapshots > 0 { 48 * small(self.max_entries) } else { usize::MAX },
            ..Config::figure_2(Members::first(self.nodes))
        }
    }

    /// Returns every command that the clients can send. Each command adds 1 to the counter.
    pub fn all_commands(&self) -> impl Iterator<Item = Command<u64>> + use<> {
        let (clients, commands) = (self.clients.into(), self.commands.into());
        let of = move |client| {
            (1..=commands).map(move |sequence| Command {
                client: ClientId(client),
                sequence: SequenceNumber(sequence),
                command: 1,
            })
        };
        (0..clients).flat_map(of)
    }

    /// Returns the requests for each node: each command, and each client's first two as a batch.
    fn requests(&self) -> Vec<(NodeId, Request<Command<u64>>)> {
        let one = self.all_commands().map(Request::Propose);
        let first = |command: &Command<u64>| command.sequence.0 <= 2;
        let mut both: BTreeMap<ClientId, Vec<Command<u64>>> = BTreeMap::new();
        for command in self.all_commands().filter(first) {
            both.entry(command.client).or_default().push(command);
        }
        let both = both.into_values().filter(|both| both.len() == 2).map(Request::ProposeAll);
        let requests: Vec<_> = one.chain(both).collect();
        let to_all = |request: Request<Command<u64>>| {
            (0..self.nodes).map(move |node| (NodeId(node), request.clone()))
        };
        requests.into_iter().flat_map(to_all).collect()
    }

    /// Creates a cluster of Raft nodes within these bounds.
    pub fn cluster(&self) -> RaftCluster {
        let (scope, config) = (*self, Arc::new(self.config()));
        let core = |id| Node::new(NodeId(id), Arc::clone(&config));
        let node = |id| match self.snapshots {
            0 => Replica::new(core(id)),
            every => Replica::new(core(id)).with_snapshots(every.into(), 0),
        };
        let network = NotedBag::noting(self.snapshots > 0);
        let cluster = Cluster::new((0..self.nodes).map(node).collect(), network)
            .with_requests(self.requests())
            .with_crashes(self.crashes)
            .exploring(move |state| scope.holds(state))
            .without_write_names()
            .forgetting_replies(|reply| !matches!(reply, Reply::Applied(_)))
            .keeping_before()
            .with_properties(properties(scope));
        match self.pre_vote {
            true => cluster.counting(polls),
            false => cluster,
        }
    }

    /// Returns whether a state is within the bounds.
    fn holds(&self, state: &RaftState) -> bool {
        let (max_term, max_log) = (u64::from(self.max_term), u64::from(self.max_log));
        let sites = state.sites.iter().all(|site| {
            site.pending.len() <= self.writes as usize
                && site.node.as_ref().and_then(|node| node.core().server()).is_none_or(|server| {
                    server.current_term().0 < max_term && server.log().last_index().0 <= max_log
                })
        });
        let room = self.room as usize;
        let under_way = state.network.under_way();
        let waiting = state.sites.iter().flat_map(|site| &site.pending);
        let waiting: usize = waiting.map(|pending| pending.messages.len()).sum();
        // Bound the received messages that wait for a write too: duplicates could pile up forever.
        let pending = state.sites.iter().flat_map(|site| &site.pending);
        let arrived = pending.filter_map(|pending| pending.before.as_ref());
        let arrived: usize = arrived.map(|before| before.arrived.len()).sum();
        sites
            && under_way.len() + waiting <= room
            && arrived <= room
            && under_way.windows(2).all(|pair| pair[0] != pair[1])
            && state.counted <= self.polls
    }
}

/// Returns whether `action` starts a pre-vote round, or duplicates a pre-vote message.
fn polls(action: &ClusterAction<RaftNode>) -> bool {
    match action {
        ClusterAction::Fire { timer, .. } => *timer == Timer::Election,
        ClusterAction::Network(Move::Duplicate(envelope) | Move::Copy(envelope)) => {
            matches!(envelope.message, Message::PreVote(_) | Message::PreVoteResponse { .. })
        }
        _ => false,
    }
}

impl fmt::Display for RaftScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { nodes, max_term, max_log, room, writes, .. } = self;
        let messages = counted(*room as usize, "message");
        let writes = counted(*writes as usize, "unfinished write");
        write!(f, "{nodes} nodes, terms 1..{max_term}, logs up to {max_log}, ")?;
        write!(f, "{messages} in flight, {writes} per node")?;
        match self.crashes {
            0 => write!(f, ", no crash")?,
            1 => write!(f, ", one crash and restart")?,
            more => write!(f, ", {more} crashes and restarts")?,
        }
        let switches = [
            (self.no_op, "no-op"),
            (self.window > 1, "pipelining"),
            (self.fast_backtracking, "fast backtracking"),
            (self.eager_commit, "eager commits"),
            (self.pre_vote, "pre-vote"),
            (self.check_quorum, "check-quorum"),
            (self.snapshots > 0, "snapshots"),
        ];
        for (_, name) in switches.iter().filter(|(on, _)| *on) {
            write!(f, ", {name}")?;
        }
        Ok(())
    }
}
