//! Every target with all its evidence, as the commands run it, at the smallest bounds.

use std::collections::{BTreeSet, HashSet};

use bisim_models::common::{Params, Preset};
use bisim_proofs::checker::{Untyped, UntypedAction, UntypedModel, Verdict};
use bisim_proofs::evidence::{BugOptions, ConformOptions, ConformReport, Evidence, Target};
use bisim_proofs::report::TraceFile;
use bisim_proofs::targets::targets;
use stateright::Model as _;

/// The targets of a folder.
fn of(folder: &str) -> Vec<Target> {
    let mut all = targets();
    all.retain(|target| target.folder == folder);
    all
}

/// The check that is meant for a mutant kills it. Its trace replays, and shows nothing on the
/// system without the bug.
fn kills(folder: &str) {
    kills_some(folder, |_| true);
}

/// Returns the number of killed mutants.
fn kills_some(folder: &str, is_chosen: fn(&str) -> bool) -> usize {
    let mut killed = 0;
    for target in of(folder) {
        for bug in target.bugs.iter().filter(|bug| is_chosen(bug.slug)) {
            for mutant in &bug.mutants {
                let options = BugOptions { preset: mutant.from, ..BugOptions::default() };
                let fate = mutant.run(bug.slug, &options);
                let name = format!("{} {}", bug.slug, mutant.evidence);
                assert!(mutant.is_killed(&fate), "{name}: {}, not {}", fate.by, mutant.check);
                killed += 1;
                let Some((file, trace)) = fate.file.zip(fate.trace) else { continue };
                println!("{name}: {}, {} steps", fate.by, trace.len());
                let replayed = target.replay(&file).unwrap_or_else(|why| panic!("{name}: {why}"));
                assert_eq!(replayed.verdict, Verdict::Violated, "{name}");
                assert_eq!(replayed.trace, trace, "{name}");
                let right = target.replay(&TraceFile { bug: None, ..file });
                let shown = right.is_ok_and(|replayed| replayed.verdict == Verdict::Violated);
                assert!(!shown, "{name}: the system without the bug does this too");
            }
        }
    }
    killed
}

#[test]
fn a_read_at_a_deposed_leader_and_a_command_after_the_stop_are_killed() {
    assert!(kills_some("service", |slug| slug == "service/deposed-leader-reads") >= 2);
    assert!(kills_some("service", |slug| slug == "service/applies-after-stop") >= 2);
}

fn options() -> ConformOptions {
    ConformOptions { seed: 7, cases: 300, quick: true, ..ConformOptions::default() }
}

/// Every system that is checked against a model conforms, and the report is complete.
fn conforms(folder: &str) {
    for target in of(folder) {
        let systems = || target.systems.iter();
        let reports: Vec<_> = systems().flat_map(|system| system.conform(&options())).collect();
        for report in &reports {
            println!("{} {}: {:?}", report.evidence, report.scope, report.figures);
            assert_eq!(report.verdict, Verdict::Holds, "{}: {report:?}", target.name());
        }
        let kinds: BTreeSet<_> = reports.iter().map(|report| report.evidence).collect();
        let all = systems().flat_map(|system| system.evidence()).copied().collect();
        assert_eq!(kinds, all, "{}", target.name());
    }
}

/// Loom notices that a memory ordering is weaker, or there is a reason why it need not be noticed.
fn needs_its_orderings(folder: &str) {
    let options = ConformOptions { weaken: true, ..options() };
    let mut weakened = 0;
    for target in of(folder) {
        for report in target.systems.iter().flat_map(|system| system.conform(&options)) {
            weakened += report.figures.iter().filter(|figure| figure.name == "executions").count();
            println!("{}: {:?}", report.scope, report.notes);
            assert_eq!(report.verdict, Verdict::Holds, "{}: {report:?}", report.scope);
        }
    }
    assert!(weakened > 0, "{folder} has no ordering to weaken");
}

/// A module with one test for each folder. The folders after the semicolon take long.
macro_rules! folders {
    ($module:ident, $check:ident: $($folder:ident)*; $($long:ident)*) => {
        mod $module {
            pub(super) const FOLDERS: &[&str] = &[$(stringify!($folder),)* $(stringify!($long),)*];

            $(#[test] fn $folder() { super::$check(stringify!($folder)); })*

            $(mod $long {
                #[test]
                #[ignore = "long: .ci/run runs it"]
                fn long_run() { super::super::$check(stringify!($long)); }
            })*
        }
    };
}

folders! {
    mutants_of, kills: counter channel scheduler rpc classics; lock paxos raft zab service hash_ring
}
folders! {
    systems_of, conforms:
    counter lock channel scheduler rpc paxos raft zab service hash_ring classics;
}
folders!(orderings_of, needs_its_orderings: counter channel; lock scheduler);

/// Each list names exactly the folders that have something to check.
#[test]
fn every_folder_is_tested() {
    let tested = |listed: &[&str], has: fn(&Target) -> bool| {
        let folders: BTreeSet<_> = targets().into_iter().filter(has).map(|t| t.folder).collect();
        assert_eq!(folders, listed.iter().copied().collect());
    };
    tested(mutants_of::FOLDERS, |target| target.bugs.iter().any(|bug| !bug.mutants.is_empty()));
    tested(systems_of::FOLDERS, |target| !target.systems.is_empty());
    tested(orderings_of::FOLDERS, |target| target.evidence().contains(&Evidence::Interleaved));
}

#[test]
fn a_seed_decides_what_is_sampled() {
    // One target of each harness: threads, sequences of operations, and nodes.
    for name in ["mutex", "hash-ring", "paxos"] {
        let all = targets();
        let target = all.iter().find(|target| target.name() == name).expect("it is a target");
        let run = |seed| {
            let options = ConformOptions { seed, cases: 100, ..options() };
            let figures = |report: ConformReport| report.figures.into_iter().map(|f| f.value);
            let reports = target.systems[0].conform(&options).into_iter();
            reports.flat_map(figures).collect::<Vec<_>>()
        };
        let first = run(3);
        assert_eq!(first, run(3), "{name}");
        assert_ne!(first, run(4), "{name}");
    }
}

/// The most states of a model in which its actions are tried.
const TRIED: usize = 1_000;

/// The states of a model that are found first, and every action that is offered in one of them.
fn explored(model: &UntypedModel) -> (Vec<Untyped>, HashSet<UntypedAction>) {
    let mut states = model.init_states();
    let mut seen: HashSet<_> = states.iter().cloned().collect();
    let (mut actions, mut at) = (HashSet::new(), 0);
    while let Some(state) = states.get(at).cloned() {
        at += 1;
        let mut offered = Vec::new();
        model.actions(&state, &mut offered);
        for action in offered {
            let next = model.next_state(&state, action.clone());
            let next = next.filter(|next| model.within_boundary(next) && states.len() < TRIED);
            states.extend(next.filter(|next| seen.insert(next.clone())));
            actions.insert(action);
        }
    }
    (states, actions)
}

/// A model says twice which actions are enabled: it offers candidates, and `step` refuses some of
/// them. So `step` must refuse every action that is not offered.
#[test]
fn every_enabled_action_is_offered() {
    for target in targets() {
        let params = Params::preset(target.model.parameters, Preset::Quick);
        let instance = target.model.at(&params).expect("a preset makes a model");
        let model = &instance.prepared().model;
        let (states, actions) = explored(model);
        for state in &states {
            let mut offered = Vec::new();
            model.actions(state, &mut offered);
            for action in actions.iter().filter(|action| !offered.contains(action)) {
                let next = model.next_state(state, action.clone());
                assert_eq!(next, None, "{}: {action:?} is not offered in {state:?}", target.name());
            }
        }
    }
}
