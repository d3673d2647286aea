//! A user of the items that 06bfe1f9 added to the checker, the property tests and the service.

use std::sync::Arc;

use bisim::service::{Core, Entry, Machine, Member};
use bisim_checker::report::PartialAudit;
use bisim_checker::walk::WalkOptions;
use bisim_checker::{Check, Verdict};
use bisim_conformance::one_step::Choices;
use bisim_conformance::refinement::Failure;
use bisim_conformance::threads::Algorithm;
use bisim_conformance::{Calls, Lockstep, Operations, PanicWatch, Step, Test};
use stateright::{Model, Property};

/// The hour hand of a clock.
#[derive(Clone)]
struct Dial;

impl Model for Dial {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, hour: &u8, (): ()) -> Option<u8> {
        Some((hour + 1) % 12)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("is on the dial", |_, hour| *hour < 12),
            Property::sometimes("strikes three", |_, hour| *hour == 3),
        ]
    }
}

#[test]
fn a_report_has_its_goal_depth_and_audit() {
    let check = || Check::of(Dial).threads(1);
    check().until_reached("strikes three").run().assert_reached("strikes three");
    let report = check().run();
    let audit: Option<PartialAudit> = report.partial_audit();
    assert!(!matches!(audit, Some(PartialAudit::Sampled | PartialAudit::Skipped)));
    assert_eq!(report.depth(), Some(report.outcome.depth));
    assert_eq!(check().depth_first().run().depth(), None);
}

#[test]
fn one_call_takes_several_actions() {
    let watch = PanicWatch::new();
    watch.on_start()();
    let verdict = |hours_on_dial: u8| {
        let advance = |hour: &mut u8, hours: &u8, model: &mut Lockstep<'_, Dial>| {
            model.describe(|| format!("{hours} hours pass"));
            *hour = (*hour + hours) % hours_on_dial;
            (0..*hours).try_for_each(|_| model.take(()))?;
            if hour == model.state() { Ok(()) } else { Err("the hours differ".to_owned()) }
        };
        let calls = Calls::new(&Dial, |hour| *hour, |_| 0..4_u8, advance)
            .only_if(|_, hours| *hours > 0)
            .check_last(|_, model| model.take(()))
            .guards_in_next_state()
            .deny_caught_panics()
            .deny_panics_on(&watch)
            .allow_untaken("Rewind");
        Test::new().seed(1).calls(&calls).verdict()
    };
    assert_eq!([12, 13].map(verdict), [Verdict::Holds, Verdict::Violated]);

    let tick = |hour: &mut u8, step: Step<'_, Dial>| {
        *hour = (*hour + 1) % 12;
        assert_eq!(hour, step.after);
    };
    let operations = Operations::new(&Dial, |hour| *hour, tick);
    Test::new().run(&operations.deny_panics_on(&watch).allow_untaken("Rewind")).assert_holds();
}

#[test]
fn a_history_counts_its_unknown_outcomes() {
    let text = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :write 2\n0 :info :write 2";
    let report = bisim_history::check(text.as_bytes(), &Default::default()).unwrap();
    assert_eq!(report.unknown_outcomes(), 1_usize);
}

/// Compiles only while these items keep their types.
#[expect(dead_code, reason = "compiling is the check")]
fn signatures<A: Algorithm, C: Core, M: Machine>(member: &mut Member<C, M>, walks: WalkOptions) {
    let _: (u32, bool, Failure) = (A::STALLED_CASES, walks.temporal, Failure::PANIC);
    let _: fn(&mut Choices, [u32; 2]) -> u64 = Choices::weighted;
    let _: Option<Arc<[Entry]>> = member.entries_after(0_u64);
    member.set_withholds_snapshots(true);
}
