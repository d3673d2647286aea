//! A user of `bisim-proofs`.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::common::{Preset, Spec};
use bisim_proofs::checker::Verdict;
use bisim_proofs::cli::Exit;
use bisim_proofs::evidence::{
    Bug, BugOptions, ConformOptions, ConformReport, Evidence, Fate, Mutant, Target, known,
};
use bisim_proofs::sequences::{Bounds, Failed, Sequences, Sequential};
use bisim_proofs::simulation::{Healed, LINES, PATIENCE, Simulation, Summary};
use bisim_proofs::targets::targets;
use proptest::strategy::{Just, Strategy};

use super::models::{Action, Clock};

/// An implementation of [`Clock`] with three hours. Its mutant has another number.
struct Dial {
    hours: u32,
    ticks: u32,
    model: u32,
}

impl Sequential for Dial {
    type Model = Clock;
    type Operation = Action;
    type Bug = u32;
    const SAMPLED: &'static str = "ticks";
    const CHECKS: &'static [&'static str] = &["same hour"];

    fn bounds() -> impl Strategy<Value = Bounds> {
        Just(bisim_proofs::sequences::bounds([("hours", 3)]))
    }

    fn operations() -> impl Strategy<Value = Action> {
        Just(Action::Tick)
    }

    fn begin(_: &Bounds, bug: Option<u32>, _: Option<&'static str>) -> Option<Self> {
        Some(Self { hours: bug.unwrap_or(3), ticks: 0, model: 0 })
    }

    fn state(&self) -> &u32 {
        &self.model
    }

    fn take(&mut self, tick: &Action) -> Result<Vec<usize>, Failed> {
        self.ticks += 1;
        self.model = Clock(3).step(&self.model, tick).expect("a clock always ticks");
        let same = self.ticks % self.hours == self.model;
        same.then(|| vec![0]).ok_or(Failed { check: "same hour", why: "it is late".to_owned() })
    }
}

#[test]
fn an_own_target_conforms_and_kills_its_mutant() {
    use Evidence::*;
    let target = Target {
        folder: "clock",
        title: "A clock",
        papers: &[],
        files: &[],
        model: Target::of::<Clock>("clock").model,
        systems: vec![Sequences::<Dial>::boxed()],
        simulation: None,
        bugs: vec![
            known("clock/late", "own").killed_by([Sequences::<Dial>::mutant(4, "same hour")]),
        ],
        deferred: &[],
    };
    let options = ConformOptions {
        exhaustive: false,
        weaken: false,
        seed: 0,
        cases: 20,
        quick: true,
        interrupt: Arc::default(),
    };
    let ConformReport {
        target: _,
        evidence,
        scope: _,
        verdict,
        exhaustive: _,
        figures: _,
        notes: _,
        divergence,
        trace: _,
        file: _,
    } = target.systems[0].conform(&options).remove(0);
    let (Explored | Sampled | Refined | Covered | Interleaved | Simulated) = evidence;
    assert_eq!((verdict, divergence), (Verdict::Holds, None));

    let Bug { slug, row: _, title: _, source: _, record: _, mutants, note: _ } = &target.bugs[0];
    let Mutant { evidence: _, check: _, from: _, system } = &mutants[0];
    let options = BugOptions { preset: Preset::Quick, interrupt: Arc::default() };
    let Fate { killed, by, trace: _, file: _ } = system.run(slug, &options);
    assert!(killed, "{by}");
}

#[test]
fn a_shipped_target_is_simulated() {
    let healed @ (Healed::Majority | Healed::Chain | Healed::Star) = Healed::default();
    let simulation = Simulation {
        first: 0,
        seeds: 1,
        nodes: 3,
        patience: PATIENCE,
        lines: LINES,
        shown: false,
        healed,
    };
    let raft = targets().into_iter().find(|target| target.name() == "raft").unwrap();
    let Summary {
        runs,
        interrupted,
        hash: _,
        virtual_time: _,
        slowest_recovery: _,
        counts: _,
        transcript: _,
        failed,
    } = raft.simulation.unwrap()(&simulation, &AtomicBool::new(false));
    assert_eq!((runs, interrupted, failed.is_some()), (1, false, false));
}

#[test]
fn exit_codes_keep_their_numbers() {
    use Exit::*;
    let all = [
        Holds,
        Usage,
        Violated,
        Vacuous,
        Truncated,
        BaselineChanged,
        Stale,
        Lost,
        Internal,
        Unwritten,
        Interrupted,
        Unread,
    ];
    let (Holds | Usage | Violated | Vacuous | Truncated | BaselineChanged | Stale | Lost
    | Internal | Unwritten | Interrupted | Unread) = all[0];
    assert_eq!(all.map(|exit| exit as u8), [0, 1, 2, 3, 4, 5, 6, 69, 70, 74, 130, 141]);
}
