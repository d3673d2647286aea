//! `bisim prove`: proves specifications with z3, and compares them with their models and code.

use std::cell::OnceCell;
use std::io::{IsTerminal as _, Write as _, stderr};
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bisim_models::common::Preset;
use bisim_prover::{GuardReport, Options, Prover, Report, SolverError, Specification, Verdict};
use serde::Serialize;
use serde_json::json;

use super::args::ProveArgs;
use super::conform::mark;
use super::exit::Exit;
use super::interrupt::until;
use super::nearest::did_you_mean;
use super::say;
use super::select::{Folders, select};
use crate::report::{escaped, read_text, shortened};
use crate::theorems::{Theorem, TieReport, theorems};

const INSTALL: &str = "install z3 with `apt-get install z3` or `pip install z3-solver`";

/// A specification to prove: a target's theorem, or the file `name` if `theorem` is `None`.
struct Subject {
    name: String,
    theorem: Option<Theorem>,
}

#[derive(Serialize)]
struct Outcome<'a> {
    name: &'a str,
    #[serde(flatten)]
    proof: Report,
    tie: Option<TieReport>,
    guards: Option<Vec<GuardReport>>,
    #[serde(skip)]
    is_out_of_time: bool,
}

pub(super) fn run(args: &ProveArgs, interrupt: &Arc<AtomicBool>) -> Result<Exit, String> {
    let (mut exit, mut results) = (Exit::Holds, Vec::new());
    let interrupted = || interrupt.load(Ordering::Relaxed);
    let options = options(args, interrupt);
    // One prover serves all files, because it limits their total time on vacuity.
    let prover = OnceCell::new();
    for subject in subjects(&args.subjects)? {
        let outcome = subject.read().map_err(|why| (Exit::Usage, why)).and_then(|spec| {
            let outcome = prove(&subject, &spec, args, &options, &prover);
            outcome.map_err(|why| (Exit::Lost, format!("{why}; {INSTALL}")))
        });
        progress("");
        match outcome {
            Ok(outcome) => {
                exit = exit.worst(outcome.exit());
                if args.json { results.push(json!(outcome)) } else { outcome.print() }
            }
            Err(_) if interrupted() => {}
            Err((end, why)) => {
                exit = exit.worst(end);
                say(&format!("error: {}", shortened(&escaped(&why))));
                results.push(json!({ "name": subject.name, "error": why }));
            }
        }
        if exit == Exit::Lost || interrupted() {
            break;
        }
    }
    if args.json {
        println!("{}", json!({ "schema": 2, "results": results }));
    }
    Ok(exit)
}

fn subjects(words: &[String]) -> Result<Vec<Subject>, String> {
    let (theorems, all) = (theorems(), ["all".to_owned()]);
    let mut subjects: Vec<Subject> = Vec::new();
    for word in if words.is_empty() { &all } else { words } {
        let targets = select(std::slice::from_ref(word), Folders::WhereNoTarget).ok();
        if targets.is_none() && (word.contains(['.', '/']) || Path::new(word).is_file()) {
            subjects.push(Subject { name: word.clone(), theorem: None });
            continue;
        }
        let is_named = |t: &&Theorem| targets.iter().flatten().any(|of| of.name() == t.target());
        if !theorems.iter().any(|theorem| is_named(&theorem)) {
            let (word, names) =
                (escaped(word), Vec::from_iter(theorems.iter().map(Theorem::target)));
            let valid = format!("name a .pyv file, `all`, or one of {}", names.join(", "));
            return Err(match targets {
                Some(_) => format!("{word} has no theorem: {valid}"),
                None => format!(
                    "unknown target {word}: {}",
                    did_you_mean(&word, names).unwrap_or(valid)
                ),
            });
        }
        for theorem in theorems.iter().filter(is_named) {
            if subjects.iter().all(|subject| subject.name != theorem.target()) {
                subjects.push(Subject { name: theorem.target().into(), theorem: Some(*theorem) });
            }
        }
    }
    Ok(subjects)
}

impl Subject {
    fn read(&self) -> Result<Specification, String> {
        let Self { name, theorem } = self;
        let text = match theorem {
            Some(theorem) => theorem.text().to_owned(),
            None => read_text(Path::new(name)).map_err(|why| format!("{name}: {why}"))?,
        };
        Specification::read(&text).map_err(|why| format!("{name}:{why}"))
    }
}

fn options(args: &ProveArgs, interrupt: &Arc<AtomicBool>) -> Options {
    let mut options = Options::default();
    options.solver.clone_from(&args.solver);
    if let Some(seconds) = args.timeout {
        options.timeout = Duration::from_secs(seconds);
        options.deadline = Instant::now().checked_add(options.timeout);
    }
    options.workers =
        args.workers.and_then(|n| NonZeroUsize::new(n.into())).unwrap_or(options.workers);
    options.interrupt = Arc::clone(interrupt);
    options.progress =
        Some(Arc::new(|done, all, name| progress(&format!("  {done}/{all} {name}"))));
    options
}

fn is_late(options: &Options) -> bool {
    options.deadline.is_some_and(|deadline| Instant::now() >= deadline)
}

fn prove<'a>(
    subject: &'a Subject,
    spec: &Specification,
    args: &ProveArgs,
    options: &Options,
    prover: &OnceCell<Result<Prover, SolverError>>,
) -> Result<Outcome<'a>, SolverError> {
    let prover =
        prover.get_or_init(|| Prover::new(options.clone())).as_ref().map_err(Clone::clone)?;
    let proof = prover.prove(spec)?;
    let drops = args.drop_guards && proof.verdict == Verdict::Proved;
    let guards = drops.then(|| prover.drop_guards(spec)).transpose()?;
    let tie = subject.theorem.map(|theorem| {
        progress(&format!("  comparing {} with its model and its code", subject.name));
        tie(&theorem, spec, args.preset.into(), options)
    });
    let is_out_of_time = is_late(options) || proof.seconds >= options.timeout.as_secs_f64();
    Ok(Outcome { name: &subject.name, proof, tie, guards, is_out_of_time })
}

/// Compares `spec` with its model and code. Stops early at an interrupt or at the deadline.
fn tie(theorem: &Theorem, spec: &Specification, preset: Preset, options: &Options) -> TieReport {
    let must_stop = || is_late(options) || options.interrupt.load(Ordering::Relaxed);
    until(must_stop, |stop| theorem.tie(spec, preset, stop))
}

/// Overwrites the progress line with `line`, if stderr is a terminal.
fn progress(line: &str) {
    if stderr().is_terminal() {
        let _ = write!(stderr(), "\r{line:.78}\x1b[K");
    }
}

impl Outcome<'_> {
    fn exit(&self) -> Exit {
        let proof = match self.proof.verdict {
            Verdict::Proved => Exit::Holds,
            Verdict::NotInductive => Exit::Violated,
            Verdict::Vacuous => Exit::Vacuous,
            _ => Exit::Truncated,
        };
        let guards = self.guards.iter().flatten().map(guard_exit);
        guards.chain(self.tie.iter().map(|tie| tie.verdict.into())).fold(proof, Exit::worst)
    }

    fn print(&self) {
        let Self { name, proof, tie, guards, is_out_of_time } = self;
        let Report { verdict, solver, seconds, .. } = proof;
        let doubt = match (proof.vacuity_undecided, proof.warnings.len()) {
            (true, _) => ", vacuity undecided",
            (_, 0) => "",
            _ if *verdict == Verdict::Vacuous => "",
            (_, 1) => ", with a warning",
            _ => ", with warnings",
        };
        let (exit, name) = (self.exit(), escaped(name));
        println!("{} {name} · {verdict}{doubt} · {solver} · {seconds:.1} s", sign(exit));
        proof.to_string().lines().for_each(|line| println!("{}", escaped(line)));
        if exit == Exit::Truncated && *is_out_of_time {
            println!(
                "  next        The time ran out: raise --timeout, or add an invariant as a lemma."
            );
        }
        if let Some(tie) = tie {
            println!("  conformance {} {tie}", mark(tie.verdict));
            let steps = tie.divergence.iter().flat_map(|divergence| &divergence.steps);
            (1..).zip(steps).for_each(|(number, step)| println!("{number:>13} {step}"));
        }
        for guard in guards.iter().flatten() {
            println!("  guard       {} {guard}", sign(guard_exit(guard)));
        }
        println!();
    }
}

fn guard_exit(guard: &GuardReport) -> Exit {
    match guard.verdict {
        _ if guard.is_as_stated() => Exit::Holds,
        Verdict::Unknown => Exit::Truncated,
        _ => Exit::Violated,
    }
}

fn sign(exit: Exit) -> char {
    match exit {
        Exit::Holds => '✓',
        Exit::Violated => '✗',
        _ => '!',
    }
}
