//! The fault-free rounds of a recovery check: writes are durable at once, and messages arrive once
//! and in order. The nodes are mutated in place, because no state is visited twice.

use std::collections::VecDeque;

use bisim::protocol::{Effect, Effects, Event, NodeId};

use super::Recovery;
use crate::cluster::{
    Checked, Cluster, ClusterState, Envelope, Move, Network, NodeMutation, OnLink, Trial, handle,
};
use crate::report::NodeEvent;

/// The most deliveries and writes that one timer or request may cause.
pub(super) const MOST_EVENTS: u32 = 10_000;

/// A group of nodes that runs fault-free ("calm") rounds while all other nodes stay crashed.
///
/// After each timer or request, all messages within the group are delivered in the order in which
/// they were sent, until none is left. Writes become durable at once.
#[derive(Clone)]
pub struct Calm<'a, P: Checked> {
    /// All nodes, by their ids. Those outside the group get no event.
    nodes: Vec<P>,
    /// The armed timers of each node, each with the round in which it was last armed.
    armed: Vec<Vec<(P::Timer, u32)>>,
    group: Vec<NodeId>,
    /// The messages and broken-link notices in flight within the group, oldest first.
    in_flight: VecDeque<Envelope<OnLink<P::Message>>>,
    has_links: bool,
    replies: Vec<(NodeId, P::Reply)>,
    /// The number of the current round, counted from 1. It is 0 before the first round.
    round: u32,
    /// The number of events that the current timer or request may still cause. 0 marks a livelock.
    fuel: u32,
    mutation: Option<&'a NodeMutation<P>>,
    /// The events up to the first that the seeded bug changes, if they are recorded.
    events: Option<Vec<(usize, NodeEvent)>>,
}

impl<P: Checked> Calm<'_, P> {
    /// Returns the ids of the nodes in the group that must recover.
    pub fn group(&self) -> Vec<NodeId> {
        self.group.clone()
    }

    /// Returns the number of the current round, counted from 1.
    pub fn round(&self) -> u32 {
        self.round
    }

    /// Returns one node of the group, a different one each round, in round-robin order.
    pub fn in_turn(&self) -> NodeId {
        self.group[(self.round as usize - 1) % self.group.len()]
    }

    /// Returns the state of the node `id`.
    ///
    /// # Panics
    /// If the cluster has no such node.
    pub fn node(&self, id: NodeId) -> &P {
        &self.nodes[id.0 as usize]
    }

    /// Returns the states of the group's nodes.
    pub fn nodes(&self) -> impl Iterator<Item = &P> {
        self.group.iter().map(|id| self.node(*id))
    }

    /// Returns the replies to clients in all rounds so far, oldest first, each with its sender.
    pub fn replies(&self) -> &[(NodeId, P::Reply)] {
        &self.replies
    }

    /// Fires `timer` at the node `id`, if that node is in the group and the timer is armed.
    pub fn fire(&mut self, id: NodeId, timer: &P::Timer) {
        if self.group.contains(&id) && self.cancel(id, timer) {
            self.settle(Some((id, Event::Fired(timer.clone()))));
        }
    }

    /// Fires a timer at each node of the group where it is armed.
    pub fn fire_all(&mut self, timer: &P::Timer) {
        self.group().into_iter().for_each(|id| self.fire(id, timer));
    }

    /// Fires each timer in the group that was armed before this round and not re-armed since.
    pub fn fire_overdue(&mut self) {
        for id in self.group() {
            for (timer, _) in self.armed[id.0 as usize].clone() {
                let mut armed = self.armed[id.0 as usize].iter();
                if armed.any(|(other, since)| *other == timer && *since < self.round) {
                    self.fire(id, &timer);
                }
            }
        }
    }

    /// Gives the node `id` a client request. Does nothing if that node is not in the group.
    pub fn request(&mut self, id: NodeId, request: P::Request) {
        if self.group.contains(&id) {
            self.settle(Some((id, Event::Request(request))));
        }
    }
}

impl<'a, P: Checked> Calm<'a, P> {
    /// Copies all nodes of `state`, restarts the crashed ones, and completes all pending writes.
    pub(super) fn of<N: Network<P::Message>>(
        cluster: &'a Cluster<P, N>,
        state: &ClusterState<P, N>,
    ) -> Self {
        Self::new(cluster, state, cluster.mutation(), None)
    }

    /// Returns the events of `group` from `state` up to the first that the seeded bug changes.
    /// There are none unless the group recovers without that bug.
    pub(super) fn until_wrong<N: Network<P::Message>>(
        Recovery { cluster, rounds, round, .. }: &'a Recovery<P, N>,
        state: &ClusterState<P, N>,
        group: &[NodeId],
    ) -> Vec<(usize, NodeEvent)> {
        if Self::new(cluster, state, None, None).run(group, *rounds, *round).is_err() {
            return Vec::new();
        }
        let mut calm = Self::new(cluster, state, cluster.mutation(), Some(Vec::new()));
        _ = calm.run(group, *rounds, *round);
        calm.events.filter(|events| ends_wrongly(events)).unwrap_or_default()
    }

    fn new<N: Network<P::Message>>(
        cluster: &'a Cluster<P, N>,
        state: &ClusterState<P, N>,
        mutation: Option<&'a NodeMutation<P>>,
        events: Option<Vec<(usize, NodeEvent)>>,
    ) -> Self {
        let sites = state.sites.iter().zip(cluster.nodes());
        let nodes = sites.map(|(site, fresh)| site.node.as_ref().unwrap_or(fresh).clone());
        let timers = state.sites.iter().map(|site| site.armed.iter().map(|it| (it.clone(), 0)));
        let mut calm = Self {
            nodes: nodes.collect(),
            armed: timers.map(Iterator::collect).collect(),
            group: (0..).take(cluster.len()).map(NodeId).collect(),
            in_flight: in_flight(state.network.clone()),
            has_links: has_links::<_, N>(cluster.network()),
            replies: Vec::new(),
            round: 0,
            fuel: MOST_EVENTS,
            mutation,
            events,
        };
        for (id, site) in (0..).map(NodeId).zip(&state.sites) {
            let mut events = VecDeque::new();
            if site.node.is_none() {
                events.push_back(Event::Recover(site.disk.clone()));
            }
            for write in &site.pending {
                write.messages.iter().for_each(|it| calm.send(id, it.to, it.message.clone()));
                events.push_back(Event::Durable(write.record.clone()));
            }
            calm.give(id, events);
        }
        calm
    }

    pub(super) fn all_nodes(&self) -> &[P] {
        &self.nodes
    }

    /// Crashes the nodes outside `group`, and calls `round` up to `rounds` times. Returns the
    /// number of the first round that reaches the goal.
    pub(super) fn run(
        &mut self,
        group: &[NodeId],
        rounds: u32,
        round: fn(&mut Calm<'_, P>) -> bool,
    ) -> Result<u32, Stuck> {
        self.in_flight.retain(|it| group.contains(&it.from) && group.contains(&it.to));
        let all = std::mem::replace(&mut self.group, group.to_vec());
        for from in all.into_iter().filter(|id| self.has_links && !group.contains(id)) {
            let ends = group.iter().map(|&to| Envelope { from, to, message: OnLink::Broken });
            self.in_flight.extend(ends);
        }
        self.settle(None);
        self.replies.clear();
        while self.round < rounds {
            self.round += 1;
            let is_reached = round(self);
            if self.fuel == 0 {
                return Err(Stuck::NeverQuiet);
            }
            if is_reached {
                return Ok(self.round);
            }
        }
        Err(Stuck::OutOfRounds)
    }

    /// Gives a node the event `first`, if any, and then delivers messages until none is left.
    fn settle(&mut self, first: Option<(NodeId, Event<P>)>) {
        if self.fuel == 0 {
            return;
        }
        self.fuel = MOST_EVENTS;
        if let Some((id, event)) = first {
            self.give(id, [event].into());
        }
        while let Some(Envelope { from, to, message }) = self.in_flight.pop_front() {
            let event = match message {
                OnLink::Message(message) => Event::Message { from, message },
                OnLink::Broken => Event::Disconnected(from),
            };
            self.give(to, [event].into());
        }
    }

    /// Gives the node `id` the `events`, followed by an `Event::Durable` for each write it makes.
    fn give(&mut self, id: NodeId, mut events: VecDeque<Event<P>>) {
        while let Some(event) = events.pop_front().filter(|_| self.fuel > 0) {
            self.fuel -= 1;
            if let Some(events) = self.events.as_mut().filter(|events| !ends_wrongly(events)) {
                let (index, disk) = (id.0 as usize, P::Durable::default());
                let mut trial = Trial::new(&self.nodes[index], &disk, &event);
                trial.has_disk = false;
                events.push((index, trial.described(self.mutation)));
            }
            match self.mutation {
                None => self.react(id, event, &mut events),
                Some(mutation) => {
                    for event in mutation.given(self.node(id), event) {
                        self.react(id, event, &mut events);
                    }
                }
            }
        }
    }

    fn react(&mut self, id: NodeId, event: Event<P>, later: &mut VecDeque<Event<P>>) {
        let node = &mut self.nodes[id.0 as usize];
        for effect in handle(node, event, self.mutation, &mut Effects::new()).0 {
            match effect {
                Effect::Write { record, .. } => later.push_back(Event::Durable(record)),
                Effect::Send { to, message, .. } => self.send(id, to, message),
                Effect::Reply { reply, .. } => self.replies.push((id, reply)),
                Effect::Disconnect(peer) => self.disconnect(id, peer),
                Effect::Arm(timer) => {
                    self.cancel(id, &timer);
                    self.armed[id.0 as usize].push((timer, self.round));
                }
                Effect::Cancel(timer) => _ = self.cancel(id, &timer),
                Effect::Ignore(_) => {}
            }
        }
    }

    /// Queues a message, unless `to` is outside the group or `from` is unaware of a broken link.
    fn send(&mut self, from: NodeId, to: NodeId, message: P::Message) {
        let end = Envelope { from: to, to: from, message: OnLink::Broken };
        if self.group.contains(&to) && !(self.has_links && self.in_flight.contains(&end)) {
            self.in_flight.push_back(Envelope { from, to, message: OnLink::Message(message) });
        }
    }

    fn disconnect(&mut self, from: NodeId, to: NodeId) {
        if self.has_links {
            self.in_flight.retain(|it| ![(from, to), (to, from)].contains(&(it.from, it.to)));
            let end = Envelope { from, to, message: OnLink::Broken };
            self.in_flight.extend(self.group.contains(&to).then_some(end));
        }
    }

    /// Disarms `timer` at the node `id`. Returns whether it was armed.
    fn cancel(&mut self, id: NodeId, timer: &P::Timer) -> bool {
        let armed = &mut self.armed[id.0 as usize];
        armed.iter().position(|(other, _)| other == timer).map(|at| armed.remove(at)).is_some()
    }
}

fn ends_wrongly(events: &[(usize, NodeEvent)]) -> bool {
    events.last().is_some_and(|(_, event)| event.correct.is_some())
}

/// The reasons why a group does not recover.
#[derive(Clone, Copy)]
pub(super) enum Stuck {
    OutOfRounds,
    NeverQuiet,
}

/// Returns whether a network tells a node of a broken link.
fn has_links<M, N: Network<M>>(network: &N) -> bool {
    let (mut network, mut moves) = (network.clone(), Vec::new());
    network.end_link(NodeId(0), NodeId(1));
    network.offer(&mut moves);
    moves.iter().any(|next| matches!(next, Move::Tell { .. }))
}

/// Returns the messages and broken-link notices in `network`, in a valid order of delivery.
fn in_flight<M, N: Network<M>>(mut network: N) -> VecDeque<Envelope<OnLink<M>>> {
    let (mut all, mut moves) = (VecDeque::new(), Vec::new());
    loop {
        let before = all.len();
        network.offer(&mut moves);
        moves.retain(|next| matches!(next, Move::Deliver(_) | Move::Tell { .. }));
        all.extend(moves.drain(..).filter_map(|next| match (network.make(&next).ok()?, next) {
            (Some(Envelope { from, to, message }), _) => {
                Some(Envelope { from, to, message: OnLink::Message(message) })
            }
            (None, Move::Tell { node, peer }) => {
                Some(Envelope { from: peer, to: node, message: OnLink::Broken })
            }
            (None, _) => None,
        }));
        if N::IS_SET || all.len() == before {
            return all;
        }
    }
}
