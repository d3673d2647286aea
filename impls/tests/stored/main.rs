//! Stored data opens. The commit that names a fixture wrote it: never edit or regenerate one.
//!
//! In each replicated log, client 1 added 1 to 5 to a counter. Meanwhile the first leader was cut
//! off, and the next one replaced its uncommitted entry. Single-decree Paxos chose 7.

#![expect(clippy::unwrap_used, reason = "a test may panic")]

mod fixture;
mod rings;

use std::collections::VecDeque;
use std::sync::Arc;

use bisim::consensus::{Consensus, LogIndex, Members, Request};
use bisim::counter::gossip::{self, Counter as _, EscrowCounter, GCounter, PnCounter};
use bisim::hash_ring::{HashRing, LoadFactor};
use bisim::paxos::{self, multi_paxos};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::raft::{self, v1};
use bisim::replica::{Replica, Reply};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Applied, Command, Counter, KeyValueCommand, LoggedOf};
use bisim::{rpc, store, zab};
use fixture::Fixture;

const FIRST: Fixture = Fixture(include_str!("a50b77e.jsonl"));
const SECOND: Fixture = Fixture(include_str!("9da70af.jsonl"));

type Logged = LoggedOf<Counter>;

/// Starts three nodes from their disks, gives the first one the events, and returns its replies.
fn restart<P: Protocol>(
    node: impl Fn(NodeId) -> P,
    disks: Vec<P::Durable>,
    events: Vec<Event<P>>,
) -> Vec<P::Reply> {
    let mut nodes = [0, 1, 2].map(|id| (node(NodeId(id)), Effects::<P>::new()));
    let mut replies = Vec::new();
    let recoveries = (0..).zip(disks.into_iter().map(Event::Recover));
    for first in recoveries.chain(events.into_iter().map(|event| (0, event))) {
        let mut due = VecDeque::from([first]);
        while let Some((id, event)) = due.pop_front() {
            let (node, effects) = &mut nodes[id as usize];
            node.handle(event, effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Write { record, .. } => due.push_back((id, Event::Durable(record))),
                    Effect::Send { to, message, .. } => {
                        due.push_back((to.0, Event::Message { from: NodeId(id), message }));
                    }
                    Effect::Reply { reply, .. } if id == 0 => replies.push(reply),
                    _ => {}
                }
            }
        }
    }
    replies
}

/// The cluster has kept its sum and its sessions: a repeated command counts once, a new one counts.
fn serves<C: Consensus<Command = Logged>>(
    core: impl Fn(NodeId) -> C,
    disks: Vec<C::Durable>,
    election: C::Timer,
) {
    let client = ClientId(1);
    let add = |command| {
        let sequence = SequenceNumber(command);
        Event::Request(Request::Propose(Command { client, sequence, command }))
    };
    let sum = |n, output| Reply::Applied(Applied { client, sequence: SequenceNumber(n), output });
    let events = vec![Event::Fired(election), add(5), add(6)];
    let replies = restart(|id| Replica::<_, Counter>::new(core(id)), disks, events);
    assert_eq!(replies, [sum(5, 15), sum(6, 21)]);
}

#[test]
fn raft_serves_from_migrated_disks() {
    let config: raft::Config = FIRST.read::<v1::Config>("raft config").remove(0).into();
    assert_eq!(config, SECOND.read("raft config").remove(0));
    let disks = FIRST.read::<v1::Durable<u64>>("raft durable").into_iter().map(Into::into);
    let disks: Vec<raft::Durable<Logged>> = disks.collect();
    let mut replayed = raft::Durable::default();
    for record in FIRST.read::<v1::Record<u64>>("raft record") {
        record.migrate(replayed.log.last_index()).apply(&mut replayed);
    }
    assert_eq!(replayed, disks[0]);
    serves(|id| raft::Node::new(id, Arc::new(config.clone())), disks, raft::Timer::Election);
}

#[test]
fn a_truncation_beyond_the_log_changes_nothing() {
    let record = r#"{"hard": null, "truncate_to": 9, "append": null}"#;
    let record: v1::Record<u64> = serde_json::from_str(record).unwrap();
    assert_eq!(record.migrate::<u64>(LogIndex(3)).last_index, LogIndex(3));
}

#[test]
fn migrated_messages_differ_only_in_the_form_of_entries() {
    let messages = FIRST.read::<v1::Message<u64>>("raft message");
    for (message, (old, _)) in messages.into_iter().zip(FIRST.forms("raft message")) {
        let expected = old.to_string().replace("payload", "command");
        let expected = expected.replace(r#""NoOp""#, r#"{"Internal":"NoOp"}"#);
        assert_eq!(
            raft::Message::<Logged>::from(message),
            serde_json::from_str(&expected).unwrap()
        );
    }
}

#[test]
fn json_of_the_other_version_is_refused() {
    fn refuses<T: serde::de::DeserializeOwned>(fixture: &Fixture, kind: &str) -> bool {
        fixture.forms(kind).iter().all(|(json, _)| T::deserialize(json).is_err())
    }
    assert!(refuses::<raft::Durable<Logged>>(&FIRST, "raft durable"));
    assert!(refuses::<raft::Record<Logged>>(&FIRST, "raft record"));
    assert!(refuses::<v1::Durable<u64>>(&SECOND, "raft durable"));
    assert!(refuses::<v1::Record<u64>>(&SECOND, "raft record"));
}

#[test]
fn replicas_serve_from_stored_disks() {
    let config = Arc::new(SECOND.unchanged::<raft::Config>("raft config").remove(0));
    let disks = SECOND.disks::<raft::Node<Logged>>("raft");
    serves(|id| raft::Node::new(id, config.clone()), disks, raft::Timer::Election);
    let members = Arc::new(Members::first(3));
    let disks = SECOND.disks::<zab::Node<Logged>>("zab");
    serves(|id| zab::Node::new(id, members.clone()), disks, zab::Timer::Election);
    let disks = SECOND.disks::<multi_paxos::Node<Logged>>("multi-paxos");
    serves(|id| multi_paxos::Node::new(id, members.clone()), disks, multi_paxos::Timer::Election);
    for fixture in [FIRST, SECOND] {
        fixture.unchanged::<Vec<KeyValueCommand<u8, u8>>>("key-value commands");
    }
}

#[test]
fn paxos_keeps_its_chosen_value() {
    for fixture in [FIRST, SECOND] {
        let members = Arc::new(fixture.unchanged::<paxos::Members>("paxos members").remove(0));
        let disks = fixture.disks::<paxos::Node<u64>>("paxos");
        let events = vec![Event::Request(paxos::Propose(9))];
        let replies = restart(|id| paxos::Node::new(id, members.clone()), disks, events);
        assert_eq!(replies, [paxos::Chosen(7)]);
    }
}

#[test]
fn paxos_members_open_in_any_order_and_with_duplicates() {
    let json = r#"{"proposers": [2, 1, 0], "acceptors": [2, 1, 0, 1], "learners": [0, 2, 1]}"#;
    let binary = [3, 2, 1, 0, 4, 2, 1, 0, 1, 3, 0, 2, 1];
    assert_eq!(paxos::Members::all_roles(3), serde_json::from_str(json).unwrap());
    assert_eq!(paxos::Members::all_roles(3), postcard::from_bytes(&binary).unwrap());
}

#[test]
fn counters_and_calls_keep_their_values() {
    assert_eq!(SECOND.disks::<gossip::Replica<GCounter>>("g-counter")[1].value(), 5);
    assert_eq!(SECOND.disks::<gossip::Replica<PnCounter>>("pn-counter")[1].value(), 3);
    assert_eq!(SECOND.disks::<gossip::Replica<EscrowCounter>>("escrow-counter")[1].value(), 3);
    assert_eq!(SECOND.disks::<rpc::Client<Counter>>("rpc client"), [rpc::Epoch(1)]);
    assert_eq!(SECOND.disks::<rpc::Server<Counter>>("rpc server")[0].machine, Counter(10));
}

/// Keys and values need a format that describes itself, so this test reads the JSON alone.
#[test]
fn the_store_keeps_its_keys() {
    let json = |kind| SECOND.forms(kind).into_iter().map(|(json, _)| json);
    let mut replayed = store::Store::default();
    for record in json("store record") {
        store::Server::apply(&mut replayed, &serde_json::from_value(record).unwrap());
    }
    assert_eq!(replayed.keys().count(), 2);
    assert_eq!(replayed, serde_json::from_value(json("store durable").next().unwrap()).unwrap());
    for stored in json("store message") {
        let message: store::Message = serde_json::from_value(stored.clone()).unwrap();
        assert_eq!(serde_json::json!(message), stored);
    }
}

#[test]
fn keys_stay_on_their_nodes() {
    for fixture in [FIRST, SECOND] {
        let ring: HashRing<String> = fixture.unchanged("ring").remove(0);
        assert_eq!(ring, rings::ring());
        assert_eq!(rings::placements(&ring), fixture.read::<String>("placement"));
        assert_eq!(fixture.unchanged::<LoadFactor>("load factor")[0].get(), 1.25);
    }
}
