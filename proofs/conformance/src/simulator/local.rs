//! Simulated clusters in which each user runs on a node, such as a store client or a gossip peer.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use bisim::protocol::{NodeId, Protocol};
use bisim::store::{LeaseId, Timer};

use super::failures::TWO_HOLDERS;
use super::{Invariants, Micros, Observer, Rng, SECOND, Simulated, View, Workload};
use crate::cluster::{Checked, Role};

/// Returns the range of durations, in microseconds, of a timer in a simulation of leases. The
/// server keeps a lease for 1 s. Clocks can differ by a fifth, so a client relies on it for 800 ms.
pub fn lease_timer(timer: &Role<Timer, LeaseId>) -> RangeInclusive<Micros> {
    match timer {
        Role::Client(Timer::Look) => 30_000..=100_000,
        Role::Client(Timer::Renew) => 200_000..=200_000,
        Role::Client(Timer::Retry) => 200_000..=300_000,
        Role::Client(Timer::Lease(_)) => 800_000..=800_000,
        Role::Server(_) => SECOND..=SECOND,
    }
}

/// The name of the counter of locks or tasks that were acquired while their last holder was paused.
pub const FROM_SLEEPERS: &str = "taken from a node that stood still";

type Durable<L> = <<L as Local>::Node as Protocol>::Durable;
type Request<L> = <<L as Local>::Node as Protocol>::Request;
type Reply<L> = <<L as Local>::Node as Protocol>::Reply;

/// The replies that the users have received, as pairs of the user's last request and the reply.
pub type Answers<L> = [(Request<L>, Reply<L>)];

/// An invariant on changes of a node's durable state: the error message for a violation, and a
/// function that returns whether the old state may be followed by the new one.
pub type Follows<P> =
    (&'static str, fn(&<P as Protocol>::Durable, &<P as Protocol>::Durable) -> bool);

/// A simulated protocol in which each user runs on its own node, and the last nodes are servers
/// without users. Every such type also implements [`Simulated`].
pub trait Local: Clone {
    /// The protocol that each node runs.
    type Node: Checked;

    /// The number of servers: the last nodes of the cluster, which have no user.
    const SERVERS: u32 = 1;
    /// An optional invariant on each change of a node's disk: the error message for a violation,
    /// and a function that returns whether the old durable state may be followed by the new one.
    const FOLLOWS: Option<Follows<Self::Node>> = None;

    /// Creates a cluster for `users` users, with settings chosen at random from `rng`.
    fn draw(rng: &mut Rng, users: u32) -> Self;

    /// Describes the randomly chosen settings in one line, for the report of a failed run.
    fn describe(&self) -> String {
        "no randomly chosen settings".to_owned()
    }

    /// Creates the node `id` for a start or restart: see [`Simulated::node`].
    fn node(&self, id: NodeId, life: u64) -> Self::Node;

    /// Returns the range of a timer's random duration, in microseconds. Defaults to 20 to 100 ms.
    fn timer(_timer: &<Self::Node as Protocol>::Timer) -> RangeInclusive<Micros> {
        20_000..=100_000
    }

    /// Returns the next request of the user at `node`, or `None` if the user sends nothing now.
    fn request(&self, node: &Self::Node, turn: Turn, rng: &mut Rng) -> Option<Request<Self>>;

    /// Returns the name of the lock or task that a node believes it holds exclusively, if any. The
    /// run fails if two nodes that are not paused return the same name.
    fn holds(_node: &Self::Node) -> Option<String> {
        None
    }

    /// Returns whether the nodes that are connected once faults stop agree at the end of a run.
    /// Defaults to `true`.
    fn agree(_nodes: &[&Self::Node]) -> bool {
        true
    }

    /// Returns an observer that checks the nodes' events and effects. Defaults to `None`.
    fn outputs(&self) -> Option<Box<dyn Observer<Self::Node>>> {
        None
    }

    /// Checks the replies that the users received against the final states of the nodes that are
    /// connected once faults stop.
    ///
    /// # Errors
    /// Describes the replies that violate the protocol's guarantees.
    fn judge(&self, _: &Answers<Self>, _: &[&Self::Node]) -> Result<(), String> {
        Ok(())
    }
}

/// The context in which a simulated user chooses its next request.
#[derive(Clone, Copy, Debug)]
pub struct Turn {
    /// The index of the user, which is also the id of its node.
    pub user: usize,
    /// The number of replies that this user has received so far.
    pub served: u64,
    /// The number of times that any user has been asked for a request, including this time.
    pub number: u64,
    /// Whether the user has timed out while waiting for a reply, and may retry.
    pub again: bool,
}

impl<L: Local> Simulated for L {
    type Node = L::Node;
    type Workload = Users<L>;
    type Invariants = Watch<L>;

    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        L::draw(rng, nodes.saturating_sub(L::SERVERS))
    }

    fn describe(&self) -> String {
        L::describe(self)
    }

    fn node(&self, id: NodeId, life: u64) -> L::Node {
        L::node(self, id, life)
    }

    fn timer(timer: &<L::Node as Protocol>::Timer) -> RangeInclusive<Micros> {
        L::timer(timer)
    }

    fn workload(&self, nodes: u32) -> Users<L> {
        let users = (0..nodes.saturating_sub(L::SERVERS)).map(|_| Seat { asked: None, served: 0 });
        Users { cluster: self.clone(), all: users.collect(), turns: 0, answers: Vec::new() }
    }

    fn observer(&self) -> Option<Box<dyn Observer<L::Node>>> {
        self.outputs()
    }

    fn invariants(&self) -> Watch<L> {
        Watch { disks: BTreeMap::new(), holders: BTreeMap::new(), taken: 0, from_sleepers: 0 }
    }
}

/// The state of one user: its pending request, and the number of replies that it has received.
struct Seat<L: Local> {
    asked: Option<Request<L>>,
    served: u64,
}

/// The workload of a [`Local`] cluster: its users, and the replies that they have received.
pub struct Users<L: Local> {
    cluster: L,
    all: Vec<Seat<L>>,
    turns: u64,
    answers: Vec<(Request<L>, Reply<L>)>,
}

impl<L: Local> Workload<L::Node> for Users<L> {
    const LOCAL: bool = true;

    fn users(&self) -> usize {
        self.all.len()
    }

    fn request(
        &mut self,
        user: usize,
        node: Option<&L::Node>,
        again: bool,
        rng: &mut Rng,
    ) -> Option<Request<L>> {
        self.turns += 1;
        let turn = Turn { user, served: self.all[user].served, number: self.turns, again };
        let request = self.cluster.request(node?, turn, rng)?;
        self.all[user].asked = Some(request.clone());
        Some(request)
    }

    fn reply(&mut self, from: NodeId, reply: Reply<L>) -> Option<usize> {
        let user = from.0 as usize;
        let Seat { asked, served } = self.all.get_mut(user)?;
        // Ignore a reply without a pending request, such as the notice that a lease was lost.
        self.answers.push((asked.take()?, reply));
        *served += 1;
        Some(user)
    }

    fn judge(&self, nodes: &[&L::Node]) -> Result<(), String> {
        self.cluster.judge(&self.answers, nodes)
    }
}

/// The invariants of a [`Local`] cluster: valid changes of disks, and mutual exclusion.
pub struct Watch<L: Local> {
    disks: BTreeMap<NodeId, Durable<L>>,
    /// The lock or task that each node believes it holds, and the end of that node's last pause.
    holders: BTreeMap<NodeId, (String, Micros)>,
    taken: u64,
    from_sleepers: u64,
}

impl<L: Local> Watch<L> {
    fn follows(&mut self, view: &View<'_, L::Node>) -> Result<(), String> {
        let Some((fault, follows)) = L::FOLLOWS else { return Ok(()) };
        let before = self.disks.entry(view.id).or_default();
        if before != view.disk {
            if !follows(before, view.disk) {
                return Err(format!("{fault} by {}", view.id));
            }
            before.clone_from(view.disk);
        }
        Ok(())
    }
}

impl<L: Local> Invariants<L::Node> for Watch<L> {
    fn look(&mut self, view: &View<'_, L::Node>) -> Result<(), String> {
        self.follows(view)?;
        let Some(held) = view.node.and_then(L::holds) else {
            self.holders.remove(&view.id);
            return Ok(());
        };
        let before = self.holders.insert(view.id, (held.clone(), view.paused_until));
        let holders = self.holders.iter().filter(|(_, (what, _))| *what == held);
        if before.is_none_or(|(before, _)| before != held) {
            self.taken += 1;
            self.from_sleepers += u64::from(holders.clone().count() > 1);
        }
        // Paused holders do not count: a client handles its expired timers as soon as it resumes.
        let awake = holders.filter(|(_, (_, paused_until))| *paused_until < view.now);
        let awake: Vec<_> = awake.map(|(id, _)| id.to_string()).collect();
        match awake.len() {
            0 | 1 => Ok(()),
            _ => Err(format!("{TWO_HOLDERS} {held}: {}", awake.join(" and "))),
        }
    }

    fn settled(&self, nodes: &[&L::Node]) -> Result<(), String> {
        if L::agree(nodes) {
            Ok(())
        } else {
            Err("the nodes do not agree on their final state".to_owned())
        }
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        let counts = [("locks or tasks taken", self.taken), (FROM_SLEEPERS, self.from_sleepers)];
        if self.taken > 0 { counts.into() } else { Vec::new() }
    }
}
