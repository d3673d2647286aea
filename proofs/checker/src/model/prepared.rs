//! A model that is ready to be checked.

use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Instant;

use bisim_models::common::Plain;
use stateright::Model;

use crate::identity::{Comparison, Key, with_sets_noting};
use crate::model::actors::System;
use crate::model::fault::{Failure, Fault, FaultKind, guarded};
use crate::report::PartialAudit;
use crate::search::interned::InternedSearch;
use crate::search::memory;
use crate::search::options::Strategy;
use crate::search::safety::{self, Decided};
use crate::search::worker::{Eraser, Explore, Search};
use crate::temporal::{Recording, Shortcut};
use crate::{
    Classes, Cut, Engine, Hosts, Mutation, NO_DEADLOCK, Options, PlainAction, PropertyOutcome,
    PropertyVerdict, TemporalProperty, Untyped, UntypedModel, UntypedOutcome, temporal,
};

/// A type-erased model together with its [`Classes`], ready to be checked.
#[derive(Clone)]
pub struct Prepared {
    /// The type-erased model.
    pub model: UntypedModel,
    /// The model's classes of actions, step properties, temporal properties and other settings.
    pub classes: Classes<UntypedModel>,
    /// The search on the model's own types, which is faster than one without them.
    typed: Option<Arc<dyn Explore>>,
    /// The same model with the plain hash as the key of a state, if its own key formats states.
    unformatted: Option<Box<Prepared>>,
    /// Set when the model's own key formats a state. Only the report depends on it.
    has_formatted: Arc<AtomicBool>,
    pub(crate) strategy: Strategy,
}

impl Prepared {
    /// Prepares `model` for checking with the settings in `classes`.
    ///
    /// # Panics
    /// If the model has more than [`MOST_PROPERTIES`](crate::MOST_PROPERTIES) properties.
    pub fn new<M>(model: Arc<M>, classes: &Classes<M>) -> Self
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        let (key, system) = classes.keys(&model);
        if system.is_some() || classes.identity.comparison() != Comparison::ByForm {
            return Self::keyed(&model, classes, key, system);
        }
        let unformatted = Some(Box::new(Self::keyed(&model, classes, None, None)));
        let has_formatted = Arc::<AtomicBool>::default();
        let flag = Arc::clone(&has_formatted);
        let key = Arc::new(move |state: &M::State| with_sets_noting(state, &flag));
        Self { unformatted, has_formatted, ..Self::keyed(&model, classes, Some(key), None) }
    }

    fn keyed<M>(
        model: &Arc<M>,
        classes: &Classes<M>,
        key: Option<Arc<Key<M::State>>>,
        system: Option<Arc<dyn System>>,
    ) -> Self
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        let untyped = UntypedModel::keyed(Arc::clone(model), classes, None, key.clone());
        let eraser = Eraser::<M> {
            model: untyped.0.clone(),
            state: |untyped, _, state| untyped.copy_state(state),
            action: |untyped, _, action| untyped.copy_action(action),
        };
        let search = Search::new(Arc::clone(model), classes, key, eraser);
        Self::with_search(untyped, Arc::new(search), system)
    }

    fn with_search(
        (model, classes): (UntypedModel, Classes<UntypedModel>),
        plain: Arc<dyn Explore>,
        system: Option<Arc<dyn System>>,
    ) -> Self {
        let typed = match system {
            None => plain,
            Some(system) => {
                let (model, classes) = (model.clone(), classes.clone());
                Arc::new(InternedSearch { system, model, classes, plain })
            }
        };
        Self {
            model,
            classes,
            typed: Some(typed),
            unformatted: None,
            has_formatted: Arc::default(),
            strategy: Strategy::default(),
        }
    }

    /// A sentence about a `Hash` of an actor system that gives unequal values one hash, if a search
    /// has met them and has told them apart.
    pub(crate) fn note(&self) -> Option<String> {
        self.typed.as_ref()?.system()?.lossy_hash()
    }

    /// Prepares `model` for checking with the seeded bug `mutation` applied.
    ///
    /// # Panics
    /// If the model has more than [`MOST_PROPERTIES`](crate::MOST_PROPERTIES) properties.
    pub fn mutated<M>(model: Arc<M>, classes: &Classes<M>, mutation: Mutation<M>) -> Self
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        let (model, classes) = UntypedModel::new(model, classes, Some(mutation));
        Self {
            model,
            classes,
            typed: None,
            unformatted: None,
            has_formatted: Arc::default(),
            strategy: Strategy::default(),
        }
    }

    /// Removes all properties except the one named `property`, so that a check decides only that
    /// one.
    ///
    /// # Panics
    /// If the model has no such property.
    #[must_use]
    pub fn judged_by(mut self, property: &'static str) -> Self {
        self.model = self.model.judged_by(property);
        self.classes.steps.retain(|known| known.name == property);
        self.classes.temporal.retain(|known| known.name == property);
        self.classes.is_final = self.classes.is_final.filter(|_| property == NO_DEADLOCK);
        let left = self.classes.steps.len() + self.classes.temporal(&self.model).len();
        let left = left + usize::from(self.classes.is_final.is_some());
        assert_eq!(
            left + crate::state_properties(&self.model).len(),
            1,
            "the model must have exactly one property named {property}"
        );
        Self { typed: None, unformatted: None, ..self }
    }

    /// Explores the model with the engine in `options`, and returns the verdict on each property.
    /// This crate decides the temporal properties itself, whatever the engine.
    ///
    /// # Panics
    /// If the model panics: the trace to that step is printed to stderr, and the panic resumes.
    /// Also if the model exceeds a limit of the checker. [`try_check`](Self::try_check) returns
    /// these faults instead.
    pub fn check(&self, options: &Options) -> UntypedOutcome {
        let Decided { outcome, failure, .. } = self.decide(options);
        let Some(Failure { fault, payload, .. }) = failure else { return outcome };
        assert!(fault.kind != FaultKind::Limit, "{fault}");
        eprintln!("{fault}");
        if fault.kind != FaultKind::Panic {
            return outcome;
        }
        for found in outcome.properties.iter().filter(|p| p.verdict == PropertyVerdict::Violated) {
            found.path.iter().for_each(|path| eprintln!("violated: {}\n{path}", found.name));
        }
        resume_unwind(payload.unwrap_or_else(|| Box::new(fault.message)))
    }

    /// Checks the model like [`check`](Self::check), but returns any [`Fault`] instead of
    /// panicking. The outcome then lists the fault as its last property, with the path to it.
    pub fn try_check(&self, options: &Options) -> (UntypedOutcome, Option<Fault>) {
        let Decided { outcome, failure, .. } = self.decide(options);
        (outcome, failure.map(|failure| failure.fault))
    }

    /// Explores the model, and decides its properties.
    pub(crate) fn decide(&self, options: &Options) -> Decided {
        let decided = self.decide_by_either_key(options);
        let needs_audit = self.model.comparison != Comparison::Never;
        Decided { audit: decided.audit.filter(|_| needs_audit), ..decided }
    }

    /// Searches by the plain hash first, and again by the model's own key if the audit objects.
    fn decide_by_either_key(&self, options: &Options) -> Decided {
        let Some(plain) = self.unformatted.as_deref().filter(|_| options.engine == Engine::Bisim)
        else {
            return self.decide_by_own_key(options);
        };
        let classes = Classes { symmetry: plain.classes.symmetry.clone(), ..self.classes.clone() };
        let strategy = Strategy { is_tentative: true, ..self.strategy.clone() };
        let mut first = Self { classes, strategy, ..plain.clone() }.decide_early(options);
        let own = |state: Untyped| self.model.copy_state(state.as_any());
        first.outcome = first.outcome.map(own, |action| action);
        match first.failure.as_ref().map(|failure| failure.fault.kind) {
            Some(FaultKind::Collision) => self.decide_by_own_key(options).after(first),
            _ => first,
        }
    }

    fn decide_by_own_key(&self, options: &Options) -> Decided {
        self.has_formatted.store(false, Relaxed);
        let decided = self.decide_early(options);
        Decided { has_formatted: self.has_formatted.load(Relaxed), ..decided }
    }

    /// A lasso shows only after a search. So one that is to stop when every property is decided
    /// begins with some small searches, if there are temporal properties.
    fn decide_early(&self, options: &Options) -> Decided {
        let temporal = self.classes.temporal(&self.model);
        if !(self.strategy.until_decided && options.temporal) || temporal.is_empty() {
            return self.decide_all(options, &self.strategy);
        }
        let strategy = Strategy { until_decided: false, ..self.strategy.clone() };
        let bounds = [1 << 10, 1 << 14, 1 << 18].into_iter();
        let search = |options: &Options, earlier: Option<Decided>| {
            earlier.into_iter().fold(self.decide_all(options, &strategy), Decided::after)
        };
        let mut earlier = None;
        for most in bounds.filter(|&most| options.max_states.is_none_or(|own| most < own)) {
            let bounded = Options { max_states: Some(most), ..options.clone() };
            let decided = search(&bounded, earlier);
            let Decided { outcome, failure, .. } = &decided;
            let is_enough = outcome.undecided().next().is_none()
                || outcome.violated().is_some() && !options.keep_going;
            if is_enough || outcome.cut != Some(Cut::States) || failure.is_some() {
                return decided;
            }
            earlier = Some(decided);
        }
        search(options, earlier)
    }

    fn decide_all(&self, options: &Options, strategy: &Strategy) -> Decided {
        let memory = memory::Watch::start();
        let properties = self.classes.temporal(&self.model);
        let (
            Decided { mut outcome, mut failure, audit, mut without_cause, has_formatted, leaving },
            recording,
        ) = self.record(&properties, (options, strategy));
        if options.temporal && !properties.is_empty() {
            let undecided = properties.iter().map(|it| PropertyOutcome::undecided(it.name));
            outcome.properties.extend(undecided);
            // After any other fault than a panic, the graph may be wrong.
            let fault = failure.as_ref().map(|failure| failure.fault.kind);
            if fault.is_none_or(|kind| kind == FaultKind::Panic) && !options.symmetry {
                let started = Instant::now();
                outcome.cut = outcome.cut.or(fault.map(|_| Cut::Violation));
                let (model, recording) = (&self.model, recording.as_deref());
                match temporal::decide(model, &properties, options, recording, &mut outcome) {
                    Ok(indices) => without_cause = indices,
                    Err(failed) => failure = failure.or(Some(failed)),
                }
                outcome.elapsed += started.elapsed();
                // Since the first start: the memory that the search has freed may be in use again.
                outcome.peak_bytes = memory.peak_bytes();
            }
        }
        match &failure {
            Some(failure) => failure.enter(&mut outcome),
            None => outcome.cut_by(outcome.cut),
        }
        Decided { outcome, failure, audit, without_cause, has_formatted, leaving }
    }

    /// Searches, and records what the temporal properties need if this search can do so.
    fn record(
        &self,
        properties: &[TemporalProperty<UntypedModel>],
        how @ (options, strategy): (&Options, &Strategy),
    ) -> (Decided, Option<Arc<Recording>>) {
        let sees_all =
            options.engine == Engine::Bisim && options.hosts.is_none() && !options.symmetry;
        let declared = self.classes.temporal.len();
        let search = |shortcut| {
            let recording = Recording::new(&self.model, properties, declared, shortcut);
            let recording = recording.filter(|_| options.temporal && sees_all);
            (self.decide_safety(how, recording.clone()), recording)
        };
        // The shortcut cannot tell which edges a bound leaves out of the graph.
        let is_bounded = options.max_depth.is_some()
            || options.max_states.is_some()
            || !strategy.goals.is_empty();
        let is_plain = declared == 0 && !strategy.depth_first && !is_bounded;
        let (mut first, recording) = search(is_plain.then(Shortcut::default));
        if !recording.iter().flat_map(|it| &it.shortcut).any(Shortcut::has_failed) {
            return (first, recording);
        }
        let (mut second, mut recording) = search(None);
        if second.is_behind(&first) {
            // Without a recording, the search for lassos explores the states of the first search.
            recording = None;
            second.failure = second.failure.or(first.failure.take());
        }
        (second.after(first), recording)
    }

    fn decide_safety(
        &self,
        how @ (options, _): (&Options, &Strategy),
        recording: Option<Arc<Recording>>,
    ) -> Decided {
        let own = || safety::decide(&self.model, &self.classes, self.search(), how, recording);
        if options.engine == Engine::Bisim {
            return own();
        }
        let options = Options { temporal: false, ..options.clone() };
        let model = Arc::new(self.model.clone());
        match guarded(|| crate::stateright_search(model, &self.classes, &options)) {
            Ok(outcome) => {
                let audit = Some(PartialAudit::Skipped);
                Decided {
                    outcome,
                    failure: None,
                    audit,
                    without_cause: Vec::new(),
                    has_formatted: false,
                    leaving: Vec::new(),
                }
            }
            // Stateright has no path to a panic.
            Err(failure) => {
                let located = own();
                Decided { failure: located.failure.or(Some(failure)), ..located }
            }
        }
    }

    /// Runs this process's part of a distributed search, whose verdict process 0 reports. Returns
    /// the number of distinct states that this process owns.
    ///
    /// # Panics
    /// If the model panics in this process, or if it is not a [`Spec`](bisim_models::common::Spec):
    /// only the states of a `Spec` can be sent to another process.
    pub fn assist(&self, hosts: &Arc<Hosts>, options: &Options) -> u64 {
        let options = Options { hosts: Some(Arc::clone(hosts)), ..options.clone() };
        let (subject, how) = ((&self.model, &self.classes), (&options, &Strategy::default()));
        let (found, control) = safety::search_here(subject, self.search(), how, None);
        let share = found.iter().map(|part| part.distinct).sum();
        hosts.report(found, control.cut());
        if let Some(payload) = control.take_panic() {
            resume_unwind(payload);
        }
        share
    }

    /// Returns whether the model declares a symmetry, such as interchangeable processes.
    /// [`Options::symmetry`] needs one to reduce the number of states.
    pub fn knows_equal_processes(&self) -> bool {
        self.classes.symmetry.is_some()
    }

    fn search(&self) -> Arc<dyn Explore> {
        let untyped = || {
            let eraser = Eraser::<UntypedModel> {
                model: self.model.clone(),
                state: |_, _, state| state.clone(),
                action: |_, _, action| action.clone(),
            };
            Search::new(Arc::new(self.model.clone()), &self.classes, None, eraser)
        };
        self.typed.clone().unwrap_or_else(|| Arc::new(untyped()))
    }
}

#[cfg(test)]
mod tests;
