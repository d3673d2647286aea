//! Tests of the driver under the simulator's random faults, with small size limits. In about half
//! of the runs, links have limited bandwidth and the state machine's steps take time.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bisim::protocol::NodeId;
use bisim::replica::Reply::{Applied, NotLeader};
use bisim::service::{
    Core, Machine as _, Member, Membership, MultiPaxos, Raft, Reply, Request, RequestId, Zab,
};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::cluster::Checked;
use bisim_conformance::simulation::{
    Hardware, Invariants, Micros, Rng, Simulated, Simulation, View, Workload, shipped,
};
use bisim_node::Algorithm;
use bytes::{Buf as _, Bytes};

use crate::driver::Reason;
use crate::host::{Host, Options, WEIGHT, order};

const USERS: usize = 4;

struct Hosts<C> {
    options: Options,
    is_slow: bool,
    core: PhantomData<C>,
}

impl<C: Core<Ignored: Reason>> Simulated for Hosts<C>
where
    Host<C>: Checked<Request = Request, Reply = Reply, Timer = Micros>,
{
    type Node = Host<C>;
    type Workload = Users;
    type Invariants = NoFault;

    /// The links behave like TCP connections.
    const LINKS: bool = true;

    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        let mut options = Options {
            founders: Membership::of((0..nodes).map(NodeId)),
            tick: Duration::from_millis(30),
            seed: rng.within(0..=1 << 30),
            held_bytes: 200,
            backlog_bytes: rng.one_of([1000, 100_000, 100_000]),
            ..Options::default()
        };
        let settings = &mut options.settings;
        (settings.message_bytes, settings.undecided_bytes) = (100, 200);
        settings.snapshot_bytes = 2000;
        Self { options, is_slow: rng.permille(500), core: PhantomData }
    }

    fn node(&self, id: NodeId, life: u64) -> Host<C> {
        let notices_breaks = (self.options.seed + life / 2 + u64::from(id.0)).is_multiple_of(2);
        Options { notices_breaks, ..self.options.clone() }.host(id, life)
    }

    fn timer(length: &Micros) -> RangeInclusive<Micros> {
        *length..=*length
    }

    fn workload(&self, _nodes: u32) -> Users {
        Users { is_slow: self.is_slow, ..Users::default() }
    }

    fn invariants(&self) -> NoFault {
        NoFault
    }

    fn hardware(&self) -> Option<Hardware<Host<C>>> {
        self.is_slow.then(|| Host::hardware(50_000, 100))
    }
}

struct NoFault;

impl<C: Core<Ignored: Reason>> Invariants<Host<C>> for NoFault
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

/// The workload. User 0 reads the counter and transfers leadership, and the other users add 1.
#[derive(Default)]
struct Users {
    is_slow: bool,
    /// For each user, the number of its pending operation, and the greatest counter value that any
    /// user had seen when that operation began.
    open: [Option<(u64, u64)>; USERS],
    operations: u64,
    adds: u64,
    greatest: u64,
    outputs: BTreeSet<u64>,
    violation: Option<String>,
}

impl Users {
    /// Returns the command or query for operation `number`. If `is_slow` is set, it takes up to one
    /// tick to run, or it makes later snapshots take up to 12 ticks.
    fn order(&self, number: u64) -> Bytes {
        match number % 16 {
            _ if !self.is_slow => order(0, 0, 0),
            0 => order(WEIGHT, number / 16 % 4 * 120_000, 0),
            rest => order(0, rest % 4 * 10_000, 0),
        }
    }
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
            0 => Request::Read(RequestId(number), self.order(number | 1)),
            _ => Request::Call(Command { client, sequence, command: self.order(number) }),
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
    let runs = [shipped::<Hosts<Raft>>, shipped::<Hosts<Zab>>, shipped::<Hosts<MultiPaxos>>];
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
