//! Runs the recovery check as one of a target's conformance checks, and on its mutants.

use std::marker::PhantomData;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim::protocol::Protocol;

use super::counterexample::PATIENCE;
use super::{Counts, Recovery, Runs};
use crate::checker::Verdict;
use crate::cluster::{Checked, Network, NodeMutation, Scope};
use crate::evidence::{
    BugOptions, ConformOptions, ConformReport, Conformance, Evidence, Fate, Mutant, Seeded,
    params_of, replay_path, stale,
};
use crate::report::{Replayed, Trace, TraceError, TraceFile};
use crate::rng::Rng;

const NAME: &str = "recovery";
const CHECK: &str = "no dead state";

/// The number of cases to which `Recovers::STATES` and `Recovers::SCHEDULES` refer.
const FULL: u64 = ConformOptions::FULL_SAMPLE as u64;
/// The factor by which a quick run reduces the numbers of states and schedules.
const QUICK: u64 = 8;
/// The cap on the explored states per cluster. It bounds the breadth-first search's memory.
const MOST_EXPLORED: u64 = 200_000;

/// The configuration of the check that a protocol recovers once faults stop: the clusters to test,
/// and the numbers of states and schedules.
pub trait Recovers: 'static {
    /// The protocol that each node runs.
    type Node: Checked;
    /// The network between the nodes while faults still happen.
    type Network: Network<<Self::Node as Protocol>::Message>;
    /// The sizes and settings of a cluster.
    type Scope: Scope;

    /// The name of the checked algorithm.
    const TARGET: &'static str;
    /// The claim as reports print it, such as "each bare majority commits a new command".
    const CLAIM: &'static str;
    /// The maximum number of fault-free rounds that a group of nodes may need to recover.
    const ROUNDS: u32;
    /// The number of states to explore in each cluster in a run of 1,000 cases. It scales with the
    /// number of cases.
    const STATES: u64;
    /// The number of random schedules in a run of 1,000 cases. It scales with the number of cases.
    const SCHEDULES: u64;
    /// The maximum number of steps in one random schedule.
    const STEPS: usize;

    /// Returns the sizes and settings of the clusters to explore breadth-first.
    fn explored() -> Vec<Self::Scope>;

    /// Chooses random sizes and settings for the cluster of one random schedule.
    fn draw(rng: &mut Rng) -> Self::Scope;

    /// Builds the recovery check for a cluster with the sizes and settings `scope`. The cluster
    /// must recover within [`ROUNDS`](Self::ROUNDS) fault-free rounds.
    fn recovery(scope: Self::Scope) -> Recovery<Self::Node, Self::Network>;
}

/// The check that the clusters of `R`, with or without a seeded bug, recover once faults stop.
pub struct Recoveries<R: Recovers>(Option<NodeMutation<R::Node>>, PhantomData<fn() -> R>);

/// A counterexample: a run that ends in a state from which the cluster does not recover.
struct Dead {
    why: String,
    file: TraceFile,
}

impl<R: Recovers> Recoveries<R> {
    /// Returns the recovery check of the unmodified implementation, for `Target::systems`.
    pub fn boxed() -> Box<dyn Conformance> {
        Box::new(Self(None, PhantomData))
    }

    /// Creates a mutant with `bug` that must reach a state from which it cannot recover. It gets
    /// ten times the usual number of rounds, so a mutant that is merely slow survives.
    pub fn mutant(bug: NodeMutation<R::Node>) -> Mutant {
        Mutant::new(Evidence::Sampled, CHECK, Self(Some(bug), PhantomData))
    }

    fn recovery(&self, scope: R::Scope) -> Recovery<R::Node, R::Network> {
        let right = R::recovery(scope);
        let rounds = right.rounds * if self.0.is_some() { PATIENCE } else { 1 };
        Recovery { cluster: right.cluster.mutated(self.0), rounds, ..right }
    }

    /// Explores up to `states` states of each cluster, and then runs `schedules` random schedules.
    /// Returns the number of explored states, and the depth to which the exploration is complete.
    fn search(
        &self,
        (states, seed, schedules): (u64, u64, u64),
        counts: &mut Counts,
        interrupt: &AtomicBool,
    ) -> Result<(u64, usize), Box<Dead>> {
        let mut depths = Vec::new();
        for scope in R::explored() {
            let recovery = self.recovery(scope);
            let runs = Runs(&recovery);
            let explored = runs.explore(states, counts, interrupt);
            depths.push(explored.map_err(|run| Self::dead(scope, runs.counterexample(run)))?);
        }
        let (explored, mut rng) = (counts.states, Rng::new(seed));
        for _ in (0..schedules).take_while(|_| !interrupt.load(Ordering::Relaxed)) {
            let scope = R::draw(&mut rng);
            let recovery = self.recovery(scope);
            let runs = Runs(&recovery);
            let walked = runs.walk(rng.below(u64::MAX), R::STEPS, counts);
            walked.map_err(|run| Self::dead(scope, runs.counterexample(run)))?;
        }
        Ok((explored, depths.into_iter().min().unwrap_or_default()))
    }

    fn dead(scope: R::Scope, (trace, why): (Trace, String)) -> Box<Dead> {
        let file = TraceFile {
            schema: TraceFile::SCHEMA,
            target: R::TARGET.to_owned(),
            system: NAME.to_owned(),
            params: scope.params().to_map(),
            bug: None,
            property: CHECK.to_owned(),
            verdict: Verdict::Violated,
            initial: trace.initial.clone(),
            steps: trace.stem.iter().map(|step| step.action.clone()).collect(),
            last: trace.stem.last().map_or(&trace.initial, |step| &step.state).clone(),
            cycle: None,
        };
        Box::new(Dead { why: format!("{why} ({})", scope.describe()), file })
    }

    fn trace(&self, file: &TraceFile) -> Option<Trace> {
        Some(Conformance::replay(self, file).ok()?.trace)
    }
}

impl<R: Recovers> Conformance for Recoveries<R> {
    fn name(&self) -> &'static str {
        NAME
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let (seed, cases) = (options.seed, u64::from(options.cases));
        let scaled =
            |full: u64| (full * cases).div_ceil(FULL * if options.quick { QUICK } else { 1 });
        let scope =
            format!("{CHECK}: {} within {} fault-free rounds, seed {seed}", R::CLAIM, R::ROUNDS);
        let mut report = ConformReport::new(R::TARGET, Evidence::Sampled, scope);
        let mut counts = Counts::default();
        let effort = (scaled(R::STATES).min(MOST_EXPLORED), seed, scaled(R::SCHEDULES));
        let searched = self.search(effort, &mut counts, &options.interrupt);
        report.figure("states", counts.states);
        if let Ok((explored, depth)) = searched {
            report.figure("of them explored", explored);
            report.figure("steps deep", depth);
        }
        for (name, states) in &counts.situations {
            report.figure(format!("in which {name}"), *states);
        }
        report.figure("recoveries", counts.recoveries);
        report.figure("rounds at most", counts.most_rounds);
        report.figure("dead states", u32::from(searched.is_err()));
        if let Err(dead) = searched {
            report.verdict = Verdict::Violated;
            (report.divergence, report.trace) = (Some(dead.why.into()), self.trace(&dead.file));
            report.file = Some(dead.file);
        } else if options.interrupt.load(Ordering::Relaxed) {
            report.verdict = Verdict::Truncated;
        } else if counts.recoveries == 0 || (cases >= FULL && !counts.missed().is_empty()) {
            (report.verdict, report.notes) = (Verdict::Vacuous, counts.missed());
            report.notes.extend(
                (counts.recoveries == 0).then(|| {
                    "no recovery was checked: no state had a group of nodes to run".into()
                }),
            );
        } else {
            report
                .notes
                .push("each checked state recovers under one fault-free schedule".to_owned());
        }
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let scope = R::Scope::from_params(&params_of(R::Scope::PARAMETERS, file)?);
        let recovery = self
            .recovery(scope.ok_or_else(|| stale("the trace's bounds describe no valid cluster"))?);
        let runs = Runs(&recovery);
        let path = replay_path(&runs, file)?;
        let why = runs.explain(path.last()).map(Into::into);
        let verdict = if why.is_some() { Verdict::Violated } else { Verdict::Holds };
        Ok(Replayed { verdict, trace: runs.annotated(&path.steps), why })
    }
}

impl<R: Recovers> Seeded for Recoveries<R> {
    fn name(&self) -> &'static str {
        NAME
    }

    fn run(&self, slug: &'static str, options: &BugOptions) -> Fate {
        let mut counts = Counts::default();
        let effort = (R::STATES / QUICK, 1, R::SCHEDULES);
        match self.search(effort, &mut counts, &options.interrupt) {
            Ok(_) => Fate::survived(format!("{} states", counts.states)),
            Err(dead) => {
                let file = TraceFile { bug: Some(slug.to_owned()), ..dead.file };
                let fate = Fate::killed(CHECK, CHECK.to_owned(), self.trace(&file), Some(file));
                Fate { reason: Some(dead.why.into()), ..fate }
            }
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        Conformance::replay(self, file)
    }
}
