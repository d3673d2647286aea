//! The seeded fault simulator, which knows no protocol. [`simulation`](crate::simulation) describes
//! and exports it.

mod agreement;
mod aimed;
mod clients;
mod clock;
mod effects;
mod event;
mod faults;
mod hardware;
mod healed;
mod history;
mod host;
mod links;
mod local;
mod mutant;
mod network;
mod observer;
mod script;
mod summary;
mod swarm;
mod timeline;
mod transmission;
mod users;
mod world;

use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim::protocol::{NodeId, Protocol};

use crate::cluster::{Checked, NodeMutation, Situation};
use crate::heartbeat;
use crate::panics::guarded;
use crate::rng::Rng;

pub use agreement::{Agreement, Store};
pub use clients::{Clients, Operation, Outcome};
pub use clock::Clock;
pub use event::Moment;
pub use hardware::{Hardware, Usage};
pub use healed::Healed;
pub use local::{Answers, FROM_SLEEPERS, Follows, Local, Turn, lease_timer};
pub use mutant::simulated;
pub use observer::Observer;
pub use script::{Replies, Script};
pub use summary::{Failed, Summary};
pub(crate) use summary::{Run, count_of};
pub use timeline::{Sketch, Timeline};
use world::World;

/// Virtual time, in microseconds.
pub type Micros = u64;

/// A second of virtual time.
pub const SECOND: Micros = 1_000_000;

/// The length of the first phase.
pub const FAULTY: Micros = 10 * SECOND;

/// The time after the healing within which every user must be served, and the time after that
/// within which the nodes must agree. Most users are served within a second. The slowest features
/// go back through a log of hundreds of entries and send it again one by one, which takes several.
pub const PATIENCE: Micros = 20 * SECOND;

/// A protocol that can be simulated.
pub trait Simulated {
    /// The node.
    type Node: Checked;
    /// The users.
    type Workload: Workload<Self::Node>;
    /// The invariants.
    type Invariants: Invariants<Self::Node>;

    /// True if messages go over links, which keep their order until they break.
    const LINKS: bool = false;

    /// True to aim at stale reads. The busiest node, which is probably a leader, now and then
    /// stands still for most of a second. Requests wait for a paused node, and reach it before its
    /// peers can tell it that it is deposed. By default they are lost.
    const FREEZES_LEADERS: bool = false;

    /// The share of messages that are up to 400 ms late in a calm network, in thousandths.
    const STRAGGLERS: u64 = 5;

    /// True if safety depends on no clock, as in consensus and unlike with leases. The first phase
    /// then also fires timers early, and some seeds heal more than a bare majority.
    const ASYNCHRONOUS: bool = false;

    /// A cluster of so many nodes; the rng decide which features are on.
    fn draw(rng: &mut Rng, nodes: u32) -> Self;

    /// The random choices of the cluster, in a line.
    fn describe(&self) -> String {
        "no random features".to_owned()
    }

    /// A node at the beginning of a life, before it recovers.
    fn node(&self, id: NodeId, life: u64) -> Self::Node;

    /// Between which bounds a timer runs.
    fn timer(timer: &<Self::Node as Protocol>::Timer) -> RangeInclusive<Micros>;

    /// The users of so many nodes, before they ask for anything.
    fn workload(&self, nodes: u32) -> Self::Workload;

    /// The invariants, before anything happens.
    fn invariants(&self) -> Self::Invariants;

    /// A check of the nodes' output, before anything happens; none by default.
    fn observer(&self) -> Option<Box<dyn Observer<Self::Node>>> {
        None
    }

    /// The situations that a simulation must reach; none by default.
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// Fits the cluster to the second phase, and returns the number of further nodes that may join
    /// it; none by default. [`workload`](Self::workload) counts them.
    fn spares(&mut self, _healed: Healed) -> u32 {
        0
    }

    /// The bandwidths and the bounds on sizes. By default bytes cost nothing.
    fn hardware(&self) -> Option<Hardware<Self::Node>> {
        None
    }
}

/// The users of a cluster. Each asks for one thing at a time, and after each answer for the next.
pub trait Workload<P: Checked> {
    /// False if the users are outside the cluster, and ask any node over the network. True if user
    /// `i` sits at node `i`: its requests are not lost, a pause of the node holds it up, and a
    /// crash ends its request. The nodes without a user are then servers.
    const LOCAL: bool;

    /// The number of users.
    fn users(&self) -> usize;

    /// The next request of a user. A local user sees its node, if that runs. If the user has waited
    /// for a while, it is `again` the user's turn: it repeats its request, or asks for something
    /// else, or waits on (`None`).
    fn request(
        &mut self,
        user: usize,
        node: Option<&P>,
        again: bool,
        rng: &mut Rng,
    ) -> Option<P::Request>;

    /// The node that an outside user asks next. By default it stays with a node that has answered,
    /// and asks any node `again`.
    fn route(&mut self, _user: usize, _again: bool, _rng: &mut Rng) -> Option<NodeId> {
        None
    }

    /// Chooses the nodes that [`Healed::Majority`] heals, if the members change.
    fn survivors(&mut self, _rng: &mut Rng) -> Option<Vec<NodeId>> {
        None
    }

    /// The user whose request a reply refuses, and the node to ask instead, if it is known.
    fn refusal(&self, _reply: &P::Reply) -> Option<(usize, Option<NodeId>)> {
        None
    }

    /// Takes the reply of a node. Returns the user who waited for it, and now goes on.
    fn reply(&mut self, from: NodeId, reply: P::Reply) -> Option<usize>;

    /// Judges the replies when all is quiet, with the healed nodes that run.
    ///
    /// # Errors
    /// The replies that should not have been.
    fn judge(&self, _nodes: &[&P]) -> Result<(), String> {
        Ok(())
    }
}

/// A node as the invariants see it.
pub struct View<'v, P: Checked> {
    /// The name of the node.
    pub id: NodeId,
    /// The node, while it runs.
    pub node: Option<&'v P>,
    /// Its disk.
    pub disk: &'v P::Durable,
    /// True while the node waits for writes: its memory is ahead of the knowledge of all others.
    pub pending: bool,
    /// The time.
    pub now: Micros,
    /// The end of the last pause: until then the process stands still.
    pub paused_until: Micros,
}

/// Invariants of a simulated cluster, checked after every event.
pub trait Invariants<P: Checked> {
    /// Checks a node after an event, a crash, or the beginning or early end of a pause.
    ///
    /// # Errors
    /// The violated property.
    fn look(&mut self, view: &View<'_, P>) -> Result<(), String>;

    /// Looks at the nodes that run when all is quiet: they must agree.
    ///
    /// # Errors
    /// The difference between them.
    fn settled(&self, _nodes: &[&P]) -> Result<(), String> {
        Ok(())
    }

    /// The number of events of each kind: leaders, commits, and the like.
    fn counts(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }
}

/// No invariants.
impl<P: Checked> Invariants<P> for () {
    fn look(&mut self, _view: &View<'_, P>) -> Result<(), String> {
        Ok(())
    }
}

/// The extent of a simulation.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    /// The first seed.
    pub first: u64,
    /// The number of seeds.
    pub seeds: u64,
    /// The nodes of the cluster.
    pub nodes: u32,
    /// The time after the healing within which every user must be served.
    pub patience: Micros,
    /// The number of events at the end of a failed run that are reported.
    pub lines: usize,
    /// True if the end of the first run is reported too.
    pub shown: bool,
    /// The cluster of the second phase. Unless a majority is healed, the nodes need not agree in
    /// the end: it is enough that every user is served.
    pub healed: Healed,
}

impl Simulation {
    /// The number of nodes that the command and the tests simulate by default.
    pub const NODES: u32 = 5;

    /// Some seeds, with the usual patience and transcript.
    pub const fn of(first: u64, seeds: u64, nodes: u32) -> Self {
        let healed = Healed::Majority;
        Self { first, seeds, nodes, patience: PATIENCE, lines: LINES, shown: false, healed }
    }
}

/// Runs a simulation until it ends, goes wrong, or is interrupted.
pub type Simulate = fn(&Simulation, &AtomicBool) -> Summary;

/// The events of a transcript, unless told otherwise.
pub const LINES: usize = 60;

/// Runs the shipped nodes, one seed after the other, until one goes wrong.
pub fn shipped<S: Simulated>(simulation: &Simulation, interrupt: &AtomicBool) -> Summary {
    simulate::<S>(simulation, None, interrupt)
}

/// Runs the shipped nodes, or nodes with a bug.
pub fn simulate<S: Simulated>(
    simulation: &Simulation,
    mutation: Option<NodeMutation<S::Node>>,
    interrupt: &AtomicBool,
) -> Summary {
    simulate_for::<S>("", simulation, mutation, interrupt)
}

/// Runs [`simulate`]. A run goes on without its observer if that reports another violation than the
/// `wanted` one: an observer often sees the cause of a failure long before the harm.
fn simulate_for<S: Simulated>(
    wanted: &'static str,
    simulation: &Simulation,
    mutation: Option<NodeMutation<S::Node>>,
    interrupt: &AtomicBool,
) -> Summary {
    let run = |seed, lines| {
        let mut world = World::<S>::new(seed, simulation, mutation, lines);
        world.wanted = wanted;
        heartbeat::beat();
        let ended = guarded(|| world.run(interrupt)).flatten();
        world.end(ended)
    };
    let mut summary = Summary::default();
    let seeds = usize::try_from(simulation.seeds).unwrap_or(usize::MAX);
    for seed in (simulation.first..=u64::MAX).take(seeds) {
        if interrupt.load(Ordering::Relaxed) {
            summary.interrupted = true;
            break;
        }
        let shown = simulation.shown && seed == simulation.first;
        let lines = if shown { simulation.lines } else { 0 };
        let ran = run(seed, lines);
        if ran.interrupted {
            summary.interrupted = true;
            break;
        }
        summary.runs += 1;
        summary.hash = crate::checker::fingerprint(&(summary.hash, ran.hash));
        summary.virtual_time += ran.end;
        summary.slowest_recovery = summary.slowest_recovery.max(ran.recovery);
        summary.transcript.extend(ran.transcript);
        for (name, count) in ran.counts {
            *summary.counts.entry(name).or_default() += count;
        }
        if ran.failed.is_some() {
            // The same again, event for event, and this time written down.
            let again = run(seed, simulation.lines);
            summary.failed = again.failed.or(ran.failed);
            break;
        }
    }
    summary
}
