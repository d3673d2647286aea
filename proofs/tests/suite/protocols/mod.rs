//! The shipped nodes of each protocol: refined, covered, sampled and simulated; and each of these
//! checks can fail.

mod any;
mod outputs;
mod paxos;
mod raft;
mod replica;
mod services;
mod simulation;
mod wrong;
mod zab;

use std::sync::Arc;

use bisim_proofs::checker::{Options, Verdict};
use bisim_proofs::cluster::{NodeRefinement, schedules};
use bisim_proofs::evidence::{BugOptions, Target};
use bisim_proofs::refinement::{Failure, Refinement, refine};
use bisim_proofs::report::{TraceError, TraceFile};
use bisim_proofs::sampling::{Sampling, Scheduled};
use bisim_proofs::targets::targets;
use proptest::test_runner::{Config, contextualize_config};
use wrong::Wrong;

/// Schedules of up to 300 choices from one seed.
fn sampling(cases: u32) -> Sampling {
    Sampling { seed: 7, cases, longest: 300, interrupt: Arc::default() }
}

/// The check that fails first because of a step of the nodes.
fn failure<R: Refinement>(refinement: &R) -> Option<Failure> {
    let outcome = refine(refinement, &Options::default());
    outcome.divergence.map(|divergence| divergence.failure)
}

/// Nodes whose steps have lost their labels change the model in silence.
fn a_lost_label_is_caught<I: NodeRefinement>(scope: I::Scope) {
    let wrong = Wrong { label: |_| Vec::new(), ..Wrong::<I>::new(scope, None).memoized() };
    assert_eq!(failure(&wrong), Some(Failure::SilentChange));
}

/// Without one of their classes of exceptions the nodes refine the model, but do not cover it.
fn needs_its_reason<I: NodeRefinement>(scope: I::Scope, without: &'static str) {
    let wrong = Wrong { without, ..Wrong::<I>::new(scope, None).memoized() };
    let outcome = refine(&wrong, &Options::default());
    assert_eq!(outcome.refined(), Verdict::Holds);
    assert_eq!(outcome.gap.map(|gap| gap.failure), Some(Failure::Missing));
}

/// The shipped nodes refine and cover their model. Returns states, edges, model states in the
/// image; pairs that are covered, and all pairs.
fn refines_and_covers<I: NodeRefinement>(scope: I::Scope) -> ([u64; 3], [u64; 2]) {
    let outcome = refine(&I::new(scope, None).memoized(), &Options::default());
    assert_eq!((outcome.refined(), outcome.covered()), (Verdict::Holds, Verdict::Holds));
    assert_eq!(outcome.cut, None);
    let coverage = outcome.coverage;
    let excepted: u64 = coverage.excepted.iter().map(|class| class.pairs).sum();
    assert_eq!(coverage.covered() + excepted, coverage.pairs);
    ([outcome.states, outcome.edges, outcome.image], [coverage.covered(), coverage.pairs])
}

/// Random schedules conform, everything happens on them, and the seed decides them.
fn conforms_on_schedules<I: Scheduled>() {
    const CASES: u32 = 300;
    let cases = contextualize_config(Config::with_cases(CASES)).cases;
    let run = || schedules::<I>(&sampling(cases), None);
    let (one, two) = (run(), run());
    assert!(one.failed.is_none());
    // A smaller sample, which `PROPTEST_CASES` may ask for, need not reach everything.
    if cases >= CASES {
        let mut actions = one.actions.iter().zip(&one.has);
        assert!(one.done > 0 && actions.all(|(action, has)| !has || action.taken > 0));
        assert!(one.kinds.iter().all(|(_, count)| *count > 0), "{:?}", one.kinds);
    }
    assert_eq!((one.edges, one.steps, one.kinds), (two.edges, two.steps, two.kinds));
}

fn target(name: &str) -> Target {
    let found = targets().into_iter().find(|target| target.name() == name);
    found.expect("it is a target")
}

/// The trace of a bug replays, and no longer does with one of these bounds damaged, or without any
/// bound.
fn is_stale_when_damaged(name: &str, slug: &str, damages: &[(&str, u32)]) {
    let target = target(name);
    let bug = target.bugs.iter().find(|bug| bug.slug == slug).expect("the bug is known");
    let mut nodes = bug.mutants.iter().filter(|mutant| mutant.system.name() == "nodes");
    let fate = nodes.next().expect("it is seeded in nodes").run(bug.slug, &BugOptions::default());
    let file = fate.file.expect("it is killed");
    assert!(target.replay(&file).is_ok());
    let is_stale = |change: &dyn Fn(&mut TraceFile)| {
        let mut file = file.clone();
        change(&mut file);
        matches!(target.replay(&file), Err(TraceError::NoLongerApplies(_)))
    };
    for &(bound, value) in damages {
        assert!(file.params.contains_key(bound), "the trace has {bound}");
        let stale = is_stale(&|file| _ = file.params.insert(bound.to_owned(), value));
        assert!(stale, "{bound} {value}");
    }
    for bound in file.params.keys() {
        assert!(is_stale(&|file| _ = file.params.remove(bound)), "no {bound}");
    }
}
