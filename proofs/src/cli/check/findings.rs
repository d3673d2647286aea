//! The result of one search of `bisim check`: its comparisons, and its output as text and as JSON.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use super::harm::Harm;
use super::plan::Plan;
use super::situations::Situations;
use super::{brief, witnesses};
use crate::checker::{Cut, Engine, Options, PropertyVerdict, Verdict};
use crate::cli::args::CheckArgs;
use crate::cli::baseline::{self, Baseline};
use crate::cli::exit::Exit;
use crate::cli::list::is_proved;
use crate::cli::select::Subject;
use crate::cli::{lesson, marks, shown, write};
use crate::evidence::{CheckReport, Instance};
use crate::report::count;

/// The largest state count that is cross-checked with Stateright's own search.
const SECOND_OPINION: u64 = 100_000;

/// The results that accompany a search's report: its exit code, cross-checks and trace files.
pub(super) struct Findings {
    pub(super) exit: Exit,
    /// The number of distinct states that Stateright's search found, if it ran.
    stateright: Option<u64>,
    /// The result of the comparison with the baseline, if there is one for these bounds.
    pub(super) baseline: Option<String>,
    /// The name of each violated property whose trace was saved, with the file.
    files: Vec<(&'static str, PathBuf)>,
    /// Whether the search exposed the seeded bug, or `None` if no bug is seeded.
    shows: Option<bool>,
    pub(super) situations: Situations,
}

impl Findings {
    /// Runs the search, and compares its report with Stateright's count and with the baseline.
    pub(super) fn of_search(
        plan: &Plan<'_>,
        options: &Options,
        bless: bool,
    ) -> Result<(CheckReport, Self), String> {
        let (subject, interrupt) = (&plan.subject, &options.interrupt);
        let mut report = subject.model.run(&subject.params, subject.slug(), options);
        let situations = Situations::of_search(plan, &mut report);
        let shows = subject.bug.map(|(_, mutated, _)| mutated.shows_in(&report));
        // A search that misses its seeded bug or a required rare state is vacuous.
        let misses = shows == Some(false) || situations.missed().is_some();
        if shows == Some(true) {
            // A bug that only makes a required state unreachable also counts as a violation.
            report.verdict = Verdict::Violated;
        } else if misses && report.holds_within_boundary() {
            report.verdict = Verdict::Vacuous;
        }
        let mut exit = Exit::from(report.verdict);
        // In a distributed search, another process may have got the signal. Stop this one too.
        if report.outcome.cut == Some(Cut::Interrupt) {
            interrupt.store(true, Ordering::Relaxed);
        }
        // Stateright counts without symmetry reduction, so it cannot confirm a reduced search.
        let other = || second_opinion(&subject.model, &report, interrupt);
        let stateright = (!options.symmetry).then(other).flatten();
        if stateright.is_some_and(|distinct| distinct != report.outcome.distinct) {
            exit = exit.worst(Exit::Internal);
        }
        let mut compared = None;
        if let Some(name) = plan.baseline.filter(|_| report.outcome.cut.is_none()) {
            let (text, end) = compare(bless, name, &report)?;
            compared = text;
            exit = exit.worst(end);
        }
        let (baseline, files) = (compared, save_traces(&report));
        Ok((report, Self { exit, stateright, baseline, files, shows, situations }))
    }

    /// Adds to `report` the violation that the follow-up search `harm` found at the same bounds.
    pub(super) fn include(&mut self, report: &mut CheckReport, harm: &Harm<'_>) {
        let name = harm.property().info.name;
        if let Some(known) = report.properties.iter_mut().find(|it| it.info.name == name)
            && known.verdict != PropertyVerdict::Violated
            && harm.report.params == report.params
        {
            known.clone_from(harm.property());
            self.files.extend(harm.file.clone().map(|path| (name, path)));
        }
    }

    /// Returns the file with the counterexample of a property.
    fn file(&self, property: &str) -> Option<&PathBuf> {
        self.files.iter().find(|(name, _)| *name == property).map(|(_, path)| path)
    }
}

/// Saves the counterexamples that the report prints: all, unless the first has ended the search.
fn save_traces(report: &CheckReport) -> Vec<(&'static str, PathBuf)> {
    let violated: Vec<_> = match report.outcome.cut {
        Some(Cut::Violation) => report.violated().into_iter().collect(),
        _ => {
            report.properties.iter().filter(|it| it.verdict == PropertyVerdict::Violated).collect()
        }
    };
    violated.iter().filter_map(|it| Some((it.info.name, write(it.file.as_ref()?)?))).collect()
}

/// Returns Stateright's count of the states, if the search was small, complete and without a bug.
pub(in crate::cli) fn second_opinion(
    model: &Instance,
    report: &CheckReport,
    interrupt: &Arc<AtomicBool>,
) -> Option<u64> {
    let small = report.outcome.engine == Engine::Bisim
        && report.bug.is_none()
        && report.outcome.cut.is_none()
        && report.outcome.distinct <= SECOND_OPINION;
    let options = Options {
        engine: Engine::StaterightBfs,
        temporal: false,
        interrupt: Arc::clone(interrupt),
        ..Options::default()
    };
    let other = small.then(|| model.check(&options))?;
    other.cut.is_none().then_some(other.distinct)
}

fn compare(
    bless: bool,
    name: &str,
    report: &CheckReport,
) -> Result<(Option<String>, Exit), String> {
    let mut baseline = Baseline::read(report.target)?.unwrap_or_default();
    if bless {
        baseline.bless(name, report)?;
    }
    let Some(known) = baseline.named(name) else { return Ok((None, Exit::Holds)) };
    Ok(match baseline::difference(known, report) {
        None => (Some(format!("= baseline ({})", known.source)), Exit::Holds),
        Some(difference) => (Some(difference), Exit::BaselineChanged),
    })
}

/// Prints the report of a search, without its last line.
pub(super) fn print(
    plan: &Plan<'_>,
    report: &CheckReport,
    findings: &Findings,
    harm: Option<&Harm<'_>>,
    args: &CheckArgs,
) {
    let subject = &plan.subject;
    plan.print_heading(args, || harm.iter().for_each(|harm| harm.print(subject, args)));
    if args.stats {
        marks::print(&report.findings());
    } else {
        let has_lesson = harm.is_some() && !args.keep_going;
        brief::print(&report.property_lines(), &document(report, findings), has_lesson);
    }
    findings.situations.print(plan, report.violated().is_some(), args.stats);
    let stateright = findings.stateright.map(|distinct| match distinct {
        same if same == report.outcome.distinct => "= stateright".to_owned(),
        other => format!("✗ Stateright's search finds {} states instead", count(other)),
    });
    let compared: Vec<_> = stateright.into_iter().chain(findings.baseline.clone()).collect();
    if !compared.is_empty() {
        marks::print(&format!("  {}", compared.join(" · ")));
    }
    if args.witnesses {
        let properties = report.properties.iter().map(|it| (&it.info, &it.trace));
        witnesses::print(report.target, properties, args.verbose);
    }
    // `harm` has printed its counterexample above. Only `--keep-going` has more traces to print.
    if harm.is_some() && report.violated().is_some() && !args.keep_going {
        return;
    }
    let mut printed = report.clone();
    for property in &mut printed.properties {
        let is_printed = harm.map(Harm::property).is_some_and(|above| {
            above.info.name == property.info.name && above.trace == property.trace
        });
        let trace = property.trace.take().filter(|_| !is_printed);
        property.trace = trace.map(|trace| shown(report.target, &trace, args.verbose));
    }
    let violated = report.violated().filter(|_| harm.is_none() && report.fault().is_none());
    let ending = violated.and_then(|it| {
        Some(lesson::harm(report.target, &report.params, it.info.name, it.trace.as_ref()?))
    });
    let traces = traces(subject, &printed, findings, &lesson::formatted(ending.as_slice()));
    if !traces.is_empty() {
        marks::print(&format!("\n{}", traces.join("\n")));
    }
}

/// Returns the verdict of a search, with advice on how to check more.
pub(super) fn last_line(plan: &Plan<'_>, report: &CheckReport, findings: &Findings) -> String {
    let mut conclusion = conclusion(report, findings);
    if report.verdict != Verdict::Violated && report.bug.is_none() {
        conclusion += &findings.situations.advice(plan);
    }
    if report.verdict == Verdict::Truncated && report.bug.is_none() && !report.outcome.complete() {
        conclusion += &ways_to_finish(plan, report.outcome.engine);
    }
    conclusion
}

/// Returns clauses for the last line of a truncated search, with the commands that reach further.
fn ways_to_finish(plan: &Plan<'_>, engine: Engine) -> String {
    let (target, mut advice) = (plan.subject.target.name(), String::new());
    let has_symmetry = plan.subject.model.prepared().knows_equal_processes();
    if has_symmetry && !plan.reduced && engine == Engine::Bisim {
        advice += "; to search fewer states, run it with --safety --symmetry";
    }
    if is_proved(plan.subject.target) {
        advice += &format!("; for safety at any size, run bisim prove {target}");
    }
    advice
}

/// Formats the infinite runs that the model must exhibit, the counterexamples, and their `ending`.
fn traces(
    subject: &Subject<'_>,
    report: &CheckReport,
    findings: &Findings,
    ending: &str,
) -> Vec<String> {
    let counterexample = report.counterexample().map(|mut text| {
        text += ending;
        for (name, path) in &findings.files {
            if findings.files.len() > 1 {
                text += &format!("  for \"{name}\":\n");
            }
            text += &format!("  replay   bisim replay {}\n", path.display());
        }
        text + &format!("  explore  bisim explore {}\n", subject.words())
    });
    report.endless().into_iter().chain(counterexample).collect()
}

fn conclusion(report: &CheckReport, findings: &Findings) -> String {
    if report.verdict == Verdict::Vacuous && findings.shows == Some(false) {
        let (target, slug) = (report.target, report.bug.unwrap_or_default());
        return format!(
            "! {target}: vacuous: the bug {slug} causes no violation within these bounds; to see \
             one, run bisim check {target} --bug {slug}"
        );
    }
    let actions = report.outcome.actions.iter().filter(|action| action.taken == 0);
    let goals = report.properties.iter().filter(|it| it.verdict == PropertyVerdict::Unreached);
    let goals = goals.map(|goal| goal.info.name).chain(findings.situations.missed());
    let missed = actions.map(|action| action.name.to_owned());
    let missed: Vec<_> = missed.chain(goals.map(|name| format!("\"{name}\""))).collect();
    if report.verdict == Verdict::Vacuous && report.fault().is_none() && !missed.is_empty() {
        let (target, missed) = (report.target, missed.join(", "));
        return format!(
            "! {target}: vacuous: no run within these bounds reaches {missed}; try larger bounds"
        );
    }
    if report.timed_out() && report.verdict == Verdict::Truncated && report.fault().is_none() {
        let target = report.target;
        return format!("! {target}: truncated at --seconds: no violation in the states so far");
    }
    report.conclusion()
}

pub(super) fn document(report: &CheckReport, findings: &Findings) -> Value {
    let outcome = &report.outcome;
    let properties = report.properties.iter().map(|property| {
        json!({
            "name": property.info.name,
            "kind": property.info.kind,
            "fairness": property.info.fairness,
            "source": property.info.source,
            "verdict": property.verdict,
            "applies": property.verdict != PropertyVerdict::Inapplicable,
            "ends_outside_boundary": property.ends_outside_boundary,
            "cause_never_occurred": property.cause_never_occurred,
            "steps": property.trace.as_ref().map(|trace| trace.len()),
            "trace": property.trace,
            "file": findings.file(property.info.name),
        })
    });
    let params: serde_json::Map<_, _> =
        report.params.iter().map(|(name, value)| (name.to_owned(), json!(value))).collect();
    json!({
        "target": report.target,
        "params": params,
        "bug": report.bug,
        "bug_shows": findings.shows,
        "distinct": outcome.distinct,
        "generated": outcome.generated,
        "depth": outcome.depth,
        "verdict": report.verdict,
        "complete": outcome.cut.is_none(),
        "cut": outcome.cut,
        "timed_out": report.timed_out(),
        "fault": report.fault(),
        "fault_trace": report.fault_trace,
        "properties": properties.collect::<Vec<_>>(),
        "situations": findings.situations,
        "actions": outcome.actions,
        "actions_leaving_boundary": report.actions_leaving_boundary(),
        "graph": outcome.graph.map(|graph| json!({
            "edges": graph.edges,
            "left_boundary": graph.left_boundary,
            "seconds": graph.elapsed.as_secs_f64(),
        })),
        "engine": outcome.engine,
        "workers": outcome.workers,
        "seconds": outcome.elapsed.as_secs_f64(),
        "peak_bytes": outcome.peak_bytes,
        "omission_probability": outcome.omission_probability,
        "hash_audit": report.partial_audit().map_or(json!("complete"), |audit| json!(audit)),
        "stateright": findings.stateright,
        "baseline": findings.baseline,
        "file": report.violated().and_then(|property| findings.file(property.info.name)),
    })
}
