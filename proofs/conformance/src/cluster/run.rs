//! The transitions of a cluster: events at its nodes, and actions of the network.

use bisim::protocol::NodeId;
use bisim_models::common::SortedSet;
use stateright::{Model, Property};

use super::local::{Local, Outcome};
use super::{Checked, Cluster, ClusterAction, ClusterState, Envelope, Move, Network, Shared, Site};

impl<P: Checked, N: Network<P::Message>> Model for Cluster<P, N> {
    type State = ClusterState<P, N>;
    type Action = ClusterAction<P>;

    fn init_states(&self) -> Vec<Self::State> {
        vec![self.start()]
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.offer(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        // Skip an event that changes nothing, or each ignored duplicate would be a self-loop. Keep
        // it if the node recorded a step, because that step must be checked against the model.
        let Transition { state: next, steps, .. } = self.run(state, &action)?;
        (next != *state || !steps.is_empty()).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        (self.explored)(state)
    }
}

/// The result of one action of a cluster, as [`Cluster::run`] returns it.
pub struct Transition<P: Checked, N> {
    /// The state of the cluster after the action.
    pub state: ClusterState<P, N>,
    /// The recorded steps that took effect, in order: first those that waited for a write that
    /// became durable, then those that needed no write.
    pub steps: Vec<P::Step>,
    /// The messages that were consumed without causing a step: the network dropped them, or their
    /// receiver ignored them, was down, or lost their effects in a crash.
    pub lost: Vec<Envelope<P::Message>>,
}

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Returns the initial state, in which every node has started from an empty disk.
    pub(super) fn start(&self) -> ClusterState<P, N> {
        let down = || {
            let disk = P::Durable::default();
            Shared::new(Site { node: None, disk, pending: Vec::new(), armed: Vec::new() })
        };
        let mut state = ClusterState {
            sites: self.nodes.iter().map(|_| down()).collect(),
            network: self.network.clone(),
            crashes_left: self.crashes,
            counted: 0,
            replies: Vec::new(),
            taken: SortedSet::EMPTY,
        };
        for node in self.ids() {
            let started = self.run(&state, &ClusterAction::Restart { node });
            state = started.expect("a node that is down can be started").state;
        }
        state
    }

    /// Appends the candidate actions of `state` to `actions`. `run` may still reject some.
    pub(super) fn offer(&self, state: &ClusterState<P, N>, actions: &mut Vec<ClusterAction<P>>) {
        let mut moves = Vec::new();
        state.network.offer(&mut moves);
        if self.delivers_once {
            moves.retain(|of| matches!(of, Move::Deliver(_) | Move::Tell { .. }));
        }
        if self.keeps_messages {
            moves.retain(|of| matches!(of, Move::Duplicate(_)));
        }
        if N::ARE_LINKS {
            let pairs =
                self.ids().flat_map(|one| (0..one.0).map(move |other| (NodeId(other), one)));
            moves.extend(pairs.map(|(one, other)| Move::Break(one, other)));
        }
        actions.extend(moves.into_iter().map(ClusterAction::Network));
        for (node, site) in self.ids().zip(&state.sites) {
            if site.node.is_none() {
                actions.push(ClusterAction::Restart { node });
                continue;
            }
            if !site.pending.is_empty() {
                actions.push(ClusterAction::Durable { node });
            }
            let fire = |timer: &P::Timer| ClusterAction::Fire { node, timer: timer.clone() };
            let due = site.armed.iter().filter(|timer| (self.may_fire)(state, timer));
            actions.extend(due.map(fire));
            if state.crashes_left > 0 {
                actions.push(ClusterAction::Crash { node });
            }
        }
        let ask = |(node, request): &(NodeId, P::Request)| ClusterAction::Request {
            node: *node,
            request: request.clone(),
        };
        actions.extend(self.requests.iter().map(ask));
    }

    /// Performs `action` in `state`. Returns `None` if the action is not enabled, has no effect, or
    /// leaves the bounds.
    pub fn run(
        &self,
        state: &ClusterState<P, N>,
        action: &ClusterAction<P>,
    ) -> Option<Transition<P, N>> {
        let counted = state.counted + u32::from((self.counted)(action));
        if let ClusterAction::Network(of) = action {
            return self.network_moves(state, of, counted);
        }
        let (node, what) = (action.node()?, Local::of(action)?);
        let crashes = u32::from(matches!(what, Local::Crashes));
        let crashes_left = state.crashes_left.checked_sub(crashes)?;
        let outcome = self.at_site(node, state.sites.get(node.0 as usize)?, &what)?;
        if outcome.is_nothing() {
            return None;
        }
        let mut state = ClusterState { crashes_left, counted, ..state.clone() };
        if crashes > 0 {
            let peers = self.ids().filter(|peer| *peer != node);
            peers.for_each(|peer| state.network.end_link(node, peer));
        }
        Some(self.after(state, node, &outcome))
    }

    fn ids(&self) -> impl Iterator<Item = NodeId> + use<P, N> {
        let count = u32::try_from(self.nodes.len()).expect("a cluster has a few nodes");
        (0..count).map(NodeId)
    }

    fn network_moves(
        &self,
        state: &ClusterState<P, N>,
        of: &Move<P::Message>,
        counted: u32,
    ) -> Option<Transition<P, N>> {
        let mut network = state.network.clone();
        if let Move::Tell { node, peer } = of {
            network.make(of).ok()?;
            let site = state.sites.get(node.0 as usize)?;
            let outcome = self.at_site(*node, site, &Local::Disconnected(*peer))?;
            let state = state.with_network(network, counted);
            return Some(self.after(state, *node, &outcome));
        }
        let Some(Envelope { from, to, message }) = network.make(of).ok()? else {
            let state = state.with_network(network, counted);
            let lost = match of {
                Move::Drop(envelope) => vec![envelope.clone()],
                _ => Vec::new(),
            };
            return Some(Transition { state, steps: Vec::new(), lost });
        };
        let what = Local::Arrives { from, message: &message };
        let outcome = self.at_site(to, state.sites.get(to.0 as usize)?, &what)?;
        if outcome.is_nothing() && network == state.network {
            return None;
        }
        let state = state.with_network(network, counted);
        Some(self.after(state, to, &outcome))
    }

    /// Applies the `outcome` of an event at `node` to `state`, and sends the node's messages.
    fn after(
        &self,
        mut state: ClusterState<P, N>,
        node: NodeId,
        outcome: &Outcome<P>,
    ) -> Transition<P, N> {
        let Outcome { site, messages, ended, replies, steps, lost, .. } = outcome;
        if let Some(site) = site {
            state.sites[node.0 as usize] = site.clone();
        }
        ended.iter().for_each(|peer| state.network.end_link(node, *peer));
        for envelope in messages {
            let copy = || Move::Duplicate(envelope.clone());
            if !self.keeps_messages || state.network.make(&copy()).is_err() {
                state.network.send(envelope.clone());
            }
        }
        replies.iter().for_each(|reply| state.reply(reply.clone()));
        if self.keeps_steps {
            steps.iter().for_each(|step| _ = state.taken.insert(step.clone()));
        }
        let ClusterState { sites, network, .. } = &mut state;
        network.retain(|Envelope { to, message, .. }| {
            let receiver = sites.get(to.0 as usize).and_then(|site| site.node.as_ref());
            !receiver.is_some_and(|node| (self.ignored)(node, message))
        });
        Transition { state, steps: steps.clone(), lost: lost.clone() }
    }
}

impl<P: Checked, N> ClusterState<P, N> {
    /// Clones the state with a new `network` and `counted`, without copying the old network.
    fn with_network(&self, network: N, counted: u32) -> Self {
        Self {
            sites: self.sites.clone(),
            network,
            crashes_left: self.crashes_left,
            counted,
            replies: self.replies.clone(),
            taken: self.taken.clone(),
        }
    }

    fn reply(&mut self, reply: P::Reply) {
        if let Err(at) = self.replies.binary_search(&reply) {
            self.replies.insert(at, reply);
        }
    }
}
