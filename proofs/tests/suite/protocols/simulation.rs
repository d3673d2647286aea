//! The fault simulator: the same seed is the same run, correct nodes pass, and broken ones do not.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim::consensus::Request;
use bisim::counter::gossip::GCounter;
use bisim::lock::lease_lock::{self, Token};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::raft::{Config, Durable, HardState, Members, Node, Record, Term, Timer};
use bisim::replica::Replica;
use bisim::rpc;
use bisim::scheduler::lease_queue;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Command, KeyValue, KeyValueCommand, LoggedOf};
use bisim::store::{Operation, Revision};
use bisim_proofs::cluster::{NodeMutation, Role, txn_in};
use bisim_proofs::counter::gossip::GossipNodes;
use bisim_proofs::counter::simulation::Counting;
use bisim_proofs::lock::lease_lock::SimulatedLock;
use bisim_proofs::raft::raft::SimulatedRaft;
use bisim_proofs::rpc::rpc::SimulatedRpc;
use bisim_proofs::scheduler::lease_queue::{QueueNode, SimulatedQueue};
use bisim_proofs::simulation::{
    Cause, FAULTY, FROM_SLEEPERS, Invariants, Rng, Simulated, Simulation, Summary, View, shipped,
    simulate,
};

type Store = KeyValue<u32, u64>;
type Raft = Replica<Node<LoggedOf<Store>>, Store>;

fn run(first: u64, seeds: u64, nodes: u32, bug: Option<NodeMutation<Raft>>) -> Summary {
    simulate::<SimulatedRaft>(&Simulation::of(first, seeds, nodes), bug, &AtomicBool::new(false))
}

#[test]
fn a_seed_is_a_run() {
    let (one, again, other) = (run(3, 1, 3, None), run(3, 1, 3, None), run(4, 1, 3, None));
    assert_eq!((one.hash, &one.counts), (again.hash, &again.counts));
    assert_ne!(one.hash, other.hash);
}

#[test]
fn virtual_time_never_falls() {
    for seed in 0..4 {
        let whole = Simulation { lines: usize::MAX, shown: true, ..Simulation::of(seed, 1, 3) };
        let events = shipped::<SimulatedRpc>(&whole, &AtomicBool::new(false)).transcript;
        assert!(events.last().is_some_and(|last| last.at > FAULTY), "seed {seed}");
        assert!(events.is_sorted_by_key(|event| event.at), "seed {seed}");
    }
}

#[test]
fn correct_nodes_pass_and_everything_happens() {
    for nodes in [1, 2, 3, 4, 5, 7] {
        let summary = run(100, 8, nodes, None);
        assert_eq!(summary.failed.map(|failed| failed.why), None, "{nodes} nodes");
        assert_eq!(summary.runs, 8);
    }
    let summary = run(0, 30, 5, None);
    assert_eq!(summary.failed.map(|failed| failed.why), None);
    for name in [
        "crashes",
        "writes lost",
        "partitions",
        "one-way partitions",
        "pauses",
        "storms",
        "slow disks",
        "messages lost",
        "messages doubled",
        "messages much delayed",
        "messages cut off",
        "messages held back",
        "aimed faults",
        "early timeouts",
        "situation: a follower overwrites an entry",
        "retries",
        "operations acknowledged",
        "terms with a leader",
        "entries committed",
    ] {
        assert!(summary.counts.get(name).is_some_and(|&count| count > 0), "no {name}");
    }
}

/// A bug must be found within so many seeds, by this property.
fn caught(bug: NodeMutation<Raft>, by: &[&str]) {
    let summary = run(0, 2000, 3, Some(bug));
    let failed = summary.failed.expect("the bug is found");
    assert!(
        by.iter().any(|name| failed.why.contains(name)),
        "seed {}: {}",
        failed.seed,
        failed.why
    );
    assert!(!failed.transcript.is_empty(), "it tells what happened");
}

#[test]
fn a_vote_that_is_not_written_is_found() {
    fn forget(durable: &mut Durable<LoggedOf<Store>>, record: &Record<LoggedOf<Store>>) {
        Raft::apply(durable, record);
        durable.hard = HardState { voted_for: None, ..durable.hard };
    }
    caught(NodeMutation::on_write(forget), &["its disk lacks what RequestVote"]);
}

#[test]
fn messages_that_do_not_wait_for_their_writes_are_found() {
    let hurry = NodeMutation::on_effects(|_, _, effects, _| {
        for effect in effects {
            if let Effect::Send { after, .. } | Effect::Reply { after, .. } = effect {
                *after = None;
            }
        }
    });
    caught(hurry, &["its disk lacks"]);
}

#[test]
fn a_log_that_is_not_written_is_found() {
    fn forget(durable: &mut Durable<LoggedOf<Store>>, record: &Record<LoggedOf<Store>>) {
        if let Some(hard) = record.hard {
            durable.hard = hard;
        }
    }
    caught(NodeMutation::on_write(forget), &["Durability"]);
}

#[test]
fn nodes_that_never_elect_are_found() {
    let mute = NodeMutation::on_event(|_, event| match event {
        Event::Fired(_) => Vec::new(),
        _ => vec![event],
    });
    let summary = run(0, 1, 3, Some(mute));
    let why = summary.failed.expect("nobody is served").why;
    assert!(why.contains("no progress"), "{why}");
}

#[test]
fn a_stall_shows_the_last_state_of_each_node() {
    let impatient = Simulation { patience: 0, ..Simulation::of(0, 1, 3) };
    let summary = shipped::<SimulatedRaft>(&impatient, &AtomicBool::new(false));
    let failed = summary.failed.expect("nobody is served at once");
    let states = failed.last_states;
    assert_eq!((failed.cause, states.len()), (Cause::Stall, 3), "{}", failed.why);
    assert!(failed.why.ends_with("; still down or cut off: n2"), "{}", failed.why);
    assert!(states.concat().contains("follower, term or ballot"), "{states:?}");
}

type Calls = <SimulatedRpc as Simulated>::Node;

#[test]
fn calls_keep_the_promise_of_their_server() {
    let run =
        |bug| simulate::<SimulatedRpc>(&Simulation::of(0, 100, 4), bug, &AtomicBool::new(false));
    let (one, again) = (run(None), run(None));
    assert_eq!(one.failed.map(|failed| failed.why), None);
    assert_eq!((one.hash, &one.counts), (again.hash, &again.counts));
    let fails = |bug, why: &str| {
        let failed = run(Some(bug)).failed.expect("the bug is found");
        assert!(failed.why.contains(why), "{}", failed.why);
    };
    fn without_answers(disks: &mut <Calls as Protocol>::Durable, of: &<Calls as Protocol>::Record) {
        match of {
            Role::Server(rpc::Record::Executed { command, .. }) => {
                let record = rpc::Record::Executed { call: None, command: *command };
                Calls::apply(disks, &Role::Server(record));
            }
            _ => Calls::apply(disks, of),
        }
    }
    fails(NodeMutation::on_write(without_answers), "was executed 2 times");
    let hurry = NodeMutation::on_effects(|_, _, effects, _| {
        effects.retain(|effect| !matches!(effect, Effect::Write { record: Role::Server(_), .. }));
    });
    fails(hurry, "was not executed");
}

/// The only member of its cluster, leading in this term, with this many commands committed.
fn alone(id: NodeId, term: u64, commands: u64) -> Raft {
    let config = Arc::new(Config::figure_2(Members::new([id])));
    let mut node = Replica::new(Node::new(id, config));
    let hard = HardState { current_term: Term(term - 1), voted_for: None };
    let durable = Durable { hard, ..Durable::default() };
    let commands = (1..=commands).map(|sequence| {
        let (client, sequence) = (ClientId(0), SequenceNumber(sequence));
        let command = KeyValueCommand::Put(0, 100 * term + sequence.0);
        Event::Request(Request::Propose(Command { client, sequence, command }))
    });
    let mut events = VecDeque::from([Event::Recover(durable), Event::Fired(Timer::Election)]);
    events.extend(commands);
    let mut effects: Effects<Raft> = Effects::new();
    while let Some(event) = events.pop_front() {
        node.handle(event, &mut effects);
        for effect in effects.drain() {
            if let Effect::Write { record, .. } = effect {
                events.push_front(Event::Durable(record));
            }
        }
    }
    node
}

fn invariants() -> impl Invariants<Raft> {
    SimulatedRaft::draw(&mut Rng::new(0), 3).invariants()
}

fn view<'v>(
    id: NodeId,
    node: Option<&'v Raft>,
    disk: &'v Durable<LoggedOf<Store>>,
) -> View<'v, Raft> {
    View { id, node, disk, pending: false, now: 0, paused_until: 0 }
}

/// What the invariants say when they see these nodes one after the other.
fn judged(nodes: &[(NodeId, Raft)], pending: bool) -> Result<(), String> {
    let (mut invariants, disk) = (invariants(), Durable::default());
    nodes.iter().try_for_each(|(id, node)| {
        invariants.look(&View { pending, ..view(*id, Some(node), &disk) })
    })
}

#[test]
fn each_invariant_can_fail() {
    let (n0, n1) = (NodeId(0), NodeId(1));
    let (one, two) = (alone(n0, 1, 1), alone(n0, 1, 2));
    assert_eq!(judged(&[(n0, one.clone()), (n0, two.clone())], false), Ok(()));
    let fails = |nodes: &[(NodeId, Raft)], pending, name: &str| {
        let why = judged(nodes, pending).expect_err(name);
        assert!(why.contains(name), "{why}");
    };
    fails(&[(n0, two.clone()), (n0, one.clone())], false, "went back");
    fails(&[(n0, two.clone()), (n0, one.clone())], true, "Leader Append-Only");
    fails(&[(n0, one.clone()), (n1, alone(n1, 1, 1))], false, "Election Safety");
    fails(&[(n0, one.clone()), (n1, alone(n1, 2, 0))], false, "Leader Completeness");
    fails(&[(n0, one.clone()), (n1, alone(n1, 2, 1))], false, "State Machine Safety");
    let invariants = invariants();
    assert_eq!(invariants.settled(&[&one, &one]), Ok(()));
    let why = invariants.settled(&[&one, &two]).expect_err("their commits differ");
    assert!(why.contains("do not agree"), "{why}");
}

#[test]
fn a_disk_that_forgets_is_seen() {
    let after = |first: HardState, then: HardState| {
        let mut invariants = invariants();
        let mut look = |hard| {
            let disk = Durable { hard, ..Durable::default() };
            invariants.look(&view(NodeId(0), None, &disk))
        };
        look(first).expect("nothing was seen before");
        look(then).expect_err("it forgets")
    };
    let voted = HardState { current_term: Term(2), voted_for: Some(NodeId(1)) };
    let why = after(voted, HardState { current_term: Term(1), ..voted });
    assert!(why.contains("term on its disk went back"), "{why}");
    let why = after(voted, HardState { voted_for: None, ..voted });
    assert!(why.contains("vote on its disk changed"), "{why}");
}

fn run_queue(bug: Option<NodeMutation<QueueNode>>) -> Summary {
    simulate::<SimulatedQueue>(&Simulation::of(0, 400, 5), bug, &AtomicBool::new(false))
}

#[test]
fn effects_that_happen_twice_are_found() {
    let summary = run_queue(None);
    assert_eq!(summary.failed.map(|failed| failed.why), None);
    assert!(summary.counts[FROM_SLEEPERS] > 0);
    // A store that completes a task again when the message comes again.
    fn completes(operation: &Operation) -> bool {
        matches!(operation, Operation::Put(put) if put.key.starts_with(b"queue/result"))
    }
    let events = |_: &QueueNode, mut event: Event<QueueNode>| {
        if let Event::Message { message, .. } = &mut event
            && let Some(txn) = txn_in(message).filter(|txn| txn.success.iter().any(completes))
        {
            txn.compare.clear();
            return vec![event.clone(), event];
        }
        vec![event]
    };
    let summary = run_queue(Some(NodeMutation::on_event(events)));
    let why = summary.failed.expect("the bug is found").why;
    assert!(why.contains("effects of task"), "{why}");
}

/// The first failure of a cluster whose users are told something else than the nodes say, or whose
/// disks are written in another way.
fn failure<S: Simulated>(bug: NodeMutation<S::Node>) -> String {
    let simulation = Simulation::of(0, 20, 5);
    let summary = simulate::<S>(&simulation, Some(bug), &AtomicBool::new(false));
    summary.failed.expect("the bug is found").why
}

#[test]
fn what_local_users_see_is_judged() {
    let written = NodeMutation::on_effects(|_, _, effects, _| {
        for effect in effects {
            if let Effect::Reply {
                reply: Role::Client(reply @ lease_lock::Reply::Released), ..
            } = effect
            {
                *reply = lease_lock::Reply::Written(Token(Revision(u64::MAX)));
            }
        }
    });
    assert_eq!(failure::<SimulatedLock>(written), "the resource has lost a write");
    let done = NodeMutation::on_effects(|_, _, effects, _| {
        for effect in effects {
            if let Effect::Reply {
                reply: Role::Client(lease_queue::Reply::Status(status)), ..
            } = effect
            {
                *status = lease_queue::Status::Done("nothing".into());
            }
        }
    });
    let why = failure::<SimulatedQueue>(done);
    assert!(why.contains("is not the reported nothing"), "{why}");
    let replaced = NodeMutation::on_write(|disk: &mut GCounter, copy| disk.clone_from(copy));
    let why = failure::<Counting<GossipNodes<GCounter>>>(replaced);
    assert!(why.contains("a count was forgotten"), "{why}");
}
