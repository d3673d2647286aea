//! The replica over the simplest consensus there is: the first node decides alone. All that goes
//! wrong here is the replica's own fault.

use bisim::consensus::{Consensus, Request};
use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim::replica::{Replica, Reply};
use bisim::session::{ClientId, Limits, SequenceNumber};
use bisim::state_machine::{Command, Counter, Internal, Logged};
use bisim_proofs::cluster::{Bag, Cluster, ClusterState, NodeMutation, Shared, Site};
use serde::{Deserialize, Serialize};
use stateright::{Checker, Model, Property};

type Add = Command<u64>;
type Entry = Logged<u64, u64>;
type Node = Replica<Decree, Counter>;
type State = ClusterState<Node, Bag<Log>>;

/// A snapshot up to a place, and the commands after it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Log {
    place: u64,
    snapshot: Vec<Entry>,
    commands: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Record {
    Append(Entry),
    Compact(u64, Vec<Entry>),
}

impl Log {
    fn last(&self) -> u64 {
        self.place + self.commands.len() as u64
    }

    fn change(&mut self, record: Record) {
        match record {
            Record::Append(command) => self.commands.push(command),
            Record::Compact(place, snapshot) => {
                self.commands.drain(..(place - self.place) as usize);
                (self.place, self.snapshot) = (place, snapshot);
            }
        }
    }
}

/// A node of the cluster: the first one decides what is on its disk, and tells the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Decree {
    leads: bool,
    log: Log,
    decided: u64,
    /// The end of the log at the start.
    recovered: u64,
}

impl Protocol for Decree {
    type Durable = Log;
    type Record = Record;
    type Message = Log;
    type Request = Request<Entry>;
    type Reply = ();
    type Timer = ();
    type Step = ();
    type Ignored = ();

    fn apply(durable: &mut Log, record: &Record) {
        durable.change(record.clone());
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover(log) => {
                (self.decided, self.recovered) = (log.last(), log.last());
                self.log = log;
            }
            Event::Request(Request::Propose(command)) => {
                self.log.change(Record::Append(command.clone()));
                out.write(Record::Append(command));
            }
            Event::Durable(Record::Append(_)) => {
                self.decided += 1;
                let mut decided = self.log.clone();
                decided.commands.truncate((self.decided - decided.place) as usize);
                out.send(None, NodeId(1), decided);
            }
            Event::Message { message, .. } if message.last() > self.log.last() => {
                self.decided = message.last();
                self.log = message;
            }
            _ => out.ignore(()),
        }
    }
}

impl Consensus for Decree {
    type Command = Entry;

    fn leads(&self) -> bool {
        self.leads
    }

    fn leader(&self) -> Option<NodeId> {
        Some(NodeId(0))
    }

    fn decided(&self) -> u64 {
        self.decided
    }

    fn command(&self, place: u64) -> Option<&Entry> {
        self.log.commands.get(place.checked_sub(self.log.place + 1)? as usize)
    }

    fn is_own(&self, place: u64) -> bool {
        self.leads && place > self.recovered
    }

    fn snapshot(&self) -> (u64, &[Entry]) {
        (self.log.place, &self.log.snapshot)
    }

    fn compact<O: Out<Self>>(&mut self, place: u64, state: Vec<Entry>, _: u64, out: &mut O) {
        let record = Record::Compact(place, state);
        self.log.change(record.clone());
        if self.leads {
            out.write_behind(record);
        }
    }
}

const fn add(client: u64, sequence: u64, command: u64) -> Add {
    Command { client: ClientId(client), sequence: SequenceNumber(sequence), command }
}

/// The commands of two clients. Each has its own digit in the sum. The first client sends both of
/// its commands at once.
const COMMANDS: [Add; 3] = [add(1, 1, 1), add(1, 2, 10), add(2, 1, 100)];

/// Two nodes with snapshots, of which one may crash once. Clients send their commands again and
/// again. The nodes remember so many clients.
fn cluster(sessions: usize, mutation: Option<NodeMutation<Node>>) -> Cluster<Node, Bag<Log>> {
    let node = |leads| {
        let core = Decree { leads, log: Log::default(), decided: 0, recovered: 0 };
        Replica::new(core)
            .with_snapshots(1, 0)
            .with_sessions(Limits { clients: sessions, in_flight: 2 })
    };
    let request = |node, command| (NodeId(node), Request::Propose(command));
    let requests = COMMANDS.map(|command| request(0, command));
    Cluster::new(vec![node(true), node(false)], Bag::default())
        .with_requests([&requests[..], &[request(1, COMMANDS[0])]].concat())
        .with_crashes(1)
        .delivering_once()
        .exploring(|state| {
            let short =
                |site: &Shared<Site<Node>>| site.disk.last() <= 4 && site.pending.len() <= 2;
            state.network.under_way().len() <= 1 && state.sites.iter().all(short)
        })
        .mutated(mutation)
        .with_properties(vec![
            Property::always(ONCE, |_, state: &State| {
                let mut nodes = state.sites.iter().filter_map(|site| site.node.as_ref());
                let digit = |node: &Node, of: &Add| node.machine().0 / of.command % 10;
                nodes.all(|node| COMMANDS.iter().all(|command| digit(node, command) <= 1))
            }),
            Property::sometimes(EXPIRED, |_, state: &State| {
                state.replies.iter().any(|reply| matches!(reply, Reply::Expired { .. }))
            }),
            Property::always(TRUE, |_, state: &State| {
                state.replies.iter().all(|reply| match reply {
                    Reply::Applied(of) => {
                        let Log { snapshot, commands, .. } = &state.sites[0].disk;
                        let (client, sequence) = (of.client, of.sequence);
                        snapshot.iter().chain(commands).any(|logged| match logged {
                            Logged::Command(add) => {
                                (add.client, add.sequence) == (client, sequence)
                            }
                            Logged::Internal(part) => match &**part {
                                Internal::Session(last) => {
                                    last.client == client && last.sequence >= sequence
                                }
                                Internal::Expired(last) => client <= *last,
                                _ => false,
                            },
                        })
                    }
                    Reply::NotLeader { leader, .. } => *leader == Some(NodeId(0)),
                    Reply::Busy { .. } => state.sites[0].node.is_some(),
                    Reply::Superseded { .. } => false,
                    Reply::Expired { client, .. } => client.0 == 1,
                })
            }),
            Property::sometimes(ALL, |_, state: &State| {
                state.sites[1].node.as_ref().is_some_and(|node| node.machine().0 == 111)
            }),
        ])
}

const ONCE: &str = "a command has its effect once";
const ALL: &str = "the follower has carried everything out";
const TRUE: &str = "an answer is true";
const EXPIRED: &str = "a session has expired";

#[test]
fn a_replica_carries_each_command_out_once() {
    let checker = cluster(2, None).checker().spawn_bfs().join();
    checker.assert_no_discovery(ONCE);
    checker.assert_no_discovery(TRUE);
    checker.assert_no_discovery(EXPIRED);
    checker.assert_any_discovery(ALL);
    assert!(checker.unique_state_count() > 1_000, "{}", checker.unique_state_count());
}

/// The second client takes the place of the first one.
#[test]
fn a_client_whose_session_has_expired_is_told() {
    let checker = cluster(1, None).checker().spawn_bfs().join();
    checker.assert_no_discovery(ONCE);
    checker.assert_no_discovery(TRUE);
    checker.assert_any_discovery(EXPIRED);
}

/// The command of a client that asks again comes under a new number.
#[test]
fn a_replica_that_forgets_its_clients_is_caught() {
    let events = |node: &Node, mut event: Event<Node>| {
        if let Event::Request(Request::Propose(command)) = &mut event
            && node.knows(command.client, command.sequence)
        {
            command.sequence.0 += 10;
        }
        vec![event]
    };
    let bug = NodeMutation { events, ..NodeMutation::NONE };
    let checker = cluster(2, Some(bug)).checker().target_state_count(10_000).spawn_bfs().join();
    checker.assert_any_discovery(ONCE);
}
