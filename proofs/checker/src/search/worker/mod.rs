//! One worker of the search, whatever carries the states between workers.
//!
//! Within a process, a new state stays with the worker that found it, because moving its memory to
//! another core costs much of what that core gains. The workers share the visited fingerprints, and
//! a worker whose queue is empty steals from the others.
//!
//! A model may give two hints, which change no count. A step out of the bounds may skip its next
//! state (`Draft::leave_out`), and a step in a sleep set is counted but not looked up
//! (`Spec::sleeps_after`). A debug build with one worker checks both claims.

use std::hint::black_box;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use bisim_models::common::{Draft, Plain, StepProperty};
use stateright::{Expectation, Model, Property};

mod arrival;
mod faults;
mod judge;
mod names;
mod remote;
mod replay;
mod sleep;

use arrival::{Arrival, ArrivalOf};
use faults::Cursor;
use names::Names;
use replay::Replay;

use crate::identity::{Key, fingerprint_by};
use crate::model::actors::System;
use crate::model::classes::{IsFinal, OrbitKey, Represent, Same, Step};
use crate::model::fault::{Fault, Payload, guarded};
use crate::model::value::HashInto;
use crate::search::batch::Batch;
use crate::search::control::Control;
use crate::search::found::{End, Found};
use crate::search::hosts::codec::Codec;
use crate::search::policy::{Policy, WIDE, WIDE_FOR_SPEC};
use crate::search::store::parents::Recent;
use crate::search::store::queues::{Block, Queues};
use crate::search::store::tree::{Branch, NextLevel, Origin};
use crate::search::store::visited::Visited;
use crate::search::work::{Setup, Work};
use crate::search::{dataflow, depth_first};
use crate::temporal::{OUTSIDE, Recorder};
use crate::{Classes, PlainAction, Untyped, UntypedAction, UntypedModel};

/// The subject of a search: a model with its types, and its properties. Nothing but the search
/// itself is compiled for each model.
pub(crate) struct Search<M: Model> {
    pub(crate) model: Arc<M>,
    properties: Vec<Property<M>>,
    /// Stateright's properties of the kind `eventually`.
    goals: Vec<Property<M>>,
    pub(crate) steps: Vec<StepProperty<M>>,
    is_final: Option<Arc<IsFinal<M>>>,
    step: Step<M>,
    class_of: fn(&M::Action) -> usize,
    hash_action: HashInto<M::Action>,
    same_action: Option<Same<M::Action>>,
    classes: usize,
    codec: Option<Codec<M::State>>,
    symmetry: Option<Arc<OrbitKey<M::State>>>,
    representative: Option<Represent<M::State>>,
    /// The key that is hashed in place of a state, if there is one.
    key: Option<Arc<Key<M::State>>>,
    eraser: Eraser<M>,
    /// True if the model must unpack a state to look at it. The search then asks for the boundary
    /// only in new states, and leaves the comparison of states to the model.
    pub(crate) is_packed: bool,
    /// As [`Classes::within_boundary_only`].
    only_within: bool,
}

/// Copies states and actions for the code that is not compiled for each model.
pub(crate) struct Eraser<M: Model> {
    pub(crate) model: UntypedModel,
    pub(crate) state: fn(&UntypedModel, &M, &M::State) -> Untyped,
    pub(crate) action: fn(&UntypedModel, &M, &M::Action) -> UntypedAction,
}

/// A search whose model has lost its types.
pub(crate) trait Explore: Send + Sync {
    /// Searches, and returns the findings of each worker.
    fn run(self: Arc<Self>, control: &Arc<Control>) -> Vec<Found>;

    /// The tables of the model, if it is an actor system.
    fn system(&self) -> Option<Arc<dyn System>> {
        None
    }
}

impl<M: Model> Search<M> {
    pub(crate) fn new(
        model: Arc<M>,
        classes: &Classes<M>,
        key: Option<Arc<Key<M::State>>>,
        eraser: Eraser<M>,
    ) -> Self {
        let (mut goals, mut properties) = (Vec::new(), Vec::new());
        for property in classes.properties(&model) {
            match property.expectation {
                Expectation::Eventually => goals.push(property),
                _ => properties.push(property),
            }
        }
        Self {
            key,
            eraser,
            is_packed: false,
            only_within: classes.only_within,
            properties,
            goals,
            steps: classes.steps.clone(),
            is_final: classes.is_final.clone(),
            model,
            step: classes.step,
            class_of: classes.of,
            hash_action: classes.hash_action,
            same_action: classes.same_action,
            classes: classes.names.len(),
            codec: classes.codec.clone(),
            symmetry: classes.symmetry.clone(),
            representative: classes.representative,
        }
    }
}

impl<M: Model<State: Plain>> Search<M> {
    /// The fingerprint of a state, or of the one that stands for it.
    #[inline]
    pub(crate) fn key(&self, control: &Control, state: &M::State) -> u64 {
        match &self.symmetry {
            Some(orbit) if control.options.symmetry => orbit(state, self.key.as_deref()),
            _ => self.own_key(state),
        }
    }

    /// The fingerprint of a state itself, whatever the symmetry.
    #[inline]
    fn own_key(&self, state: &M::State) -> u64 {
        fingerprint_by(self.key.as_deref(), state)
    }

    fn untyped(&self, state: &M::State) -> Untyped {
        (self.eraser.state)(&self.eraser.model, &self.model, state)
    }

    fn untyped_action(&self, action: &M::Action) -> UntypedAction {
        (self.eraser.action)(&self.eraser.model, &self.model, action)
    }
}

impl<M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static> Explore for Search<M> {
    fn run(self: Arc<Self>, control: &Arc<Control>) -> Vec<Found> {
        // A small state without heap memory takes hardly more room than a link to it.
        let is_small = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= 32;
        let wide = if self.codec.is_some() { WIDE_FOR_SPEC } else { WIDE };
        let wide = control.strategy.wide.or((!is_small).then_some(wide));
        let has_tree = !control.strategy.depth_first && control.options.hosts.is_none();
        run(control, wide.filter(|_| has_tree), move || Arc::clone(&self))
    }
}

/// Searches, and returns the findings of each worker. Each worker calls `subject` on its thread.
/// Levels of more than `wide` states may be computed again instead of being stored.
pub(crate) fn run<M: Model<State: Plain, Action: PlainAction> + 'static>(
    control: &Arc<Control>,
    wide: Option<u64>,
    subject: impl Fn() -> Arc<Search<M>> + Send + Sync + 'static,
) -> Vec<Found> {
    let shared = Arc::clone(control);
    let worker = move |Setup { index, peers, visited, queues, block }| -> Box<dyn Work> {
        let search = subject();
        Box::new(Worker {
            search: Arc::clone(&search),
            control: Arc::clone(&shared),
            visited,
            queues,
            block,
            index,
            packed: 0,
            outgoing: (0..peers).map(|_| Vec::new()).collect(),
            at: 0,
            policy: Policy::new(wide),
            replay: Replay::default(),
            next_level: NextLevel::default(),
            origin: None,
            recent: Recent::new(),
            recorder: Recorder::new(shared.recording.clone()),
            actions: Vec::new(),
            named: Vec::new(),
            names: Names::default(),
            cursor: Cursor::default(),
            reached: Vec::new(),
            old: Vec::new(),
            expected: Vec::new(),
            undecided: Vec::new(),
            found: Found {
                taken: vec![0; search.classes],
                left_boundary: vec![0; search.classes],
                ends: vec![None; search.properties.len()],
                step_ends: vec![None; search.steps.len()],
                ..Found::default()
            },
        })
    };
    match control.strategy.depth_first {
        true => depth_first::run(control, &worker),
        false => dataflow::run(control, Arc::new(worker), wide.is_some_and(|wide| wide <= WIDE)),
    }
}

/// One worker, with its share of the counts.
struct Worker<M: Model> {
    search: Arc<Search<M>>,
    control: Arc<Control>,
    visited: Arc<Visited>,
    queues: Arc<Queues>,
    /// The most states of a block in the queues.
    block: usize,
    /// Its number, among the workers of all processes.
    index: usize,
    /// The number of states that it has put into `outgoing`.
    packed: usize,
    /// Successors that are not looked up or sent yet, for each shard.
    outgoing: Vec<Vec<ArrivalOf<M>>>,
    /// The depth of the level that is being explored.
    at: u32,
    policy: Policy,
    replay: Replay<M>,
    next_level: NextLevel,
    /// The place in the tree of the step that is being taken, unless its next state is stored.
    origin: Option<Origin>,
    recent: Recent,
    recorder: Recorder,
    actions: Vec<M::Action>,
    /// The actions that have gone to another process, and their names.
    named: Vec<M::Action>,
    names: Names,
    cursor: Cursor,
    /// The fingerprints of the states that were reached from the one that is explored.
    reached: Vec<u64>,
    /// States that are not needed any more: the next ones are written into their memory.
    old: Vec<M::State>,
    /// The next states of the steps that slept in this level; none but in a debug build.
    expected: Vec<u64>,
    /// The properties of steps that no earlier level has decided, as places in the list.
    undecided: Vec<usize>,
    found: Found,
}

/// A state whose steps a worker takes.
struct Source<'s, M: Model> {
    state: &'s M::State,
    fingerprint: u64,
    /// As [`Arrival::last`].
    last: Option<&'s M::Action>,
}

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Takes every step from the states of a block. Returns the number of these states.
    fn expand(
        &mut self,
        block: Block,
        actions: &mut Vec<M::Action>,
        send: &mut dyn FnMut(Batch),
    ) -> usize {
        let branch: Branch = match block.downcast::<Vec<ArrivalOf<M>>>() {
            Ok(block) if self.policy.drops_states(self.control.distinct()) => {
                self.branch_of(*block)
            }
            Ok(block) => {
                let states = block.len();
                self.expand_stored(*block, actions, send);
                return states;
            }
            Err(block) => *block.downcast().expect("all workers explore one model"),
        };
        self.expand_branch(&branch, actions, send);
        branch.links().len()
    }

    /// Takes every step from these states, and stores the new states that they lead to.
    fn expand_stored(
        &mut self,
        block: Vec<ArrivalOf<M>>,
        actions: &mut Vec<M::Action>,
        send: &mut dyn FnMut(Batch),
    ) {
        let search = Arc::clone(&self.search);
        let mut next = Draft::OF_SEARCH;
        // The states have left the cache since they were queued. A short look at each loads them
        // side by side; the steps would wait for one after the other.
        black_box(
            search.is_packed
                || block.iter().all(|arrival| search.model.within_boundary(&arrival.state)),
        );
        for Arrival { state, fingerprint, last, .. } in block {
            if self.control.ended() {
                return;
            }
            let source = Source { state: &state, fingerprint, last: last.as_ref() };
            self.expand_state(&search, source, (actions, &mut next), send);
            // The next steps can use its memory while that is still in the cache.
            self.recycle(state);
        }
    }

    /// Takes every step from one state. `actions` and `next` are buffers.
    fn expand_state(
        &mut self,
        search: &Search<M>,
        Source { state, fingerprint, last }: Source<'_, M>,
        (actions, next): (&mut Vec<M::Action>, &mut Draft<M::State>),
        send: &mut dyn FnMut(Batch),
    ) {
        let from = End { depth: self.at, fingerprint };
        self.cursor = Cursor::at(from);
        if self.recorder.is_on() {
            let holds = |goal: usize| (search.goals[goal].condition)(&search.model, state);
            self.recorder.state(fingerprint, &holds, &|| search.untyped(state));
        }
        self.reached.clear();
        actions.clear();
        search.model.actions(state, actions);
        self.policy.explored += 1;
        let mut goes_on = false;
        for (index, action) in actions.iter().enumerate() {
            self.cursor.action = Some(index);
            if !(search.step)(&search.model, (state, last), action, next)
                || search.only_within && self.leaves_boundary(next)
            {
                continue;
            }
            goes_on = true;
            let class = self.found.taken.get_mut((search.class_of)(action));
            *class.expect("an action's class must be an index into the class names") += 1;
            if next.sleeps() {
                self.note_sleeping_step(state, action);
                continue;
            }
            self.follow(from, (state, action), next, send);
        }
        self.cursor.action = None;
        if self.recorder.is_on() {
            self.recorder.end_state();
        }
        if !goes_on {
            self.judge_end(state, from);
        }
        self.audit_steps(state, from);
    }

    fn is_symmetric(&self) -> bool {
        self.control.options.symmetry && self.search.symmetry.is_some()
    }

    fn lets_steps_sleep(&self) -> bool {
        self.search.same_action.is_some() && self.control.lets_steps_sleep()
    }

    /// Returns whether the step that was just taken leads outside the boundary.
    fn leaves_boundary(&self, next: &mut Draft<M::State>) -> bool {
        let stays = next.sleeps() || next.is_unchanged();
        !stays && next.written().is_none_or(|to| !self.search.model.within_boundary(to))
    }

    /// Judges and records a step that was just taken, and passes its next state on.
    #[inline]
    fn follow(
        &mut self,
        from: End,
        (state, action): (&M::State, &M::Action),
        next: &mut Draft<M::State>,
        send: &mut dyn FnMut(Batch),
    ) {
        let unchanged = next.is_unchanged();
        let Some(to) = next.written() else {
            debug_assert!(self.may_write_nothing(state, action, unchanged), "{action:?}");
            return match unchanged {
                true => self.judge_step(from, (state, action, state)),
                false => self.record_step(action, OUTSIDE),
            };
        };
        self.judge_step(from, (state, action, to));
        let is_outside = !self.search.is_packed && !self.search.model.within_boundary(to);
        if is_outside && !self.is_decisive(to, from.depth + 1) {
            return self.record_step(action, OUTSIDE);
        }
        let (fingerprint, parent) = (self.audited_key(to), from.fingerprint);
        self.record_step(action, if is_outside { OUTSIDE } else { fingerprint });
        if fingerprint == parent {
            self.audit_loop(fingerprint, state, to);
        } else if self.recent.insert(fingerprint) {
            let last = self.lets_steps_sleep().then(|| action.clone());
            let action = self.cursor.action.unwrap_or_default() as u16;
            let origin = self.origin.map(|origin| Origin { action, ..origin });
            self.pack(Arrival { state: next.take(), fingerprint, parent, last, origin }, send);
            if let Some(old) = self.old.pop() {
                next.put(old);
            }
        }
    }

    #[inline]
    fn record_step(&mut self, action: &M::Action, to: u64) {
        if to == OUTSIDE {
            self.found.left_boundary[(self.search.class_of)(action)] += 1;
        }
        if self.recorder.is_on() {
            self.recorder.step(to, &|| self.search.untyped_action(action));
        }
    }
}

impl<M: Model<State: Plain, Action: PlainAction>> Work for Worker<M> {
    fn start(&mut self, send: &mut dyn FnMut(Batch)) {
        // One worker makes the initial states.
        if self.index > 0 {
            return;
        }
        let states = self.search.model.init_states();
        for state in states {
            if self.search.only_within && !self.search.model.within_boundary(&state) {
                continue;
            }
            self.found.initial += 1;
            let fingerprint = self.audited_key(&state);
            self.recorder.initial(fingerprint);
            let parent = fingerprint;
            self.pack(Arrival { state, fingerprint, parent, last: None, origin: None }, send);
        }
        self.end_level(send);
    }

    fn arrive(&mut self, depth: u32, states: &[u8]) {
        self.visit(self.index, depth, &mut self.read(states));
    }

    fn begin_level(&mut self, depth: u32) {
        self.at = depth;
        self.policy.begin_level(self.control.distinct(), &self.found.taken);
        if self.control.shortcut().is_some() {
            // The shortcut must see each step that leads to an earlier level.
            self.recent.clear();
        }
        self.check_sleeping_steps(depth);
        self.find_undecided();
    }

    fn explore(&mut self, send: &mut dyn FnMut(Batch)) -> bool {
        /// The number of states that are explored between two looks at the messages: enough to hide
        /// the cost of the look, few enough that little is in transit.
        const TURN: usize = 1 << 10;
        let mut explored = 0;
        while explored < TURN {
            if self.control.ended() || self.control.stops_at(self.at) {
                return false;
            }
            let Some(block) = self.queues.pop(self.index, self.at) else {
                self.end_level(send);
                return false;
            };
            crate::heartbeat::beat();
            // After a panic the actions are still needed, to name the one at the cursor.
            let mut actions = std::mem::take(&mut self.actions);
            let expand = AssertUnwindSafe(|| self.expand(block, &mut actions, send));
            let expanded = catch_unwind(expand);
            self.actions = actions;
            let states = expanded.unwrap_or_else(|payload| resume_unwind(payload));
            self.control.note_explored(states);
            explored += states;
        }
        true
    }

    fn panicked(&mut self, payload: &Payload) {
        let action = self.cursor.action.and_then(|index| self.actions.get(index));
        // The class of the action may be what panics.
        let own = action.and_then(|action| guarded(|| self.search.untyped_action(action)).ok());
        let named = own.as_ref().map(|own| own as _).or(action.map(|action| action as _));
        let fault = Fault::panic(payload, named);
        self.recorder.forget_last_state();
        self.fail(fault);
    }

    fn found(&self) -> &Found {
        &self.found
    }

    fn finish(mut self: Box<Self>) -> Found {
        let next = self.at + 1;
        self.check_sleeping_steps(next);
        // After an early end, a counterexample may still need these links.
        self.queue_links();
        self.recorder.finish();
        let parents = std::mem::take(&mut self.visited.lock(self.index).parents);
        Found { parents, ..self.found }
    }
}
