//! `bisim check`.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim_models::common::Preset;
use serde_json::json;

use super::args::CheckArgs;
use super::baseline::{self, Baseline};
use super::exit::Exit;
use super::findings::{document, print};
use super::select::{self, Folders, Subject};
use super::{pages, write};
use crate::checker::{Cut, Engine, Hosts, Options, Verdict};
use crate::evidence::{CheckReport, Instance};
use crate::report::{count, line};

/// Up to this many states Stateright's search counts them as well.
const SECOND_OPINION: u64 = 100_000;

/// Checks the targets one after the other. The worst result is the command's.
pub(super) fn run(args: &CheckArgs, interrupt: &Arc<AtomicBool>) -> Result<Exit, String> {
    let chosen = select::select(&args.targets, Folders::WhereNoTarget)?;
    let presets = (args.preset.map(Preset::from), Preset::Standard);
    let subject = |target| Subject::new(target, presets, &args.set, args.bug.as_deref());
    let subjects = chosen.iter().map(subject).collect::<Result<Vec<_>, _>>()?;
    let unequal = |subject: &&Subject<'_>| !subject.model.prepared().knows_equal_processes();
    if let Some(subject) = subjects.iter().find(unequal).filter(|_| args.symmetry) {
        let name = subject.target.name();
        return Err(format!("the model {name} declares no symmetry: leave out --symmetry"));
    }
    let hosts = match (&args.hosts, &subjects[..]) {
        (None, _) => None,
        (Some(file), [subject]) => Some(meet(file, args, subject, interrupt)?),
        (Some(_), _) => return Err("several processes check one target at a time".to_owned()),
    };
    let mut exit = Exit::Holds;
    let (mut results, mut verdicts, mut pictures) = (Vec::new(), Vec::new(), Vec::new());
    for subject in subjects {
        let model = &subject.model;
        let expected = known_states(args, &subject);
        let options = Options { expected, hosts: hosts.clone(), ..options(args, interrupt) };
        if let Some(hosts) = hosts.iter().find(|hosts| !hosts.is_first()) {
            let share = count(model.prepared().assist(hosts, &options));
            println!("{share} states were the share of this process; process 0 has the verdict");
            return Ok(exit);
        }
        let checked = model.check(&options);
        let mut report = model.report(&subject.params, subject.slug(), checked);
        let shows = subject.bug.map(|(_, mutated, _)| mutated.shows_in(&report));
        report.verdict = match (shows, report.verdict) {
            // A state that is not reached any more is what the bug breaks.
            (Some(true), _) => Verdict::Violated,
            // The check was to find the bug, and has found nothing.
            (Some(false), Verdict::Holds) => Verdict::Vacuous,
            (_, verdict) => verdict,
        };
        let findings = Findings::new(args, &subject, &report, shows, interrupt)?;
        exit = exit.worst(findings.exit);
        verdicts.push((report.target, report.verdict));
        if args.html.is_some() {
            pictures.extend(pages::of_check(subject.target, &report));
        }
        if args.json {
            results.push(document(&report, &findings));
        } else {
            print(&subject, &report, &findings);
        }
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
    }
    if args.json {
        println!("{}", json!({ "schema": 2, "results": results }));
    } else if chosen.len() > 1 {
        println!("{}", line(&summary(chosen.len(), &verdicts)));
    }
    let title = verdicts.iter().map(|(name, verdict)| format!("{name}: {verdict}"));
    pages::save(args.html.as_deref(), &title.collect::<Vec<_>>().join(", "), &pictures)?;
    Ok(exit)
}

/// Meets the other processes.
fn meet(
    file: &Path,
    args: &CheckArgs,
    subject: &Subject<'_>,
    interrupt: &AtomicBool,
) -> Result<Arc<Hosts>, String> {
    let text = std::fs::read_to_string(file).map_err(|why| format!("{}: {why}", file.display()))?;
    let addresses = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let addresses: Vec<_> = addresses.map(str::to_owned).collect();
    let workers = args.workers.map_or(Options::on_all_cores().workers, |workers| workers as usize);
    let params = subject.params.iter().map(|(name, value)| format!(" {name}={value}"));
    let bounds = [
        subject.slug().map(|bug| format!(" with the bug {bug}")),
        args.max_states.map(|most| format!(" up to {most} states")),
        args.max_depth.map(|most| format!(" up to depth {most}")),
        args.keep_going.then(|| " to the end".to_owned()),
        args.symmetry.then(|| " with symmetry".to_owned()),
    ];
    let bounds = bounds.into_iter().flatten();
    let name = subject.target.name().to_owned();
    let what = [name].into_iter().chain(params).chain(bounds).collect::<String>();
    let process = args.process.unwrap_or_default();
    Hosts::meet(&addresses, process, &what, workers, interrupt).map(Arc::new)
}

/// The verdicts on several targets in one line. An interrupt leaves some without a verdict.
fn summary(all: usize, verdicts: &[(&str, Verdict)]) -> String {
    let others = verdicts.iter().filter(|(_, verdict)| *verdict != Verdict::Holds);
    let mut others: Vec<_> = others.map(|(name, verdict)| format!("{name} {verdict}")).collect();
    let hold = verdicts.len() - others.len();
    if verdicts.len() < all {
        others.push(format!("{} not checked", all - verdicts.len()));
    }
    match others.is_empty() {
        true => format!("✓ all {all} targets hold"),
        false => format!("! {hold} of {all} targets hold; {}", others.join(", ")),
    }
}

/// Returns whether these are the bounds of a preset, without a bug.
fn has_baseline(args: &CheckArgs) -> bool {
    args.set.is_empty() && args.bug.is_none() && !args.symmetry
}

/// The number of states that the baseline has for these bounds.
fn known_states(args: &CheckArgs, subject: &Subject<'_>) -> Option<u64> {
    if !has_baseline(args) {
        return None;
    }
    let baseline = Baseline::read(subject.target.name()).ok().flatten()?;
    baseline.known(subject.preset).map(|known| known.distinct)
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
        symmetry: args.symmetry,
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
}

impl Findings {
    fn new(
        args: &CheckArgs,
        subject: &Subject<'_>,
        report: &CheckReport,
        shows: Option<bool>,
        interrupt: &Arc<AtomicBool>,
    ) -> Result<Self, String> {
        let mut exit = Exit::from(report.verdict);
        // The signal may have gone to another process of the search.
        if report.outcome.cut == Some(Cut::Interrupt) {
            interrupt.store(true, Ordering::Relaxed);
        }
        // Stateright's search explores all states.
        let other = || second_opinion(&subject.model, report, interrupt);
        let stateright = (!args.symmetry).then(other).flatten();
        if stateright.is_some_and(|distinct| distinct != report.outcome.distinct) {
            exit = exit.worst(Exit::Internal);
        }
        let mut compared = None;
        if has_baseline(args) && report.outcome.cut.is_none() {
            let (text, end) = compare(args.bless, subject.preset, report)?;
            compared = text;
            exit = exit.worst(end);
        }
        let file = report.violated().and_then(|property| property.file.as_ref()).and_then(write);
        Ok(Self { exit, stateright, baseline: compared, file, shows })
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
    preset: Preset,
    report: &CheckReport,
) -> Result<(Option<String>, Exit), String> {
    let mut baseline = Baseline::read(report.target)?.unwrap_or_default();
    if bless {
        baseline.bless(preset, report)?;
    }
    let Some(known) = baseline.known(preset) else { return Ok((None, Exit::Holds)) };
    Ok(match baseline::difference(known, report) {
        None => (Some(format!("= baseline ({})", known.source)), Exit::Holds),
        Some(difference) => (Some(difference), Exit::BaselineChanged),
    })
}
