//! Runs the searches of one check, which may restart with a different key, limit or recording.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Instant;

use super::Prepared;
use crate::identity::Comparison;
use crate::model::fault::{FaultKind, guarded};
use crate::report::PartialAudit;
use crate::search::memory;
use crate::search::options::Strategy;
use crate::search::safety::{self, Decided};
use crate::temporal::{self, Recording, Shortcut};
use crate::{
    Classes, Cut, Engine, Options, PropertyOutcome, PropertyVerdict, TemporalProperty, Untyped,
    UntypedModel,
};

impl Prepared {
    /// Explores the model, and decides its properties.
    pub(crate) fn decide(&self, options: &Options) -> Decided {
        let mut decided = self.decide_by_either_key(options);
        for property in &mut decided.outcome.properties {
            if self.classes.inapplicable.contains(&property.name) {
                (property.verdict, property.path) = (PropertyVerdict::Inapplicable, None);
            }
        }
        let needs_audit = self.model.comparison != Comparison::Never;
        Decided { audit: decided.audit.filter(|_| needs_audit), ..decided }
    }

    /// Searches with states identified by `Hash` alone, if `unformatted` exists and the engine is
    /// `Bisim`. Otherwise, or if that hash may confuse two states, uses the model's own key.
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

    /// Lets a check with `until_decided` and temporal properties stop early. A lasso is found only
    /// after a search has ended, so this runs searches with growing state limits. It stops once all
    /// properties are decided, or one is violated and `keep_going` is off.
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
            let mut decided = search(&bounded, earlier);
            let Decided { outcome, failure, .. } = &mut decided;
            if outcome.cut != Some(Cut::States) {
                return decided;
            }
            // The limit on the states is not the user's, so report why no larger search follows.
            let reasons = [
                (outcome.violated().is_some() && !options.keep_going).then_some(Cut::Violation),
                outcome.undecided().next().is_none().then_some(Cut::Decided),
                failure.is_some().then_some(Cut::Fault),
            ];
            if let Some(reason) = reasons.into_iter().flatten().next() {
                outcome.cut = Some(reason);
                return decided;
            }
            earlier = Some(decided);
        }
        search(options, earlier)
    }

    fn decide_all(&self, options: &Options, strategy: &Strategy) -> Decided {
        let memory = memory::Watch::start();
        let properties = self.classes.temporal(&self.model);
        let (mut decided, recording) = self.record(&properties, (options, strategy));
        let Decided { outcome, failure, without_cause, .. } = &mut decided;
        if options.temporal && !properties.is_empty() {
            let undecided = properties.iter().map(|it| PropertyOutcome::undecided(it.name));
            outcome.properties.extend(undecided);
            // Decide the temporal properties only if the search had no fault, or only a panic.
            // After any other fault, such as a hash collision, the recorded graph may be wrong.
            let fault = failure.as_ref().map(|failure| failure.fault.kind);
            if fault.is_none_or(|kind| kind == FaultKind::Panic) && !options.symmetry {
                let started = Instant::now();
                outcome.cut = outcome.cut.or(fault.map(|_| Cut::Fault));
                let (model, recording) = (&self.model, recording.as_deref());
                match temporal::decide(model, &properties, options, recording, outcome) {
                    Ok(indices) => *without_cause = indices,
                    Err(failed) => _ = failure.get_or_insert(failed),
                }
                outcome.elapsed += started.elapsed();
                // Measure the peak memory since the search began, because the graph may reuse
                // memory that the search has freed.
                outcome.peak_bytes = memory.peak_bytes();
            }
        }
        match failure {
            Some(failure) => failure.enter(outcome),
            None => outcome.cut_by(outcome.cut),
        }
        decided
    }

    /// Runs the safety search, and records the state graph for the temporal properties if it can.
    /// The search may first try to prove `eventually` properties without a graph (`Shortcut`). If
    /// that attempt fails, a second search records the graph.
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
        // `Shortcut` proves `eventually` properties without a state graph, but cannot tell which
        // edges a bound leaves out. So a bounded search does not use it.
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
            // An interrupt or the memory limit ended the second search before it got as far as the
            // first. Drop its partial graph, so that the lasso search explores the model.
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
            // Stateright gives no path to a panic, so run this crate's search to find one.
            Err(failure) => {
                let located = own();
                Decided { failure: located.failure.or(Some(failure)), ..located }
            }
        }
    }
}
