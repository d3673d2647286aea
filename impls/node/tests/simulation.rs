//! The driver in the fault simulator, which stands for the engine: a disk, sockets and one alarm.
//!
//! No effect names a write here, so the simulator holds nothing back for the driver.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim::replica::Reply::{Applied, NotLeader};
use bisim::service::{
    Core, Journal, Machine, Member, Membership, MultiPaxos, Raft, Record, Reply, Request,
    RequestId, Settings, Zab,
};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::cluster::Checked;
use bisim_conformance::simulation::{
    Invariants, Micros, Rng, Simulated, Simulation, View, Workload, shipped,
};
use bisim_node::Algorithm;
use bytes::{Buf as _, Bytes};
use serde::{Deserialize, Serialize};

use crate::driver::{Action, Driver, Frame, Tuning};

/// The resolution of a host's clock.
const STEP: Micros = 10_000;
const USERS: usize = 4;

#[derive(Clone, Default)]
struct Counter(u64);

impl Machine for Counter {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        self.0 += 1;
        self.query(command)
    }

    fn query(&self, _: &Bytes) -> Bytes {
        self.0.to_be_bytes().to_vec().into()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        vec![self.query(&Bytes::new())]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        parts.concat().try_into().ok().map(u64::from_be_bytes).map(Self)
    }
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(bound = "")]
struct Host<C: Core> {
    id: NodeId,
    founders: Membership,
    seed: u64,
    now: Duration,
    #[serde(skip)]
    driver: Option<Driver<C, Counter>>,
}

impl<C: Core> Host<C> {
    fn member(&self) -> Option<&Member<C, Counter>> {
        self.driver.as_ref().map(Driver::member)
    }

    fn recover(&mut self, journal: Journal<C::Hard>) {
        let mut settings = Settings::default();
        (settings.message_bytes, settings.undecided_bytes) = (100, 200);
        settings.snapshot_bytes = 2000;
        let (tick, seed) = (Duration::from_micros(3 * STEP), self.seed);
        let backlog_bytes = if seed.is_multiple_of(3) { 1000 } else { 100_000 };
        let tuning = Tuning { tick, seed, held_bytes: 200, backlog_bytes };
        let member = Member::founding(self.id, self.founders.clone(), settings);
        self.driver = Some(Driver::recover(member, journal, tuning));
    }
}

impl<C: Core> PartialEq for Host<C> {
    fn eq(&self, other: &Self) -> bool {
        self.member() == other.member()
    }
}

impl<C: Core> Eq for Host<C> {}

impl<C: Core> Hash for Host<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.member().hash(state);
    }
}

impl<C: Core> fmt::Debug for Host<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}

impl<C: Core> Protocol for Host<C> {
    type Durable = Journal<C::Hard>;
    type Record = Vec<Record<C::Hard>>;
    type Message = Frame<C::Message>;
    type Request = Request;
    type Reply = Reply;
    type Timer = ();
    type Step = ();
    type Ignored = ();

    fn apply(journal: &mut Self::Durable, group: &Self::Record) {
        group.iter().for_each(|record| journal.push(record.clone()));
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        if matches!(event, Event::Recover(_) | Event::Fired(())) {
            self.now += Duration::from_micros(STEP);
            out.arm(());
        }
        match (event, &mut self.driver) {
            (Event::Recover(journal), _) => self.recover(journal),
            (Event::Message { from, message }, Some(driver)) => driver.receive(from, message),
            (Event::Request(request), Some(driver)) => driver.request(request),
            (Event::Durable(_), Some(driver)) => driver.synced(),
            // The other hosts lose frames without notice.
            (Event::Disconnected(peer), Some(driver)) if self.seed.is_multiple_of(2) => {
                driver.disconnected(peer);
            }
            _ => {}
        }
        for action in self.driver.iter_mut().flat_map(|driver| driver.flush(self.now)) {
            match action {
                Action::Write(group) => _ = out.write(group),
                Action::Send(to, frame) => out.send(None, to, frame),
                Action::Reply(reply) => out.reply(None, reply),
            }
        }
    }
}

impl<C: Core> Simulated for Host<C>
where
    Self: Checked<Request = Request, Reply = Reply, Timer = ()>,
{
    type Node = Self;
    type Workload = Users;
    type Invariants = NoFault;

    /// As TCP connections.
    const LINKS: bool = true;

    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        let (founders, seed) = (Membership::of((0..nodes).map(NodeId)), rng.within(0..=1 << 30));
        Self { id: NodeId(0), founders, seed, now: Duration::ZERO, driver: None }
    }

    fn node(&self, id: NodeId, life: u64) -> Self {
        Self { id, seed: self.seed + 101 * life + u64::from(id.0), ..self.clone() }
    }

    fn timer((): &()) -> RangeInclusive<Micros> {
        STEP..=STEP
    }

    fn workload(&self, _nodes: u32) -> Users {
        Users::default()
    }

    fn invariants(&self) -> NoFault {
        NoFault
    }
}

struct NoFault;

impl<C: Core> Invariants<Host<C>> for NoFault
where
    Host<C>: Checked,
{
    fn look(&mut self, view: &View<'_, Host<C>>) -> Result<(), String> {
        let fault = view.node.and_then(Host::member).and_then(Member::fault);
        fault.map_or(Ok(()), |fault| Err(fault.to_string()))
    }

    fn settled(&self, hosts: &[&Host<C>]) -> Result<(), String> {
        let states = hosts.iter().filter_map(|it| Some(it.member()?.machine().snapshot()));
        if BTreeSet::from_iter(states).len() == 1 { Ok(()) } else { Err("states differ".into()) }
    }
}

/// User 0 reads the counter and moves the leader. The others add 1.
#[derive(Default)]
struct Users {
    /// Each user's open operation, and the greatest count that anyone had seen when it began.
    open: [Option<(u64, u64)>; USERS],
    operations: u64,
    adds: u64,
    greatest: u64,
    outputs: BTreeSet<u64>,
    violation: Option<String>,
}

impl<P: Checked<Request = Request, Reply = Reply>> Workload<P> for Users {
    const LOCAL: bool = false;

    fn users(&self) -> usize {
        USERS
    }

    fn request(&mut self, user: usize, _: Option<&P>, _: bool, rng: &mut Rng) -> Option<Request> {
        let (number, _) = *self.open[user].get_or_insert_with(|| {
            self.operations += 1;
            self.adds += u64::from(user > 0);
            (self.operations, self.greatest)
        });
        let (client, sequence) = (ClientId(user as u64), SequenceNumber(number));
        Some(match user {
            0 if rng.permille(100) => Request::Transfer(RequestId(0), NodeId(number as u32 % 3)),
            0 => Request::Read(RequestId(number), Bytes::new()),
            _ => Request::Call(Command { client, sequence, command: Bytes::new() }),
        })
    }

    fn refusal(&self, reply: &Reply) -> Option<(usize, Option<NodeId>)> {
        let Reply::Call(NotLeader { client, sequence, leader }) = *reply else { return None };
        (self.open[client.0 as usize]?.0 == sequence.0).then_some((client.0 as usize, leader))
    }

    fn reply(&mut self, _: NodeId, reply: Reply) -> Option<usize> {
        let (user, number, mut answer) = match reply {
            Reply::Call(Applied(it)) => (it.client.0 as usize, it.sequence.0, it.output),
            Reply::Read(id, answer) => (0, id.0, answer),
            _ => return None,
        };
        let (_, seen) = self.open[user].take_if(|open| open.0 == number)?;
        let count = answer.get_u64();
        let possible = seen + u64::from(user > 0)..=self.adds;
        if !possible.contains(&count) || user > 0 && !self.outputs.insert(count) {
            self.violation = Some(format!("the count {count} is no new one in {possible:?}"));
        }
        self.greatest = self.greatest.max(count);
        Some(user)
    }

    fn judge(&self, _: &[&P]) -> Result<(), String> {
        self.violation.clone().map_or(Ok(()), Err)
    }
}

fn simulate(seeds: u64) {
    let runs = [shipped::<Host<Raft>>, shipped::<Host<Zab>>, shipped::<Host<MultiPaxos>>];
    for (run, algorithm) in runs.into_iter().zip(Algorithm::ALL) {
        let summary = run(&Simulation::of(0, seeds, 3), &AtomicBool::new(false));
        assert!(summary.failed.is_none(), "{algorithm}: {:?}", summary.failed);
        assert_eq!(summary.runs, seeds);
    }
}

#[test]
fn the_driver_is_safe_and_live_under_faults() {
    simulate(10);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_the_driver_is_safe_and_live_under_faults() {
    simulate(200);
}
