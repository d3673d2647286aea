//! The breadth-first search that checks every transition of the concrete system against the model.

use std::sync::atomic::Ordering;
use std::time::Instant;

use bisim_models::common::Spec;
use stateright::{Model, Property};

use super::coverage::{Images, Pairs};
use super::expand::{Edge, Expansion, Target, expand_all};
use super::stutters::Stutters;
use super::{
    AbstractAction, ConcreteAction, ConcreteState, Divergence, Failure, Refined, RefinedOf,
    Refinement,
};
use crate::checker::{Cut, Options, fingerprint_with_sets};
use crate::explorer::{Explorer, Id, Visit};
use crate::progress;
use crate::report::count;

/// The maximum number of states that [`refine`] explores, even if `max_states` is higher.
pub const MOST_STATES: u64 = 10_000_000;

/// The number of states between two lines of progress. They take a few seconds in a debug build.
const STATES_PER_LINE: usize = 50_000;

/// Explores the concrete system breadth first. Checks that the model allows each of its transitions
/// (refinement), and that it can take each action that the model enables (coverage).
///
/// It reads these options: `max_states` (capped at [`MOST_STATES`]), `workers` (which affects only
/// the speed), `progress`, `interrupt` and `keep_going`. Without `keep_going`, the search stops at
/// the depth of the first divergence. Coverage is checked only if the search is complete.
pub fn refine<R: Refinement>(refinement: &R, options: &Options) -> RefinedOf<R> {
    let started = Instant::now();
    let mut search = Search::new(refinement, options);
    search.explore();
    if search.answer.cut != Some(Cut::Interrupt) {
        search.judge_stutters();
    }
    if search.answer.cut.is_none() {
        search.judge_coverage();
        search.judge_vacuity();
    }
    search.answer.violation = search.answer.violation.or(search.mismatch);
    search.answer.states = search.states.count() as u64;
    search.answer.image = search.images.len() as u64;
    search.answer.elapsed = started.elapsed();
    search.answer
}

fn state_limit(options: &Options) -> u64 {
    options.max_states.unwrap_or(MOST_STATES).min(MOST_STATES)
}

pub(super) struct Search<'r, R: Refinement> {
    pub(super) refinement: &'r R,
    options: &'r Options,
    pub(super) states: Explorer<ConcreteState<R>>,
    /// For each concrete state, the fingerprint of the model state that it maps to.
    mapped: Vec<u64>,
    pub(super) images: Images<R>,
    pub(super) pairs: Pairs<R>,
    pub(super) stutters: Stutters,
    /// The properties of the concrete system.
    pub(super) properties: Vec<Property<R::Concrete>>,
    /// For each entry of `properties`, whether it is a `sometimes` property that was reached.
    pub(super) reached: Vec<bool>,
    /// The counterexample of the first output that disagrees with the model.
    pub(super) mismatch: Option<Divergence<ConcreteState<R>, ConcreteAction<R>>>,
    pub(super) answer: RefinedOf<R>,
}

impl<'r, R: Refinement> Search<'r, R> {
    /// The number of states expanded in one batch. It is large enough to keep several threads busy,
    /// and small enough that most successors are already visited and need not be stored.
    const AT_A_TIME: usize = 256;

    fn new(refinement: &'r R, options: &'r Options) -> Self {
        let properties = refinement.concrete().properties();
        Self {
            refinement,
            options,
            states: Explorer::new(state_limit(options)),
            mapped: Vec::new(),
            images: Images::new(),
            pairs: Pairs::new(refinement.exceptions()),
            stutters: Stutters::default(),
            reached: vec![false; properties.len()],
            properties,
            mismatch: None,
            answer: Refined::new(R::Abstract::ACTIONS.iter().map(|class| class.name)),
        }
    }

    /// Visits the states breadth first, so that the first counterexample is a shortest one.
    fn explore(&mut self) {
        self.begin();
        loop {
            let level = self.states.next_level();
            if level.is_empty() {
                return;
            }
            self.answer.depth += 1;
            if self.answer.divergence.is_some() && !self.options.keep_going {
                self.answer.cut = Some(Cut::Violation);
                return;
            }
            let mut level = level.into_iter();
            loop {
                let states: Vec<_> = level.by_ref().take(Self::AT_A_TIME).collect();
                if states.is_empty() {
                    break;
                }
                if self.options.interrupt.load(Ordering::Relaxed) {
                    self.answer.cut = Some(Cut::Interrupt);
                    return;
                }
                let context = (self.refinement, &*self.properties, &self.states);
                let found = expand_all(context, &states, self.options.workers);
                for ((id, state), found) in states.iter().zip(found) {
                    self.take_in(*id, state, found);
                }
            }
        }
    }

    fn begin(&mut self) {
        let initial = self.refinement.specification().init_states();
        for state in self.refinement.concrete().init_states() {
            let allowed = initial.contains(&self.refinement.map(&state));
            let id = self.visit(fingerprint_with_sets(&state), state, None);
            if let (false, Some(id)) = (allowed, id) {
                let why = "the initial state maps to no initial state of the model";
                self.diverge(id, None, Failure::Initial, why.into());
            }
        }
    }

    /// Checks the expanded `state` and its transitions, queues its successors and records coverage.
    fn take_in(&mut self, id: Id, state: &ConcreteState<R>, found: Expansion<R>) {
        self.judge_properties(id, &found.holds);
        let image = self.images.intern(self.refinement.specification(), &found.image);
        let mut offered = vec![false; self.images.allowed(image).len()];
        for (action, panic) in found.panics {
            self.diverge(id, Some((action, state.clone())), Failure::PANIC, panic.into());
        }
        for Edge { action, label, end, mismatch, target } in found.edges {
            let (target, after) = match target {
                Target::Known(id) => (Some(id), self.mapped[id as usize]),
                Target::Unknown(place, after) => {
                    // At the state limit, a transition to a new state is not checked or counted.
                    let Some(target) = self.visit(place, after, Some(id)) else { continue };
                    (Some(target), self.mapped[target as usize])
                }
                Target::Outside(after) => {
                    (None, fingerprint_with_sets(&self.refinement.map(&after)))
                }
            };
            self.count(&label);
            if end == Some(after) {
                self.offer(image, &label, &mut offered);
            } else {
                self.diverge_at(id, state, &action);
            }
            if let Some(mismatch) = mismatch {
                self.mismatch_at(id, state, &action, mismatch);
            }
            if let (Some(target), []) = (target, &*label) {
                self.stutters.push(id, target);
            }
        }
        self.pairs.push(self.refinement, state, image, self.images.allowed(image), &offered);
    }

    fn count(&mut self, label: &[AbstractAction<R>]) {
        self.answer.edges += 1;
        self.answer.stutters += u64::from(label.is_empty());
        self.answer.steps += label.len() as u64;
        for action in label {
            self.answer.actions[R::Abstract::class_of(action)].taken += 1;
        }
    }

    /// Marks the first model action of a valid transition's `label` as covered in `offered`.
    fn offer(&self, image: u32, label: &[AbstractAction<R>], offered: &mut [bool]) {
        let allowed = self.images.allowed(image).iter();
        for (action, offered) in allowed.zip(offered) {
            *offered |= label.first() == Some(action);
        }
    }

    /// Returns the id of `state`, whose fingerprint is `place`, and queues the state if it is new.
    /// Returns `None` if the state is new and the limit on states is reached.
    fn visit(&mut self, place: u64, state: ConcreteState<R>, parent: Option<Id>) -> Option<Id> {
        if let known @ Some(_) = self.states.id(place) {
            return known;
        }
        let image = fingerprint_with_sets(&self.refinement.map(&state));
        match self.states.visit(place, state, parent) {
            Visit::New(id) => {
                self.mapped.push(image);
                if self.options.progress && self.mapped.len().is_multiple_of(STATES_PER_LINE) {
                    let (states, depth) = (count(self.mapped.len() as u64), self.answer.depth);
                    let limit = count(state_limit(self.options));
                    progress::say(format_args!(
                        "refining: {states} of at most {limit} states, depth {depth}"
                    ));
                }
                Some(id)
            }
            Visit::Known(id) => Some(id),
            Visit::Full => {
                self.answer.cut = Some(Cut::States);
                None
            }
        }
    }
}
