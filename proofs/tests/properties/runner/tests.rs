//! The tests of the failures themselves, named `failures::*`.
//!
//! A long one runs a failing check in a child process, as a named test does, and reads the text.

use std::hint::{black_box, spin_loop};
use std::sync::{Barrier, mpsc};
use std::time::{Duration, Instant};
use std::{fs, thread};

use bisim_models::common::Preset;
use bisim_models::scheduler::timing_wheel::{Action, State, TimingWheel};
use bisim_proofs::checker::{Engine, Options, heartbeat};
use bisim_proofs::cli::{Baseline, Known};
use bisim_proofs::evidence::{BugOptions, ConformOptions, ConformReport, Evidence, Target};
use bisim_proofs::sequences::{Bounds, Failed, Sequences, Sequential};
use libtest_mimic::{Completion, Trial};
use proptest::strategy::{Just, Strategy};

use super::failure::{Failure, MOST_LINES, Test};
use super::process::{Job, Outcome};
use super::watchdog::Limits;
use super::{Check, Checked, Suite, explored, implemented};

const LIMITS: Limits = Limits { cpu_seconds: 1, blocked_seconds: 1, ..Limits::QUICK };

/// Mutants: the target, the bug, the evidence, and the parts that the failure must have, in order.
const MUTANTS: [(&str, &str, Evidence, &[&str]); 11] = [
    (
        "mutex",
        "lock/relaxed-unlock",
        Evidence::Interleaved,
        &[
            "if `sampled` passes, suspect a memory ordering",
            "last seen at impls/src/lock/raw_mutex.rs:",
            " in unlock ",
            " in acquire ",
            "2  thread 0 takes the lock",
            "6  in the model, thread 1 takes the lock",
        ],
    ),
    // This code does not fit the mapping, so it shows its own operations.
    (
        "mutex",
        "lock/plain-store",
        Evidence::Interleaved,
        &["thread 0 changes the lock's word from 0 to 1"],
    ),
    (
        "work-stealing",
        "scheduler/take-without-fence",
        Evidence::Interleaved,
        &["✗ tasks: ", "suspect a memory ordering or a fence"],
    ),
    (
        "lease-queue",
        "scheduler/looks-once",
        Evidence::Sampled,
        &["✗ the last state is dead", "the store receives request", "client 0 receives", "✗\n"],
    ),
    (
        "raft",
        "raft/ignores-the-gap",
        Evidence::Refined,
        &["For index 0", "last index 1, last term 1)", "(term 2, previous term 1)"],
    ),
    (
        "bounded-load",
        "hash_ring/removal-leaves-hole",
        Evidence::Sampled,
        &["   1  in the model, ", "✗"],
    ),
    (
        "rpc",
        "rpc/answer-before-effect",
        Evidence::Sampled,
        &["in the model, client 0 sends call 1", "the server receives call 1", "✗\n"],
    ),
    (
        "hash-ring",
        "hash_ring/strictly-after",
        Evidence::Sampled,
        &["impls/src/hash_ring/compat/", "key \"", "code, but node "],
    ),
    (
        "timing-wheel",
        "scheduler/no-cascade",
        Evidence::Sampled,
        &["timers.md#expire-only-from-the-lowest-level\n", " in impls/src/scheduler/", "✗\n"],
    ),
    (
        "fork-join",
        "scheduler/swallowed-panic",
        Evidence::Interleaved,
        &[
            "✗ code and model differ",
            "rules related to this failure",
            "docs/algorithms/executor.md#",
            "✗\n",
        ],
    ),
    (
        "paxos",
        "paxos/accept-ignores-promise",
        Evidence::Refined,
        &[
            "Phase2b",
            "paxos.md#phase-2b-vote-unless-a-promise-forbids-it\n",
            "sends learner 0 a vote for",
            "✗\n",
        ],
    ),
];

/// The family and the name of a test, and a line that its failure takes from a chapter. The labels
/// of those lines differ between targets with a pair and without one.
const FUNCTIONS: [(&str, &str, &str); 4] = [
    ("raft", "raft::sampled", "enter_later_term in impls/src/raft/core/"),
    ("raft", "raft::explored", "receive, update_term in models/src/raft/"),
    ("lock", "semaphore::sampled", " in impls/src/lock/semaphore.rs"),
    ("lock", "semaphore::explored", " in models/src/lock/semaphore.rs"),
];

pub(super) fn add(suite: &mut Suite, targets: &'static [Target]) {
    let mut wheel = |name, check: fn() -> Checked, parts: &'static [&'static str]| {
        suite.expect_failure(name, ("scheduler", "timing-wheel"), check, parts);
    };
    wheel("a_deadlock_fails", deadlock, &["✗ deadlock", "rules that this test checks"]);
    wheel(
        "a_deadlock_has_its_operations",
        faulty::<BLOCKS>,
        &["timers.md#give-", "Start(1)", "Stop(0)  ✗"],
    );
    wheel("an_endless_loop_fails", faulty::<SPINS>, &["✗ endless loop", "CPU"]);
    wheel("an_abort_fails", || std::process::abort(), &["✗ the test's process ended with"]);
    wheel("a_panic_of_a_check_is_located", || panic!("oh"), &["✗ panicked at", "tests.rs:", "oh"]);
    wheel(
        "a_location_on_windows_names_the_librarys_file",
        || Err(r"panicked at proofs\loom\../../impls/src\lock\mod.rs:1: \n".to_owned().into()),
        &[r"✗ panicked at impls/src/lock/mod.rs:1: \n"],
    );
    wheel(
        "a_panic_has_its_location_and_operations",
        faulty::<PANICS>,
        &["✗ panicked at", "tests.rs:", "no slot", "trace: 2 steps", "Start(1)", "Stop(0)  ✗"],
    );
    suite.expect("a_slow_check_passes", ("", ""), LIMITS, slow, |outcome, test| {
        assert_eq!(outcome.map_err(|failure| failure.text(test)), Ok(None));
    });
    let (limits, leak) = (Limits { mebibytes: 64, ..Limits::QUICK }, faulty::<LEAKS>);
    suite.expect("a_leak_fails", ("", ""), limits, leak, |outcome, test| {
        has_in_order(&text(outcome, test), &["✗ endless loop", "64 MiB", "Stop(0)  ✗"]);
    });
    let long = faulty::<FAILS_LATE>;
    suite.expect("a_long_trace_goes_to_a_file", ("", ""), Limits::QUICK, long, goes_to_a_file);
    add_for_targets(suite, targets);
}

/// Adds the tests that need a real target.
fn add_for_targets(suite: &mut Suite, targets: &'static [Target]) {
    for (name, slug, evidence, parts) in MUTANTS {
        // A build of other families lacks the target.
        let Some(target) = targets.iter().find(|target| target.name() == name) else { continue };
        let name = format!("{}_is_explained", slug.replace(['/', '-'], "_"));
        let (subject, check) =
            ((target.folder, target.name()), move || kill(target, slug, evidence));
        suite.expect(&name, subject, Limits::QUICK, check, move |outcome, test| {
            has_in_order(&text(outcome, test), parts);
        });
    }
    if let Some(target) = targets.iter().find(|target| target.name() == "channel") {
        let check = || kill(target, "channel/capacity-off-by-one", Evidence::Interleaved);
        let subject = (target.folder, target.name());
        suite.expect(
            "the_manual_shows_a_real_failure",
            subject,
            Limits::QUICK,
            check,
            is_in_manual,
        );
    }
    if let Some(target) = targets.iter().find(|target| target.name() == "semaphore") {
        let test = suite.test(target.folder, "semaphore::explored", false);
        suite.trials.push(Trial::test("failures::baselines", move || {
            offers_only_own_counts_that_hold(target, &test);
            Ok(())
        }));
    }
    for (family, name, functions) in FUNCTIONS {
        let test = suite.test(family, name, false);
        let name = format!("failures::{}_names_functions", name.replace("::", "_"));
        suite.trials.push(Trial::test(name, move || {
            has_in_order(&text(Err("it fails".to_owned().into()), &test), &[functions]);
            Ok(())
        }));
    }
}

impl Suite {
    /// Adds a test that `check` fails within tight limits, and that its text has `parts` in order.
    pub(crate) fn expect_failure(
        &mut self,
        name: &str,
        subject: (&'static str, &str),
        check: fn() -> Checked,
        parts: &'static [&'static str],
    ) {
        self.expect(name, subject, LIMITS, check, move |outcome, test| {
            has_in_order(&text(outcome, test), parts);
        });
    }

    /// Adds a test that runs `check` in the place of a target's test `sampled`.
    fn expect(
        &mut self,
        name: &str,
        (family, target): (&'static str, &str),
        limits: Limits,
        check: impl FnOnce() -> Checked + 'static,
        judge: impl FnOnce(Outcome, &Test) + Send + 'static,
    ) {
        let (name, job) = (format!("failures::long_{name}"), Job::default());
        let index = job.add(&name);
        self.checks.push(Check { name: name.clone(), limits, run: Box::new(check) });
        let test = self.test(family, &format!("{}::sampled", target.replace('-', "_")), false);
        let trial = Trial::test(name, move || {
            judge(job.outcome(index, false), &test);
            Ok(())
        });
        self.trials.push(trial.with_ignored_flag(true));
    }
}

/// Returns the text of a failure, and checks what all such texts have.
fn text(outcome: Outcome, test: &Test) -> String {
    let text = outcome.expect_err("the check fails").text(test);
    assert!(text.starts_with("✗ ") && text.lines().count() <= MOST_LINES, "{text}");
    assert!(text.ends_with(&format!("--exact {}", test.name)), "{text}");
    for path in text.split([' ', '\n', '#', ';', ':', ',']) {
        let is_path = path.starts_with("docs/") || path.starts_with("impls/");
        assert!(!is_path || test.root.join(path).exists(), "there is no {path}:\n{text}");
    }
    text
}

fn has_in_order(text: &str, parts: &[&str]) {
    parts.iter().fold(text, |rest, part| {
        rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing in:\n{text}")).1
    });
}

/// The failure has each part of the manual's example, apart from spaces and the numbers of lines.
fn is_in_manual(outcome: Outcome, test: &Test) {
    let words = |text: &str| {
        let words = text.split_whitespace().filter_map(|word| word.split(".rs:").next());
        words.collect::<Vec<_>>().join(" ")
    };
    let page = fs::read_to_string(test.root.join("docs/property-tests.md")).expect("it exists");
    let example = page.split("```").find_map(|block| block.strip_prefix("text"));
    let example = words(example.expect("the page has an example"));
    has_in_order(&words(&text(outcome, test)), &Vec::from_iter(example.split(" … ")));
}

fn offers_only_own_counts_that_hold(target: &Target, test: &Test) {
    let shown = |report, known: Option<Known>| {
        text(explored::compare("quick", report, known.as_ref()).map(|()| None), test)
    };
    let right = explored::search(target, Preset::Quick, Engine::Bisim, 1);
    let offer = shown(&right, None);
    let table = offer.lines().skip_while(|line| line.trim() != "[quick]").take(5);
    let pasted: Baseline = toml::from_str(&Vec::from_iter(table).join("\n")).expect(&offer);
    let known = pasted.known(Preset::Quick).expect(&offer);
    assert!(explored::compare("quick", &right, Some(known)).is_ok());
    let changed = shown(&right, Some(Known { depth: 0, ..known.clone() }));
    has_in_order(&changed, &["depth 0", &format!("depth = {}", known.depth)]);
    let published = Known { source: "a paper".to_owned(), distinct: 0, ..known.clone() };
    assert!(!shown(&right, Some(published)).contains("distinct ="));

    let (mutant, from) = target.bugs[0].model().expect("the bug is seeded in the model");
    let params = mutant.params(from);
    let wrong = mutant.at(&params).run(&params, None, &Options::default());
    let (distinct, depth) = (wrong.outcome.distinct, wrong.outcome.depth);
    for known in [None, Some(Known { verdict: wrong.verdict, distinct, depth, ..known.clone() })] {
        has_in_order(&shown(&wrong, known), &["the model violates", "trace: "]);
    }
}

fn goes_to_a_file(outcome: Outcome, test: &Test) {
    let file = |text: &str| {
        let path = text.lines().find_map(|line| line.strip_prefix("  whole failure: "));
        path.unwrap_or_else(|| panic!("no file is named in:\n{text}")).to_owned()
    };
    let shown = text(outcome.clone(), test);
    has_in_order(
        &shown,
        &[
            "✗ the check \"late\" fails: it has",
            "trace: 50 steps",
            "left out",
            "  49  ",
            "  50  ",
            "✗",
        ],
    );
    let other = outcome.clone().map_err(|failure| failure.with_variables("A=1 ".to_owned()));
    assert_ne!(file(&text(other, test)), file(&shown), "another failure has another file");
    let whole = fs::read_to_string(file(&shown)).expect("the file exists");
    has_in_order(&whole, &["it has 50 timers", "   0  ", "   1  ", "  50  ", "✗"]);

    let unwritable = Test { folder: file(&shown).into(), ..test.clone() };
    has_in_order(&text(outcome, &unwritable), &["  50  ", "cannot be written"]);
}

/// Fails as the check does once a user has made the edit of a seeded mutant.
fn kill(target: &Target, slug: &'static str, evidence: Evidence) -> Checked {
    let mut mutants = target.bugs.iter().filter(|bug| bug.slug == slug).flat_map(|it| &it.mutants);
    let mutant = mutants.rfind(|mutant| mutant.evidence == evidence).expect("the bug has it");
    let mut fate = mutant.run(slug, &BugOptions::default());
    // After an edit, there is no correct code to compare with.
    let annotations = fate.trace.iter_mut().flat_map(|trace| &mut trace.annotations);
    let events = annotations.flat_map(|it| &mut it.steps).flat_map(|step| &mut step.event);
    events.for_each(|event| event.correct = None);
    let replayed = target.replay(fate.file.as_ref().expect("the mutant is killed"));
    let divergence = replayed.expect("its trace replays").why.or(Some(fate.by.into()));
    let report = ConformReport::new(target.name(), evidence, slug);
    Err(Failure::of_code(&ConformReport {
        divergence,
        trace: fate.trace,
        file: fate.file,
        ..report
    }))
}

/// Two real threads wait for a third.
fn deadlock() -> Checked {
    let barrier = Barrier::new(3);
    thread::scope(|scope| _ = [(); 2].map(|()| scope.spawn(|| barrier.wait())));
    Ok(Completion::Completed)
}

/// Sleeps and then computes for twice the limit, but makes progress all the time.
fn slow() -> Checked {
    for _ in 0..40 {
        thread::sleep(Duration::from_millis(50));
        heartbeat::beat();
    }
    let began = Instant::now();
    while began.elapsed().as_secs() < 2 * LIMITS.cpu_seconds {
        heartbeat::beat();
    }
    Ok(Completion::Completed)
}

fn faulty<const FAULT: u8>() -> Checked {
    let options = ConformOptions { cases: 100, ..ConformOptions::default() };
    implemented::holds(Evidence::Sampled, &Sequences::<Wheel<FAULT>>::boxed().conform(&options))
}

/// A system that counts its timers, and has a fault when it stops one.
struct Wheel<const FAULT: u8>(State);

const BLOCKS: u8 = 0;
const SPINS: u8 = 1;
const LEAKS: u8 = 2;
const PANICS: u8 = 3;
/// The system fails in its 50th operation instead.
const FAILS_LATE: u8 = 4;

impl<const FAULT: u8> Sequential for Wheel<FAULT> {
    type Model = TimingWheel;
    type Operation = Action;
    type Bug = ();

    const SAMPLED: &'static str = "a faulty wheel";
    const CHECKS: &'static [&'static str] = &["late"];

    fn bounds() -> impl Strategy<Value = Bounds> {
        Just(Bounds::new())
    }

    fn operations() -> impl Strategy<Value = Action> {
        proptest::sample::select(vec![Action::Start(1), Action::Stop(0)])
    }

    fn begin(_: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        Some(Self(State::default()))
    }

    fn state(&self) -> &State {
        &self.0
    }

    fn take(&mut self, operation: &Action) -> Result<Vec<usize>, Failed> {
        match (operation, FAULT) {
            (_, FAILS_LATE) | (Action::Start(_), _) => self.0.started += 1,
            _ if self.0.started == 0 => {}
            (_, BLOCKS) => {
                let (_sender, receiver) = mpsc::channel::<()>();
                _ = receiver.recv();
            }
            (_, SPINS) => loop {
                spin_loop();
            },
            (_, LEAKS) => loop {
                black_box(vec![1_u8; 1 << 20].leak());
                thread::sleep(Duration::from_millis(2));
            },
            _ => panic!("no slot"),
        }
        match self.0.started {
            50 => Err(Failed { check: "late", why: "it has 50 timers".to_owned() }),
            _ => Ok(Vec::new()),
        }
    }
}
