//! The named tests, derived from the catalogue: `mutex::sampled`, `raft::refined`, and so on.

#![allow(clippy::result_large_err, reason = "a test returns one result")]

#[path = "../paxos/chooses.rs"]
mod chooses;
#[cfg(feature = "raft")]
#[path = "../raft/chunks.rs"]
mod chunks;
mod default_checks;
mod explored;
mod failure;
mod implemented;
#[cfg(feature = "lock")]
#[path = "../lock/last_attempts/mod.rs"]
mod last_attempts;
mod mutants;
mod process;
#[path = "../service/progress/mod.rs"]
mod progress;
#[path = "../service/retires_ids.rs"]
mod retires_ids;
mod sampling;
mod tests;
mod walked;
mod watchdog;

use std::collections::HashMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use bisim::service::{Member, MultiPaxos, Raft, Zab};
use bisim_models::common::Preset;
use bisim_proofs::checker::Verdict;
use bisim_proofs::evidence::{Evidence, Target};
use bisim_proofs::simulation::service::{Pipelined, Table};
use bisim_proofs::simulation::{services, shipped};
use bisim_proofs::targets::{scoped, targets};
use bisim_proofs::theorems::{Theorem, theorems};
use libtest_mimic::{Arguments, Completion, Trial};

use failure::{Failure, Test};
use process::Job;
use sampling::Sampling;
use watchdog::Limits;

/// Returns the command that runs this program for a family.
type Command = fn(&str) -> String;

type Checked = Result<Completion, Failure>;

/// The body of a test, which runs in a child process.
struct Check {
    name: String,
    limits: Limits,
    run: Box<dyn FnOnce() -> Checked>,
}

/// Runs the tests that the command line chooses.
pub(crate) fn run(command: Command) -> ExitCode {
    let arguments = Arguments::from_args();
    let sampling = match Sampling::from_environment() {
        Ok(sampling) => sampling,
        Err(why) => {
            eprintln!("error: {why}");
            return ExitCode::FAILURE;
        }
    };
    let (shows_errors, edges) = (arguments.nocapture, HashMap::new());
    let (trials, checks) = (Vec::new(), Vec::new());
    let mut suite = Suite { command, sampling, shows_errors, trials, checks, edges };
    let (targets, theorems) = (&*targets().leak(), theorems());
    for target in targets {
        suite.add_target(target, theorems.iter().find(|theorem| theorem.target() == target.name()));
    }
    if targets.iter().any(|target| target.folder == "service") {
        for (name, simulate) in services::all() {
            suite.add("service", name, "simulated", move || {
                implemented::simulated(simulate, sampling)
            });
        }
        // Each session has two commands in flight. Sessions do not depend on the core.
        suite.add("service", "raft-service", "pipelined", move || {
            implemented::simulated(shipped::<Pipelined<Member<Raft, Table>>>, sampling)
        });
        suite.add_progress::<Raft>();
        suite.add_progress::<Zab>();
        suite.add_progress::<MultiPaxos>();
    }
    tests::add(&mut suite, targets);
    if let Some(wanted) = process::wanted() {
        process::serve(&wanted, suite.checks);
        return ExitCode::SUCCESS;
    }
    libtest_mimic::run(&arguments, suite.trials).exit_code()
}

struct Suite {
    command: Command,
    sampling: Sampling,
    /// True if the children write to this process's error output.
    shows_errors: bool,
    trials: Vec<Trial>,
    checks: Vec<Check>,
    /// The job of each target's tests `refined` and `covered`.
    edges: HashMap<String, Arc<Job>>,
}

impl Suite {
    fn add_target(&mut self, target: &'static Target, theorem: Option<&Theorem>) {
        let (family, name, sampling) = (target.folder, target.name(), self.sampling);
        // One search gives both `refined` and `covered`.
        let edges = Arc::new(OnceLock::new());
        for evidence in target.evidence() {
            let edges = Arc::clone(&edges);
            self.add(family, name, &evidence.to_string(), move || match evidence {
                Evidence::Explored => explored::quick(target),
                Evidence::Sampled => implemented::sampled(target, None, sampling),
                Evidence::Interleaved => implemented::interleaved(target),
                Evidence::Refined | Evidence::Covered => {
                    implemented::holds(evidence, edges.get_or_init(|| implemented::edges(target)))
                }
                Evidence::Simulated => {
                    let simulate = target.simulation.expect("a simulated target has a simulation");
                    implemented::simulated(simulate, sampling)
                }
            });
        }
        for (apart, kind) in implemented::APART {
            if target.systems.iter().any(|system| system.name() == apart) {
                self.add(family, name, kind, move || {
                    implemented::sampled(target, Some(apart), sampling)
                });
            }
        }
        #[cfg(feature = "raft")]
        if name == "raft" {
            self.add(family, name, "chunks", || chunks::hold(&chunks::QUICK));
            self.add(family, name, "long_chunks", || chunks::hold(&chunks::LONG));
        }
        if scoped(target).is_some() {
            self.add(family, name, "walked", move || walked::all_scopes(target, sampling));
        }
        match name {
            "paxos" => self.add(family, name, "chooses", chooses::check),
            "reconfiguration" => self.add(family, name, "retires_ids", retires_ids::check),
            _ => {}
        }
        let check = move || default_checks::find_every_bug(target);
        self.add(family, name, "long_mutants_in_default_checks", check);
        self.add(family, name, "long_explored", move || explored::long(target));
        if target.evidence().contains(&Evidence::Interleaved) {
            self.add(family, name, "long_orderings", move || implemented::orderings(target));
        }
        if let Some(&theorem) = theorem {
            self.add(family, name, "tied", move || tied(&theorem));
        }
        let (quick, long) = mutants::of(target);
        self.add(family, name, "mutants", move || mutants::killed(target, &quick));
        if !long.is_empty() {
            self.add(family, name, "long_mutants", move || mutants::killed(target, &long));
        }
    }

    fn add_progress<C: progress::Tested>(&mut self) {
        let (first, seeds) = self.sampling.or(0, progress::SEEDS);
        self.add("service", &format!("{}-service", C::NAME), "progresses", move || {
            for seed in (first..=u64::MAX).take(seeds as usize) {
                let failure = |why| Failure::from(why).with_variables(sampling::variables(seed, 1));
                progress::check::<C>(seed).map_err(failure)?;
            }
            Ok(Completion::Completed)
        });
    }

    /// Adds the test `subject::kind`. A long one is ignored, and `.ci/deep named` runs it.
    fn add(
        &mut self,
        family: &'static str,
        subject: &str,
        kind: &str,
        check: impl FnOnce() -> Checked + Send + 'static,
    ) {
        let name = format!("{}::{kind}", subject.replace('-', "_"));
        let is_long = kind.starts_with("long_");
        let limits = if is_long { Limits::LONG } else { Limits::QUICK };
        self.checks.push(Check { name: name.clone(), limits, run: Box::new(check) });
        // One search gives both `refined` and `covered`, so they share a process.
        let job = match kind {
            "refined" | "covered" => self.edges.entry(subject.to_owned()).or_default().clone(),
            _ => Arc::default(),
        };
        let index = job.add(&name);
        let (test, shows_errors) = (self.test(family, &name, is_long), self.shows_errors);
        let trial = Trial::ignorable_test(name, move || match job.outcome(index, shows_errors) {
            Ok(None) => Ok(Completion::Completed),
            Ok(Some(reason)) => Ok(Completion::ignored_with(reason)),
            Err(failure) => Err(failure.text(&test).into()),
        });
        self.trials.push(trial.with_ignored_flag(is_long));
    }

    fn test(&self, family: &'static str, name: &str, is_ignored: bool) -> Test {
        let ignored = if is_ignored { " --ignored" } else { "" };
        Test {
            name: name.to_owned(),
            family,
            command: format!("{} --{ignored} --exact {name}", (self.command)(family)),
            variables: self.sampling.variables(),
            root: Path::new(env!("CARGO_MANIFEST_DIR")).join("../../.."),
            folder: Path::new(env!("CARGO_TARGET_TMPDIR")).join("failures"),
        }
    }
}

/// The specification follows the model and the code. The solver is not run.
fn tied(theorem: &Theorem) -> Checked {
    let report = theorem.tie(&theorem.specification(), Preset::Quick, &AtomicBool::new(false));
    match report.verdict {
        Verdict::Holds => Ok(Completion::Completed),
        _ => Err(Failure::of_tie(theorem.target(), &report)),
    }
}
