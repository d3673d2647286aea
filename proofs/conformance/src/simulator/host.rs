//! A machine of a simulation: a node, its disk and its timers.

use std::collections::{BTreeMap, VecDeque};

use bisim::protocol::{Effect, Effects, Event, NodeId, Taken, WriteId};

use super::{Micros, Simulated};
use crate::cluster::{Checked, Machines, NodeMutation, Reaction, Scene, handle, write};

/// A write that is not durable yet, with all that waits for it.
pub(super) struct Pending<P: Checked> {
    pub(super) id: WriteId,
    pub(super) record: P::Record,
    /// True if the node does not wait for it.
    pub(super) behind: bool,
    pub(super) waiting: Vec<Effect<P>>,
}

/// The time at which a timer runs out, if it runs. It is set again far more often than it runs out.
/// Then it keeps its place in the queue, and the queue notices later that it has more time.
pub(super) struct Alarm {
    pub(super) due: Option<Micros>,
    /// The time at which the queue next looks at it.
    pub(super) looked_at: Micros,
}

/// A machine: the state that a crash takes, and the state that it leaves.
pub(super) struct Host<P: Checked> {
    /// The node, while it runs.
    pub(super) node: Option<P>,
    pub(super) disk: P::Durable,
    /// The writes that are not durable yet, oldest first.
    pub(super) pending: VecDeque<Pending<P>>,
    /// The timers that run, and those that were stopped and still are in the queue.
    pub(super) timers: BTreeMap<P::Timer, Alarm>,
    /// The number of starts. An event that was meant for an earlier life is void.
    pub(super) life: u64,
    /// Until when the process does not run, although the machine does.
    pub(super) paused_until: u64,
    /// The end of its last computation. That is a pause in which requests wait.
    pub(super) busy_until: u64,
    /// The time at which the disk will have done all its writes.
    pub(super) disk_free_at: u64,
    /// The least duration of a write, once `undelayed_writes` is 0.
    pub(super) write_delay: Micros,
    /// The number of further writes that are exempt from `write_delay`.
    pub(super) undelayed_writes: u64,
    /// The speed of its clock, in thousandths.
    pub(super) clock: u64,
    /// The messages to it that the network holds back, each with its sender.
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

    /// The machine starts with this node, which is then to be given [`Event::Recover`].
    pub(super) fn start(&mut self, node: P) -> Event<P> {
        self.node = Some(node);
        self.life += 1;
        self.paused_until = 0;
        self.buffer = Effects::new();
        Event::Recover(self.disk.clone())
    }

    /// Everything but the disk is lost. Of the writes under way, the first `kept` still make it.
    /// Returns how many do not.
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

    /// A write becomes durable, and with it all before it. Returns the effects that waited for
    /// them, and the last record.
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

    /// The link to a node is gone, and with it the messages that wait for a write.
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

    /// The write that something waits for, while it is not durable.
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

/// Returns the scene of an event or a crash at a node, if the node runs.
pub(super) fn scene<'a, P: Checked>(
    hosts: &'a Vec<Host<P>>,
    node: usize,
    event: Option<&'a Event<P>>,
) -> Option<Scene<'a, P>> {
    let (id, host) = (NodeId(node as u32), &hosts[node]);
    let (node, unsynced) = (host.node.as_ref()?, host.pending.len());
    Some(Scene { id, node, event, unsynced, machines: hosts })
}
