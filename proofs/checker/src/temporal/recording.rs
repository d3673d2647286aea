//! The states and steps that the workers of a search record for the temporal properties.

use std::sync::{Arc, Mutex, PoisonError};

use bisim_models::common::{Expectation, FairActions, Model as _, TemporalProperty};

use crate::liveness::{Conditions, Graph};
use crate::search::memory;
use crate::temporal::Shortcut;
use crate::temporal::numbering::Numbering;
use crate::{Untyped, UntypedAction, UntypedModel};

pub(super) type Property = TemporalProperty<UntypedModel>;

/// A step's key for each declared fairness assumption; `None` if the assumption does not cover it.
pub(super) type Label = Vec<Option<usize>>;

/// The maximum number of states in a `Block` of a worker's log.
pub(super) const BLOCK: usize = 1 << 12;

/// The recording of one search.
pub(crate) struct Recording {
    model: UntypedModel,
    /// The temporal properties that the model's `Classes` declare, except those without instances.
    /// The workers evaluate them on a type-erased copy of each state.
    declared: Vec<Property>,
    /// For each Stateright `eventually` property that is checked but is not in `declared`, its
    /// index among the model's `eventually` properties.
    goals: Vec<usize>,
    fairness: Vec<FairActions<UntypedModel>>,
    /// The logs of the workers that have stopped recording.
    logs: Mutex<Vec<Log>>,
    /// The graph-free check of `eventually` properties. If it is set, a worker checks each state
    /// right after taking its steps, and keeps neither in its log.
    pub(crate) shortcut: Option<Shortcut>,
}

/// The states that one worker has explored.
#[derive(Default)]
pub(super) struct Log {
    pub(super) initial: Vec<u64>,
    pub(super) blocks: Vec<Block<u64>>,
    pub(super) facts: Numbering<Conditions>,
    pub(super) labels: Numbering<Label>,
    /// True if the worker has gone on without recording, for lack of memory.
    pub(super) is_partial: bool,
}

/// Some states with their steps, each of which leads to a `T`.
#[derive(Default)]
pub(super) struct Block<T> {
    pub(super) nodes: Vec<Node>,
    pub(super) targets: Vec<T>,
    /// For each step, the index of its `Label` (its fairness keys); empty if no fairness is
    /// declared.
    pub(super) labels: Vec<u32>,
}

pub(super) struct Node {
    pub(super) fingerprint: u64,
    /// The index of the bit set of predicates that are true in the state. It points into
    /// `Log::facts`, or into `Linked::facts` once the logs are merged.
    pub(super) facts: u32,
    /// The index of the state's first step in `Block::targets`.
    pub(super) first: u32,
}

impl Recording {
    /// Creates a recording for the properties `all`, of which the first `declared` come from the
    /// model's `Classes`. Returns `None` if they have no instances, or too many for one graph.
    pub(crate) fn new(
        model: &UntypedModel,
        all: &[Property],
        declared: usize,
        shortcut: Option<Shortcut>,
    ) -> Option<Arc<Self>> {
        let instances: usize = all.iter().map(|property| property.instances).sum();
        let own = model.properties().into_iter();
        let own = own.filter(|it| it.expectation == Expectation::Eventually).enumerate();
        let own = own.filter(|(_, own)| all[declared..].iter().any(|it| it.name == own.name));
        let goals = own.map(|(index, _)| index).collect();
        let declared = all[..declared].iter().filter(|property| property.instances > 0);
        (1..=Graph::MOST / 2).contains(&instances).then(|| {
            Arc::new(Self {
                model: model.clone(),
                fairness: fairness_of(declared.clone()),
                declared: declared.cloned().collect(),
                goals,
                logs: Mutex::default(),
                shortcut,
            })
        })
    }

    pub(super) fn take(&self) -> Vec<Log> {
        std::mem::take(&mut self.logs.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Records the states and steps that one worker explores. Does nothing without a `Recording`.
pub(crate) struct Recorder(Option<Box<Active>>);

struct Active {
    recording: Arc<Recording>,
    log: Log,
    block: Block<u64>,
    /// The size in bytes of the blocks in `log`.
    bytes: usize,
    /// The number of edges so far, if the search only counts them instead of recording a graph.
    edges: u64,
    /// A type-erased copy of the current state. It is made only if `Recording::declared` is not
    /// empty.
    state: Option<Untyped>,
    label: Label,
}

impl Recorder {
    pub(crate) fn new(recording: Option<Arc<Recording>>) -> Self {
        Self(recording.map(|recording| {
            let (log, block, label) = Default::default();
            Box::new(Active { recording, log, block, bytes: 0, edges: 0, state: None, label })
        }))
    }

    #[inline]
    pub(crate) fn is_on(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn initial(&mut self, fingerprint: u64) {
        if let Some(active) = &mut self.0 {
            active.log.initial.push(fingerprint);
        }
    }

    /// Starts to record a state. `holds(i)` returns whether the goal of the model's `i`th
    /// Stateright `eventually` property is true in it, and `state` makes a type-erased copy of it.
    pub(crate) fn state(
        &mut self,
        fingerprint: u64,
        holds: &dyn Fn(usize) -> bool,
        state: &dyn Fn() -> Untyped,
    ) {
        // If memory is short, stop recording, so that the search for violations can continue.
        if let Some(active) = &mut self.0
            && !active.make_room()
        {
            active.log.is_partial = true;
            self.finish();
        }
        let Some(active) = self.0.as_deref_mut() else { return };
        let Recording { model, declared, goals, .. } = &*active.recording;
        // Each property instance gets two bits: the low one for its cause, the high for its goal.
        // The cause of an `eventually` is always true.
        let pair = |&goal| if holds(goal) { 0b11 } else { 0b01 };
        let mut facts = goals.iter().rev().fold(0, |facts, goal| facts << 2 | pair(goal));
        if !declared.is_empty() {
            let instances = declared.iter().flat_map(|it| (0..it.instances).map(move |n| (it, n)));
            facts <<= 2 * instances.clone().count();
            facts |= facts_of(model, instances, active.state.insert(state()));
        }
        let first = u32::try_from(active.block.targets.len()).expect("a large block is closed");
        active.block.nodes.push(Node {
            fingerprint,
            facts: active.log.facts.number(&facts),
            first,
        });
    }

    /// Records a step from the current state to the fingerprint `to`, unless it is a self-loop.
    pub(crate) fn step(&mut self, to: u64, action: &dyn Fn() -> UntypedAction) {
        let Some(active) = self.0.as_deref_mut() else { return };
        if active.block.nodes.last().is_some_and(|from| from.fingerprint == to) {
            return;
        }
        active.block.targets.push(to);
        let Recording { model, fairness, .. } = &*active.recording;
        if let Some(state) = active.state.as_ref().filter(|_| !fairness.is_empty()) {
            let action = action();
            active.label.clear();
            active.label.extend(fairness.iter().map(|fair| (fair.key)(model, state, &action)));
            active.block.labels.push(active.log.labels.number(&active.label));
        }
    }

    /// Finishes the current state. If the search checks `eventually` properties without a graph,
    /// passes the state's steps to that check and discards them.
    pub(crate) fn end_state(&mut self) {
        if let Some(Active { recording, log, block, edges, .. }) = self.0.as_deref_mut()
            && let Some(shortcut) = &recording.shortcut
            && let Some(node) = block.nodes.pop()
        {
            // Each property has two bits, for its cause and its goal. The cause is always true, so
            // all goals hold exactly if all bits are set.
            let facts = log.facts.values[node.facts as usize].count_ones() as usize;
            *edges += shortcut.check(facts == 2 * recording.goals.len(), &mut block.targets);
        }
    }

    /// Removes the last recorded state, which may lack some of its steps after a panic.
    pub(crate) fn forget_last_state(&mut self) {
        if let Some(Active { block, .. }) = self.0.as_deref_mut()
            && let Some(node) = block.nodes.pop()
        {
            block.targets.truncate(node.first as usize);
            block.labels.truncate(node.first as usize);
        }
    }

    /// Stops recording, and moves this worker's log into the shared `Recording`.
    pub(crate) fn finish(&mut self) {
        let Some(active) = self.0.take() else { return };
        let Active { recording, mut log, block, edges, .. } = *active;
        recording.shortcut.iter().for_each(|shortcut| shortcut.add_edges(edges));
        log.blocks.push(block);
        recording.logs.lock().unwrap_or_else(PoisonError::into_inner).push(log);
    }
}

impl Active {
    /// Moves the current block into the log if it is full. Returns whether there is memory for
    /// more.
    fn make_room(&mut self) -> bool {
        if self.block.nodes.len() < BLOCK && self.block.targets.len() < 1 << 24 {
            return true;
        }
        let (mut block, before) = (std::mem::take(&mut self.block), self.bytes);
        block.targets.shrink_to_fit();
        block.labels.shrink_to_fit();
        self.bytes +=
            size_of_val(&*block.nodes) + size_of_val(&*block.targets) + size_of_val(&*block.labels);
        self.log.blocks.push(block);
        before >> 22 == self.bytes >> 22 || memory::has_room(self.bytes as u64)
    }
}

/// Returns the distinct fairness assumptions of `properties`.
pub(super) fn fairness_of<'p>(
    properties: impl Iterator<Item = &'p Property>,
) -> Vec<FairActions<UntypedModel>> {
    let mut fairness: Vec<FairActions<UntypedModel>> = Vec::new();
    for fair in properties.flat_map(|property| &property.fairness.to) {
        if !fairness.iter().any(|known| Arc::ptr_eq(&known.key, &fair.key)) {
            fairness.push(fair.clone());
        }
    }
    fairness
}

/// Returns the bit set of the predicates that are true in `state`. Bit `2 * i` is the cause of the
/// `i`th instance, and bit `2 * i + 1` is its goal.
pub(super) fn facts_of<'p>(
    model: &UntypedModel,
    instances: impl Iterator<Item = (&'p Property, usize)>,
    state: &Untyped,
) -> Conditions {
    let (mut facts, mut bit) = (0, 1);
    for (property, number) in instances {
        for condition in [&property.cause, &property.goal] {
            facts |= if condition(model, state, number) { bit } else { 0 };
            bit <<= 1;
        }
    }
    facts
}
