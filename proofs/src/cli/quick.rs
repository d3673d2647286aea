//! `bisim` without arguments: everything once, quickly.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use bisim_models::common::{Params, Preset};

use super::check::{quick_scopes, second_opinion};
use super::conform::{figures, mark};
use super::exit::Exit;
use super::overview::{self, Entry};
use super::side_by_side::side_by_side;
use super::simulate::NODES;
use super::{Baseline, baseline, bugs, select};
use crate::checker::Options;
use crate::evidence::{
    BugOptions, CheckReport, ConformOptions, ConformReport, Conformance, Evidence, Simulate, Target,
};
use crate::report::count;
use crate::simulation::{Failed, SECOND, Simulation};
use crate::targets::{DefaultChecks, targets};

/// The seed of the sampled cases.
const SEED: u64 = 0;
/// The number of sampled cases.
const CASES: u32 = 200;
/// The seeds that are simulated.
const SEEDS: u64 = 25;
/// The start of a line of details that is printed even if its check holds.
const CAVEAT: &str = "! ";
/// The bug that is shown.
const SHOWN: &str = "lock/late-sleeper";

/// Checks every model at its default bounds and every implementation at a small size, and shows
/// one bug with its trace.
pub(super) fn run(verbose: bool, interrupt: &Arc<AtomicBool>) -> Exit {
    let started = Instant::now();
    let mut exit = everything(verbose, interrupt);
    if interrupt.load(Ordering::Relaxed) {
        exit = Exit::Interrupted;
    }
    println!("\n{} · {:.1} s", last_line(exit), started.elapsed().as_secs_f64());
    println!(
        "next: bisim --verbose · bisim list · bisim check paxos · bisim conform mutex · bisim bugs"
    );
    exit
}

/// A check that the run makes.
#[derive(Clone, Copy)]
enum Check {
    Model(&'static Target),
    System(&'static str, &'static dyn Conformance),
    Simulation(&'static str, Simulate),
}

impl Check {
    /// The checks of a target.
    fn of(target: &'static Target) -> impl Iterator<Item = Self> {
        let systems = target.systems.iter().map(|system| Self::System(target.name(), &**system));
        let simulation = target.simulation.map(|run| Self::Simulation(target.name(), run));
        [Self::Model(target)].into_iter().chain(systems).chain(simulation)
    }

    /// The title of its section under `--verbose`.
    fn section(self) -> &'static str {
        match self {
            Self::Model(_) => "each model is checked in every state within its bounds:",
            Self::System(..) => "\neach implementation is compared with its model, step by step:",
            Self::Simulation(..) => {
                "\nclusters are simulated in virtual time, with faults and clients:"
            }
        }
    }

    fn run(self, interrupt: &Arc<AtomicBool>) -> Vec<Entry> {
        match self {
            Self::Model(target) => {
                let presets = DefaultChecks::of(target).presets.iter();
                let searches = presets.map(|&preset| check(target, preset, interrupt));
                searches.chain(quick_scopes(target, interrupt)).collect()
            }
            Self::System(name, system) => conform(name, system, interrupt),
            Self::Simulation(name, run) => vec![simulate(name, run, interrupt)],
        }
    }
}

/// All checks: by section if `verbose`, and else by family.
fn groups(targets: &'static [Target], verbose: bool) -> Vec<(&'static str, Vec<Check>)> {
    let mut groups: Vec<(_, Vec<_>)> = Vec::new();
    for target in targets {
        for check in Check::of(target) {
            let name = if verbose { check.section() } else { target.folder };
            match groups.iter_mut().find(|(known, _)| *known == name) {
                Some((_, checks)) => checks.push(check),
                None => groups.push((name, vec![check])),
            }
        }
    }
    groups
}

/// Runs all checks, and prints each section or row as soon as it is known.
fn run_checks(
    targets: &'static [Target],
    verbose: bool,
    interrupt: &Arc<AtomicBool>,
) -> Vec<Entry> {
    let groups = groups(targets, verbose);
    let checks = groups.iter().flat_map(|(_, checks)| checks).copied().collect();
    let shared = Arc::clone(interrupt);
    let mut checked = side_by_side(checks, move |check: Check| check.run(&shared), interrupt);
    let mut all = Vec::new();
    for (name, checks) in &groups {
        let entries = checked.by_ref().take(checks.len()).flatten();
        let start = all.len();
        if verbose {
            println!("{name}");
            all.extend(entries.inspect(print));
        } else {
            all.extend(entries);
        }
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
        if !verbose {
            let models = targets.iter().filter(|target| target.folder == *name).count();
            println!("{}", overview::row(name, models, &all[start..]));
        }
    }
    all
}

fn print(entry: &Entry) {
    entry.lines.iter().for_each(|line| println!("{line}"));
}

/// The worst result of all checks, or of those before an interrupt.
fn everything(verbose: bool, interrupt: &Arc<AtomicBool>) -> Exit {
    // Other threads refer to the targets until the process ends.
    let targets: &'static [Target] = targets().leak();
    if !verbose {
        println!("{}", overview::header());
    }
    let entries = run_checks(targets, verbose, interrupt);
    let exit = overview::worst(&entries);
    if !verbose {
        println!("\n{}\n\n{}", overview::LEGEND, overview::CONSENSUS_BOUNDS);
        for entry in entries.iter().filter(|entry| entry.exit != Exit::Holds) {
            println!();
            print(entry);
        }
    }
    if interrupt.load(Ordering::Relaxed) {
        return exit;
    }
    let models = entries.iter().filter(|entry| entry.evidence == Evidence::Explored);
    if overview::worst(models) == Exit::Holds {
        println!("\n✓ all {} models match their baselines in states and depth", targets.len());
    }
    if !verbose {
        let held = entries.iter().filter(|entry| entry.exit == Exit::Holds);
        let caveats = held.flat_map(|entry| &entry.lines).filter(|line| line.starts_with(CAVEAT));
        caveats.for_each(|line| println!("{line}"));
    }
    let exit = exit.worst(super::prove::quick_ties(verbose, interrupt));
    println!("\nan example of a known bug, injected and then found:");
    let options = BugOptions { preset: Preset::Quick, interrupt: Arc::clone(interrupt) };
    let shown = targets.iter().flat_map(|target| &target.bugs).find(|bug| bug.slug == SHOWN);
    exit.worst(shown.and_then(|bug| bugs::show(bug, &options)).unwrap_or(Exit::Violated))
}

fn check(target: &Target, preset: Preset, interrupt: &Arc<AtomicBool>) -> Entry {
    let params = Params::preset(target.model.parameters, preset);
    let options = Options { interrupt: Arc::clone(interrupt), ..Options::default() };
    let model = target.model.at(&params).expect("every preset makes a model");
    let report = model.run(&params, None, &options);
    let opinion = match second_opinion(&model, &report, interrupt) {
        Some(distinct) if distinct == report.outcome.distinct => "= stateright".to_owned(),
        Some(distinct) => format!("✗ Stateright's search finds {} states", count(distinct)),
        None => "not compared with Stateright".to_owned(),
    };
    let mut lines = vec![format!(
        "  {} {:<18} {:<9} {:>8} states · depth {:>2} · {opinion} · {}",
        mark(report.verdict),
        target.name(),
        report.verdict.to_string(),
        count(report.outcome.distinct),
        report.outcome.depth,
        select::bounds(target, &params)
    )];
    let mut end = if report.holds_within_boundary() { Exit::Holds } else { report.verdict.into() };
    let undecided = report.properties.iter().filter(|property| report.is_undecided(property));
    lines.extend(undecided.filter(|_| end == Exit::Holds).map(|property| {
        let (model, name) = (target.name(), property.info.name);
        format!("{CAVEAT}{model}: \"{name}\" is undecided, because some runs leave the bounds")
    }));
    if opinion.starts_with('✗') {
        end = end.worst(Exit::Internal);
    }
    if let Some(changed) =
        against_baseline(preset, &report).filter(|_| report.outcome.cut.is_none())
    {
        lines.push(format!("      ✗ {changed}"));
        end = end.worst(Exit::BaselineChanged);
    }
    let (model, amount) = (target.name(), report.outcome.distinct);
    Entry { model, evidence: Evidence::Explored, amount, excused: 0, exit: end, lines }
}

/// The difference from the baseline. A missing baseline is a difference too.
fn against_baseline(preset: Preset, report: &CheckReport) -> Option<String> {
    let name = report.target;
    match Baseline::read(name).map(Option::unwrap_or_default) {
        Ok(baseline) if baseline.known(preset).is_none() => Some(format!(
            "no baseline (expected result) is recorded: run `bisim check {name} --preset {} \
             --bless`",
            preset.name()
        )),
        _ => baseline::change(preset, report),
    }
}

fn conform(
    model: &'static str,
    system: &dyn Conformance,
    interrupt: &Arc<AtomicBool>,
) -> Vec<Entry> {
    let options = ConformOptions {
        exhaustive: false,
        weaken: false,
        seed: SEED,
        cases: CASES,
        quick: true,
        interrupt: Arc::clone(interrupt),
    };
    let entry = |report: ConformReport| {
        let (mark, target, evidence) = (mark(report.verdict), report.target, report.evidence);
        let mut lines = vec![
            format!("  {mark} {target} · {evidence} · {}", report.scope),
            format!("      {}", figures(&report)),
        ];
        let exit = Exit::from(report.verdict);
        let notes = report.notes.iter().filter(|_| exit == Exit::Vacuous);
        lines.extend(notes.chain(&report.divergence).map(|why| format!("      {why}")));
        Entry::of_report(model, &report, lines)
    };
    system.conform(&options).into_iter().map(entry).collect()
}

fn simulate(name: &'static str, run: Simulate, interrupt: &AtomicBool) -> Entry {
    let summary = run(&Simulation::of(SEED, SEEDS, NODES), interrupt);
    let (evidence, amount) = (Evidence::Simulated, summary.runs);
    let entry = |lines, exit| Entry { model: name, evidence, amount, excused: 0, exit, lines };
    if let Some(Failed { seed, why, .. }) = &summary.failed {
        let failed = format!("  ✗ {name} · simulated · seed {seed}: {why}");
        let again = format!("      again: bisim simulate {name} --nodes {NODES} --seed {seed}");
        return entry(vec![failed, again], Exit::Violated);
    }
    if summary.interrupted {
        return entry(Vec::new(), Exit::Interrupted);
    }
    let counted = |name| count(summary.counts.get(name).copied().unwrap_or_default());
    let last = SEED + SEEDS - 1;
    let scope = format!("  ✓ {name} · simulated · {NODES} nodes, seeds {SEED}..{last}");
    let figures = format!(
        "      {} s of virtual time · {} crashes · {} partitions · {} operations acknowledged",
        count(summary.virtual_time / SECOND),
        counted("crashes"),
        counted("partitions"),
        counted("operations acknowledged"),
    );
    entry(vec![scope, figures], Exit::Holds)
}

fn last_line(exit: Exit) -> &'static str {
    match exit {
        Exit::Holds => {
            "✓ no violation within the bounds that --verbose lists; the injected bug was found"
        }
        Exit::Violated => "✗ a check failed; the lines marked ✗ above say which",
        Exit::Interrupted => "! interrupted: the results above are incomplete",
        Exit::Vacuous => "! a check above is vacuous: an expected action or state never occurred",
        Exit::Truncated => "! a check above is truncated: it stopped before it had a verdict",
        Exit::BaselineChanged => "! a model above differs from its baseline, the expected counts",
        _ => "! internal error in a check above; please report it with this output",
    }
}
