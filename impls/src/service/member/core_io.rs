//! The adapter between a member and its consensus core.
//!
//! The core holds only the end of the log. Its snapshots are empty: each stands for a decided
//! prefix that the member holds. Two cores can therefore exchange messages only while each member
//! has the prefix that the other's core has discarded. Otherwise the layer drops their messages,
//! which looks like a network fault to the cores.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::marker::PhantomData;

use super::flow::LARGE_BYTES;
use super::leadership::Election;
use super::outbox::Outbox;
use super::{Member, Server};
use crate::consensus::{Entries, Size as _, Timeout};
use crate::protocol::{Event, NodeId, Out, WriteId};
use crate::service::entry::{batches, total_size};
use crate::service::peer::Peer;
use crate::service::{Body, Change, Core, Entry, Ignored, Machine, Message, Part, Step, Timer};

impl<C: Core, M: Machine> Server<C, M> {
    /// Returns the index that a peer must have applied before the core may send to it. The core has
    /// discarded its log up to there, unless [`Member::with_history_floor`] has raised the index.
    #[inline]
    pub(super) fn floor(&self) -> u64 {
        let compacted = self.state.base + self.core.as_ref().map_or(0, |core| core.snapshot().0);
        if self.pace.has_history_floor {
            compacted.max(self.history.discarded())
        } else {
            compacted
        }
    }

    pub(super) fn is_in_step(&self, id: NodeId) -> bool {
        self.peers.get(&id).is_some_and(|peer| peer.is_in_step(self.floor()))
    }

    /// Calls `act` on the consensus core, if there is one. If the member drops a message that the
    /// core needs delivered, it then disconnects the receiver, so that the core learns of the loss.
    #[inline]
    pub(super) fn with_core<O: Out<Member<C, M>>>(
        &mut self,
        out: &mut O,
        act: impl FnOnce(&mut C, &mut CoreOut<'_, M, O>),
    ) {
        let (configuration, floor) = (self.number(), self.floor());
        let Some(core) = &mut self.core else { return };
        let mut inner = CoreOut {
            out,
            outbox: &mut self.outbox,
            election: &mut self.election,
            peers: &self.peers,
            configuration,
            index: self.state.index,
            floor,
            message_bytes: self.settings.message_bytes,
            broken: Vec::new(),
            machine: PhantomData,
        };
        act(core, &mut inner);
        while let Some(peer) = inner.broken.pop() {
            inner.out.disconnect(peer);
            core.handle(Event::Disconnected(peer), &mut inner);
        }
    }

    pub(super) fn give_core(&mut self, event: Event<C>, out: &mut impl Out<Member<C, M>>) {
        self.with_core(out, |core, out| core.handle(event, out));
    }

    pub(super) fn break_link(&mut self, peer: NodeId, out: &mut impl Out<Member<C, M>>) {
        out.disconnect(peer);
        self.give_core(Event::Disconnected(peer), out);
    }

    /// Delivers a message to the consensus core, with two exceptions. It drops a message that would
    /// install a decided prefix that this member lacks, and then breaks the link unless the core
    /// tolerates the loss (`may_lose`). It also drops a `may_lose` message if the sender lags or
    /// has sent no status yet.
    ///
    /// The journal holds a prefix before the core's record that installs it, so a response that
    /// waits for that record also waits for the prefix.
    pub(super) fn deliver(
        &mut self,
        from: NodeId,
        message: C::Message,
        out: &mut impl Out<Member<C, M>>,
    ) {
        let held = self.state.index - self.state.base;
        let lacks_prefix = C::snapshot_in(&message).is_some_and(|prefix| prefix.0 > held);
        if C::may_lose(&message) && (lacks_prefix || !self.is_in_step(from)) {
            out.ignore(Ignored::OutOfStep);
        } else if lacks_prefix {
            self.break_link(from, out);
        } else {
            self.fetch.note_core_progress();
            self.give_core(Event::Message { from, message }, out);
        }
    }

    pub(super) fn deliver_part(
        &mut self,
        from: NodeId,
        part: Part<C::Message>,
        out: &mut impl Out<Member<C, M>>,
    ) {
        if let Some(message) = self.peers.get_mut(&from).and_then(|of| of.assemble::<C>(part)) {
            self.deliver(from, message, out);
        }
    }

    /// Compacts the consensus core's log up to the index that all live voters have applied, but
    /// keeps at most `tail_bytes` of applied entries for a slow voter. A short log keeps the core's
    /// messages small, and after a restart the core still knows that the compacted entries are
    /// decided.
    pub(super) fn compact_core(&mut self, out: &mut impl Out<Member<C, M>>) {
        let Some(core) = &self.core else { return };
        let voters = self.members().voters().filter_map(|id| self.peers.get(&id));
        let slowest_applied = voters.filter(|peer| peer.is_live()).map(|peer| peer.index).min();
        let before_tail = self.history.index_before_last(self.settings.tail_bytes());
        let service_index =
            slowest_applied.unwrap_or(u64::MAX).max(before_tail).min(self.state.index);

        // Each configuration has its own core, whose indices count from `base`.
        let core_index = service_index.saturating_sub(self.state.base).min(core.decided());
        if core_index > core.snapshot().0 {
            self.with_core(out, |core, out| core.compact(core_index, Vec::new(), 0, out));
        }
    }
}

/// An adapter that translates the core's effects into effects of the member.
pub(super) struct CoreOut<'a, M, O> {
    out: &'a mut O,
    outbox: &'a mut Outbox,
    election: &'a mut Election,
    peers: &'a BTreeMap<NodeId, Peer>,
    configuration: u64,
    index: u64,
    floor: u64,
    message_bytes: usize,
    /// The links that must break, because a message on them was dropped.
    broken: Vec<NodeId>,
    machine: PhantomData<M>,
}

#[inline]
fn timeout_of<C: Core>(timer: &C::Timer) -> Option<Timeout> {
    C::timers().find(|(known, _)| known == timer).map(|(_, timeout)| timeout)
}

impl<C: Core, M: Machine, O: Out<Member<C, M>>> Out<C> for CoreOut<'_, M, O> {
    #[inline]
    fn write(&mut self, record: C::Record) -> WriteId {
        self.outbox.of_core.push_back((self.outbox.written + 1, record.last_index));
        self.out.write(self.outbox.record(self.index, Change::Core(self.configuration, record)))
    }

    #[inline]
    fn write_behind(&mut self, record: C::Record) -> WriteId {
        self.outbox.of_core.push_back((self.outbox.written + 1, record.last_index));
        let change = Change::Core(self.configuration, record);
        self.out.write_behind(self.outbox.record(self.index, change))
    }

    #[inline]
    fn latest_write(&self) -> Option<WriteId> {
        self.out.latest_write()
    }

    fn send(&mut self, after: impl Into<Option<WriteId>>, to: NodeId, mut message: C::Message) {
        if !self.peers.get(&to).is_some_and(|peer| peer.is_in_step(self.floor)) {
            if !C::may_lose(&message) && !self.broken.contains(&to) {
                self.broken.push(to);
            }
            return;
        }
        let may_repeat = C::GUESSES_LOSS && C::may_lose(&message);
        let entries = C::entries_in(&mut message);
        let size = entries.as_deref().map_or(0, |entries| total_size(entries));
        let is_repeated = |entries: &Entries<Entry>| self.outbox.recent.repeats(to, entries);
        if may_repeat && size >= LARGE_BYTES && entries.as_deref().is_some_and(is_repeated) {
            return;
        }
        let (after, incarnation, index) = (after.into(), self.outbox.incarnation, self.index);
        let mut send = |body| self.out.send(after, to, Message { incarnation, index, body });
        let large = entries.filter(|entries| entries.len() > 1 && size > self.message_bytes);
        let Some(entries) = large.map(core::mem::take) else {
            return send(Body::Core(self.configuration, message));
        };
        let parts = || batches(&entries, self.message_bytes, |entry| entry.command.size());
        let (ticket, count) = (self.outbox.ticket(), parts().count() as u64);
        for (number, batch) in (0..).zip(parts()) {
            let mut message = message.clone();
            if let Some(entries) = C::entries_in(&mut message) {
                *entries = batch.into();
            }
            send(Body::Part(self.configuration, Box::new(Part { ticket, number, count, message })));
        }
    }

    fn reply(&mut self, _after: impl Into<Option<WriteId>>, (): ()) {}

    #[inline]
    fn step(&mut self, after: impl Into<Option<WriteId>>, step: impl FnOnce() -> C::Step) {
        self.out.step(after, || Step::Core(self.configuration, step()));
    }

    fn disconnect(&mut self, peer: NodeId) {
        self.out.disconnect(peer);
    }

    #[inline]
    fn arm(&mut self, timer: C::Timer) {
        if let Some(timeout) = timeout_of::<C>(&timer) {
            self.election.note_timer(timeout, true);
            self.out.arm(Timer::Core(timeout));
        }
    }

    fn cancel(&mut self, timer: C::Timer) {
        if let Some(timeout) = timeout_of::<C>(&timer) {
            self.election.note_timer(timeout, false);
            self.out.cancel(Timer::Core(timeout));
        }
    }

    #[inline]
    fn ignore(&mut self, why: C::Ignored) {
        self.out.ignore(Ignored::Core(why));
    }
}
