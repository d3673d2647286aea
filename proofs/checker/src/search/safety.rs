//! Runs this crate's own search, and turns its workers' results into an outcome: invariants,
//! reachable states, deadlocks and step properties, each with its path.

use std::sync::Arc;
use std::time::Instant;

use stateright::Expectation;

use crate::identity::Key;
use crate::identity::audit::Audit;
use crate::model::fault::{Failure, Fault, guarded};
use crate::report::PartialAudit;
use crate::search::control::Control;
use crate::search::found::{End, Found, StepEnd};
use crate::search::memory;
use crate::search::options::Strategy;
use crate::search::paths::{self, UntypedPath};
use crate::search::worker::Explore;
use crate::temporal::Recording;
use crate::{
    ActionCount, Classes, Cut, NO_DEADLOCK, Options, Outcome, PropertyOutcome, PropertyVerdict,
    Untyped, UntypedAction, UntypedModel, UntypedOutcome, fingerprint, omission_probability,
    state_properties,
};

/// The result of a search.
pub(crate) struct Decided {
    pub(crate) outcome: UntypedOutcome,
    /// The fault of the model, if the search has met one.
    pub(crate) failure: Option<Failure>,
    /// The way in which the check for hash collisions was incomplete. `None` if the check was
    /// complete, or if the model does not ask for it.
    pub(crate) audit: Option<PartialAudit>,
    /// The index in the outcome of each `leads_to` property whose premise never held.
    pub(crate) without_cause: Vec<usize>,
    /// True if the report should remark that the search formatted states with `Debug`, which is
    /// slow. The search does so because `Hash` may confuse states that contain Stateright's sets.
    pub(crate) has_formatted: bool,
    /// The classes of actions that were taken, and whose every step led outside the boundary.
    pub(crate) leaving: Vec<&'static str>,
}

impl Decided {
    /// Returns whether an interrupt or a lack of memory has ended this search before it had as many
    /// states as an earlier search of the same model.
    pub(crate) fn is_behind(&self, earlier: &Self) -> bool {
        matches!(self.outcome.cut, Some(Cut::Interrupt | Cut::Memory))
            && self.outcome.distinct < earlier.outcome.distinct
    }

    /// Adds the time of an earlier search of the same model. If this search has ended early, it
    /// also keeps the violations and the reached properties that only the earlier one has found.
    pub(crate) fn after(mut self, mut earlier: Self) -> Self {
        self.outcome.elapsed += earlier.outcome.elapsed;
        if self.outcome.complete() && self.failure.is_none() {
            return self;
        }
        let is_found =
            |verdict| matches!(verdict, PropertyVerdict::Violated | PropertyVerdict::Reached);
        let findings = earlier.outcome.properties.drain(..);
        for (now, before) in self.outcome.properties.iter_mut().zip(findings) {
            if is_found(before.verdict) && !is_found(now.verdict) {
                *now = before;
            }
        }
        if self.is_behind(&earlier) {
            // Keep the counts of the earlier search, because it visited more states.
            let Outcome { cut, properties, fault, fault_path, elapsed, peak_bytes, .. } =
                self.outcome;
            let peak_bytes = peak_bytes.max(earlier.outcome.peak_bytes);
            self.outcome = Outcome {
                cut,
                properties,
                fault,
                fault_path,
                elapsed,
                peak_bytes,
                ..earlier.outcome
            };
            self.audit = self.audit.or(earlier.audit);
        }
        self
    }
}

/// Runs the search, together with the other processes if there are any, and builds its outcome.
pub(crate) fn decide(
    model: &UntypedModel,
    classes: &Classes<UntypedModel>,
    search: Arc<dyn Explore>,
    (options, strategy): (&Options, &Strategy),
    recording: Option<Arc<Recording>>,
) -> Decided {
    /// The most distinct states for which a parallel search is repeated by one worker, to make its
    /// paths reproducible.
    const SOON: u64 = 1_000_000;
    let started = Instant::now();
    let memory = memory::Watch::start();
    let (mut found, control) =
        search_here((model, classes), Arc::clone(&search), (options, strategy), recording);
    let mut cut = control.cut();
    if let Some(hosts) = &options.hosts {
        let (others, cuts) = hosts.gather();
        found.extend(others);
        cut = cuts.into_iter().chain([cut]).max().flatten();
    }
    let distinct = found.iter().map(|part| part.distinct).sum();
    let taken = |class| found.iter().map(|part| part.taken[class]).sum::<u64>();
    let actions: Vec<_> = (classes.names.iter().enumerate())
        .map(|(class, name)| ActionCount { name, taken: taken(class) })
        .collect();
    let initial: u64 = found.iter().map(|part| part.initial).sum();
    let symmetry = classes.symmetry.clone().filter(|_| options.symmetry);
    let key = &move |state: &Untyped| match &symmetry {
        Some(orbit) => orbit(state, None),
        None => fingerprint(state),
    };
    let mut findings = Findings { model, classes, key, first: &found, again: Vec::new() };
    let mut failure = findings.failure(&control);
    let whole_levels =
        !strategy.depth_first && !matches!(cut, Some(Cut::States | Cut::Memory | Cut::Interrupt));
    if found.len() > 1 && whole_levels && distinct <= SOON && failure.is_none() {
        findings.search_again(search, options);
    }
    let properties = findings.outcomes(&mut failure);
    if let Some(hosts) = &options.hosts {
        hosts.dismiss();
    }
    let outcome = Outcome {
        distinct,
        generated: initial + actions.iter().map(|action| action.taken).sum::<u64>(),
        depth: found.iter().map(|part| part.depth).max().unwrap_or(0),
        cut,
        properties,
        fault: None,
        fault_path: None,
        graph: None,
        actions,
        engine: options.engine,
        workers: found.len(),
        elapsed: started.elapsed(),
        peak_bytes: memory.peak_bytes(),
        omission_probability: omission_probability(distinct),
    };
    let is_audited = !options.symmetry || classes.symmetry.is_none() || model.has_representative;
    let audit = match &control.audit {
        Some(_) if !is_audited => Some(PartialAudit::Skipped),
        // A process checks only the states that it has generated itself for hash collisions.
        Some(_) if options.hosts.is_some() => Some(PartialAudit::Sampled),
        audit => audit.as_ref().and_then(Audit::gap),
    };
    let has_formatted = control.audit.as_ref().is_some_and(Audit::has_formatted);
    let leaving = always_leaving(&outcome.actions, &found);
    Decided { outcome, failure, audit, without_cause: Vec::new(), has_formatted, leaving }
}

/// Returns the action classes that were taken, and whose every step is known to leave the boundary.
fn always_leaving(actions: &[ActionCount], found: &[Found]) -> Vec<&'static str> {
    let left = |class: usize| found.iter().map(|part| part.left_boundary[class]).sum::<u64>();
    let taken = actions.iter().enumerate().filter(|(_, action)| action.taken > 0);
    taken.filter(|(class, action)| left(*class) == action.taken).map(|(_, it)| it.name).collect()
}

/// Searches with the workers of this process. Returns what each has found.
pub(crate) fn search_here(
    (model, classes): (&UntypedModel, &Classes<UntypedModel>),
    search: Arc<dyn Explore>,
    (options, strategy): (&Options, &Strategy),
    recording: Option<Arc<Recording>>,
) -> (Vec<Found>, Arc<Control>) {
    let audit = Audit::new(model.clone(), search.system(), strategy.is_tentative);
    let of_states = state_properties(model).into_iter().map(|it| (it.name, it.expectation));
    let of_steps = classes.steps.iter().map(|it| (it.name, it.expectation.clone()));
    let no_deadlock = classes.is_final.iter().map(|_| (NO_DEADLOCK, Expectation::Always));
    let properties = of_states.chain(of_steps).chain(no_deadlock);
    let control = Control::new(options.clone(), Some(audit), recording);
    let control = Arc::new(control.following(strategy, properties));
    if let Some(hosts) = &options.hosts {
        hosts.keep_in_touch(Arc::clone(&control) as _);
    }
    let mut found = search.run(&control);
    if let Some(audit) = &control.audit
        && found.iter().all(|part| part.fault.is_none())
    {
        let repeated = (!control.ended()).then(|| audit.repeat_all()).flatten();
        found[0].fault = repeated.or_else(|| Some((None, audit.collision()?)));
    }
    (found, control)
}

/// The workers' results, from which the counterexamples are rebuilt. `first` has those of the
/// search, and `again` those of its repetition by one worker, if there was one.
struct Findings<'f> {
    model: &'f UntypedModel,
    classes: &'f Classes<UntypedModel>,
    /// The function that has made the fingerprints.
    key: &'f Key<Untyped>,
    first: &'f [Found],
    again: Vec<Found>,
}

impl Findings<'_> {
    /// Returns the fault to report, with its path if that is known. If several workers have met a
    /// fault, prefers the kind that `FaultKind` lists first, and then the smallest depth.
    fn failure(&self, control: &Control) -> Option<Failure> {
        let faults = self.first.iter().filter_map(|part| part.fault.clone());
        let (end, fault) = faults.min_by_key(|(end, fault)| (fault.kind, *end))?;
        Some(match end.map(|end| self.path(end, self.first)).transpose() {
            Err(earlier) if earlier.fault.kind == fault.kind => earlier,
            path => Failure { fault, path: path.ok().flatten(), payload: control.take_panic() },
        })
    }

    /// Repeats the search with one worker to make the paths reproducible, since several workers
    /// race to record the parent of a state. The repetition goes as deep as the paths of
    /// violations, and with `Options::examples` also as deep as those of reached properties.
    fn search_again(&mut self, search: Arc<dyn Explore>, options: &Options) {
        let (properties, steps) = (state_properties(self.model), &self.classes.steps);
        let matters = |kind: &Expectation| options.examples || *kind == Expectation::Always;
        let of_states =
            (0..properties.len()).filter(|index| matters(&properties[*index].expectation));
        let of_states = of_states.filter_map(|index| end(self.first, index));
        let of_steps = (0..steps.len()).filter(|index| matters(&steps[*index].expectation));
        let of_steps = of_steps.filter_map(|index| Some(step_end(self.first, index)?.from));
        let Some(last) = of_states.chain(of_steps).chain(deadlock(self.first)).max() else {
            return;
        };
        let control = Arc::new(Control::alone(last.depth, options.symmetry, &options.interrupt));
        let again = search.run(&control);
        if !control.ended() {
            self.again = again;
        }
    }

    /// Returns the outcomes of the state properties, "no deadlock" and the step properties. If the
    /// model cannot reproduce a path, the outcome has a verdict but no path, and the error goes
    /// into `failure` unless that is already set.
    fn outcomes(
        &self,
        failure: &mut Option<Failure>,
    ) -> Vec<PropertyOutcome<Untyped, UntypedAction>> {
        let mut outcomes = Vec::new();
        let mut push = |name, kind: &Expectation, path: Option<Result<UntypedPath, Failure>>| {
            let mut outcome = PropertyOutcome::of(name, kind, path.is_some());
            match path.transpose() {
                Ok(path) => outcome.path = path,
                Err(failed) => _ = failure.get_or_insert(failed),
            }
            outcomes.push(outcome);
        };
        for (index, property) in state_properties(self.model).iter().enumerate() {
            let path = self.end(|found| end(found, index)).map(|(end, found)| {
                let path = self.path(end, found)?;
                let holds = guarded(|| (property.condition)(self.model, path.last()))?;
                if holds == (property.expectation == Expectation::Sometimes) {
                    return Ok(path);
                }
                let what =
                    format!("the property {:?} gave two results for one state", property.name);
                Err(Fault::nondeterminism(&what).at(Some(path)))
            });
            push(property.name, &property.expectation, path);
        }
        if self.classes.is_final.is_some() {
            let path = self.end(deadlock).map(|(end, found)| self.path(end, found));
            push(NO_DEADLOCK, &Expectation::Always, path);
        }
        for (index, property) in self.classes.steps.iter().enumerate() {
            let path = self.end(|found| step_end(found, index)).map(|(end, found)| {
                let path = self.path(end.from, found)?;
                paths::extended(self.model, path, (end.to, self.key), |state, action, next| {
                    property.is_decided_by(self.model, state, action, next)
                })
            });
            push(property.name, &property.expectation, path);
        }
        outcomes
    }

    fn path(&self, end: End, found: &[Found]) -> Result<UntypedPath, Failure> {
        // The ancestors of `end` can be unknown: a depth-first search keeps paths only to states
        // that its workers report, but the determinism check after the search may name another.
        let unknown = || Fault::nondeterminism("a step has two different results").at(None);
        paths::along(self.model, paths::ancestors(end, found).ok_or_else(unknown)?, self.key)
    }

    /// Applies `end` to the workers' results, and returns the last state or step of a path with the
    /// results that hold its ancestors. Prefers the single-worker repetition, but returns `None` if
    /// the first search found no path: the repetition goes on after a violation, and may find more.
    fn end<E>(&self, end: impl Fn(&[Found]) -> Option<E>) -> Option<(E, &[Found])> {
        let first = end(self.first)?;
        Some(end(&self.again).map_or((first, self.first), |again| (again, &self.again)))
    }
}

/// Returns the shallowest state in which a worker has decided the state property `property`.
fn end(found: &[Found], property: usize) -> Option<End> {
    found.iter().filter_map(|part| part.ends[property]).min()
}

/// Returns the shallowest deadlock that a worker has found.
fn deadlock(found: &[Found]) -> Option<End> {
    found.iter().filter_map(|part| part.deadlock).min()
}

/// Returns the shallowest step by which a worker has decided the step property `property`.
fn step_end(found: &[Found], property: usize) -> Option<StepEnd> {
    found.iter().filter_map(|part| part.step_ends[property]).min()
}
