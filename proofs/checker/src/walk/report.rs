//! The result of random walks, as a value and as text.

use std::fmt;
use std::process::ExitCode;
use std::time::Duration;

use bisim_models::common::Params;
use serde::Serialize;

use super::WalkOptions;
use super::rules::{Rules, Trail, state_at};
use super::shorten::shorten;
use super::walker::{Failure, Tally};
use crate::report::{
    DEADLOCKS_NOT_SOUGHT, OUTSIDE, PropertyInfo, Trace, TraceFile, count, counted,
    inapplicable_line, line, located, note_line, render, violation_mark,
};
use crate::{ActionCount, Fault, NO_DEADLOCK, PropertyOutcome, Verdict, fingerprint};

/// The verdict of random walks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum WalkVerdict {
    /// No walk has violated a property. This does not show that the properties hold.
    Sampled,
    /// The walks took no step, had no property to check, or missed a coverage goal or a seeded bug.
    Vacuous,
    /// An interrupt has ended the walks, or the checker has refused the model or an option.
    Truncated,
    /// A walk has violated a property, or the model has panicked.
    Violated,
}

impl fmt::Display for WalkVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl WalkVerdict {
    /// Returns the equivalent [`Verdict`] of an exhaustive search, or `None` for `Sampled`.
    pub fn failure(self) -> Option<Verdict> {
        match self {
            Self::Sampled => None,
            Self::Vacuous => Some(Verdict::Vacuous),
            Self::Truncated => Some(Verdict::Truncated),
            Self::Violated => Some(Verdict::Violated),
        }
    }
}

/// Converts to an exit code: 0 sampled, 2 violated, 3 vacuous, 4 truncated.
impl From<WalkVerdict> for ExitCode {
    fn from(verdict: WalkVerdict) -> Self {
        verdict.failure().map_or(Self::SUCCESS, Self::from)
    }
}

/// The result of random walks for one property. No result says that a property holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Finding {
    /// No walk violated the property or, for a `sometimes` property, satisfied it.
    Undecided,
    /// A walk violated the property.
    Violated,
    /// A walk reached a state that satisfies this `sometimes` property.
    Reached,
    /// The model declares that its bounds rule out this `sometimes` property.
    Inapplicable,
}

/// The result of random walks for one property, with its trace.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct WalkedProperty {
    /// The name, kind and origin of the property.
    #[serde(flatten)]
    pub info: PropertyInfo,
    /// Whether a walk violated or reached the property.
    pub verdict: Finding,
    /// Whether the walks checked the property; `false` if the options excluded it.
    pub examined: bool,
    /// The number of walks that violated or reached the property. A walk does not count if it only
    /// continued a prefix of an earlier walk that had already done so.
    pub walks: u64,
    /// The shortened counterexample, or the [example](WalkOptions::examples) that reaches a
    /// `sometimes` property, if there is one.
    pub trace: Option<Trace>,
    /// The value of [`trace`](Self::trace) as a trace file.
    #[serde(skip)]
    pub file: Option<TraceFile>,
    /// Whether the last state of [`trace`](Self::trace) is outside the model's `within_boundary`.
    pub ends_outside_boundary: bool,
}

/// The result of random walks. Its `Display` form is the whole report.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct WalkReport {
    /// The name of the model.
    pub target: &'static str,
    /// The overall verdict.
    pub verdict: WalkVerdict,
    /// The seed of the random number generator, which reproduces these walks.
    pub seed: u64,
    /// The number of walks that were begun.
    pub walks: u64,
    /// The limit on the number of states in one walk.
    pub max_depth: u32,
    /// The total number of steps of all walks.
    pub steps: u64,
    /// The result for each property.
    pub properties: Vec<WalkedProperty>,
    /// The number of steps that each class of actions took.
    pub actions: Vec<ActionCount>,
    /// The classes of actions that were taken, but left the boundary each time.
    pub(crate) actions_leaving_boundary: Vec<&'static str>,
    /// The fault of the model that has ended the walks, such as a panic.
    pub fault: Option<Fault>,
    /// The trace to the state in which the model has panicked.
    pub fault_trace: Option<Trace>,
    /// The time that it took to run the random walks and to shrink the traces that they found.
    #[serde(skip)]
    pub elapsed: Duration,
    /// A note for each option of a [`Check`](crate::Check) that has had no effect.
    #[serde(skip)]
    pub(crate) notes: Vec<String>,
}

impl WalkReport {
    /// Creates a report of zero walks, with the verdict `Truncated`.
    pub(crate) fn empty(target: &'static str, options: &WalkOptions, fault: Option<Fault>) -> Self {
        Self {
            target,
            verdict: WalkVerdict::Truncated,
            seed: options.seed,
            walks: 0,
            max_depth: options.depth,
            steps: 0,
            properties: Vec::new(),
            actions: Vec::new(),
            actions_leaving_boundary: Vec::new(),
            fault,
            fault_trace: None,
            elapsed: Duration::ZERO,
            notes: Vec::new(),
        }
    }

    pub(super) fn new(
        rules: &Rules<'_>,
        params: &Params,
        bug: Option<&'static str>,
        tally: Tally,
    ) -> Self {
        let Rules { instance, options, .. } = rules;
        let steps = tally.taken.iter().sum();
        let verdict = match tally.failure {
            Some(_) => WalkVerdict::Violated,
            None if options.is_interrupted() => WalkVerdict::Truncated,
            None if steps == 0 || rules.wanted().next().is_none() => WalkVerdict::Vacuous,
            None => WalkVerdict::Sampled,
        };
        let property = |index| WalkedProperty::new(rules, (params, bug), &tally, index);
        let properties = (0..instance.properties.len()).map(property).collect();
        let classes = instance.prepared().classes.names.iter().zip(tally.taken);
        let leaving = classes.clone().zip(tally.left_boundary);
        let leaving = leaving.filter(|((_, taken), left)| *left > 0 && taken == left);
        let present = classes.zip(&instance.absent).filter(|(_, absent)| !**absent);
        let (fault, path) = match tally.failure {
            Some(Failure::Panic(fault, path)) => (Some(fault), path),
            _ => (None, None),
        };
        Self {
            verdict,
            walks: tally.walks,
            steps,
            properties,
            actions: present.map(|((name, taken), _)| ActionCount { name, taken }).collect(),
            actions_leaving_boundary: leaving.map(|((name, _), _)| *name).collect(),
            fault_trace: path.map(|path| trace_to_panic(rules, path)),
            ..Self::empty(instance.target, options, fault)
        }
    }

    /// Returns the violated property with the shortest counterexample, if any.
    pub fn violated(&self) -> Option<&WalkedProperty> {
        let violated = self.properties.iter().filter(|p| p.verdict == Finding::Violated);
        violated.min_by_key(|property| property.trace.as_ref().map(Trace::len))
    }

    /// Asserts that the verdict is [`WalkVerdict::Sampled`], and that the walks have reached every
    /// `sometimes` property that they have examined.
    ///
    /// # Panics
    /// If the assertion fails. The message is the whole report.
    #[track_caller]
    pub fn assert_sampled(&self) {
        let mut goals = self.properties.iter().filter(|p| p.examined && p.info.kind == "sometimes");
        let has_reached_all = goals.all(|goal| goal.verdict != Finding::Undecided);
        assert!(self.verdict == WalkVerdict::Sampled && has_reached_all, "{self}");
    }

    /// Returns the lines of the [findings](Self::findings) that precede the statistics.
    #[doc(hidden)]
    pub fn property_lines(&self) -> Vec<String> {
        let is_open = |property: &&WalkedProperty| property.verdict == Finding::Undecided;
        let open = self.properties.iter().filter(is_open).count();
        // After a violation, print only the number of undecided properties if it exceeds two. A
        // long list of them would hide the violation.
        let counts_open = open > 2 && self.violated().is_some();
        let listed = self.properties.iter().filter(|property| !(counts_open && is_open(property)));
        let mut lines: Vec<_> = listed.map(WalkedProperty::line).collect();
        lines.extend(counts_open.then(|| format!("  ? {open} other properties are undecided")));
        lines.extend(self.notes.iter().map(|note| note_line(note)));
        lines
    }

    /// Formats the result for each property and the statistics of the walks.
    pub fn findings(&self) -> String {
        let mut lines = self.property_lines();
        let taken = self.actions.iter().filter(|action| action.taken > 0).count();
        let each = self.actions.iter().map(|a| format!("{} {}", a.name, count(a.taken)));
        let each = each.collect::<Vec<_>>().join(", ");
        let leaving = match self.actions_leaving_boundary.as_slice() {
            [] => String::new(),
            classes => format!(" · left the bounds each time: {}", classes.join(", ")),
        };
        lines.push(format!("  actions {taken}/{} taken{leaving} · {each}", self.actions.len()));
        lines.push(format!(
            "  {} up to depth {} · {} · seed {} · {:.2} s",
            counted(self.walks as usize, "walk"),
            self.max_depth,
            counted(self.steps as usize, "step"),
            self.seed,
            self.elapsed.as_secs_f64()
        ));
        lines.iter().map(|text| line(text)).collect::<Vec<_>>().join("\n")
    }

    /// Formats the shortened trace to the violation or the panic. Returns `None` if there is none.
    pub fn counterexample(&self) -> Option<String> {
        let (trace, mark) = match (&self.fault_trace, self.violated()) {
            (Some(trace), _) => (trace, "✗"),
            (None, violated) => {
                (violated?.trace.as_ref()?, violation_mark(violated?.ends_outside_boundary))
            }
        };
        Some(format!("  shortened trace: {}\n{}", trace.extent(), render(trace, mark)))
    }

    /// Formats the overall verdict as one line, which ends the report.
    pub fn conclusion(&self) -> String {
        let walks = counted(self.walks as usize, "random walk");
        let (mark, why) = match (&self.fault, self.violated(), self.verdict) {
            (Some(fault), ..) => ("✗", fault.to_string()),
            (_, Some(property), _) => {
                ("✗", located(&property.info, property.ends_outside_boundary))
            }
            (.., WalkVerdict::Vacuous) => {
                ("!", "the walks took no step, or had no property to check".to_owned())
            }
            (.., WalkVerdict::Truncated) => ("!", format!("interrupted; no violation in {walks}")),
            _ => ("~", format!("no violation in {walks}; other runs may have one")),
        };
        format!("{mark} {}: {}: {why}", self.target, self.verdict)
    }
}

impl fmt::Display for WalkReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n{}", self.target, self.findings())?;
        let seeks_deadlocks = self.properties.iter().any(|it| it.info.name == NO_DEADLOCK);
        if self.verdict == WalkVerdict::Sampled && !seeks_deadlocks {
            writeln!(f, "{DEADLOCKS_NOT_SOUGHT}")?;
        }
        if let Some(trace) = self.counterexample() {
            writeln!(f, "\n{trace}")?;
        }
        f.write_str(&self.conclusion())
    }
}

impl WalkedProperty {
    fn new(
        rules: &Rules<'_>,
        (params, bug): (&Params, Option<&'static str>),
        tally: &Tally,
        index: usize,
    ) -> Self {
        let info = &rules.instance.properties[index];
        let mut property = Self {
            info: info.clone(),
            verdict: Finding::Undecided,
            examined: rules.wanted().any(|wanted| wanted == index),
            walks: 0,
            trace: None,
            file: None,
            ends_outside_boundary: false,
        };
        if rules.instance.prepared().classes.inapplicable.contains(&info.name) {
            return Self { verdict: Finding::Inapplicable, ..property };
        }
        let Some(Some((path, cycle))) = tally.paths.get(index) else { return property };
        let check = &rules.checks[index];
        property.walks = tally.hits[index];
        property.verdict = if check.is_claim() { Finding::Violated } else { Finding::Reached };
        if check.is_claim() || rules.options.examples {
            let path = Some(match cycle {
                None => shorten(rules, path.clone(), &|path| rules.decides(check, path)),
                Some(_) => path.clone(),
            });
            let found = PropertyOutcome::of(info.name, &check.expectation(), true);
            let found = PropertyOutcome { path, cycle: cycle.clone(), ..found };
            let report = rules.instance.judged(params, bug, &found, info);
            (property.trace, property.file) = (report.trace, report.file);
            property.ends_outside_boundary = report.ends_outside_boundary;
        }
        property
    }

    fn line(&self) -> String {
        let PropertyInfo { kind, name, source, .. } = &self.info;
        let (mark, result) = match self.verdict {
            Finding::Inapplicable => return inapplicable_line(&self.info),
            Finding::Violated => ("✗", "violated"),
            Finding::Reached => {
                ("✓", &*format!("reached in {}", counted(self.walks as usize, "walk")))
            }
            Finding::Undecided if !self.examined => (" ", "undecided: not examined by these walks"),
            Finding::Undecided if *kind != "sometimes" => (" ", "undecided: no walk violates it"),
            Finding::Undecided => ("!", "undecided: no walk reaches it"),
        };
        let source = if source.is_empty() { String::new() } else { format!(" · {source}") };
        let place =
            if self.ends_outside_boundary { format!(" · {OUTSIDE}") } else { String::new() };
        format!("  {mark} {kind:<9} {name} · {result}{source}{place}")
    }
}

/// Shortens the path to a panic. Keeps its last step, in which a step property may have panicked.
fn trace_to_panic(rules: &Rules<'_>, path: Trail) -> Trace {
    let end = |path: &Trail| {
        let before = state_at(path, path.steps.len().saturating_sub(1));
        fingerprint(&(before, path.steps.last()))
    };
    let wanted = end(&path);
    rules.instance.trace(&shorten(rules, path, &|path| end(path) == wanted), None)
}
