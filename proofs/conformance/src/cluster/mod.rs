//! A cluster of real protocol nodes as a Stateright `Model`, for exhaustive and random checks.
//!
//! A [`Cluster`] acts as the driver of sans-I/O nodes (see [`bisim::protocol`]): it gives them
//! events and performs their effects, in every order that a real driver may choose. It decides when
//! a write becomes durable, which message arrives, when a timer fires and which node crashes. A
//! message that depends on a write leaves once that write is durable. A crash loses both.

mod links;
mod local;
mod mutation;
mod network;
mod output;
mod refinement;
mod role;
mod run;
mod scope;
mod shared;
mod situation;
mod state;
mod trial;

use std::sync::Arc;

use bisim::protocol::{NodeId, Protocol};
use bisim_models::common::Value;
use stateright::Property;

use crate::checker::Memo;
use local::Outcome;

pub use links::{Links, OnLink};
pub use mutation::{ChangeEffects, NodeMutation};
pub(crate) use mutation::{Reaction, handle, write};
pub use network::{Bag, Envelope, Move, Network, NoSuchMessage, RememberedBag, Remembers, SentSet};
pub use output::Output;
pub use refinement::NodeRefinement;
pub use role::Role;
pub use run::Transition;
pub use scope::Scope;
pub use shared::Shared;
pub(crate) use situation::Machines;
pub use situation::{SITUATION, Scene, Situation};
pub use state::{Before, ClusterAction, ClusterState, Pending, Site};
pub(crate) use trial::{Trial, crash};

/// A [`Protocol`] whose node and associated types can be compared, hashed and serialized, as the
/// checks require. It is implemented automatically.
pub trait Checked:
    Value
    + Protocol<
        Durable: Value,
        Record: Value,
        Message: Value,
        Request: Value,
        Reply: Value,
        Timer: Value,
        Step: Value,
        Ignored: Value,
    >
{
}

impl<P> Checked for P where
    P: Value
        + Protocol<
            Durable: Value,
            Record: Value,
            Message: Value,
            Request: Value,
            Reply: Value,
            Timer: Value,
            Step: Value,
            Ignored: Value,
        >
{
}

/// A model of a cluster: its nodes, its network, the client requests and the bounds of a search.
///
/// A second call of [`with_requests`](Self::with_requests) or
/// [`with_properties`](Self::with_properties) adds to the first. For the other options, the last
/// call wins.
pub struct Cluster<P: Checked, N: Network<P::Message>> {
    nodes: Vec<P>,
    network: N,
    requests: Vec<(NodeId, P::Request)>,
    crashes: u32,
    within: Box<dyn Fn(&P) -> bool + Send + Sync>,
    explored: Box<Explored<P, N>>,
    /// Whether `bounded_by` or `exploring` was called.
    is_bounded: bool,
    may_fire: MayFire<P, N>,
    counted: fn(&ClusterAction<P>) -> bool,
    lost: fn(&P::Message) -> bool,
    remembers_writes: bool,
    keeps_before: bool,
    writes_at_once: bool,
    delivers_once: bool,
    keeps_messages: bool,
    keeps_steps: bool,
    forgets: fn(&P::Reply) -> bool,
    ignored: fn(&P, &P::Message) -> bool,
    properties: Vec<Property<Self>>,
    mutation: Option<NodeMutation<P>>,
    memo: Option<Memo<Option<Arc<Outcome<P>>>>>,
}

/// A predicate that returns whether the search continues from a state.
type Explored<P, N> = dyn Fn(&ClusterState<P, N>) -> bool + Send + Sync;

/// A predicate that returns whether an armed timer may fire in a state.
type MayFire<P, N> = fn(&ClusterState<P, N>, &<P as Protocol>::Timer) -> bool;

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Creates a cluster without client requests or crashes. The id of a node is its index in
    /// `nodes`. Pass new nodes: the cluster sends each its `Event::Recover`.
    pub fn new(nodes: Vec<P>, network: N) -> Self {
        Self {
            nodes,
            network,
            requests: Vec::new(),
            crashes: 0,
            within: Box::new(|_| true),
            explored: Box::new(|_| true),
            is_bounded: false,
            may_fire: |_, _| true,
            counted: |_| false,
            lost: |_| false,
            remembers_writes: true,
            keeps_before: false,
            writes_at_once: false,
            delivers_once: false,
            keeps_messages: false,
            keeps_steps: false,
            forgets: |_| false,
            ignored: |_, _| false,
            properties: Vec::new(),
            mutation: None,
            memo: None,
        }
    }

    /// Adds client requests, each with its receiver. Each may arrive at any time, and repeatedly.
    #[must_use]
    pub fn with_requests(mut self, requests: Vec<(NodeId, P::Request)>) -> Self {
        self.requests.extend(requests);
        self
    }

    /// Allows up to `crashes` crashes in a run, over all nodes. A crashed node may restart.
    #[must_use]
    pub fn with_crashes(mut self, crashes: u32) -> Self {
        self.crashes = crashes;
        self
    }

    /// Bounds the search by skipping every event that leaves its node in a state for which `within`
    /// returns `false`. Use it to limit values that grow forever, such as terms.
    #[must_use]
    pub fn bounded_by(mut self, within: impl Fn(&P) -> bool + Send + Sync + 'static) -> Self {
        self.within = Box::new(within);
        self.is_bounded = true;
        self
    }

    /// Stops the search at states for which `explored` returns `false`. The steps that lead to such
    /// a state are still checked.
    #[must_use]
    pub fn exploring(
        mut self,
        explored: impl Fn(&ClusterState<P, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.explored = Box::new(explored);
        self.is_bounded = true;
        self
    }

    /// Lets an armed timer fire only in the states for which `may_fire` returns `true`. By default
    /// timers fire in any order. Use it to state the assumption on time that a
    /// [lease](crate#leases) needs.
    #[must_use]
    pub fn firing_if(mut self, may_fire: fn(&ClusterState<P, N>, &P::Timer) -> bool) -> Self {
        self.may_fire = may_fire;
        self
    }

    /// Counts the actions for which `counted` returns `true` in [`ClusterState::counted`], so that
    /// [`exploring`](Self::exploring) can limit their number.
    #[must_use]
    pub fn counting(mut self, counted: fn(&ClusterAction<P>) -> bool) -> Self {
        self.counted = counted;
        self
    }

    /// Drops each sent message for which `lost` returns `true`, to make the search smaller.
    #[must_use]
    pub fn losing(mut self, lost: fn(&P::Message) -> bool) -> Self {
        self.lost = lost;
        self
    }

    /// Records the node's state before each write in [`Pending::before`] until the write is
    /// durable. A refinement mapping can then ignore the events that a crash would undo.
    #[must_use]
    pub fn keeping_before(mut self) -> Self {
        self.keeps_before = true;
        self
    }

    /// Makes every write durable within the event that issues it, so that no crash can lose it. Use
    /// it to make the search smaller if the timing of writes does not matter.
    #[must_use]
    pub fn writing_at_once(mut self) -> Self {
        self.writes_at_once = true;
        self
    }

    /// Delivers each message at most once: the network does not duplicate messages. A message that
    /// never arrives stands for a lost one.
    #[must_use]
    pub fn delivering_once(mut self) -> Self {
        self.delivers_once = true;
        self
    }

    /// Keeps every sent message in flight forever, so it may arrive any number of times, or never.
    /// This reduces the number of states, because sending a message again changes nothing.
    #[must_use]
    pub fn keeping_messages(mut self) -> Self {
        self.keeps_messages = true;
        self
    }

    /// Records all steps of the nodes in [`ClusterState::taken`], for the refinement mapping.
    #[must_use]
    pub fn keeping_steps(mut self) -> Self {
        self.keeps_steps = true;
        self
    }

    /// Omits from [`ClusterState::replies`] each reply for which `forgets` returns `true`.
    #[must_use]
    pub fn forgetting_replies(mut self, forgets: fn(&P::Reply) -> bool) -> Self {
        self.forgets = forgets;
        self
    }

    /// Drops each message in flight for which `ignored(receiver, message)` returns `true`. Use it
    /// for messages that the receiver will always ignore. Requires [`Network::retain`].
    #[must_use]
    pub fn discarding(mut self, ignored: fn(&P, &P::Message) -> bool) -> Self {
        self.ignored = ignored;
        self
    }

    /// Renumbers a node's pending writes whenever one becomes durable, which merges states that
    /// differ only in write ids. Use it only if the nodes do not store write ids.
    #[must_use]
    pub fn without_write_names(mut self) -> Self {
        self.remembers_writes = false;
        self
    }

    /// Adds invariants (`always`) and reachability properties (`sometimes`) to check.
    #[must_use]
    pub fn with_properties(mut self, properties: Vec<Property<Self>>) -> Self {
        self.properties.extend(properties);
        self
    }

    /// Seeds the bug `mutation` in every node. `None` leaves the nodes unchanged.
    #[must_use]
    pub fn mutated(mut self, mutation: Option<NodeMutation<P>>) -> Self {
        self.mutation = mutation;
        self
    }

    /// Caches the result of each event in each state of a node, to speed up an exhaustive search.
    /// Like the search, the cache compares states by
    /// [fingerprint](crate::checker::fingerprint_with_sets).
    #[must_use]
    pub fn memoized(mut self) -> Self {
        self.memo = Some(Memo::default());
        self
    }

    /// Returns the nodes as they were passed to [`new`](Self::new), before any event.
    pub fn nodes(&self) -> &[P] {
        &self.nodes
    }

    /// Lists the ways to make a search smaller that this cluster does not use yet.
    pub(crate) fn reductions(&self) -> Vec<&'static str> {
        let counts_messages = !N::IS_SET && !N::ARE_LINKS && !self.keeps_messages;
        let reductions = [
            (counts_messages, "use a `SentSet` as its network"),
            (!self.is_bounded, "bound the values that grow, with `bounded_by`"),
            (
                self.is_bounded,
                "lower its bounds, and check that they cover every value that grows: `bounded_by` \
                 sees only a node's memory, and `exploring` also its disk, writes and messages",
            ),
            (self.crashes > 0, "allow fewer crashes"),
            (self.requests.len() > 1, "use fewer clients or requests"),
            (
                !self.writes_at_once,
                "call `writing_at_once`, if the timing of writes does not matter",
            ),
        ];
        reductions.into_iter().filter_map(|(applies, advice)| applies.then_some(advice)).collect()
    }

    pub(crate) fn network(&self) -> &N {
        &self.network
    }

    pub(crate) fn mutation(&self) -> Option<&NodeMutation<P>> {
        self.mutation.as_ref()
    }

    /// Returns the client requests, each with the id of the node that receives it.
    pub fn requests(&self) -> &[(NodeId, P::Request)] {
        &self.requests
    }

    /// Returns the number of nodes.
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns whether the cluster has no nodes.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }
}
