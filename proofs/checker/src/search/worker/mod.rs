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
mod sleep;

use arrival::{Arrival, ArrivalOf};
use faults::Cursor;
use names::Names;

use crate::identity::neighbours::Neighbours;
use crate::identity::{Key, fingerprint_by};
use crate::model::actors::System;
use crate::model::classes::{IsFinal, OrbitKey, Represent, Same, Step};
use crate::model::fault::{Fault, Payload, guarded};
use crate::model::value::HashInto;
use crate::search::batch::Batch;
use crate::search::control::Control;
use crate::search::found::{End, Found};
use crate::search::hosts::codec::Codec;
use crate::search::store::parents::Recent;
use crate::search::store::queues::Queues;
use crate::search::store::visited::Visited;
use crate::search::work::{self, Setup, Work};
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
        for property in model.properties() {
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
            _ => fingerprint_by(self.key.as_deref(), state),
        }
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
        run(control, move || Arc::clone(&self))
    }
}

/// Searches, and returns the findings of each worker. Each worker calls `subject` on its thread.
pub(crate) fn run<M: Model<State: Plain, Action: PlainAction> + 'static>(
    control: &Arc<Control>,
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
            recent: Recent::new(),
            recorder: Recorder::new(shared.recording.clone()),
            actions: Vec::new(),
            named: Vec::new(),
            names: Names::default(),
            cursor: Cursor::default(),
            neighbours: Neighbours::default(),
            reached: Vec::new(),
            old: Vec::new(),
            expected: Vec::new(),
            undecided: Vec::new(),
            found: Found {
                taken: vec![0; search.classes],
                ends: vec![None; search.properties.len()],
                step_ends: vec![None; search.steps.len()],
                ..Found::default()
            },
        })
    };
    work::run(control, Arc::new(worker))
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
    recent: Recent,
    recorder: Recorder,
    actions: Vec<M::Action>,
    /// The actions that have gone to another process, and their names.
    named: Vec<M::Action>,
    names: Names,
    cursor: Cursor,
    neighbours: Neighbours,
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

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Takes every step from these states.
    fn expand(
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
        for Arrival { state: own, fingerprint: parent, last, .. } in block {
            let (at, state) = (self.at, &own);
            if self.control.ended() {
                return;
            }
            let from = End { depth: at, fingerprint: parent };
            self.cursor = Cursor::at(from);
            if self.recorder.is_on() {
                let holds = |goal: usize| (search.goals[goal].condition)(&search.model, state);
                self.recorder.state(parent, &holds, &|| search.untyped(state));
            }
            self.reached.clear();
            actions.clear();
            search.model.actions(state, actions);
            let mut goes_on = false;
            for (index, action) in actions.iter().enumerate() {
                self.cursor.action = Some(index);
                if !(search.step)(&search.model, (state, last.as_ref()), action, &mut next)
                    || search.only_within && self.leaves_boundary(&mut next)
                {
                    continue;
                }
                goes_on = true;
                let class = self.found.taken.get_mut((search.class_of)(action));
                *class.expect("each action is in one of the classes that are named") += 1;
                if next.sleeps() {
                    self.note_sleeping_step(state, action);
                    continue;
                }
                self.follow(from, (state, action), &mut next, send);
            }
            self.cursor.action = None;
            if !goes_on {
                self.judge_end(state, from);
            }
            self.audit_steps(state, from);
            // The next steps can use its memory while that is still in the cache.
            self.recycle(own);
        }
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
            let may_sleep = self.search.same_action.is_some() && self.control.lets_steps_sleep();
            let last = may_sleep.then(|| action.clone());
            self.pack(Arrival { state: next.take(), fingerprint, parent, last }, send);
            if let Some(old) = self.old.pop() {
                next.put(old);
            }
        }
    }

    #[inline]
    fn record_step(&mut self, action: &M::Action, to: u64) {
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
            self.pack(Arrival { state, fingerprint, parent: fingerprint, last: None }, send);
        }
        self.end_level(send);
    }

    fn arrive(&mut self, depth: u32, states: &[u8]) {
        self.visit(self.index, depth, &mut self.read(states));
    }

    fn begin_level(&mut self, depth: u32) {
        self.at = depth;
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
            let block: Vec<_> = *block.downcast().expect("all workers explore one model");
            explored += block.len();
            crate::heartbeat::beat();
            // After a panic the actions are still needed, to name the one at the cursor.
            let mut actions = std::mem::take(&mut self.actions);
            let expand = AssertUnwindSafe(|| self.expand(block, &mut actions, send));
            let expanded = catch_unwind(expand);
            self.actions = actions;
            expanded.unwrap_or_else(|payload| resume_unwind(payload));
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
        self.recorder.finish();
        let parents = std::mem::take(&mut self.visited.lock(self.index).parents);
        Found { parents, ..self.found }
    }
}
