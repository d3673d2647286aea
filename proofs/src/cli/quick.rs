//! `bisim` without arguments, which checks every target at small bounds.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use bisim_models::common::{Params, Preset};
use bisim_models::scope::Scope;

use super::check::{quick_scope, second_opinion};
use super::conform::{figures, mark};
use super::exit::Exit;
use super::layout::Layout;
use super::overview::{self, Entry, Kind};
use super::screen::{self, CAVEAT};
use super::side_by_side::side_by_side;
use super::simulate::NODES;
use super::{Baseline, baseline, example, select};
use crate::checker::Options;
use crate::evidence::{
    CheckReport, ConformOptions, ConformReport, Conformance, Evidence, Simulate, Target,
};
use crate::report::{count, line};
use crate::simulation::{Failed, SECOND, Simulation};
use crate::targets::{DefaultChecks, targets};
use crate::theorems::{Theorem, theorems};

/// The seed of the sampled cases.
const SEED: u64 = 0;
/// The number of sampled cases.
const CASES: u32 = 200;
/// The number of seeds for each simulation.
const SEEDS: u64 = 25;

/// Checks every model at its default bounds and every implementation at a small size, and shows
/// one bug with its trace.
pub(super) fn run(verbose: bool, interrupt: &Arc<AtomicBool>) -> Exit {
    let started = Instant::now();
    let mut exit = everything(verbose, interrupt);
    if interrupt.load(Ordering::Relaxed) {
        exit = Exit::Interrupted;
    }
    let verdict = format!("{} · {:.1} s", last_line(exit), started.elapsed().as_secs_f64());
    println!("{}", line(&verdict));
    let bisim = program();
    println!("to see every check with its bounds:    {bisim} --verbose");
    println!("to check one model (`list` shows all): {bisim} check paxos");
    exit
}

/// Returns the words with which the user can start this program again. It may not be installed.
fn program() -> String {
    // `cargo run` sets this variable for the program that it starts.
    if std::env::var("CARGO_PKG_NAME").is_ok_and(|name| name == env!("CARGO_PKG_NAME")) {
        return "cargo run --release --".to_owned();
    }
    let path = std::env::args_os().next().and_then(|path| path.into_string().ok());
    match path {
        Some(path) if path.contains(' ') => format!("\"{path}\""),
        path => path.unwrap_or_else(|| "bisim".to_owned()),
    }
}

/// A check of a target. Each is a task of its own, so that the cores share the work evenly.
#[derive(Clone, Copy)]
enum Check {
    /// A search of a preset, with these parameters changed.
    Preset(Preset, &'static [(&'static str, u32)]),
    Scope(&'static Scope),
    System(&'static dyn Conformance),
    Simulation(Simulate),
    Tie(&'static Theorem),
}

impl Check {
    fn of(target: &'static Target, theorems: &'static [Theorem]) -> impl Iterator<Item = Self> {
        let DefaultChecks { presets, variation, searched, walked } = DefaultChecks::of(target);
        let theorem = theorems.iter().find(|theorem| theorem.target() == target.name());
        let presets = presets.iter().map(|&preset| Self::Preset(preset, &[]));
        presets
            .chain((!variation.is_empty()).then_some(Self::Preset(Preset::Quick, variation)))
            .chain(searched.into_iter().chain(walked).map(Self::Scope))
            .chain(target.systems.iter().map(|system| Self::System(&**system)))
            .chain(target.simulation.map(Self::Simulation))
            .chain(theorem.map(Self::Tie))
    }

    /// Returns the title of the section in which `--verbose` prints this check.
    fn section(self) -> &'static str {
        match self {
            Self::Preset(..) | Self::Scope(_) => {
                "each model is checked in every state within its bounds, or by random walks:"
            }
            Self::System(_) => "\nthe code, or a detailed model, is compared with its model:",
            Self::Simulation(_) => {
                "\nclusters are simulated in virtual time, with faults and clients:"
            }
            Self::Tie(_) => "\nthe specifications of the proofs are compared with model and code:",
        }
    }

    fn run(self, target: &Target, interrupt: &Arc<AtomicBool>) -> Vec<Entry> {
        match self {
            Self::Preset(preset, changes) => vec![check(target, preset, changes, interrupt)],
            Self::Scope(scope) => vec![quick_scope(target, scope, interrupt)],
            Self::System(system) => conform(target, system, interrupt),
            Self::Simulation(run) => vec![simulate(target, run, interrupt)],
            Self::Tie(theorem) => vec![tie(target, theorem, interrupt)],
        }
    }
}

/// The name of a section or a family, with its checks.
type Group = (&'static str, Vec<(&'static Target, Check)>);

/// Returns all checks, grouped by section if `verbose`, and otherwise by family.
fn groups(targets: &'static [Target], verbose: bool) -> Vec<Group> {
    let (mut groups, theorems) = (Vec::<Group>::new(), &*theorems().leak());
    for target in targets {
        for check in Check::of(target, theorems) {
            let name = if verbose { check.section() } else { target.folder };
            match groups.iter_mut().find(|(known, _)| *known == name) {
                Some((_, checks)) => checks.push((target, check)),
                None => groups.push((name, vec![(target, check)])),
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
    let run = move |(target, check): (&Target, Check)| check.run(target, &shared);
    let mut checked = side_by_side(checks, run, interrupt);
    let mut all = Vec::new();
    for (name, checks) in &groups {
        let entries = checked.by_ref().take(checks.len()).flatten();
        let start = all.len();
        if verbose {
            println!("{}", Layout::of_stdout().wrapped(name, 0));
            all.extend(entries.inspect(print));
        } else {
            all.extend(entries);
        }
        if interrupt.load(Ordering::Relaxed) {
            break;
        }
        if !verbose {
            println!("{}", screen::row(name, &all[start..], Layout::of_stdout()));
        }
    }
    all
}

fn print(entry: &Entry) {
    entry.lines.iter().for_each(|text| println!("{}", line(text)));
}

/// Runs all checks until an interrupt, prints the summary, and returns the worst result.
fn everything(verbose: bool, interrupt: &Arc<AtomicBool>) -> Exit {
    // Leak the targets, because detached threads borrow them until the process exits.
    let targets: &'static [Target] = targets().leak();
    let layout = Layout::of_stdout();
    if !verbose {
        println!("{}", screen::header(layout));
    }
    let mut entries = run_checks(targets, verbose, interrupt);
    let exit = overview::worst(&entries);
    let mut failed = entries.iter().filter(|it| !verbose && it.exit != Exit::Holds).peekable();
    if failed.peek().is_some() {
        println!();
        failed.for_each(print);
        println!();
    }
    if interrupt.load(Ordering::Relaxed) {
        return exit;
    }
    if verbose {
        entries.sort_by_key(|entry| targets.iter().position(|it| it.folder == entry.family));
        println!("\n{}\n", overview::table(&entries, layout));
    }
    println!("{}\n", screen::limits(&entries, layout));
    let example = example::counterexample(interrupt);
    println!("{}\n", example.as_deref().unwrap_or("✗ the search missed an injected bug"));
    print!("{}", layout.wrapped(&screen::confirmations(&entries), 2));
    if example.is_some() { exit } else { exit.worst(Exit::Violated) }
}

fn check(
    target: &Target,
    preset: Preset,
    changes: &[(&'static str, u32)],
    interrupt: &Arc<AtomicBool>,
) -> Entry {
    let params = Params::preset(target.model.parameters, preset);
    let params = changes.iter().fold(params, |all, &(name, value)| all.with(name, value));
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
    lines.extend(report.undecided().filter(|_| end == Exit::Holds).map(|property| {
        let (model, name) = (target.name(), property.info.name);
        format!("{CAVEAT}{model}: \"{name}\" is undecided, because a bound cuts its search off")
    }));
    if opinion.starts_with('✗') {
        end = end.worst(Exit::Internal);
    }
    if changes.is_empty()
        && report.outcome.cut.is_none()
        && let Some(changed) = against_baseline(preset, &report)
    {
        lines.push(format!("      ✗ {changed}"));
        end = end.worst(Exit::BaselineChanged);
    }
    Entry::new(target, Kind::of_search(&report), report.outcome.distinct, end, lines)
}

/// Returns a message if `report` differs from its baseline, or if no baseline is recorded.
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

fn conform(target: &Target, system: &dyn Conformance, interrupt: &Arc<AtomicBool>) -> Vec<Entry> {
    let options = ConformOptions {
        exhaustive: false,
        weaken: false,
        seed: SEED,
        cases: CASES,
        quick: true,
        interrupt: Arc::clone(interrupt),
    };
    let entry = |report: ConformReport| {
        let (mark, name, evidence) = (mark(report.verdict), report.target, report.evidence);
        let mut lines = vec![
            format!("  {mark} {name} · {evidence} · {}", report.scope),
            format!("      {}", figures(&report)),
        ];
        let exit = Exit::from(report.verdict);
        let notes = report.notes.iter().filter(|_| exit == Exit::Vacuous);
        lines.extend(
            notes
                .cloned()
                .chain(report.divergence.as_ref().map(ToString::to_string))
                .map(|why| format!("      {why}")),
        );
        Entry::of_report(target, system.name(), &report, lines)
    };
    system.conform(&options).into_iter().map(entry).collect()
}

fn tie(target: &Target, theorem: &Theorem, interrupt: &AtomicBool) -> Entry {
    let report = theorem.tie(&theorem.specification(), Preset::Quick, interrupt);
    let (mark, name) = (mark(report.verdict), target.name());
    let line = format!("  {mark} {name} · specification against model and code · {report}");
    Entry::new(target, Kind::Tie, 0, report.verdict.into(), vec![line])
}

fn simulate(target: &Target, run: Simulate, interrupt: &AtomicBool) -> Entry {
    let summary = run(&Simulation::of(SEED, SEEDS, NODES), interrupt);
    let (name, evidence) = (target.name(), Some(Evidence::Simulated));
    let entry = |lines, exit| Entry {
        evidence,
        ..Entry::new(target, Kind::Code, summary.runs, exit, lines)
    };
    if let Some(Failed { seed, why, .. }) = &summary.failed {
        let failed = format!("  ✗ {name} · simulated · seed {seed}: {why}");
        let bisim = program();
        let again = format!("      again: {bisim} simulate {name} --nodes {NODES} --seed {seed}");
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
        Exit::Holds => "✓ no violation within the bounds, and the injected bug was found",
        Exit::Violated => "✗ a check failed; the lines marked ✗ above say which",
        Exit::Interrupted => "! interrupted: the results above are incomplete",
        Exit::Vacuous => "! a check above is vacuous: an expected action or state never occurred",
        Exit::Truncated => "! a check above is truncated: it stopped before it had a verdict",
        Exit::BaselineChanged => "! a model above differs from its baseline, the expected counts",
        _ => "! internal error in a check above; please report it with this output",
    }
}
