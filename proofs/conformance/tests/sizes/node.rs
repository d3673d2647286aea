//! The nodes under test, and their hardware.

use std::marker::PhantomData;
use std::ops::RangeInclusive;

use bisim::consensus::Term;
use bisim::protocol::NodeId;
use bisim::replica;
use bisim::service::{Bytes, Core, Member, Membership, Reply, Request, Settings, Timer};
use bisim::state_machine::Command;
use bisim_conformance::cluster::Checked;
use bisim_conformance::simulation::{Hardware, Healed, Micros, Replies, Rng, Simulated};
use bisim_conformance::spec::Value;

use super::blobs::Blobs;

pub(super) const MB: u64 = 1_000_000;
pub(super) const TICK: Micros = 100_000;
pub(super) const FOUNDERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

/// A node that replicates [`Blobs`].
pub(super) trait Node: Checked {
    const LINKS: bool;
    /// The maximum size of the log in memory, in bytes, while the state machine is small.
    const LOG_BYTES: u64;
    /// The longest time that clients may go without a reply while a follower fetches 100 MB.
    const PAUSE: Micros;

    fn create(id: NodeId, setup: &Setup<Self>) -> Self;
    fn ticks(timer: &Self::Timer) -> RangeInclusive<u32>;
    fn hardware() -> Hardware<Self>;
    fn call(command: Command<Bytes>) -> Self::Request;
    fn answer(reply: &Self::Reply) -> Option<replica::Reply<Bytes>>;
    /// Returns the promised term, and whether the node leads in it.
    fn term(&self) -> (Term, bool);
    fn index(&self) -> u64;
    fn blobs(&self) -> &Blobs;
}

impl<C: Core<Hard: Value> + Checked> Node for Member<C, Blobs> {
    const LINKS: bool = C::LINKS;
    const LOG_BYTES: u64 = 180 * MB;
    const PAUSE: Micros = 5 * TICK;

    fn create(id: NodeId, &Setup { settings, .. }: &Setup<Self>) -> Self {
        match FOUNDERS.contains(&id) {
            true => Self::founding(id, Membership::of(FOUNDERS), settings),
            false => Self::joining(id, settings),
        }
    }

    fn ticks(timer: &Timer) -> RangeInclusive<u32> {
        timer.ticks()
    }

    fn hardware() -> Hardware<Self> {
        let mut hardware = Hardware::<Self>::new(
            |it| it.size::<C>() as u64,
            |it| it.size() as u64,
            Self::held_bytes,
        );
        hardware.max_message = Some((1 << 20) + 1_000);
        hardware
    }

    fn call(command: Command<Bytes>) -> Request {
        Request::Call(command)
    }

    fn answer(reply: &Reply) -> Option<replica::Reply<Bytes>> {
        if let Reply::Call(answer) = reply { Some(answer.clone()) } else { None }
    }

    fn term(&self) -> (Term, bool) {
        self.core().map(|core| (core.promised(), core.leads())).unwrap_or_default()
    }

    fn index(&self) -> u64 {
        self.applied()
    }

    fn blobs(&self) -> &Blobs {
        self.machine()
    }
}

/// The settings of a cluster of three initial members. Disks write 125 MB/s. `link` is in bytes per
/// second, and defaults to 100 Mbit/s.
pub(super) struct Setup<N> {
    pub(super) link: u64,
    pub(super) max_held: Option<u64>,
    pub(super) settings: Settings,
    /// Whether a `Replica` drops all log entries that its snapshot covers. A `Member` ignores this.
    pub(super) discards_log: bool,
    pub(super) spares: u32,
    pub(super) node: PhantomData<N>,
}

impl<N> Default for Setup<N> {
    fn default() -> Self {
        let settings = Settings::default();
        let (max_held, discards_log, spares, node) = Default::default();
        Self { link: 100 * MB / 8, max_held, settings, discards_log, spares, node }
    }
}

impl<N: Node> Simulated for Setup<N> {
    type Node = N;
    type Workload = Replies<N::Reply>;
    type Invariants = ();

    const LINKS: bool = N::LINKS;

    fn draw(_rng: &mut Rng, _nodes: u32) -> Self {
        Self::default()
    }

    fn node(&self, id: NodeId, _life: u64) -> N {
        N::create(id, self)
    }

    fn timer(timer: &N::Timer) -> RangeInclusive<Micros> {
        let (least, most) = N::ticks(timer).into_inner();
        Micros::from(least) * TICK..=Micros::from(most) * TICK
    }

    fn workload(&self, _nodes: u32) -> Self::Workload {
        Replies::default()
    }

    fn invariants(&self) {}

    fn spares(&mut self, _healed: Healed) -> u32 {
        self.spares
    }

    fn hardware(&self) -> Option<Hardware<N>> {
        let mut hardware = N::hardware();
        (hardware.link, hardware.disk) = (Some(self.link), Some(125 * MB));
        hardware.max_held = self.max_held;
        Some(hardware)
    }
}
