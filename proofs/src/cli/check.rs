//! `bisim check`.

mod mutants;
mod plan;
mod quick;
mod situations;
mod walks;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use super::args::CheckArgs;
use super::baseline::{self, Baseline};
use super::exit::Exit;
use super::findings::{document, print};
use super::select::{self, Folders};
use super::{pages, write};
use crate::checker::{Cut, Engine, Hosts, Options, Verdict};
use crate::evidence::{CheckReport, Instance};
use crate::report::{Picture, count, line};
use plan::Plan;
pub(super) use quick::quick_scopes;
use situations::Situations;

/// Up to this many states Stateright's search counts them as well.
const SECOND_OPINION: u64 = 100_000;

/// The result of one search, or of one run of walks.
struct Checked {
    exit: Exit,
    verdict: String,
    document: Value,
    pictures: Vec<Picture>,
}

/// Checks the targets one after the other. The worst result is the command's.
pub(super) fn run(args: &CheckArgs, interrupt: &Arc<AtomicBool>) -> Result<Exit, String> {
    let chosen = select::select(&args.targets, Folders::WhereNoTarget)?;
    let plans = plan::all(args, &chosen, &options(args, interrupt))?;
    let hosts = match (&args.hosts, &plans[..]) {
        (None, _) => None,
        (Some(file), [plan]) => Some(meet(file, args, plan, interrupt)?),
        (Some(_), _) => return Err("several processes check one target at a time".to_owned()),
    };
    let mut exit = Exit::Holds;
    let (mut results, mut verdicts, mut pictures) = (Vec::new(), Vec::new(), Vec::new());
    for plan in &plans {
        let (expected, symmetry) = (known_states(plan), plan.reduced);
        let options =
            Options { expected, symmetry, hosts: hosts.clone(), ..options(args, interrupt) };
        if let Some(hosts) = hosts.iter().find(|hosts| !hosts.is_first()) {
            let share = count(plan.subject.model.prepared().assist(hosts, &options));
            println!("{share} states were the share of this process; process 0 has the verdict");
            return Ok(exit);
        }
        let mut checked = match &plan.walks {
            Some(walks) => walks::run(args, plan, walks),
            None => search(args, plan, &options)?,
        };
        checked.document["scope"] = json!(plan.subject.scope.map(|scope| scope.name));
        exit = exit.worst(checked.exit);
        verdicts.push((plan.name(), checked.verdict));
        pictures.extend(checked.pictures);
        results.push(checked.document);
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
    }
    if !args.json && plans.len() > 1 {
        let noun = if args.scope.is_empty() { "targets" } else { "scopes" };
        println!("{}", line(&summary(plans.len(), noun, &verdicts)));
    }
    let mut document = json!({ "schema": 2, "results": results });
    // A violation of the correct model would kill every mutant.
    if args.mutants && exit != Exit::Violated {
        let (end, mutants) = mutants::run(&plans, !args.json, interrupt);
        (exit, document["mutants"]) = (exit.worst(end), mutants);
    }
    if args.json {
        println!("{document}");
    }
    let title = verdicts.iter().map(|(name, verdict)| format!("{name}: {verdict}"));
    pages::save(args.html.as_deref(), &title.collect::<Vec<_>>().join(", "), &pictures)?;
    Ok(exit)
}

/// Searches, and prints the result unless it is wanted as JSON.
fn search(args: &CheckArgs, plan: &Plan<'_>, options: &Options) -> Result<Checked, String> {
    let (report, findings) = Findings::of_search(plan, options, args.bless)?;
    let mut pictures = Vec::new();
    if args.html.is_some() {
        pictures = pages::of_check(plan.subject.target, &report);
        pictures.extend(findings.situations.pictures(report.target));
    }
    if !args.json {
        print(&plan.subject, &report, &findings, args.verbose);
    }
    let document = document(&report, &findings);
    Ok(Checked { exit: findings.exit, verdict: report.verdict.to_string(), document, pictures })
}

/// Meets the other processes.
fn meet(
    file: &Path,
    args: &CheckArgs,
    Plan { subject, reduced, .. }: &Plan<'_>,
    interrupt: &AtomicBool,
) -> Result<Arc<Hosts>, String> {
    let addresses = Hosts::read(file)?;
    let workers = args.workers.map_or(Options::on_all_cores().workers, |workers| workers as usize);
    let params = subject.params.iter().map(|(name, value)| format!(" {name}={value}"));
    let bounds = [
        subject.slug().map(|bug| format!(" with the bug {bug}")),
        args.max_states.map(|most| format!(" up to {most} states")),
        args.max_depth.map(|most| format!(" up to depth {most}")),
        args.keep_going.then(|| " to the end".to_owned()),
        reduced.then(|| " with symmetry".to_owned()),
    ];
    let bounds = bounds.into_iter().flatten();
    let name = subject.target.name().to_owned();
    let what = [name].into_iter().chain(params).chain(bounds).collect::<String>();
    let process = args.process.unwrap_or_default();
    Hosts::meet(&addresses, process, &what, workers, interrupt).map(Arc::new)
}

/// The verdicts on several targets in one line. An interrupt leaves some without a verdict.
fn summary(all: usize, noun: &str, verdicts: &[(String, String)]) -> String {
    let number = |of: &str| verdicts.iter().filter(|(_, verdict)| verdict == of).count();
    let (hold, sampled) = (number("holds"), number("sampled"));
    let others = verdicts.iter().filter(|(_, verdict)| verdict != "holds");
    let mut others: Vec<_> = others.map(|(name, verdict)| format!("{name} {verdict}")).collect();
    if verdicts.len() < all {
        others.push(format!("{} not checked", all - verdicts.len()));
    }
    if hold == all {
        format!("✓ all {all} {noun} hold")
    } else if hold + sampled == all {
        format!("~ no violation in {all} {noun}: {hold} explored, {sampled} sampled")
    } else {
        format!("! {hold} of {all} {noun} hold; {}", others.join(", "))
    }
}

/// The number of states that the baseline has for these bounds.
fn known_states(plan: &Plan<'_>) -> Option<u64> {
    let baseline = Baseline::read(plan.subject.target.name()).ok().flatten()?;
    baseline.named(plan.baseline?).map(|known| known.distinct)
}

fn options(args: &CheckArgs, interrupt: &Arc<AtomicBool>) -> Options {
    let usual = usual_options(interrupt);
    Options {
        engine: args.engine.into(),
        workers: args.workers.map_or(usual.workers, |workers| workers as usize),
        max_states: args.max_states,
        max_depth: args.max_depth,
        keep_going: args.keep_going,
        temporal: !args.safety,
        examples: args.json || args.html.is_some(),
        ..usual
    }
}

/// All cores, and progress for a user who can see it.
pub(super) fn usual_options(interrupt: &Arc<AtomicBool>) -> Options {
    Options { interrupt: Arc::clone(interrupt), ..Options::on_all_cores() }
}

/// The comparisons of a report with other counts, and its trace file.
pub(super) struct Findings {
    pub(super) exit: Exit,
    /// The count of Stateright's search, if it ran.
    pub(super) stateright: Option<u64>,
    /// The result of the comparison with the baseline, if there is one for these bounds.
    pub(super) baseline: Option<String>,
    /// The file with the trace of the violated property.
    pub(super) file: Option<PathBuf>,
    /// True if there is a seeded bug and it shows.
    pub(super) shows: Option<bool>,
    pub(super) situations: Situations,
}

impl Findings {
    /// Searches, and compares the report.
    fn of_search(
        plan: &Plan<'_>,
        options: &Options,
        bless: bool,
    ) -> Result<(CheckReport, Self), String> {
        let (subject, interrupt) = (&plan.subject, &options.interrupt);
        let mut report = subject.model.run(&subject.params, subject.slug(), options);
        let situations = Situations::of_search(plan, &mut report);
        let shows = subject.bug.map(|(_, mutated, _)| mutated.shows_in(&report));
        // The check was to find a bug or a situation, and has not.
        let misses = shows == Some(false) || situations.missed().is_some();
        if shows == Some(true) {
            // A state that is not reached any more is what the bug breaks.
            report.verdict = Verdict::Violated;
        } else if misses && report.holds_within_boundary() {
            report.verdict = Verdict::Vacuous;
        }
        let mut exit = Exit::from(report.verdict);
        // The signal may have gone to another process of the search.
        if report.outcome.cut == Some(Cut::Interrupt) {
            interrupt.store(true, Ordering::Relaxed);
        }
        // Stateright's search explores all states.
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
        let file = report.violated().and_then(|property| property.file.as_ref()).and_then(write);
        Ok((report, Self { exit, stateright, baseline: compared, file, shows, situations }))
    }
}

/// Counts the states with Stateright's search as well, if that takes no time.
pub(super) fn second_opinion(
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
