//! Repeats one event on a copy of its node, with and without a seeded bug, for a counterexample.

use std::collections::VecDeque;

use bisim::protocol::{Effect, Effects, Event, WriteId};

use super::local::Local;
use super::{Checked, Cluster, ClusterAction, ClusterState, Network, NodeMutation, handle, write};
use crate::panics::guarded;
use crate::report::{NodeEffect, NodeEvent, NodeInput, NodeResult, to_value};

/// The most writes in a row that a trial completes. A broken node may write for ever.
const MOST_WRITES: usize = 100;

/// A node that is about to handle an event.
pub(crate) struct Trial<'a, P: Checked> {
    pub(crate) node: &'a P,
    pub(crate) disk: &'a P::Durable,
    /// Whether `disk` is the node's real disk, to which a record can be applied.
    pub(crate) has_disk: bool,
    pub(crate) event: &'a Event<P>,
    /// The records that the node is still writing after the event's own, oldest first.
    pub(crate) pending: Vec<&'a P::Record>,
    /// Whether the node's output must wait for an earlier write.
    pub(crate) is_writing: bool,
    /// Whether the writes that the event causes become durable within it.
    pub(crate) settles: bool,
    /// Returns the usual duration of a timer in microseconds, if the run has a clock.
    pub(crate) duration: fn(&P::Timer) -> Option<u64>,
}

/// The node, its disk once all writes are durable, and its effects after a trial.
type Outcome<P> = (P, <P as bisim::protocol::Protocol>::Durable, Vec<NodeEffect>);

impl<'a, P: Checked> Trial<'a, P> {
    pub(crate) fn new(node: &'a P, disk: &'a P::Durable, event: &'a Event<P>) -> Self {
        let (has_disk, pending, is_writing, settles) = (true, Vec::new(), false, false);
        Self { node, disk, has_disk, event, pending, is_writing, settles, duration: |_| None }
    }

    /// Returns whether `mutation` changes the node's reaction.
    pub(crate) fn is_changed_by(&self, mutation: Option<&NodeMutation<P>>) -> bool {
        self.run(mutation) != self.run(correct(mutation).as_ref())
    }

    /// Describes the event, the reaction of the node with `mutation`, and the correct reaction.
    pub(crate) fn described(&self, mutation: Option<&NodeMutation<P>>) -> NodeEvent {
        let result = |(node, disk, effects): Outcome<P>| NodeResult {
            node: to_value(&node),
            disk: to_value(&disk),
            effects,
        };
        let input = match self.event {
            Event::Message { from, message } => {
                NodeInput::Message(from.0 as usize, to_value(message))
            }
            Event::Fired(timer) => NodeInput::Fired(to_value(timer)),
            Event::Request(request) => NodeInput::Request(to_value(request)),
            Event::Durable(record) => NodeInput::Durable(to_value(record)),
            Event::Disconnected(peer) => NodeInput::Disconnected(peer.0 as usize),
            Event::Recover(_) => NodeInput::Restart,
        };
        let before = result((self.node.clone(), self.disk.clone(), Vec::new()));
        let [result, correct] = [mutation, correct(mutation).as_ref()].map(|mutation| {
            // A node that panics has no effects.
            guarded(|| result(self.run(mutation))).unwrap_or_else(|_| before.clone())
        });
        let correct = Some(correct).filter(|correct| *correct != result);
        NodeEvent { micros: None, input, before, result, correct }
    }

    fn run(&self, mutation: Option<&NodeMutation<P>>) -> Outcome<P> {
        let hooks = mutation.copied().unwrap_or(NodeMutation::NONE);
        let (mut node, mut disk, mut shown) = (self.node.clone(), self.disk.clone(), Vec::new());
        let mut store = |record: &P::Record, mutation| {
            if self.has_disk {
                write(&mut disk, record, mutation);
            }
        };
        if let Event::Durable(record) = self.event {
            store(record, mutation);
        }
        self.pending.iter().for_each(|record| store(record, None));
        let mut events = VecDeque::from([self.event.clone()]);
        for round in 0..MOST_WRITES {
            let Some(event) = events.pop_front() else { break };
            let earlier = (self.is_writing && round == 0).then_some(WriteId(0));
            let mut buffer = Effects::naming_from(WriteId(1), earlier);
            for event in hooks.given(&node, event) {
                for effect in handle(&mut node, event, mutation, &mut buffer).0 {
                    self.shown(&effect, &hooks).into_iter().for_each(|it| push(&mut shown, it));
                    if let Effect::Write { record, .. } = effect {
                        store(&record, mutation.filter(|_| self.settles));
                        events.extend(self.settles.then_some(Event::Durable(record)));
                    }
                }
            }
        }
        (node, disk, shown)
    }

    fn shown(&self, effect: &Effect<P>, hooks: &NodeMutation<P>) -> Option<NodeEffect> {
        Some(match effect {
            Effect::Send { to, message, after } => {
                let (to, message) = (Some(to.0 as usize), to_value(message));
                NodeEffect::Send { to, message, is_held: after.is_some() }
            }
            Effect::Reply { reply, after } => {
                NodeEffect::Send { to: None, message: to_value(reply), is_held: after.is_some() }
            }
            Effect::Write { record, .. } => NodeEffect::Write(to_value(record)),
            Effect::Arm(timer) => {
                let micros = (self.duration)(timer).map(|usual| (hooks.lasting)(timer, usual));
                NodeEffect::Arm(to_value(timer), micros)
            }
            Effect::Cancel(timer) => NodeEffect::Cancel(to_value(timer)),
            Effect::Disconnect(peer) => NodeEffect::Disconnect(peer.0 as usize),
            Effect::Ignore(_) => return None,
        })
    }
}

fn correct<P: Checked>(mutation: Option<&NodeMutation<P>>) -> Option<NodeMutation<P>> {
    mutation.map(|mutation| (mutation.correct)())
}

/// Appends `effect`, unless it only starts a timer that the same event has just started.
fn push(effects: &mut Vec<NodeEffect>, effect: NodeEffect) {
    if let NodeEffect::Arm(timer, _) = &effect {
        let is_same = |it: &&NodeEffect| match it {
            NodeEffect::Arm(same, _) | NodeEffect::Cancel(same) => same == timer,
            _ => false,
        };
        if effects.iter().rfind(is_same) == Some(&effect) {
            return;
        }
    }
    effects.push(effect);
}

/// Returns the event of a node that crashes.
pub(crate) fn crash() -> NodeEvent {
    let (before, result) = Default::default();
    NodeEvent { micros: None, input: NodeInput::Crash, before, result, correct: None }
}

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Returns `action` as its node sees it. Returns `None` if it reaches no node that is running.
    #[doc(hidden)]
    pub fn node_event(
        &self,
        state: &ClusterState<P, N>,
        action: &ClusterAction<P>,
    ) -> Option<NodeEvent> {
        let index = action.node()?.0 as usize;
        let site = &state.sites[index];
        let (mut node, mut pending) = (site.node.as_ref(), &site.pending[..]);
        let event = match Local::of(action)? {
            Local::Arrives { from, message } => Event::Message { from, message: message.clone() },
            Local::Disconnected(peer) => Event::Disconnected(peer),
            Local::Durable => Event::Durable(pending.split_off_first()?.record.clone()),
            Local::Fires(timer) => Event::Fired(timer.clone()),
            Local::Asked(request) => Event::Request(request.clone()),
            Local::Crashes => return Some(crash()),
            Local::Restarts => {
                node = self.nodes.get(index);
                Event::Recover(site.disk.clone())
            }
        };
        let (is_writing, settles) = (pending.iter().any(|it| !it.behind), self.writes_at_once);
        let pending = pending.iter().map(|write| &write.record).collect();
        let trial = Trial { pending, is_writing, settles, ..Trial::new(node?, &site.disk, &event) };
        Some(trial.described(self.mutation.as_ref()))
    }
}
