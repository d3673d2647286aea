//! The guide's recipe for leases, on a cache whose clients read their copy while they hold a lease.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::process::Command;
use std::{env, thread};

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim_conformance::Verdict::{Holds, Vacuous, Violated};
use bisim_conformance::cluster::{Cluster, ClusterState, SentSet};
use bisim_conformance::simulation::{Answers, Clock, Local, Micros, Rng, Turn};
use bisim_conformance::{Refines, Test};
use bisim_test_support::output;
use serde::{Deserialize, Serialize};
use stateright::Model;

use super::{ends, with_own_seeds};

const SERVER: NodeId = NodeId(2);

/// A client, or the server. The server's value rises by one whenever its last lease expires.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Node {
    /// A bug: the client starts its timer when a grant arrives, even after its lease has ended.
    starts_late: bool,
    /// The time for which a client trusts its clock after it has asked for a lease.
    duration: Micros,
    deadline: Micros,
    /// The number of the client's latest lease, or the server's value.
    number: u64,
    /// Whether the timer of the client's latest lease is running.
    is_timed: bool,
    copy: Option<u64>,
    /// The latest lease of each client that the server must wait for.
    granted: BTreeMap<NodeId, u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Timer {
    /// A client's own limit on its lease.
    Holder(u64),
    /// The server's limit on the lease of a client.
    Server(NodeId, u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Step {
    Read(u64),
    Write,
}

impl Node {
    fn read(&mut self, out: &mut impl Out<Self>) {
        if let Some(value) = self.copy.filter(|_| Clock::now() < self.deadline) {
            out.step(None, || Step::Read(value));
            out.reply(None, value);
        } else if !self.is_timed {
            (self.number, self.is_timed) = (self.number + 1, true);
            self.deadline = Clock::now().saturating_add(self.duration);
            out.arm(Timer::Holder(self.number));
            out.send(None, SERVER, (self.number, None));
        }
    }
}

impl Protocol for Node {
    type Durable = (u64, BTreeMap<NodeId, u64>);
    type Record = Self::Durable;
    /// The number of a lease, and the value if this is the grant.
    type Message = (u64, Option<u64>);
    type Request = ();
    type Reply = u64;
    type Timer = Timer;
    type Step = Step;
    type Ignored = ();

    fn apply(disk: &mut Self::Durable, record: &Self::Record) {
        disk.clone_from(record);
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover((number, granted)) => {
                granted.iter().for_each(|(&client, &lease)| out.arm(Timer::Server(client, lease)));
                (self.number, self.granted) = (self.number.max(number), granted);
            }
            Event::Request(()) => self.read(out),
            Event::Message { from, message: (lease, None) } => {
                let latest = self.granted.entry(from).or_default();
                *latest = lease.max(*latest);
                out.arm(Timer::Server(from, *latest));
                let write = out.write((self.number, self.granted.clone()));
                out.send(Some(write), from, (lease, Some(self.number)));
            }
            Event::Message { message: (lease, value), .. } if lease == self.number => {
                if self.starts_late {
                    self.is_timed = true;
                    out.arm(Timer::Holder(lease));
                }
                self.copy = value.filter(|_| self.is_timed);
            }
            Event::Fired(Timer::Holder(_)) => (self.is_timed, self.copy) = (false, None),
            Event::Fired(Timer::Server(client, lease))
                if self.granted.get(&client) == Some(&lease) =>
            {
                self.granted.remove(&client);
                let writes = self.granted.is_empty();
                self.number += u64::from(writes);
                let write = out.write((self.number, self.granted.clone()));
                if writes {
                    out.step(write, || Step::Write);
                }
            }
            _ => out.ignore(()),
        }
    }
}

/// A register that counts its writes. It knows no leases.
struct Register;

impl Model for Register {
    type State = u64;
    type Action = Step;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, value: &u64, actions: &mut Vec<Step>) {
        actions.extend([Step::Read(*value), Step::Write]);
    }

    fn next_state(&self, value: &u64, step: Step) -> Option<u64> {
        Some(value + u64::from(step == Step::Write))
    }
}

type Network = SentSet<(u64, Option<u64>)>;

fn holder_expires_first(state: &ClusterState<Node, Network>, timer: &Timer) -> bool {
    let Timer::Server(holder, lease) = *timer else { return true };
    !state.sites[holder.0 as usize].armed.contains(&Timer::Holder(lease))
}

fn cluster(starts_late: bool) -> Cluster<Node, Network> {
    let node = Node { starts_late, duration: Micros::MAX, ..Node::default() };
    Cluster::new(vec![node; 3], SentSet::default())
        .with_requests(vec![(NodeId(0), ())])
        .writing_at_once()
        .bounded_by(|node| node.number <= 2)
}

#[test]
fn schedules_check_a_lease_under_an_assumed_order_of_timers() {
    let value = |state: &ClusterState<Node, Network>| state.sites[SERVER.0 as usize].disk.0;
    for (cluster, verdict, says) in [
        (cluster(false), Violated, "Read(0) is disabled"),
        (cluster(false).firing_if(holder_expires_first), Holds, "model steps"),
        (cluster(true).firing_if(holder_expires_first), Violated, "Read(0) is disabled"),
    ] {
        let claim = Refines::new(cluster, Register, value, |_, step| [*step]);
        ends(&Test::new().refine(&claim), verdict, says);
        assert_eq!(Test::new().max_steps(30).sample(&claim).verdict(), verdict);
    }
}

/// The cache in virtual time. The server's timer runs for 500 ms, and a holder's for 400 ms. A
/// holder also trusts its clock for only `TRUSTED` microseconds.
#[derive(Clone)]
struct Cache<const TRUSTED: Micros>;

type RightCache = Cache<400_000>;
/// A cache that relies on its timers alone, although one may be late after a pause.
type CacheWithoutClock = Cache<{ Micros::MAX }>;

impl<const TRUSTED: Micros> Local for Cache<TRUSTED> {
    type Node = Node;

    fn draw(_: &mut Rng, _: u32) -> Self {
        Self
    }

    fn node(&self, id: NodeId, life: u64) -> Node {
        // A restarted client must not take an old grant for that of its new lease.
        let number = if id == SERVER { 0 } else { life * 1_000 };
        Node { number, duration: TRUSTED, ..Node::default() }
    }

    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        let duration = if matches!(timer, Timer::Holder(_)) { 400_000 } else { 500_000 };
        duration..=duration
    }

    fn request(&self, _: &Node, _: Turn, _: &mut Rng) -> Option<()> {
        Some(())
    }

    fn judge(&self, answers: &Answers<Self>, _: &[&Node]) -> Result<(), String> {
        let stale = answers.windows(2).find(|pair| pair[1].1 < pair[0].1);
        stale.map_or(Ok(()), |pair| Err(format!("a stale read returns {}", pair[1].1)))
    }
}

#[test]
fn the_simulator_checks_the_durations_of_a_lease() {
    with_own_seeds(|| {
        ends(&Test::new().cases(50).simulate::<RightCache>(3), Holds, "acknowledged");
        ends(&Test::new().simulate::<CacheWithoutClock>(3), Violated, "`judge` runs at the end");
        ends(&Test::new().simulate::<RightCache>(1), Vacuous, "no client node");
    });
}

#[test]
fn a_verbose_simulation_prints_the_whole_run_once() {
    if env::var_os("BISIM_VERBOSE").is_some() {
        let report = Test::new().simulate::<CacheWithoutClock>(3);
        ends(&report, Violated, "replay this test with BISIM_VERBOSE=1");
        return;
    }
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["--exact", thread::current().name().unwrap()]).env_remove("BISIM_SEED");
    let ended = output(test.env("BISIM_VERBOSE", "1"));
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stdout));

    let said = String::from_utf8_lossy(&ended.stderr);
    let (_, failed_run) = said.rsplit_once(" begins\n").unwrap();
    assert_eq!(failed_run.matches(" 0.000 ms  n2  Recover").count(), 1, "{failed_run}");
    for part in ["n0  Request", "takes the step Read", "replies ", "pauses until"] {
        assert!(failed_run.contains(part), "{part} is not in {failed_run}");
    }
}
