//! Events at one site: the node handles an event, and the site carries out the effects that concern
//! it alone.

use std::sync::Arc;

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken, WriteId};

use super::{
    Before, Checked, Cluster, ClusterAction, Envelope, Move, Network, Pending, Shared, Site,
    handle, write,
};
use crate::checker::fingerprint;

/// An event at a site.
#[derive(Hash)]
pub(super) enum Local<'a, P: Checked> {
    /// A message arrives.
    Arrives {
        /// The sender.
        from: NodeId,
        /// The message.
        message: &'a P::Message,
    },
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

/// The result of an event at a site.
pub(super) struct Outcome<P: Checked> {
    /// The site after the event, if the event has changed it.
    pub(super) site: Option<Shared<Site<P>>>,
    /// The messages that leave at once.
    pub(super) messages: Vec<Envelope<P::Message>>,
    /// The nodes to which the node has broken its link, before it sends anything.
    pub(super) ended: Vec<NodeId>,
    /// The replies to clients.
    pub(super) replies: Vec<P::Reply>,
    /// The steps that were taken, in order.
    pub(super) steps: Vec<P::Step>,
    /// The messages that the node has ignored, or forgets in a crash.
    pub(super) lost: Vec<Envelope<P::Message>>,
    /// The replies that leave in this event and that the state does not keep.
    pub(super) forgotten: Vec<P::Reply>,
    /// The reasons for which the node has ignored the event.
    pub(super) ignored: Vec<P::Ignored>,
}

impl<P: Checked> Outcome<P> {
    /// No effect at all.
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
    /// The result of an event at a site; `None` if it cannot happen there, or leads outside the
    /// bounds.
    pub(super) fn at_site(
        &self,
        id: NodeId,
        site: &Shared<Site<P>>,
        what: &Local<'_, P>,
    ) -> Option<Arc<Outcome<P>>> {
        match &self.memo {
            None => self.happens(id, site, what).map(Arc::new),
            Some(memo) => memo.recall(fingerprint(&(id, site, what)), || {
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

    /// A message arrives. A node that is down does not notice it.
    fn arrives(&self, at: &mut InEvent<'_, P>, from: NodeId, message: &P::Message) -> Option<()> {
        let taken = match at.site.node {
            None if N::ARE_LINKS => return None,
            Some(_) => self.give(at, Event::Message { from, message: message.clone() })?,
            None => Vec::new(),
        };
        let envelope = Envelope { from, to: at.id, message: message.clone() };
        // The steps of an event happen together, but for those of entries that are written behind.
        let waits = taken.first().and_then(|after| at.waiting(*after));
        match waits.and_then(|pending| pending.before.as_mut()) {
            Some(before) => before.arrived.push(envelope),
            None if taken.is_empty() => at.outcome.lost.push(envelope),
            None => {}
        }
        Some(())
    }

    /// The oldest write becomes durable, and the effects that waited for it happen. Returns its
    /// record.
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

    /// Gives an event to a node that runs, and carries out its effects. Returns, for each step
    /// that the node took, the write that it waits for; `None` if there is no such node, or the
    /// event leads it outside the bounds.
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

/// A site during an event.
struct InEvent<'b, P: Checked> {
    id: NodeId,
    /// The node before the event, if that is kept with the writes.
    before: Option<&'b P>,
    site: Site<P>,
    outcome: Outcome<P>,
}

impl<P: Checked> InEvent<'_, P> {
    /// The write that an effect waits for, while it is not durable.
    fn waiting(&mut self, after: Option<WriteId>) -> Option<&mut Pending<P>> {
        let after = after?;
        self.site.pending.iter_mut().find(|pending| pending.id == after)
    }

    /// The link to a node is gone, and with it the messages that wait for a write.
    fn forget_messages_to(&mut self, peer: NodeId) {
        for pending in &mut self.site.pending {
            pending.messages.retain(|envelope| envelope.to != peer);
        }
    }

    /// The node crashes. All that waits for a write is lost with it.
    fn crashes(&mut self) -> Option<()> {
        self.site.node.take()?;
        self.site.armed.clear();
        let pending = self.site.pending.drain(..);
        let arrived = pending.filter_map(|pending| pending.before).flat_map(|b| b.arrived);
        self.outcome.lost.extend(arrived);
        Some(())
    }

    /// Carries out an effect of the node.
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
                // The same answer twice tells nobody more.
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
