//! Runs a [`Check`], and reports the options that it has refused or ignored.

use std::fmt::Debug;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use bisim_models::common::{Params, Plain};
use stateright::Model;

use super::{Check, Later};
use crate::model::indexed::within_limit;
use crate::report::{CheckReport, PropertyInfo, PropertyReport, unused_option};
use crate::search::interrupt::with_time_limit;
use crate::search::options::Strategy;
use crate::walk::{WalkOptions, WalkReport, WalkVerdict};
use crate::{
    Classes, Cut, Fault, FaultKind, Instance, Options, PlainAction, PropertyVerdict, Verdict,
};

impl<M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static> Later<M> {
    /// Applies the options to `classes` and builds the instance, or returns why the check cannot
    /// run. Adds a note to `unused` if `history_only` names an unknown property, or if `fairness`
    /// has no property to apply to.
    fn apply(
        self,
        name: &'static str,
        model: M,
        mut classes: Classes<M>,
        unused: &mut Vec<String>,
    ) -> Result<Instance, Fault> {
        let names: Vec<_> = model.properties().iter().map(|property| property.name).collect();
        within_limit(names.len())?;
        unused.extend(unknown_names("history_only", "property", &self.of_history, &names));
        classes.of_history.extend(self.of_history);
        classes.only_within |= self.only_within;
        for fairness in &self.fairness {
            classes = classes.with_fairness(&model, fairness);
        }
        if !self.fairness.is_empty() && classes.own_temporal == 0 {
            let note = "`fairness` applies to the model's own `eventually` properties, but the \
                model has none; leave it out, or give it to a `TemporalProperty` with `under`";
            unused.push(note.to_owned());
        }
        if let Some(with_representative) = self.symmetry {
            classes = with_representative(classes);
        }
        Ok(match self.instance {
            Some(of_spec) => of_spec(model, classes),
            None => Instance::of_model(name, model, classes),
        })
    }
}

impl<M: Model<State: Debug, Action: Clone + Debug>> Check<M> {
    /// Runs the search, and returns its report. The title of the report is the model's type name,
    /// or with [`of_spec`](Self::of_spec) its `Spec::NAME`.
    #[must_use = "the report has the verdict; print it, or call `assert_holds`"]
    pub fn run(self) -> CheckReport
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        self.run_as(short_name(std::any::type_name::<M>()))
    }

    pub(super) fn run_as(self, name: &'static str) -> CheckReport
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        let Self { model, classes, later, options, strategy, timeout } = self;
        let mut unused = Vec::new();
        let instance = later.apply(name, model, classes, &mut unused);
        let report = instance.and_then(|it| run(it, &options, &strategy, timeout, unused));
        report.unwrap_or_else(|fault| CheckReport::refused(name, options.engine, fault))
    }

    /// Takes up to `count` [random walks](mod@crate::walk) from `seed`, instead of an exhaustive
    /// search. Each walk has at most [`max_depth`](Self::max_depth) states, by default 400.
    ///
    /// Walks ignore `max_states`, `keep_going`, `depth_first` and `until_decided`, and the report
    /// notes that. With `until_reached`, no walk runs and the verdict is `Truncated`.
    #[must_use = "the report has the verdict; print it, or call `assert_sampled`"]
    pub fn walks(self, count: u64, seed: u64) -> WalkReport
    where
        M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
    {
        let Options { workers, progress, max_depth, .. } = self.options;
        let mut options = WalkOptions { seed, workers, progress, ..WalkOptions::new(count) };
        options.depth = max_depth.unwrap_or(options.depth);
        let name = short_name(std::any::type_name::<M>());
        let mut unused = unused_by_walks(&self.options, &self.strategy);
        let instance = match self.strategy.goals.is_empty() {
            true => self.later.apply(name, self.model, self.classes, &mut unused),
            false => Err(usage(&only_for_search("until_reached"))),
        };
        let instance = match instance {
            Ok(instance) => instance,
            Err(fault) => return WalkReport::empty(name, &options, Some(fault)),
        };
        let walks = || instance.walk(&Params::default(), None, &options);
        let mut report = with_time_limit(self.timeout, &options.interrupt, walks);
        report.notes = unused.iter().map(|why| unused_option(why)).collect();
        // Walks are only ever a sample. So if they checked something before the time limit or an
        // interrupt stopped them, the verdict is `Sampled` instead of `Truncated`.
        if options.interrupt.load(Relaxed) && report.verdict == WalkVerdict::Truncated {
            let has_checked = report.steps > 0 && report.properties.iter().any(|it| it.examined);
            report.verdict = if has_checked { WalkVerdict::Sampled } else { report.verdict };
        }
        report
    }
}

fn usage(message: &str) -> Fault {
    Fault::new(FaultKind::Usage, message)
}

/// Returns an error message for each name in `given` that is not in `known`.
fn unknown_names(method: &str, kind: &str, given: &[&str], known: &[&str]) -> Vec<String> {
    let message =
        |name| format!("`{method}` takes the name of a {kind}: one of {known:?}, not {name:?}");
    given.iter().filter(|name| !known.contains(name)).map(message).collect()
}

/// Returns a note for each chosen option that walks ignore.
fn unused_by_walks(options: &Options, strategy: &Strategy) -> Vec<String> {
    let of_search = [
        ("max_states", options.max_states.is_some()),
        ("keep_going", options.keep_going),
        ("depth_first", strategy.depth_first),
        ("until_decided", strategy.until_decided),
    ];
    of_search.iter().filter(|(_, is_set)| *is_set).map(|(name, _)| only_for_search(name)).collect()
}

fn only_for_search(option: &str) -> String {
    format!("`{option}` does not apply to random walks: leave it out, or call `run` instead")
}

/// The name of a type without its path and its parameters.
fn short_name(name: &'static str) -> &'static str {
    let path = name.split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or(path)
}

/// Runs the search, and adds notes to its report, such as those on unused options.
fn run(
    instance: Instance,
    options: &Options,
    strategy: &Strategy,
    timeout: Option<Duration>,
    unused: Vec<String>,
) -> Result<CheckReport, Fault> {
    // A goal of `until_reached` must be a `sometimes` property that is not temporal, because the
    // search does not decide temporal properties state by state. Only they have a `fairness`.
    let inapplicable = &instance.prepared().classes.inapplicable;
    let is_goal = |it: &&PropertyInfo| {
        it.kind == "sometimes" && it.fairness.is_none() && !inapplicable.contains(&it.name)
    };
    let goals: Vec<_> = instance.properties.iter().filter(is_goal).map(|it| it.name).collect();
    let unknown = unknown_names("until_reached", "`sometimes` property", &strategy.goals, &goals);
    if let Some(message) = unknown.first() {
        return Err(usage(message));
    }
    let instance = instance.following(strategy.clone());
    let run = || instance.run(&Params::default(), None, options);
    let mut report = with_time_limit(timeout, &options.interrupt, run);

    // A check with a time limit owns its interrupt flag, so only the timer can have set it.
    if let Some(limit) = timeout.filter(|_| report.outcome.cut == Some(Cut::Interrupt)) {
        report.outcome.cut = Some(Cut::TimeLimit);
        report.notes.push(format!("the time limit has ended the search · {limit:?}"));
    }
    report.notes.extend(unused.iter().map(|why| unused_option(why)));
    if report.outcome.fault.is_some() {
        return Ok(report);
    }

    let is_settled = |property: &PropertyReport| {
        matches!(property.verdict, PropertyVerdict::Reached | PropertyVerdict::Inapplicable)
    };
    let are_all_reached = !report.properties.is_empty() && report.properties.iter().all(is_settled);
    let may_stop = strategy.until_decided || !strategy.goals.is_empty();
    if may_stop && report.verdict == Verdict::Truncated && are_all_reached {
        report.verdict = Verdict::Holds;
    }
    if report.outcome.cut == Some(Cut::Goal) {
        let goals = strategy.goals.join(", ");
        report.notes.push(format!("the search has stopped at its goal · {goals}"));
    }
    if strategy.depth_first && report.verdict == Verdict::Violated {
        let cure = "a check without `depth_first` finds the shortest trace";
        report.notes.push(format!("the search was depth first · {cure}"));
    }
    Ok(report)
}
