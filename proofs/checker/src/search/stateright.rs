//! Runs Stateright's own searches, as a cross-check.
//!
//! Stateright stops once every property has a discovery, and at once if there is no property. So
//! the model gets an extra property that always holds.
//!
//! The counts are Stateright's. It neither counts nor checks states outside the boundary. With
//! `max_depth`, its counts include the states one level deeper. The depth of its depth-first search
//! is the longest path that it took. The calling thread checks `max_states` every 1 to 10 ms, so
//! the search can exceed that limit.

use std::collections::HashMap;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread::sleep;
use std::time::{Duration, Instant};

use bisim_models::common::{Plain, StepProperty};
use stateright::{Checker, Expectation, HasDiscoveries, Model, Path as TheirPath, Property};

use crate::model::classes::{IsFinal, is_deadlock};
use crate::model::indexed::{Conditions, conditions_by_index, within_limit};
use crate::search::memory;
use crate::search::progress::Progress;
use crate::{
    ActionCount, Classes, Cut, Engine, NO_DEADLOCK, Options, Outcome, Path, PlainAction,
    PropertyOutcome, PropertyVerdict, omission_probability,
};

/// Explores `model` with Stateright's own search: depth first if `options.engine` is
/// [`Engine::StaterightDfs`], and otherwise breadth first. Temporal properties stay undecided.
pub fn explore<M>(
    model: Arc<M>,
    classes: &Classes<M>,
    options: &Options,
) -> Outcome<M::State, M::Action>
where
    M: Model<State: Plain + PartialEq, Action: PlainAction + PartialEq> + Send + Sync + 'static,
{
    let started = Instant::now();
    let memory = memory::Watch::start();
    let stop = Arc::new(AtomicBool::new(false));
    let temporal = classes.temporal(&model).into_iter().filter(|_| options.temporal);
    let temporal = temporal.map(|property| PropertyOutcome::undecided(property.name));
    let whole = Whole::new(model, classes, Arc::clone(&stop));
    let (properties, taken) = (whole.properties.clone(), Arc::clone(&whole.taken));
    let steps = Arc::clone(&whole.steps);
    let mut builder = whole.checker().threads(options.workers.max(1));
    if !options.keep_going {
        builder = builder.finish_when(HasDiscoveries::AnyFailures);
    }
    if let Some(most) = options.max_depth {
        // Stateright neither checks nor explores the states at its bound.
        builder = builder.target_max_depth(most as usize + 1);
    }
    let found = match options.engine {
        Engine::StaterightDfs => supervise(builder.spawn_dfs(), options, &stop),
        _ => supervise(builder.spawn_bfs(), options, &stop),
    };
    let taken = taken.iter().map(|taken| taken.load(Relaxed));
    let actions = classes.names.iter().zip(taken);
    let mut paths = found.paths;
    let no_deadlock = classes.is_final.as_ref().map(|_| (NO_DEADLOCK, Expectation::Always));
    let properties = properties.into_iter().map(|known| (known.name, known.expectation));
    let properties = properties.chain(no_deadlock).map(|(name, expectation)| {
        let path = paths.remove(name);
        let decided = path.is_some();
        let path = path.map(our_path);
        PropertyOutcome { path, ..PropertyOutcome::of(name, &expectation, decided) }
    });
    // Stateright finds paths only to states, so a step property gets a verdict without a path.
    let of_steps = steps.iter().map(|(property, decided)| {
        PropertyOutcome::of(property.name, &property.expectation, decided.load(Relaxed))
    });
    let properties: Vec<_> = properties.chain(of_steps).chain(temporal).collect();
    let violated = properties.iter().any(|p| p.verdict == PropertyVerdict::Violated);
    let violated = (violated && !options.keep_going).then_some(Cut::Violation);
    let mut outcome = Outcome {
        distinct: found.distinct,
        generated: found.generated,
        depth: found.depth,
        cut: None,
        properties,
        fault: None,
        fault_path: None,
        graph: None,
        actions: actions.map(|(name, taken)| ActionCount { name, taken }).collect(),
        engine: options.engine,
        workers: options.workers,
        elapsed: started.elapsed(),
        peak_bytes: memory.peak_bytes(),
        omission_probability: omission_probability(found.distinct),
    };
    outcome.cut_by(found.cut.or(violated).or(found.too_deep));
    outcome
}

/// The result of one of Stateright's searches.
struct Found<S, A> {
    distinct: u64,
    generated: u64,
    depth: u32,
    /// Set if an interrupt ended the search, or if the search found more than `max_states` states.
    cut: Option<Cut>,
    /// Set if the search met a state deeper than `max_depth`.
    too_deep: Option<Cut>,
    paths: HashMap<&'static str, TheirPath<S, A>>,
}

/// Waits for the search to end, and stops it after an interrupt or beyond `max_states`.
fn supervise<M>(
    mut checker: impl Checker<Whole<M>>,
    options: &Options,
    stop: &AtomicBool,
) -> Found<M::State, M::Action>
where
    M: Model<State: Plain + PartialEq, Action: PlainAction + PartialEq> + Send + Sync + 'static,
{
    let mut progress = Progress::start(options, options.engine == Engine::StaterightDfs);
    let handles = checker.handles();
    let too_many = |distinct| options.max_states.is_some_and(|most| distinct > most);
    while !handles.iter().all(|handle| handle.is_finished()) {
        let distinct = checker.unique_state_count() as u64;
        if too_many(distinct) || options.interrupt.load(Relaxed) {
            stop.store(true, Relaxed);
        }
        if let Some(progress) = &mut progress {
            progress.report(distinct, None, checker.max_depth() as u32);
        }
        sleep(Duration::from_millis(if distinct < 10_000 { 1 } else { 10 }));
    }
    for handle in handles {
        if let Err(payload) = handle.join() {
            resume_unwind(payload);
        }
    }
    let distinct = checker.unique_state_count() as u64;
    let interrupted = stop.load(Relaxed) && options.interrupt.load(Relaxed);
    let depth = checker.max_depth() as u32;
    let generated = checker.state_count() as u64;
    // `discoveries` reruns the model to build paths: enable its actions, but stop counting steps.
    stop.store(false, Relaxed);
    checker.model().counting.store(false, Relaxed);
    Found {
        distinct,
        generated,
        depth: options.max_depth.map_or(depth, |most| depth.min(most)),
        cut: match interrupted {
            true => Some(Cut::Interrupt),
            false => too_many(distinct).then_some(Cut::States),
        },
        too_deep: options.max_depth.filter(|&most| depth > most).map(|_| Cut::Depth),
        paths: checker.discoveries(),
    }
}

fn our_path<S, A>(path: TheirPath<S, A>) -> Path<S, A> {
    let mut states = Vec::new();
    let mut actions = Vec::new();
    for (state, action) in path.into_vec() {
        states.push(state);
        actions.extend(action);
    }
    let mut states = states.into_iter();
    let initial = states.next().expect("a path has a first state");
    Path { initial, steps: actions.into_iter().zip(states).collect() }
}

/// A wrapper that makes Stateright explore the whole model, and that counts and checks its steps.
struct Whole<M: Model> {
    model: Arc<M>,
    properties: Vec<Property<M>>,
    is_final: Option<Arc<IsFinal<M>>>,
    class_of: fn(&M::Action) -> usize,
    taken: Arc<Vec<AtomicU64>>,
    /// The properties of steps, and whether a step has decided each.
    steps: Arc<Vec<(StepProperty<M>, AtomicBool)>>,
    counting: AtomicBool,
    /// When set, the model offers no actions, which ends Stateright's search.
    stop: Arc<AtomicBool>,
}

impl<M: Model> Whole<M> {
    fn new(model: Arc<M>, classes: &Classes<M>, stop: Arc<AtomicBool>) -> Self {
        let mut properties = classes.properties(&model);
        properties.retain(|property| property.expectation != Expectation::Eventually);
        within_limit(properties.len()).unwrap_or_else(|fault| panic!("{fault}"));
        let steps = classes.steps.iter().map(|property| (property.clone(), AtomicBool::new(false)));
        let taken = classes.names.iter().map(|_| AtomicU64::new(0)).collect();
        Self {
            model,
            properties,
            is_final: classes.is_final.clone(),
            class_of: classes.of,
            taken: Arc::new(taken),
            steps: Arc::new(steps.collect()),
            counting: AtomicBool::new(true),
            stop,
        }
    }

    const CONDITIONS: Conditions<Self, M::State> = conditions_by_index!();

    fn nth<const N: usize>(&self, state: &M::State) -> bool {
        (self.properties[N].condition)(&self.model, state)
    }
}

impl<M: Model<Action: Clone>> Model for Whole<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        // Stateright records the index of an initial state among those within the boundary, but
        // looks that index up among all initial states. Filter them here, so that both lists agree.
        let states = self.model.init_states().into_iter();
        states.filter(|state| self.model.within_boundary(state)).collect()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        if !self.stop.load(Relaxed) {
            self.model.actions(state, actions);
        }
    }

    fn next_state(&self, last: &M::State, action: M::Action) -> Option<M::State> {
        let class = (self.class_of)(&action);
        if !self.counting.load(Relaxed) {
            return self.model.next_state(last, action);
        }
        let next = match self.steps.is_empty() {
            true => self.model.next_state(last, action)?,
            false => {
                let next = self.model.next_state(last, action.clone())?;
                let open = self.steps.iter().filter(|(_, decided)| !decided.load(Relaxed));
                for (property, decided) in open {
                    if property.is_decided_by(&self.model, last, &action, &next) {
                        decided.store(true, Relaxed);
                    }
                }
                next
            }
        };
        self.taken[class].fetch_add(1, Relaxed);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let own = self.properties.iter().zip(Self::CONDITIONS.concat());
        let own = own.map(|(property, condition)| Property {
            expectation: property.expectation.clone(),
            name: property.name,
            condition,
        });
        let all = Property::always("everything is explored", |_, _| true);
        let no_deadlock = Property::always(NO_DEADLOCK, |whole: &Self, state| {
            !is_deadlock(&*whole.model, state, whole.is_final.as_ref())
        });
        own.chain([all, no_deadlock]).collect()
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.model.within_boundary(state)
    }
}
