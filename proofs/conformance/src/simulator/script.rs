//! Scripted runs: the simulator with the requests and faults that a test chooses.

use bisim::protocol::{NodeId, Protocol};

use super::event::What;
use super::world::World;
use super::{Micros, Rng, Simulated, Simulation, Usage, Workload};
use crate::cluster::Checked;

/// A simulated cluster in which a test chooses the requests and faults. Messages arrive in order
/// after [`LATENCY`](Self::LATENCY). The seed decides timeouts, clock drift and disk delays.
///
/// A method that runs nodes returns `Err` with a description if an invariant or a hardware limit is
/// violated. A method that takes a node id panics if the cluster has no such node.
pub struct Script<S: Simulated>(World<S>);

impl<S: Simulated> Script<S> {
    /// The default network delay of a message or reply, in microseconds.
    pub const LATENCY: Micros = 500;

    /// Creates a cluster of `nodes` nodes, plus its spare nodes. They start once time advances.
    pub fn new(cluster: S, nodes: u32, seed: u64) -> Self {
        let mut world = World::of(cluster, Rng::new(seed), &Simulation::of(seed, 1, nodes));
        world.hashes = false;
        world.healed = Some((0, (0..world.hosts.len()).collect()));
        world.swarm.calm();
        (world.network.delay, world.network.stragglers) = (Self::LATENCY..=Self::LATENCY, 0);
        Self(world)
    }

    /// Returns the current virtual time, in microseconds.
    pub fn now(&self) -> Micros {
        self.0.now
    }

    /// Returns the node `id`, or `None` if it is not running.
    pub fn node(&self, id: NodeId) -> Option<&S::Node> {
        self.0.hosts[id.0 as usize].node.as_ref()
    }

    /// Returns the running nodes with their ids.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &S::Node)> {
        (0..).zip(&self.0.hosts).filter_map(|(id, host)| Some((NodeId(id), host.node.as_ref()?)))
    }

    /// Returns the durable state of the node `id`.
    pub fn disk(&self, id: NodeId) -> &<S::Node as Protocol>::Durable {
        &self.0.hosts[id.0 as usize].disk
    }

    /// Returns the workload, which receives the replies.
    pub fn workload(&mut self) -> &mut S::Workload {
        &mut self.0.workload
    }

    /// Returns the network traffic and memory use that have been measured so far.
    pub fn usage(&self) -> &Usage {
        &self.0.usage
    }

    /// Runs the cluster for `time` microseconds of virtual time.
    pub fn run(&mut self, time: Micros) -> Result<(), String> {
        self.run_until(time, |_| false).map(drop)
    }

    /// Runs until `condition` holds, for at most `time` microseconds. Returns whether it holds.
    pub fn run_until(
        &mut self,
        time: Micros,
        mut condition: impl FnMut(&Self) -> bool,
    ) -> Result<bool, String> {
        let end = self.now().saturating_add(time);
        while !condition(self) {
            if !self.0.step(end)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Delivers a client request to the node `id` now. The request is lost if the node is down.
    pub fn request(
        &mut self,
        id: NodeId,
        request: <S::Node as Protocol>::Request,
    ) -> Result<(), String> {
        self.0.requests(id.0 as usize, request)
    }

    /// Sends `message` to the node `to` as if the node `from` had sent it.
    pub fn inject(&mut self, from: NodeId, to: NodeId, message: <S::Node as Protocol>::Message) {
        assert!((to.0 as usize) < self.0.hosts.len(), "the cluster has no node {to}");
        self.0.schedule(Self::LATENCY, What::Arrives { from, to: to.0 as usize, message });
    }

    /// Sets the bandwidth from `from` to `to` to `rate` bytes per second, for later messages. Has
    /// no effect unless the cluster has [`Hardware`](super::Hardware).
    pub fn set_bandwidth(&mut self, from: NodeId, to: NodeId, rate: u64) {
        assert!((from.max(to).0 as usize) < self.0.hosts.len(), "the cluster lacks {from} or {to}");
        self.0.wires.set_rate(from, to, rate);
    }

    /// Sets the network delay of all later messages and replies, in microseconds.
    pub fn set_latency(&mut self, latency: Micros) {
        self.0.network.delay = latency..=latency;
    }

    /// Makes each write of the node `id` take at least `delay` microseconds, except for the next
    /// `exempt` writes. The writes in flight complete now. With `Micros::MAX` the disk hangs, until
    /// a later call sets another delay.
    pub fn delay_writes(&mut self, id: NodeId, exempt: u64, delay: Micros) {
        let node = id.0 as usize;
        let host = &mut self.0.hosts[node];
        // The cap leaves room to add other times without an overflow.
        (host.undelayed_writes, host.write_delay) = (exempt, delay.min(Micros::MAX / 2));
        host.disk_free_at = self.0.now;
        if let Some(last) = host.pending.back() {
            let written = What::Written { node, life: host.life, id: last.id };
            self.0.schedule(0, written);
        }
    }

    /// Crashes the node `id`. Its writes that are not durable yet may be lost.
    pub fn crash(&mut self, id: NodeId) -> Result<(), String> {
        self.0.crash(id.0 as usize, None)
    }

    /// Restarts the node `id` from its durable state. Does nothing if it is running.
    pub fn restart(&mut self, id: NodeId) -> Result<(), String> {
        self.0.restart(id.0 as usize)
    }

    /// Drops all messages from `from` to `to` until [`heal`](Self::heal) is called. With
    /// [`Simulated::LINKS`], this breaks the link in both directions.
    pub fn cut(&mut self, from: NodeId, to: NodeId) {
        assert!((from.max(to).0 as usize) < self.0.hosts.len(), "the cluster lacks {from} or {to}");
        self.0.network.cut(1 << from.0, 1 << to.0);
        self.0.break_cut_links();
    }

    /// Restores every connection that [`cut`](Self::cut) has interrupted.
    pub fn heal(&mut self) {
        self.0.network.heal();
    }
}

/// A workload without users, which collects the nodes' replies for a [`Script`] to inspect.
pub struct Replies<R>(Vec<(NodeId, R)>);

impl<R> Default for Replies<R> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<R> Replies<R> {
    /// Removes and returns the replies so far, each with its sender.
    pub fn take(&mut self) -> Vec<(NodeId, R)> {
        std::mem::take(&mut self.0)
    }
}

impl<P: Checked> Workload<P> for Replies<P::Reply> {
    const LOCAL: bool = false;

    fn users(&self) -> usize {
        0
    }

    fn request(&mut self, _: usize, _: Option<&P>, _: bool, _: &mut Rng) -> Option<P::Request> {
        None
    }

    fn reply(&mut self, from: NodeId, reply: P::Reply) -> Option<usize> {
        self.0.push((from, reply));
        None
    }
}
