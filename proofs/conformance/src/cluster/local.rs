//! The handling of one event at one site (a node with its disk and timers). The site applies the
//! writes and timer changes itself, and returns the messages and replies to the cluster.

use std::sync::Arc;

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken, WriteId};

use super::{
    Before, Checked, Cluster, ClusterAction, Envelope, Move, Network, Pending, Shared, Site,
    handle, write,
};
use crate::checker::fingerprint_with_sets;

/// An event at one site, which is a node with its disk and timers.
#[derive(Debug, Hash)]
pub(super) enum Local<'a, P: Checked> {
    /// A message arrives.
    Arrives { from: NodeId, message: &'a P::Message },
    /// The link to a node is broken.
    Disconnected(NodeId),
    /// The oldest write becomes durable.
    Durable,
    /// A timer fires.
    Fires(&'a P::Timer),
    /// A client makes a request.
    Asked(&'a P::Request),
    /// The node crashes.
    Crashes,
    /// The node starts, from its durable state.
    Restarts,
}

impl<'a, P: Checked> Local<'a, P> {
    /// Returns the event of an action, or `None` if only the network takes part in it.
    pub(super) fn of(action: &'a ClusterAction<P>) -> Option<Self> {
        Some(match action {
            ClusterAction::Network(Move::Deliver(envelope) | Move::Duplicate(envelope)) => {
                Self::Arrives { from: envelope.from, message: &envelope.message }
            }
            ClusterAction::Network(Move::Tell { peer, .. }) => Self::Disconnected(*peer),
            ClusterAction::Network(_) => return None,
            ClusterAction::Durable { .. } => Self::Durable,
            ClusterAction::Fire { timer, .. } => Self::Fires(timer),
            ClusterAction::Request { request, .. } => Self::Asked(request),
            ClusterAction::Crash { .. } => Self::Crashes,
            ClusterAction::Restart { .. } => Self::Restarts,
        })
    }
}

/// The changes and outputs that one event causes at one node.
pub(super) struct Outcome<P: Checked> {
    /// The site after the event, if the event has changed it.
    pub(super) site: Option<Shared<Site<P>>>,
    /// The messages that are sent now, because they wait for no pending write.
    pub(super) messages: Vec<Envelope<P::Message>>,
    /// The peers that the node has disconnected. Their links close before `messages` are sent.
    pub(super) ended: Vec<NodeId>,
    /// The replies to clients.
    pub(super) replies: Vec<P::Reply>,
    /// The node's recorded steps that took effect in this event, in order.
    pub(super) steps: Vec<P::Step>,
    /// The incoming messages that caused no step, or whose pending steps a crash has undone.
    pub(super) lost: Vec<Envelope<P::Message>>,
    /// The replies sent in this event that `Cluster::forgetting_replies` omits from the state.
    pub(super) forgotten: Vec<P::Reply>,
    /// The reasons for which the node has ignored the event.
    pub(super) ignored: Vec<P::Ignored>,
}

impl<P: Checked> Outcome<P> {
    /// Returns the outcome of an event that has no effect.
    fn nothing() -> Self {
        let (messages, ended, replies, steps, lost, forgotten, ignored) = Default::default();
        Self { site: None, messages, ended, replies, steps, lost, forgotten, ignored }
    }

    /// Returns whether the event has no effect, apart from a message that is ignored.
    pub(super) fn is_nothing(&self) -> bool {
        let Self { site, messages, ended, replies, steps, .. } = self;
        let is_silent = messages.is_empty() && ended.is_empty();
        site.is_none() && is_silent && replies.is_empty() && steps.is_empty()
    }
}

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Returns the outcome of the event `what` at node `id`, from the cache if there is one.
    /// Returns `None` if the event is not enabled, or takes the node outside the search bounds.
    pub(super) fn at_site(
        &self,
        id: NodeId,
        site: &Shared<Site<P>>,
        what: &Local<'_, P>,
    ) -> Option<Arc<Outcome<P>>> {
        match &self.memo {
            None => self.happens(id, site, what).map(Arc::new),
            Some(memo) => memo.recall(fingerprint_with_sets(&(id, site, what)), || {
                self.happens(id, site, what).map(Arc::new)
            }),
        }
    }

    fn happens(&self, id: NodeId, site: &Site<P>, what: &Local<'_, P>) -> Option<Outcome<P>> {
        let before = site.node.as_ref().unwrap_or(&self.nodes[id.0 as usize]);
        let before = self.keeps_before.then_some(before);
        let mut at = InEvent { id, before, site: site.clone(), outcome: Outcome::nothing() };
        match what {
            Local::Arrives { from, message } => self.arrives(&mut at, *from, message)?,
            Local::Disconnected(peer) => {
                at.forget_messages_to(*peer);
                self.give(&mut at, Event::Disconnected(*peer))?;
            }
            Local::Durable => {
                let written = self.oldest_write(&mut at)?;
                self.give(&mut at, Event::Durable(written))?;
            }
            Local::Fires(timer) => {
                let armed = at.site.armed.binary_search(timer).ok()?;
                let timer = at.site.armed.remove(armed);
                self.give(&mut at, Event::Fired(timer))?;
            }
            Local::Asked(request) => {
                self.give(&mut at, Event::Request((*request).clone()))?;
            }
            Local::Crashes => at.crashes()?,
            Local::Restarts => {
                if site.node.is_some() {
                    return None;
                }
                at.site.node = Some(self.nodes[id.0 as usize].clone());
                self.give(&mut at, Event::Recover(site.disk.clone()))?;
            }
        }
        while self.writes_at_once
            && at.site.node.is_some()
            && let Some(written) = self.oldest_write(&mut at)
        {
            self.give(&mut at, Event::Durable(written))?;
        }
        Some(at.end(site))
    }

    /// Delivers `message` to the node. If the node is down, the message is lost, except on a
    /// network of links: there the delivery is not enabled, and the result is `None`.
    fn arrives(&self, at: &mut InEvent<'_, P>, from: NodeId, message: &P::Message) -> Option<()> {
        let taken = match at.site.node {
            None if N::ARE_LINKS => return None,
            Some(_) => self.give(at, Event::Message { from, message: message.clone() })?,
            None => Vec::new(),
        };
        let envelope = Envelope { from, to: at.id, message: message.clone() };
        // `taken` has, for each step that the message caused, the disk write that the step awaits.
        // Record the message with the first one. All are the same, except for background writes.
        let waits = taken.first().and_then(|after| at.waiting(*after));
        match waits.and_then(|pending| pending.before.as_mut()) {
            Some(before) => before.arrived.push(envelope),
            None if taken.is_empty() => at.outcome.lost.push(envelope),
            None => {}
        }
        Some(())
    }

    /// Makes the oldest pending write durable, and releases the messages, replies and steps that
    /// waited for it. Returns its record, or `None` if no write is pending.
    fn oldest_write(&self, at: &mut InEvent<'_, P>) -> Option<P::Record> {
        let InEvent { site, outcome, .. } = at;
        if site.pending.is_empty() {
            return None;
        }
        let Pending { record, messages, replies, steps, .. } = site.pending.remove(0);
        if !self.remembers_writes {
            site.pending.iter_mut().for_each(|pending| pending.id.0 -= 1);
        }
        write(&mut site.disk, &record, self.mutation.as_ref());
        outcome.messages.extend(messages);
        outcome.replies.extend(replies);
        outcome.steps.extend(steps);
        Some(record)
    }

    /// Passes `event` to the node, through the seeded bug if any, and applies the effects. Returns
    /// the write that each recorded step waits for, or `None` if the node is down or leaves the
    /// search bounds.
    fn give(&self, at: &mut InEvent<'_, P>, event: Event<P>) -> Option<Vec<Option<WriteId>>> {
        let Some(mutation) = &self.mutation else { return self.react(at, event) };
        let events = mutation.given(at.site.node.as_ref()?, event);
        let mut waits = Vec::new();
        for event in events {
            waits.extend(self.react(at, event)?);
        }
        Some(waits)
    }

    fn react(&self, at: &mut InEvent<'_, P>, event: Event<P>) -> Option<Vec<Option<WriteId>>> {
        let next_write = at.site.pending.last().map_or(WriteId(0), |last| WriteId(last.id.0 + 1));
        let latest = at.site.pending.iter().rfind(|pending| !pending.behind);
        let mut buffer = Effects::naming_from(next_write, latest.map(|pending| pending.id));
        let node = at.site.node.as_mut()?;
        let (effects, steps) = handle(node, event, self.mutation.as_ref(), &mut buffer);
        if !(self.within)(node) {
            return None;
        }
        for effect in effects {
            match &effect {
                Effect::Send { message, .. } if (self.lost)(message) => {}
                Effect::Reply { reply, after } if (self.forgets)(reply) => {
                    if self.writes_at_once || at.waiting(*after).is_none() {
                        at.outcome.forgotten.push(reply.clone());
                    }
                }
                _ => at.carry_out(effect),
            }
        }
        if N::IS_SET
            && let Some(pending) = at.site.pending.last_mut()
        {
            pending.messages.sort_unstable();
            pending.messages.dedup();
        }
        let waits = steps.iter().map(|taken| taken.after).collect();
        for Taken { step, after } in steps {
            match at.waiting(after) {
                Some(pending) => pending.steps.push(step),
                None => at.outcome.steps.push(step),
            }
        }
        Some(waits)
    }
}

/// A working copy of a site (node, disk and timers) during one event, with its outputs so far.
struct InEvent<'b, P: Checked> {
    id: NodeId,
    /// The node's state before the event, if the cluster uses `keeping_before`.
    before: Option<&'b P>,
    site: Site<P>,
    outcome: Outcome<P>,
}

impl<P: Checked> InEvent<'_, P> {
    /// Returns the pending write with the id `after`, or `None` if there is nothing to wait for.
    fn waiting(&mut self, after: Option<WriteId>) -> Option<&mut Pending<P>> {
        let after = after?;
        self.site.pending.iter_mut().find(|pending| pending.id == after)
    }

    /// Drops the messages to `peer` that still wait for a write, because their link has closed.
    fn forget_messages_to(&mut self, peer: NodeId) {
        for pending in &mut self.site.pending {
            pending.messages.retain(|envelope| envelope.to != peer);
        }
    }

    /// Crashes the node, which loses its timers and pending writes. Returns `None` if it is down.
    fn crashes(&mut self) -> Option<()> {
        self.site.node.take()?;
        self.site.armed.clear();
        let pending = self.site.pending.drain(..);
        let arrived = pending.filter_map(|pending| pending.before).flat_map(|b| b.arrived);
        self.outcome.lost.extend(arrived);
        Some(())
    }

    /// Applies one effect of the node. Output that depends on a pending write is queued with it.
    fn carry_out(&mut self, effect: Effect<P>) {
        match effect {
            Effect::Write { id, record, behind } => {
                let (messages, replies, steps) = (vec![], vec![], vec![]);
                let before = self.before.cloned();
                let before = before.map(|b| Before { node: Shared::new(b), arrived: vec![] });
                let pending = Pending { id, record, behind, messages, replies, steps, before };
                self.site.pending.push(pending);
            }
            Effect::Send { to, message, after } => {
                let envelope = Envelope { from: self.id, to, message };
                match self.waiting(after) {
                    Some(pending) => pending.messages.push(envelope),
                    None => self.outcome.messages.push(envelope),
                }
            }
            Effect::Reply { reply, after } => match self.waiting(after) {
                // Skip a reply that is already queued: a duplicate tells the client nothing new.
                Some(pending) if pending.replies.contains(&reply) => {}
                Some(pending) => pending.replies.push(reply),
                None => self.outcome.replies.push(reply),
            },
            Effect::Disconnect(peer) => {
                self.forget_messages_to(peer);
                self.outcome.messages.retain(|envelope| envelope.to != peer);
                self.outcome.ended.push(peer);
            }
            Effect::Arm(timer) => {
                if let Err(at) = self.site.armed.binary_search(&timer) {
                    self.site.armed.insert(at, timer);
                }
            }
            Effect::Cancel(timer) => self.site.armed.retain(|other| *other != timer),
            Effect::Ignore(why) => self.outcome.ignored.push(why),
        }
    }

    fn end(self, before: &Site<P>) -> Outcome<P> {
        let Self { site, outcome, .. } = self;
        Outcome { site: (site != *before).then(|| Shared::new(site)), ..outcome }
    }
}
