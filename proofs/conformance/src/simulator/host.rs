//! A machine of a simulation: a node, its disk and its timers.

use std::collections::{BTreeMap, VecDeque};

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken, WriteId};

use super::{Micros, Simulated};
use crate::cluster::{Checked, Machines, NodeMutation, Reaction, Scene, handle, write};

/// A write that is not durable yet, with the messages and replies that wait for it.
pub(super) struct Pending<P: Checked> {
    pub(super) id: WriteId,
    pub(super) record: P::Record,
    /// Whether this is a background write, which the node does not wait for.
    pub(super) behind: bool,
    pub(super) waiting: Vec<Effect<P>>,
}

/// A timer's deadline, which is `None` once it is cancelled. Timers are re-armed far more often
/// than they fire, so a later deadline keeps the queued event, which then reschedules itself.
pub(super) struct Alarm {
    pub(super) due: Option<Micros>,
    /// The time of the queued event that next checks this timer.
    pub(super) looked_at: Micros,
}

/// A simulated machine: a node's volatile state and timers, and the disk that survives a crash.
pub(super) struct Host<P: Checked> {
    /// The node's state in memory, or `None` while it is crashed.
    pub(super) node: Option<P>,
    pub(super) disk: P::Durable,
    /// The writes that are not durable yet, oldest first.
    pub(super) pending: VecDeque<Pending<P>>,
    /// The armed timers, and the cancelled ones that still have an event in the queue.
    pub(super) timers: BTreeMap<P::Timer, Alarm>,
    /// The number of starts and crashes so far. Events scheduled with an older value are ignored.
    pub(super) life: u64,
    /// The time until which the node's process is paused.
    pub(super) paused_until: u64,
    /// The time at which the node's latest computation ends. Requests are queued until then.
    pub(super) busy_until: u64,
    /// The time at which the disk will have done all its writes.
    pub(super) disk_free_at: u64,
    /// The least duration of a write, once `undelayed_writes` is 0.
    pub(super) write_delay: Micros,
    /// The number of further writes that are exempt from `write_delay`.
    pub(super) undelayed_writes: u64,
    /// The clock drift: the factor by which timer durations are scaled, in thousandths.
    pub(super) clock: u64,
    /// The messages to this node that are stored for late delivery, by slot, with their senders.
    pub(super) held: BTreeMap<u64, (NodeId, P::Message)>,
    buffer: Effects<P, Vec<Taken<P::Step>>>,
}

impl<P: Checked> Host<P> {
    pub(super) fn new(clock: u64) -> Self {
        Self {
            node: None,
            disk: P::Durable::default(),
            pending: VecDeque::new(),
            timers: BTreeMap::new(),
            life: 0,
            paused_until: 0,
            busy_until: 0,
            disk_free_at: 0,
            write_delay: 0,
            undelayed_writes: 0,
            clock,
            held: BTreeMap::new(),
            buffer: Effects::new(),
        }
    }

    /// Starts `node` on this machine. Returns the [`Event::Recover`] that it must handle first.
    pub(super) fn start(&mut self, node: P) -> Event<P> {
        self.node = Some(node);
        self.life += 1;
        self.paused_until = 0;
        self.buffer = Effects::new();
        Event::Recover(self.disk.clone())
    }

    /// Crashes the machine, which loses everything but its disk. The first `kept` pending writes
    /// still become durable. Returns the number of lost writes.
    pub(super) fn crash(&mut self, kept: usize, mutation: Option<&NodeMutation<P>>) -> usize {
        let kept: Vec<_> = self.pending.iter().take(kept).map(|pending| pending.id).collect();
        for id in kept {
            self.write(id, mutation);
        }
        self.node = None;
        self.timers.clear();
        self.life += 1;
        self.paused_until = 0;
        std::mem::take(&mut self.pending).len()
    }

    /// Makes all writes up to `last` durable. Returns the effects that waited for them and the last
    /// record, or `None` if no such write is pending.
    pub(super) fn write(
        &mut self,
        last: WriteId,
        mutation: Option<&NodeMutation<P>>,
    ) -> Option<(Vec<Effect<P>>, P::Record)> {
        let (mut waited, mut written) = (Vec::new(), None);
        while self.pending.front().is_some_and(|pending| pending.id <= last) {
            let Pending { record, waiting, .. } = self.pending.pop_front()?;
            write(&mut self.disk, &record, mutation);
            waited.extend(waiting);
            written = Some(record);
        }
        Some((waited, written?))
    }

    /// Drops the messages to `peer` that wait for a write. Called when the link to `peer` breaks.
    pub(super) fn forget_messages_to(&mut self, peer: NodeId) {
        let stays = |effect: &Effect<P>| !matches!(effect, Effect::Send { to, .. } if *to == peer);
        self.pending.iter_mut().for_each(|pending| pending.waiting.retain(stays));
    }

    /// Gives the node an event; nothing happens if it does not run.
    pub(super) fn react(
        &mut self,
        subject: &impl Simulated<Node = P>,
        event: Event<P>,
        mutation: Option<&NodeMutation<P>>,
    ) -> Reaction<P> {
        let mut all = (Vec::new(), Vec::new());
        let Some(node) = &mut self.node else { return all };
        let Some(lies) = mutation else {
            subject.give_event(node, event, &mut self.buffer);
            return (self.buffer.drain().collect(), std::mem::take(self.buffer.steps_mut()));
        };
        for event in lies.given(node, event) {
            let (effects, steps) = handle(node, event, mutation, &mut self.buffer);
            all.0.extend(effects);
            all.1.extend(steps);
        }
        all
    }

    /// Returns the effects that wait for the write `after`, or `None` if it is not pending.
    pub(super) fn waiting(&mut self, after: Option<WriteId>) -> Option<&mut Vec<Effect<P>>> {
        let after = after?;
        let pending = self.pending.iter_mut().find(|pending| pending.id == after);
        pending.map(|pending| &mut pending.waiting)
    }
}

impl<P: Checked> Machines<P> for Vec<Host<P>> {
    fn machine(&self, index: usize) -> Option<(Option<&P>, &P::Durable)> {
        self.get(index).map(|host| (host.node.as_ref(), &host.disk))
    }
}

/// Returns the checks' view of `event` (`None` for a crash) at `node`, unless that node is down.
pub(super) fn scene<'a, P: Checked>(
    hosts: &'a Vec<Host<P>>,
    node: usize,
    event: Option<&'a Event<P>>,
) -> Option<Scene<'a, P>> {
    let (id, host) = (NodeId(node as u32), &hosts[node]);
    let (node, unsynced) = (host.node.as_ref()?, host.pending.len());
    Some(Scene { id, node, event, unsynced, machines: hosts })
}
