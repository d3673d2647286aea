//! A user of `bisim`, and of its copies `bisim-loom` and `bisim-shuttle`.

use std::collections::VecDeque;
use std::sync::Arc;

use bisim::channel::{Receiver, Sender, TrySendError, bounded};
use bisim::consensus::Request;
use bisim::hash_ring::{Change, HashRing, Member, RingHash};
use bisim::lock::{Mutex, RwLock};
use bisim::protocol::{Effect, Effects, Event, NodeId, Out, Protocol};
use bisim::raft::{Config, Durable, HardState, Log, Members, Node, Record, Term, Timer};
use bisim::replica::{Replica, Reply};
use bisim::scheduler::{Executor, JoinError};
use bisim::session::{ClientId, Limits, SequenceNumber};
use bisim::state_machine::{Applied, Command, Snapshot, StateMachine};

/// Drives a node that is alone, and returns its replies.
fn drive<P: Protocol>(mut node: P, events: Vec<Event<P>>) -> Vec<P::Reply> {
    let (mut effects, mut replies) = (Effects::<P>::new(), Vec::new());
    for event in events {
        let mut due = VecDeque::from([event]);
        while let Some(event) = due.pop_front() {
            node.handle(event, &mut effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Write { id: _, record, behind: _ } => {
                        due.push_back(Event::Durable(record))
                    }
                    Effect::Send { to, message, after: _ } => {
                        due.push_back(Event::Message { from: to, message })
                    }
                    Effect::Reply { reply, after: _ } => replies.push(reply),
                    Effect::Disconnect(_)
                    | Effect::Arm(_)
                    | Effect::Cancel(_)
                    | Effect::Ignore(_) => {}
                }
            }
        }
    }
    replies
}

/// The greatest number so far: a state machine, and a protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Maximum(u64);

impl StateMachine for Maximum {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, number: &u64) -> u64 {
        self.0 = self.0.max(*number);
        self.0
    }
}

impl Snapshot for Maximum {
    fn snapshot(&self) -> Vec<u64> {
        vec![self.0]
    }
}

impl Protocol for Maximum {
    type Durable = u64;
    type Record = u64;
    type Message = ();
    type Request = u64;
    type Reply = u64;
    type Timer = ();
    type Step = ();
    type Ignored = ();

    fn apply(durable: &mut u64, record: &u64) {
        *durable = *record;
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover(durable) => self.0 = durable,
            Event::Request(number) => _ = out.write(StateMachine::apply(self, &number)),
            Event::Durable(record) => out.reply(None, record),
            Event::Message { from: _, message: () } | Event::Fired(()) | Event::Disconnected(_) => {
                out.ignore(())
            }
        }
    }
}

#[test]
fn an_own_protocol_runs() {
    let events = vec![Event::Recover(5), Event::Request(3), Event::Request(8)];
    assert_eq!(drive(Maximum(0), events), [5, 8]);
}

#[test]
fn raft_replicates_an_own_state_machine() {
    let config = Config {
        members: Members::first(1),
        no_op: true,
        max_entries: 8,
        max_bytes: 1024,
        window: 1,
        fast_backtracking: false,
        eager_commit: false,
        pre_vote: false,
        check_quorum: false,
    };
    let replica = Replica::<_, Maximum>::new(Node::new(NodeId(0), Arc::new(config)));
    let replica = replica.with_sessions(Limits { clients: 4, in_flight: 1 });
    let hard = HardState { current_term: Term(0), voted_for: None };
    let Record::<u64> { hard: _, append: _, last_index: _, compaction: _ } = Record::default();
    let timer @ (Timer::Election | Timer::Heartbeat | Timer::Lease) = Timer::Election;
    let (client, sequence) = (ClientId(1), SequenceNumber(1));
    let events = vec![
        Event::Recover(Durable { hard, log: Log::default() }),
        Event::Fired(timer),
        Event::Request(Request::Propose(Command { client, sequence, command: 7 })),
    ];
    match drive(replica, events)[0] {
        Reply::Applied(applied) => assert_eq!(applied, Applied { client, sequence, output: 7 }),
        Reply::NotLeader { client, sequence, leader: _ }
        | Reply::Busy { client, sequence }
        | Reply::Superseded { client, sequence }
        | Reply::Expired { client, sequence, last: _ } => panic!("{client}{sequence} is refused"),
    }
}

#[test]
fn threads_share_locks_and_channels() {
    let (sender, receiver) = bounded(1);
    sender.send(1).unwrap();
    let (TrySendError::Full(back) | TrySendError::Closed(back)) = sender.try_send(2).unwrap_err();
    let (executor, sum) = (Executor::new(1), Mutex::new(back));
    match executor.spawn(move || *sum.lock() + receiver.recv().unwrap()).unwrap().join() {
        Ok(sum) => assert_eq!(sum, 3),
        Err(JoinError::Panicked(_) | JoinError::Cancelled) => panic!("the task has no result"),
    }
    super::is_send_and_sync::<(Executor, Mutex<u8>, RwLock<u8>, Sender<u8>, Receiver<u8>)>();
    super::is_send_and_sync::<(bisim_loom::lock::Mutex<u8>, bisim_shuttle::lock::Mutex<u8>)>();
}

#[derive(Clone)]
struct Colliding;

impl RingHash for Colliding {
    fn hash(&self, _: &[u8]) -> u64 {
        0
    }
}

#[test]
fn a_ring_takes_an_own_hash() {
    let mut ring = HashRing::with(Colliding, 1);
    ring.change(["b", "a"].map(|name| Change::Set(Member { name, weight: 1 }))).unwrap();
    assert_eq!(ring.node("key"), Some(&"a"));
}
