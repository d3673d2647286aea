//! A failed check, in one form for all kinds of checks.

mod rules;
mod text;

use bisim_proofs::checker::walk::WalkReport;
use bisim_proofs::evidence::{CheckReport, ConformReport};
use bisim_proofs::report::{Reason, Trace, brief, counted, fold, render};
use bisim_proofs::simulation::{Cause, Failed};
use bisim_proofs::targets::Explanation;
use bisim_proofs::theorems::TieReport;
use serde::{Deserialize, Serialize};

pub(super) use text::{MOST_LINES, Test};

use super::process::latest_panic;

/// A failed check.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Failure {
    /// What differed, in one sentence.
    what: String,
    /// The lines that explain it, and then those that say what was checked.
    details: Vec<String>,
    /// The parts of the check's reason that may name the model's actions: the step at fault, the
    /// values that differ, and its further lines.
    reported: [String; 3],
    /// The file and the function of each line that the failure points to.
    suspects: Vec<(String, String)>,
    /// The name of the property or the check that failed, if it has one.
    property: String,
    /// The step that diverged, if it is known.
    last_step: String,
    /// The lines above the first step of the trace.
    heading: String,
    /// The steps of the trace. The last one has the mark.
    steps: Vec<Step>,
    /// The check's own text and the raw trace, if they were reworded. Only the file has them.
    states: String,
    /// The variables of the environment that repeat the failure sooner than the user's.
    variables: Option<String>,
}

/// The lines of one step of a trace.
#[derive(Clone, Serialize, Deserialize)]
struct Step {
    whole: String,
    /// The action without the changes of the state.
    short: String,
}

/// The first line of the text says what differed, and the others explain it.
impl From<String> for Failure {
    fn from(text: String) -> Self {
        let why = Reason::Text(text);
        Self::new(&why, Explanation::of(&why))
    }
}

impl Failure {
    fn new(why: &Reason, Explanation { headline, details, suspects, .. }: Explanation) -> Self {
        let suspects = suspects.iter().filter_map(|it| Some((it.file.clone(), it.function()?)));
        let text = format!("{why:#}\n");
        let (first, rest) = text.split_once('\n').unwrap_or_default();
        let reported = match (why, why.cause()) {
            (_, Reason::Refused { actions, .. } | Reason::Differs { actions, .. }) => {
                [&actions.join(" "), first, rest]
            }
            (Reason::InScenario { action: Some(action), .. }, _) => {
                [first, "", &format!("{rest}{action}")]
            }
            _ => [first, "", rest],
        };
        let (suspects, reported) = (suspects.collect(), reported.map(str::to_owned));
        Self { what: headline, details, reported, suspects, ..Self::default() }
    }

    /// Describes the failure `why` of the named target, with the trace that leads to it.
    pub(crate) fn of_run(target: &str, why: &Reason, trace: Option<&Trace>) -> Self {
        let Some(trace) = trace else { return Self::new(why, Explanation::of(why)) };
        let mut explanation = Explanation::new(target, why, trace, "✗");
        let run = explanation.run.take();
        let mut failure = Self::new(why, explanation).with_trace(trace);
        if let Some(run) = run {
            let raw: String = failure.steps.iter().map(|step| step.whole.as_str()).collect();
            failure.states = format!("\n  raw{}{raw}", &failure.heading[1..]);
            let (files, steps) = split(&run);
            failure.heading = format!("  trace: {}\n{files}", trace.extent());
            let step = |whole: String| Step { short: without_changes(&whole), whole };
            failure.steps = steps.into_iter().map(step).collect();
        }
        if let Some(first) = why.to_string().lines().next().filter(|first| *first != failure.what) {
            failure.states += &format!("\n{}\n", fold(&format!("  raw reason: {first}"), 4));
        }
        failure
    }

    /// Describes the report on an implementation that does not hold.
    pub(super) fn of_code(report: &ConformReport) -> Self {
        let ConformReport { evidence, scope, verdict, notes, .. } = report;
        let undecided = format!("the check is {verdict}: {}", notes.join("; ")).into();
        let why = report.divergence.as_ref().unwrap_or(&undecided);
        // A model that refines another is reported under the other's name, but its file is not.
        let target = report.file.as_ref().map_or(report.target, |file| &file.target);
        let mut failure = Self::of_run(target, why, report.trace.as_ref());
        failure.details.splice(..0, Explanation::hint(report).map(str::to_owned));
        failure.details.push(format!("{evidence}: {scope}"));
        failure.property = report.file.iter().map(|file| file.property.as_str()).collect();
        failure
    }

    /// Describes the violation or the fault that a search of a model has found, if there is one.
    pub(crate) fn of_model(report: &CheckReport) -> Option<Self> {
        let (text, property, trace) = match report.fault() {
            Some(fault) => {
                let panic = latest_panic().unwrap_or_default();
                (format!("{fault}\n{panic}"), fault.kind.assumption(), &report.fault_trace)
            }
            None => {
                let property = report.violated()?;
                let (name, source) = (property.info.name, property.info.source);
                let source = if source.is_empty() { String::new() } else { format!(" ({source})") };
                (format!("the model violates \"{name}\"{source}"), name, &property.trace)
            }
        };
        let bounds = report.params.iter().map(|(name, value)| format!(" {name}={value}"));
        let mut failure = Self::of_run(report.target, &text.into(), trace.as_ref());
        failure.details.push(format!("explored:{}", bounds.collect::<String>()));
        Some(Self { property: property.to_owned(), ..failure })
    }

    /// Describes the violation or the fault that the random walks of a scope have found.
    pub(super) fn of_walks(report: &WalkReport, scope: &str) -> Self {
        let (text, property, trace) = match report.violated() {
            Some(found) => (
                format!("the model violates \"{}\"", found.info.name),
                found.info.name,
                &found.trace,
            ),
            None => (report.conclusion(), "", &report.fault_trace),
        };
        let mut failure = Self::of_run(report.target, &text.into(), trace.as_ref());
        failure.details.push(format!("walked: scope {scope}, seed {}", report.seed));
        Self { property: property.to_owned(), ..failure }
    }

    /// Describes a simulation that went wrong.
    pub(super) fn of_simulation(failed: &Failed) -> Self {
        let mut failure = Self::from(failed.why.clone());
        failure.details.extend_from_slice(&failed.last_states);
        failure.details.push(format!("simulated: seed {}, {}", failed.seed, failed.subject));
        let is_at_last_event = failed.cause == Cause::Violation;
        let last = failed.transcript.last().filter(|_| is_at_last_event);
        let last = last.map(|last| format!("{} {}", brief(&last.event), last.steps.join(" ")));
        failure.last_step = last.unwrap_or_default();
        let mark = if is_at_last_event { "✗" } else { "" };
        failure.with_list(failed.transcript.iter().map(ToString::to_string).collect(), mark)
    }

    /// Describes a specification that does not follow its model or its code.
    pub(super) fn of_tie(target: &str, report: &TieReport) -> Self {
        let Some(divergence) = &report.divergence else {
            return format!("the check is {}: {report}", report.verdict).into();
        };
        if let Some(trace) = &divergence.trace {
            return Self::of_run(target, &divergence.reason.clone().into(), Some(trace));
        }
        let mut failure = Self::from(divergence.reason.clone());
        failure
            .details
            .push("the proved specification must allow every step of this run".to_owned());
        failure.last_step = divergence.steps.last().cloned().unwrap_or_default();
        failure.with_list(divergence.steps.clone(), "✗")
    }

    /// Sets the variables of the environment that repeat the failure.
    pub(crate) fn with_variables(self, variables: String) -> Self {
        Self { variables: Some(variables), ..self }
    }

    /// Adds a trace that ends with the step that diverged.
    fn with_trace(mut self, trace: &Trace) -> Self {
        let last = trace.stem.iter().chain(&trace.cycle).last();
        self.last_step = last.map(|step| step.title()).unwrap_or_default();
        let mut actions = trace.clone();
        actions.stem.iter_mut().chain(&mut actions.cycle).for_each(|step| step.changed.clear());
        let [(lanes, whole), (_, short)] = [trace, &actions].map(|it| split(&render(it, "✗")));
        self.heading = format!("  trace: {}\n{lanes}", trace.extent());
        self.steps =
            whole.into_iter().zip(short).map(|(whole, short)| Step { whole, short }).collect();
        self
    }

    /// Adds a trace whose steps are lines without states. The last one gets `mark`.
    fn with_list(mut self, mut lines: Vec<String>, mark: &str) -> Self {
        let Some(last) = lines.last_mut() else { return self };
        *last = format!("{}  {mark}", last.trim_end());
        self.heading = format!("  trace: {}\n", counted(lines.len(), "step"));
        let step = |(number, line): (usize, String)| {
            let whole = fold(format!("{number:>4}  {line}").trim_end(), 10) + "\n";
            Step { short: whole.clone(), whole }
        };
        self.steps = (1..).zip(lines).map(step).collect();
        self
    }
}

/// Returns a step in words without the raw changes of a cluster, which follow its sentences.
fn without_changes(step: &str) -> String {
    let is_change =
        |line: &str| ["        sites", "        network"].iter().any(|it| line.starts_with(it));
    step.split_inclusive('\n').take_while(|line| !is_change(line)).collect()
}

/// Splits a printed trace into its heading, and the lines of its initial state and of each step.
fn split(trace: &str) -> (String, Vec<String>) {
    let (mut lanes, mut steps) = (String::new(), Vec::new());
    for line in trace.lines() {
        // A step begins with its number. All other lines are indented further.
        if !line.starts_with("      ") {
            steps.push(String::new());
        }
        // The mark may stand just beyond the width.
        let line = if line.chars().count() > 103 { &fold(line, 8) } else { line };
        steps.last_mut().unwrap_or(&mut lanes).extend([line, "\n"]);
    }
    (lanes, steps)
}
