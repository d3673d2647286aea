//! Temporal properties of the models: some hold, and some need not.

use bisim_models::common::{Spec, Strength};
use bisim_models::lock::mutex::Mutex;
use bisim_proofs::checker::{Check, Options, PropertyVerdict, Verdict};
use bisim_proofs::evidence::BugOptions;
use bisim_proofs::report::TraceFile;

use super::{check, params, target};

/// Explores a target once. The result gives the verdict on a property, and the length of the cycle
/// that decides it. A cycle is judged again from its states alone.
fn decided(
    name: &str,
    constants: &[(&str, u32)],
) -> impl Fn(&str) -> (PropertyVerdict, usize) + use<> {
    let target = target(name);
    let report = check(&target, &params(&target, constants), &Options::default());
    move |property| {
        let found = report.properties.iter().find(|found| found.info.name == property);
        let found = found.expect("the model has the property");
        if let Some(file) = &found.file {
            let replayed = target.replay(file).expect("nothing has changed");
            assert_eq!((replayed.verdict, &Some(replayed.trace)), (file.verdict, &found.trace));
        }
        (found.verdict, found.trace.as_ref().map_or(0, |trace| trace.cycle.len()))
    }
}

#[test]
fn peterson_is_free_of_starvation_under_weak_fairness_and_not_without() {
    let with = |strength: Strength| {
        decided("peterson", &[("fairness", strength as u32)])("starvation freedom")
    };
    assert_eq!(with(Strength::Weak).0, PropertyVerdict::Holds);
    assert_eq!(with(Strength::Strong).0, PropertyVerdict::Holds);
    let (verdict, cycle) = with(Strength::None);
    assert_eq!(verdict, PropertyVerdict::Violated);
    assert!(cycle > 0, "one process goes round, and the other one waits");
    let (verdict, cycle) = decided("peterson", &[])("starvation");
    assert_eq!((verdict, cycle > 0), (PropertyVerdict::Reached, true));
}

/// Somebody enters as long as somebody wants to, and one who wants to may be passed for ever.
#[test]
fn dijkstra_is_free_of_deadlock_and_not_of_starvation() {
    for processes in [2, 3] {
        let with = decided("dijkstra-mutex", &[("processes", processes)]);
        assert_eq!(with("deadlock freedom").0, PropertyVerdict::Holds);
        let (verdict, cycle) = with("starvation");
        assert_eq!((verdict, cycle > 0), (PropertyVerdict::Reached, true));
    }
}

#[test]
fn the_abstract_lock_starves_a_process_unless_fairness_is_strong() {
    let with = decided("abstract-lock", &[("processes", 2)]);
    assert_eq!(with("starvation freedom").0, PropertyVerdict::Holds);
    let (verdict, cycle) = with("starvation");
    assert_eq!((verdict, cycle > 0), (PropertyVerdict::Reached, true));
}

/// Threads that come again and again: readers do not keep writers out, and writers do readers.
#[test]
fn the_rw_lock_starves_no_writer_and_may_starve_a_reader() {
    let endless = decided("rw-lock", &[("threads", 3), ("rounds", 0)]);
    let writer = endless("while a writer waits, a writer enters");
    assert_eq!(writer.0, PropertyVerdict::Holds);
    let (verdict, cycle) = endless("a reader starves");
    assert_eq!((verdict, cycle > 0), (PropertyVerdict::Reached, true));
}

#[test]
fn the_mutex_ends_every_call_but_is_not_fair() {
    let weak = ("fairness", Strength::Weak as u32);
    let finite = decided("mutex", &[weak]);
    assert_eq!(finite("every call ends").0, PropertyVerdict::Holds);
    assert_eq!(finite("the lock is free again").0, PropertyVerdict::Holds);
    // Two threads that come again and again: one of them may be overtaken for ever.
    let endless = decided("mutex", &[weak, ("endless", 1)]);
    let (verdict, cycle) = endless("every call ends");
    assert_eq!((verdict, cycle > 0), (PropertyVerdict::Violated, true));
    assert_eq!(endless("the lock is free again").0, PropertyVerdict::Holds);
    let none = ("fairness", Strength::None as u32);
    assert_eq!(decided("mutex", &[none])("every call ends").0, PropertyVerdict::Violated);
}

/// A lost wake-up is a thread that sleeps for ever. The trace replays, and not on another path, nor
/// without its cycle.
#[test]
fn a_lost_wake_up_is_a_call_without_end() {
    let mutex = target("mutex");
    let bug = mutex.bugs.iter().find(|bug| bug.slug == "lock/late-sleeper").expect("it is known");
    let mut mutants = bug.mutants.iter();
    let mutant = mutants.find(|mutant| mutant.check == "every call ends").expect("it is seeded");
    let fate = mutant.run(bug.slug, &BugOptions::default());
    assert!(mutant.is_killed(&fate), "{}", fate.by);
    let (trace, file) = fate.trace.zip(fate.file).expect("it has a trace");
    assert!(trace.stays && trace.cycle.is_empty());
    assert_eq!(file.cycle, Some(Vec::new()));
    let gone = |file: TraceFile| match mutex.replay(&file) {
        Err(why) => why.to_string(),
        Ok(replayed) => panic!("{:?}", replayed.verdict),
    };
    gone(TraceFile { cycle: None, ..file.clone() });
    let mut shorter = file;
    shorter.steps.pop();
    shorter.last = trace.stem[trace.stem.len() - 2].state.clone();
    let why = gone(shorter);
    assert!(why.contains("now violates"), "the thread is about to sleep: {why}");
}

#[test]
fn a_cycle_that_does_not_come_back_is_none() {
    let peterson = target("peterson");
    let params = params(&peterson, &[("fairness", Strength::None as u32)]);
    let report = check(&peterson, &params, &Options::default());
    assert_eq!(report.verdict, Verdict::Violated);
    let files = report.properties.into_iter().filter_map(|property| property.file);
    let mut cycles = 0;
    for mut file in files.filter(|file| file.cycle.as_ref().is_some_and(|cycle| !cycle.is_empty()))
    {
        file.cycle.as_mut().expect("it has one").pop();
        let why = peterson.replay(&file).expect_err("it does not come back").to_string();
        assert!(why.contains("does not come back"), "{why}");
        cycles += 1;
    }
    assert!(cycles > 0);
}

#[test]
fn a_check_of_a_spec_decides_what_the_command_does() {
    let params = params(&target("mutex"), &[("endless", 1)]);
    let report = Check::of_spec(Mutex::new(&params).unwrap()).run();
    assert_eq!(report.properties[report.violated.unwrap()].info.name, "every call ends");
    let of_command = check(&target("mutex"), &params, &Options::default());
    assert_eq!((report.verdict, report.violated), (of_command.verdict, of_command.violated));
}
