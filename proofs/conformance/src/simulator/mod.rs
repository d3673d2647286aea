//! The seeded fault simulator, which knows no protocol. [`simulation`](crate::simulation) describes
//! and exports it.

mod agreement;
mod aimed;
mod clients;
mod clock;
mod effects;
mod event;
mod excerpt;
#[doc(hidden)]
pub mod failures;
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

use bisim::protocol::{Event, NodeId, Out, Protocol};

use crate::cluster::{Checked, NodeMutation, Situation};
use crate::panics::guarded;
use crate::rng::Rng;
use crate::{heartbeat, progress};

pub use agreement::{Agreement, Store};
pub use clients::Clients;
pub use clock::Clock;
pub use event::Moment;
pub use hardware::{Hardware, Usage};
pub use healed::Healed;
pub use history::{Operation, Outcome};
pub use local::{Answers, FROM_SLEEPERS, Follows, Local, Turn, lease_timer};
pub use mutant::{simulated, simulated_conflict};
pub use observer::Observer;
pub use script::{Replies, Script};
pub use summary::{Cause, Failed, Summary};
pub(crate) use summary::{Run, count_of};
pub use timeline::{Sketch, Timeline};
use world::World;

/// Virtual time, in microseconds.
pub type Micros = u64;

/// One second of virtual time, in microseconds.
pub const SECOND: Micros = 1_000_000;

/// The duration of the first phase of a run, in which the simulator injects faults.
pub const FAULTY: Micros = 10 * SECOND;

/// The default time limit for every user to get a reply once faults stop, and then again for the
/// nodes to agree. Most users get one within a second, but the slowest settings resend hundreds of
/// log entries one by one, which takes several seconds.
pub const PATIENCE: Micros = 20 * SECOND;

/// A protocol that the fault simulator can run: its nodes, timers, workload and invariants.
pub trait Simulated {
    /// The protocol that each node runs.
    type Node: Checked;
    /// The simulated users, which send requests and check the replies.
    type Workload: Workload<Self::Node>;
    /// The invariants that the simulator checks after every event.
    type Invariants: Invariants<Self::Node>;

    /// Whether messages travel over TCP-like links, which deliver in order until they break.
    const LINKS: bool = false;

    /// Whether to provoke stale reads by occasionally pausing the busiest node, probably the
    /// leader, for 800 ms. Requests to a paused node then wait instead of being lost, and arrive
    /// before the messages that would tell it of a new leader.
    const FREEZES_LEADERS: bool = false;

    /// The number of messages in 1,000 that take up to 400 ms even when no fault is injected.
    const STRAGGLERS: u64 = 5;

    /// Whether safety is independent of timing, as in consensus but not with leases. If so, the
    /// simulator also fires timers early, and some seeds reconnect more than the smallest majority
    /// once faults stop.
    const ASYNCHRONOUS: bool = false;

    /// Creates a cluster of `nodes` nodes, with features and settings chosen at random from `rng`.
    fn draw(rng: &mut Rng, nodes: u32) -> Self;

    /// Describes the randomly chosen settings in one line, for the report of a failed run.
    fn describe(&self) -> String {
        "no randomly chosen settings".to_owned()
    }

    /// Creates the node `id` for a start or restart, before it receives `Event::Recover`. `life` is
    /// 0 at the first start, and greater at each restart.
    fn node(&self, id: NodeId, life: u64) -> Self::Node;

    /// Gives an event to a node without a seeded bug. The default calls [`Protocol::handle`].
    /// Override it to make the further calls that the node expects from its driver.
    fn give_event(
        &self,
        node: &mut Self::Node,
        event: Event<Self::Node>,
        out: &mut impl Out<Self::Node>,
    ) {
        node.handle(event, out);
    }

    /// Returns the range from which the duration of `timer` is drawn, in microseconds.
    fn timer(timer: &<Self::Node as Protocol>::Timer) -> RangeInclusive<Micros>;

    /// Creates the simulated users for a cluster of `nodes` nodes, including spare nodes.
    fn workload(&self, nodes: u32) -> Self::Workload;

    /// Creates the invariant checker for a new run.
    fn invariants(&self) -> Self::Invariants;

    /// Creates an observer that checks the nodes' events and effects. Defaults to `None`.
    fn observer(&self) -> Option<Box<dyn Observer<Self::Node>>> {
        None
    }

    /// Returns the coverage goals: rare cases that some seed must reach. Defaults to none.
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// Returns the number of spare nodes, which run besides the cluster and may join it, by default
    /// 0. May also adapt the cluster to the connectivity that it will have once faults stop.
    fn spares(&mut self, _healed: Healed) -> u32 {
        0
    }

    /// Returns the bandwidths and size limits of the cluster. The default, `None`, sets no limits.
    fn hardware(&self) -> Option<Hardware<Self::Node>> {
        None
    }
}

/// The simulated users of a cluster. Each sends one request at a time and waits for the reply.
pub trait Workload<P: Checked> {
    /// Whether user `i` runs on node `i`, and the remaining nodes are servers. If so, its requests
    /// are never lost, it pauses with its node, and a crash cancels its request. Otherwise the
    /// users are outside the cluster, and send their requests to any node over the network.
    const LOCAL: bool;

    /// Returns the number of users.
    fn users(&self) -> usize;

    /// Returns the next request of `user`, or `None` to send nothing now. `node` is a local user's
    /// own node, if it is running. `again` is true if the user has timed out or was redirected: it
    /// may then repeat its request, or send a different one.
    fn request(
        &mut self,
        user: usize,
        node: Option<&P>,
        again: bool,
        rng: &mut Rng,
    ) -> Option<P::Request>;

    /// Chooses the node that gets the next request of a user outside the cluster. With `None`, the
    /// default, the user keeps its node, or picks a random one when it retries after a timeout.
    fn route(&mut self, _user: usize, _again: bool, _rng: &mut Rng) -> Option<NodeId> {
        None
    }

    /// Chooses the majority of nodes that is running and connected once faults stop, for a protocol
    /// whose membership changes. With `None`, the default, the simulator picks a random majority.
    fn survivors(&mut self, _rng: &mut Rng) -> Option<Vec<NodeId>> {
        None
    }

    /// If the reply is a redirection, returns the redirected user and the node to ask, if known.
    fn refusal(&self, _reply: &P::Reply) -> Option<(usize, Option<NodeId>)> {
        None
    }

    /// Handles a reply from the node `from`. Returns the user whose request it completes, if any.
    fn reply(&mut self, from: NodeId, reply: P::Reply) -> Option<usize>;

    /// Checks the users' history at the end of a run, given the running, connected nodes.
    ///
    /// # Errors
    /// Describes the replies that violate the protocol's guarantees.
    fn judge(&self, _nodes: &[&P]) -> Result<(), String> {
        Ok(())
    }
}

/// A read-only view of one simulated node and its disk, as [`Invariants::look`] receives it.
pub struct View<'v, P: Checked> {
    /// The id of the node.
    pub id: NodeId,
    /// The node's state in memory, or `None` while it is crashed.
    pub node: Option<&'v P>,
    /// The node's durable state, which survives a crash.
    pub disk: &'v P::Durable,
    /// Whether the node waits for a write, so that a crash could still undo its latest changes.
    pub pending: bool,
    /// The current virtual time, in microseconds.
    pub now: Micros,
    /// The virtual time at which the node's latest pause ends. The node is paused until then.
    pub paused_until: Micros,
}

/// Invariants of a simulated cluster, checked after every event.
pub trait Invariants<P: Checked> {
    /// Checks a node after an event, a crash, or the beginning or early end of a pause.
    ///
    /// # Errors
    /// Describes the invariant that is violated.
    fn look(&mut self, view: &View<'_, P>) -> Result<(), String>;

    /// Checks that the healed, running nodes agree at the end of a run. Passes by default.
    ///
    /// # Errors
    /// Describes how the nodes differ.
    fn settled(&self, _nodes: &[&P]) -> Result<(), String> {
        Ok(())
    }

    /// Returns named counters for the report, such as the number of commits. Defaults to none.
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

/// The options of a simulation: its seeds, the size of the cluster, and the limits of each run.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    /// The seed of the first run. Later runs use the following numbers.
    pub first: u64,
    /// The number of runs, each with its own seed.
    pub seeds: u64,
    /// The number of nodes in the cluster, without spare nodes.
    pub nodes: u32,
    /// The virtual time within which every user must get a reply once faults stop, in microseconds.
    pub patience: Micros,
    /// The number of final events of a failed run that its transcript keeps.
    pub lines: usize,
    /// Whether the summary keeps the timeline and the final events of the first run.
    pub shown: bool,
    /// The nodes and links that work once faults stop. Only [`Healed::Majority`] also checks the
    /// final agreement of the nodes and the users' history. The others only require replies.
    pub healed: Healed,
}

impl Simulation {
    /// The number of nodes that the command and the tests simulate by default.
    pub const NODES: u32 = 5;

    /// Creates default options for `seeds` runs of `nodes` nodes, starting at the seed `first`.
    pub const fn of(first: u64, seeds: u64, nodes: u32) -> Self {
        let healed = Healed::Majority;
        Self { first, seeds, nodes, patience: PATIENCE, lines: LINES, shown: false, healed }
    }
}

/// A function that runs a simulation until it ends, a run fails, or the interrupt flag is set.
pub type Simulate = fn(&Simulation, &AtomicBool) -> Summary;

/// The default number of final events that the transcript of a failed run keeps.
pub const LINES: usize = 60;

/// Simulates the unmodified implementation seed by seed, until a run fails or `interrupt` is set.
pub fn shipped<S: Simulated>(simulation: &Simulation, interrupt: &AtomicBool) -> Summary {
    simulate::<S>(simulation, None, interrupt)
}

/// Simulates the protocol `S` seed by seed, until a run fails or `interrupt` is set. If `mutation`
/// is given, every node has that seeded bug.
pub fn simulate<S: Simulated>(
    simulation: &Simulation,
    mutation: Option<NodeMutation<S::Node>>,
    interrupt: &AtomicBool,
) -> Summary {
    simulate_for::<S>("", simulation, mutation, interrupt)
}

/// Runs [`simulate`], but drops a run's observer if it reports a violation that does not contain
/// `wanted`. An observer often detects a bug's cause long before the wanted check can fail.
fn simulate_for<S: Simulated>(
    wanted: &'static str,
    simulation: &Simulation,
    mutation: Option<NodeMutation<S::Node>>,
    interrupt: &AtomicBool,
) -> Summary {
    let new_world = |seed| {
        let mut world = World::<S>::new(seed, simulation, mutation);
        world.wanted = wanted;
        world
    };
    let run = |mut world: World<S>| {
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
        let mut world = new_world(seed);
        world.is_verbose = progress::is_verbose();
        if simulation.shown && seed == simulation.first {
            world.lines = simulation.lines;
            world.timeline = Some(Timeline::of(world.hosts.len()));
        }
        let ran = run(world);
        if let Some(timeline) = ran.timeline {
            summary.timeline = timeline;
        }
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
            // Repeat the failed run with the same seed, this time with a transcript.
            let mut again = new_world(seed);
            again.lines = simulation.lines;
            summary.failed = run(again).failed.or(ran.failed);
            break;
        }
    }
    summary
}
