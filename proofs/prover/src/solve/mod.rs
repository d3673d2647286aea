//! Proves a specification by induction, with z3.

mod condition;
mod counterexample;
mod fragment;
mod schedule;
mod smt;
mod z3;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use crate::logic::Formula;
use crate::{ConditionReport, GuardReport, Report, Specification, Status, Verdict};
use condition::Condition;
use schedule::{Pool, ROUNDS};
pub use z3::SolverError;
use z3::{Limit, Z3};

/// The rounds in which a safety property may follow from the invariants, before induction is tried.
const CONSEQUENCE_ROUNDS: u32 = 8;
/// The time in which the solver must tell its version.
const GREETING: Duration = Duration::from_secs(20);

/// Receives the number of solved conditions, the number of all, and the name of the next one.
pub type Progress = Arc<dyn Fn(usize, usize, &str) + Send + Sync>;

/// The options of a [`Prover`].
#[derive(Clone)]
#[non_exhaustive]
pub struct Options {
    /// The z3 program. By default it is found on the `PATH`.
    pub solver: PathBuf,
    /// The number of solver processes; by default, one for each core.
    pub workers: NonZeroUsize,
    /// The time for one proof attempt; by default, five minutes.
    pub timeout: Duration,
    /// Set from outside to end the run.
    pub interrupt: Arc<AtomicBool>,
    /// Called before each attempt at a condition.
    pub progress: Option<Progress>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            solver: "z3".into(),
            workers: std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN),
            timeout: Duration::from_secs(300),
            interrupt: Arc::default(),
            progress: None,
        }
    }
}

impl Options {
    fn limit(&self) -> Limit<'_> {
        Limit { started: Instant::now(), timeout: self.timeout, interrupt: &self.interrupt }
    }
}

/// A solver that is known to start, with its options.
pub struct Prover {
    options: Options,
    version: String,
}

impl Prover {
    /// Asks the solver for its version.
    ///
    /// # Errors
    /// If the solver is not installed, or does not answer as z3 does.
    pub fn new(options: Options) -> Result<Self, SolverError> {
        let limit = Limit { timeout: GREETING, ..options.limit() };
        let lines = Z3::start(&options.solver, limit)?.ask("(get-info :version)")?;
        let line = lines.unwrap_or_default().concat();
        match line.strip_prefix("(:version \"").and_then(|rest| rest.split('"').next()) {
            Some(version) => {
                Ok(Self { options, version: format!("z3 {}", version.escape_debug()) })
            }
            None => Err(SolverError::new(&options.solver, "does not tell its version")),
        }
    }

    /// Checks that the invariants are inductive, and that the specification is not vacuous.
    ///
    /// # Errors
    /// If the solver fails. A solver that gives up is no error: the verdict is unknown.
    pub fn prove(&self, spec: &Specification) -> Result<Report, SolverError> {
        let limit = self.options.limit();
        let mut pool = Pool::start(&self.options, limit)?;
        let (invariants, consequences) = split_safety(&mut pool, spec)?;
        let mut conditions = Vec::from(Condition::consistency(spec));
        conditions.extend(invariants.iter().map(|goal| Condition::initiation(spec, goal)));
        for transition in &spec.transitions {
            conditions.extend(Condition::consecution(spec, &invariants, transition));
        }
        let mut statuses = pool.solve(&conditions, ROUNDS)?;
        // Only true invariants can show that a transition never fires.
        let rounds = if verdict(&conditions, &statuses).0 == Verdict::Proved { ROUNDS } else { 0 };
        let enabledness = Condition::enabledness(spec, &invariants);
        statuses.extend(pool.solve(&enabledness, rounds)?);
        statuses.extend(consequences.iter().map(|_| Status::Holds));
        conditions.extend(enabledness.into_iter().chain(consequences));
        let (verdict, refuted) = verdict(&conditions, &statuses);
        let reports = conditions.iter().zip(statuses).map(|(condition, status)| {
            let (name, cycle) = (condition.name.clone(), fragment::cycle(condition));
            ConditionReport { name, status, decidable: cycle.is_empty(), cycle }
        });
        let names = |formulas: &[Formula]| formulas.iter().map(|f| f.name.clone()).collect();
        Ok(Report {
            verdict,
            statement: spec.statement.clone(),
            safety: names(&spec.safety),
            invariants: names(&spec.invariants),
            axioms: spec.axioms.iter().map(|axiom| axiom.text.clone()).collect(),
            skipped: spec.skipped.clone(),
            conditions: reports.collect(),
            counterexample: refuted.and_then(|c| counterexample::smallest(&mut pool.solvers[0], c)),
            solver: self.version.clone(),
            seconds: limit.started.elapsed().as_secs_f64(),
        })
    }

    /// Drops each guard of a proved specification in turn, and checks its transition again. Each
    /// guard gets the whole time-out.
    ///
    /// # Errors
    /// As [`prove`](Self::prove).
    pub fn drop_guards(&self, spec: &Specification) -> Result<Vec<GuardReport>, SolverError> {
        let pool = || Pool::start(&self.options, self.options.limit());
        let (invariants, _) = split_safety(&mut pool()?, spec)?;
        let mut reports = Vec::new();
        for transition in &spec.transitions {
            for index in 0..transition.guards.len() {
                let mut mutant = transition.clone();
                let guard = mutant.guards.remove(index);
                let conditions = Condition::consecution(spec, &invariants, &mutant);
                let (verdict, refuted) = verdict(&conditions, &pool()?.solve(&conditions, ROUNDS)?);
                reports.push(GuardReport {
                    transition: transition.name.clone(),
                    guard: guard.text,
                    line: guard.line,
                    listed: guard.optional,
                    verdict,
                    breaks: refuted.map(|condition| condition.name.clone()),
                });
            }
        }
        Ok(reports)
    }
}

/// Returns the formulas that need induction, and the proved conditions of the safety properties
/// that follow from the invariants in one state.
fn split_safety<'a>(
    pool: &mut Pool<'_>,
    spec: &'a Specification,
) -> Result<(Vec<&'a Formula>, Vec<Condition<'a>>), SolverError> {
    let (mut inductive, mut consequences) = (Vec::new(), Vec::new());
    for safety in &spec.safety {
        let condition = [Condition::consequence(spec, safety)];
        match pool.solve(&condition, CONSEQUENCE_ROUNDS)?[..] {
            [Status::Holds] => consequences.extend(condition),
            _ => inductive.push(safety),
        }
    }
    inductive.extend(&spec.invariants);
    Ok((inductive, consequences))
}

/// The verdict, and the condition that has a counterexample.
fn verdict<'c, 'a>(
    conditions: &'c [Condition<'a>],
    statuses: &[Status],
) -> (Verdict, Option<&'c Condition<'a>>) {
    match statuses.iter().position(|status| *status == Status::Fails).map(|i| &conditions[i]) {
        Some(failed) if failed.goal.is_some() => (Verdict::NotInductive, Some(failed)),
        Some(_) => (Verdict::Vacuous, None),
        None if statuses.contains(&Status::Unknown) => (Verdict::Unknown, None),
        None => (Verdict::Proved, None),
    }
}
