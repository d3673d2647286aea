//! A scripted cluster of drivers. Its clients have no timeout: they resend a command only after a
//! change of leader, or a `Busy` or `NotLeader` reply.

use std::collections::{BTreeMap, VecDeque};
use std::marker::PhantomData;
use std::ops::RangeInclusive;

use bisim::consensus::Term;
use bisim::protocol::NodeId;
use bisim::replica::Reply::{Applied, Busy, NotLeader};
use bisim::service::{Core, Member, Record, Reply, Request, RequestId, Role};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::cluster::Checked;
use bisim_conformance::simulation::{
    Hardware, Healed, Micros, Replies, Rng, SECOND, Script, Simulated,
};
use bisim_conformance::spec::Value;
use bytes::Bytes;

use crate::driver::Reason;
use crate::host::{Host, Options, Store, order};

pub(super) const MB: u64 = 1_000_000;
/// 1 Mbit/s, in bytes a second.
pub(super) const MBIT: u64 = MB / 8;
pub(super) const SPARE: NodeId = NodeId(3);
pub(super) const ID: RequestId = RequestId(1);
/// The simulated time, in microseconds, between two chances for the clients to send commands.
const STEP: Micros = 5_000;

pub(super) type Outcome<T = ()> = Result<T, String>;

/// A consensus core that the simulator can run.
pub(super) trait Subject: Core<Hard: Value, Ignored: Reason> + Checked {}

impl<C: Core<Hard: Value, Ignored: Reason> + Checked> Subject for C {}

/// Three founders and a spare node, with disks of 125 MB/s, and at first links of 1 Gbit/s.
pub(super) struct Setup<C>(Options, PhantomData<C>);

impl<C: Subject> Simulated for Setup<C> {
    type Node = Host<C>;
    type Workload = Replies<Reply>;
    type Invariants = ();

    const LINKS: bool = true;

    fn draw(_: &mut Rng, _nodes: u32) -> Self {
        Self(Options::default(), PhantomData)
    }

    fn node(&self, id: NodeId, life: u64) -> Host<C> {
        self.0.host(id, life)
    }

    fn timer(length: &Micros) -> RangeInclusive<Micros> {
        *length..=*length
    }

    fn workload(&self, _nodes: u32) -> Replies<Reply> {
        Replies::default()
    }

    fn invariants(&self) {}

    fn spares(&mut self, _: Healed) -> u32 {
        1
    }

    fn hardware(&self) -> Option<Hardware<Host<C>>> {
        let mut hardware = Host::hardware(1000 * MBIT, 16 << 10);
        hardware.disk = Some(125 * MB);
        Some(hardware)
    }
}

pub(super) struct Cluster<C: Subject> {
    pub(super) script: Script<Setup<C>>,
    /// The maximum number of commands in flight.
    pub(super) callers: usize,
    /// The commands that have not been sent yet.
    pub(super) queue: VecDeque<Bytes>,
    /// The number of times that a leader has lost its leadership or changed its term.
    pub(super) elections: u64,
    /// The longest time for which a command was in flight and none was answered.
    pub(super) pause: Micros,
    /// The replies that `step` does not handle itself, such as those to reads and transfers.
    pub(super) replies: Vec<Reply>,
    /// The commands in flight. Each has a flag, which is false if the command must be sent or
    /// resent.
    calls: BTreeMap<ClientId, (Bytes, bool)>,
    clients: u64,
    reign: Option<(NodeId, Term)>,
    progressed: Micros,
}

impl<C: Subject> Cluster<C> {
    pub(super) fn start(seed: u64) -> Outcome<Self> {
        Self::with(Options { seed, ..Options::default() })
    }

    /// Starts a cluster, and waits until it has a leader.
    pub(super) fn with(options: Options) -> Outcome<Self> {
        let seed = options.seed;
        let script = Script::new(Setup(options, PhantomData), 3, seed);
        let (queue, elections, pause, replies, calls, clients, reign, progressed) =
            Default::default();
        let mut cluster = Self {
            script,
            callers: 4,
            queue,
            elections,
            pause,
            replies,
            calls,
            clients,
            reign,
            progressed,
        };
        cluster.run(3 * SECOND)?;
        cluster.write(1, 0)?;
        (cluster.elections, cluster.pause) = (0, 0);
        Ok(cluster)
    }

    pub(super) fn member(&self, id: NodeId) -> &Member<C, Store> {
        self.script.node(id).and_then(Host::member).expect("the node runs")
    }

    /// Returns the founders, the leader first.
    pub(super) fn founders(&self) -> [NodeId; 3] {
        let mut ids = [0, 1, 2].map(NodeId);
        ids.rotate_left(self.reign.map_or(0, |(leader, _)| leader.0 as usize));
        ids
    }

    /// Sets the bandwidth, in bytes a second, and the round-trip time of all links.
    pub(super) fn set_links(&mut self, rate: u64, round_trip: Micros) {
        for pair in 0..16 {
            self.script.set_bandwidth(NodeId(pair / 4), NodeId(pair % 4), rate);
        }
        self.script.set_latency(round_trip / 2);
    }

    pub(super) fn sent_to(&self, id: NodeId) -> u64 {
        self.script.usage().sent_to.get(&id).copied().unwrap_or_default()
    }

    /// Returns the size of the records on a disk.
    pub(super) fn journal(&self, id: NodeId) -> u64 {
        self.script.disk(id).records().iter().map(Record::size).sum::<usize>() as u64
    }

    /// Writes `size` bytes to each of `keys` keys. Returns the time until the last reply.
    pub(super) fn write(&mut self, keys: u64, size: usize) -> Outcome<Micros> {
        self.queue.extend((0..keys).map(|key| order(key, 0, size)));
        self.finish()
    }

    /// Waits for the answers to all commands.
    pub(super) fn finish(&mut self) -> Outcome<Micros> {
        self.until("the answers", |it| it.queue.is_empty() && it.calls.is_empty())
    }

    /// Waits for the replies to all commands, and until each running member that has joined has
    /// applied each command once.
    pub(super) fn settle(&mut self) -> Outcome<Micros> {
        self.finish()?;
        self.until("equal states", |it| {
            let mut members = it.members().filter(|member| member.role() != Role::Joining);
            members.all(|member| member.machine().count == it.clients)
        })
    }

    /// Sends a request other than a command to member `id`, and waits for the reply.
    pub(super) fn ask(&mut self, id: NodeId, request: Request) -> Outcome<Reply> {
        self.script.request(id, request)?;
        self.until("a reply", |it| !it.replies.is_empty())?;
        Ok(self.replies.remove(0))
    }

    pub(super) fn read(&mut self, id: NodeId, time: Micros) -> Outcome {
        match self.ask(id, Request::Read(ID, order(0, time, 0)))? {
            Reply::Read(..) => Ok(()),
            other => Err(format!("a read at {id} gets {other:?}")),
        }
    }

    pub(super) fn run(&mut self, time: Micros) -> Outcome {
        (0..time / STEP).try_for_each(|_| self.step())
    }

    /// Runs until a condition holds, and returns the time that has passed.
    pub(super) fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) -> Outcome<Micros> {
        let began = self.script.now();
        while !holds(self) {
            if self.script.now() > began + 200 * SECOND {
                return Err(format!("200 s and {} elections without {what}", self.elections));
            }
            self.step()?;
        }
        Ok(self.script.now() - began)
    }

    fn members(&self) -> impl Iterator<Item = &Member<C, Store>> {
        self.script.nodes().filter_map(|(_, host)| host.member())
    }

    fn step(&mut self) -> Outcome {
        if let Some(fault) = self.members().find_map(Member::fault) {
            return Err(fault.to_string());
        }
        let leaders = self.members().filter(|member| member.role() == Role::Leader);
        let reigns = leaders.filter_map(|it| Some((it.id(), it.core()?.promised())));
        let reign = reigns.max_by_key(|(_, term)| *term);
        if reign != self.reign {
            self.elections += u64::from(std::mem::replace(&mut self.reign, reign).is_some());
            self.calls.values_mut().for_each(|(_, is_sent)| *is_sent = false);
        }
        if self.calls.is_empty() {
            self.progressed = self.script.now();
        }
        self.send()?;
        self.script.run(STEP)?;
        self.pause = self.pause.max(self.script.now() - self.progressed);
        for (_, reply) in self.script.workload().take() {
            match reply {
                Reply::Call(Applied(applied)) => {
                    self.calls.remove(&applied.client);
                    self.progressed = self.script.now();
                }
                Reply::Call(Busy { client, .. } | NotLeader { client, .. }) => {
                    self.calls.entry(client).and_modify(|(_, is_sent)| *is_sent = false);
                }
                other => self.replies.push(other),
            }
        }
        Ok(())
    }

    fn send(&mut self) -> Outcome {
        while self.calls.len() < self.callers
            && let Some(command) = self.queue.pop_front()
        {
            self.clients += 1;
            self.calls.insert(ClientId(self.clients), (command, false));
        }
        let Some((leader, _)) = self.reign else { return Ok(()) };
        for (&client, (command, is_sent)) in &mut self.calls {
            if !std::mem::replace(is_sent, true) {
                let (sequence, command) = (SequenceNumber(1), command.clone());
                self.script
                    .request(leader, Request::Call(Command { client, sequence, command }))?;
            }
        }
        Ok(())
    }
}
