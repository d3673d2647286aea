//! The checker beside Stateright's breadth-first search, with one thread and with two.
//!
//! Stateright is called as its users call it, on the model itself. In each model some property
//! always holds, so that it explores everything. The subjects take turns, and each search has a
//! process of its own, whose peak of resident memory is divided by the states (on Linux).
//!
//! `cargo bench -p bisim-benches --bench checker` prints medians, in five minutes. With
//! `-- headline` it measures only the models without hints, in one minute. The name of a model
//! selects that model.

mod checker_models;

use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use bisim_benches::store;
use bisim_checker::{Check, Classes, Options, PlainAction, check};
use bisim_models::classics::two_phase_commit::TwoPhaseCommit;
use bisim_models::common::{Params, Plain, Preset, Spec};
use bisim_models::paxos::paxos::Paxos;
use bisim_models::raft::Raft;
use checker_models::{election, philosophers, register};
use stateright::{Checker, Model};

/// Searches a model, and returns the number of distinct states.
type Search = fn(Subject) -> u64;

/// The group and the name of each model.
const MODELS: [(&str, &str, Search); 7] = [
    ("headline", "election", |by| foreign(election::model(3, 3), Check::of_actors, by)),
    ("headline", "register", |by| foreign(register::model(3, 3), Check::of_actors, by)),
    ("headline", "philosophers", |by| foreign(philosophers::Table(9), Check::of, by)),
    ("hints", "register-history", |by| {
        foreign(register::model(3, 3), |it| Check::of_actors(it).history_only("linearizable"), by)
    }),
    ("hints", "paxos", |by| of_suite::<Paxos>(Preset::Standard, by)),
    ("hints", "raft", |by| of_suite::<Raft>(Preset::Standard, by)),
    ("hints", "two-phase-commit", |by| of_suite::<TwoPhaseCommit>(Preset::Deep, by)),
];

/// A checker, with its number of threads.
#[derive(Clone, Copy)]
enum Subject {
    Stateright(usize),
    Bisim(usize),
}

const SUBJECTS: [(&str, Subject); 4] = [
    ("stateright-bfs", Subject::Stateright(1)),
    ("bisim", Subject::Bisim(1)),
    ("stateright-bfs-2-threads", Subject::Stateright(2)),
    ("bisim-2-workers", Subject::Bisim(2)),
];

const TURNS: usize = 3;

fn main() {
    let words: Vec<_> = std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    let has = |name| words.iter().any(|word| word == name);
    let models =
        MODELS.iter().filter(|(group, name, _)| words.is_empty() || has(*group) || has(*name));
    if let Some((_, subject)) = SUBJECTS.iter().find(|(name, _)| has(*name)) {
        models.for_each(|(_, _, search)| search_once(*search, *subject));
    } else if models.clone().next().is_none() {
        eprintln!("no model is selected: name `headline`, `hints`, or a model such as `election`");
    } else {
        println!("{:>62} {:>26}", "seconds", "bytes a state");
        println!("model                states threads{0}{0}", " stateright   bisim   ratio");
        models.for_each(|(_, name, _)| compare(name));
    }
}

fn theirs<M>(model: M, threads: usize) -> u64
where
    M: Model<State: Plain + PartialEq, Action: PlainAction + PartialEq> + Send + Sync + 'static,
{
    model.checker().threads(threads).spawn_bfs().join().unique_state_count() as u64
}

fn foreign<M>(model: M, check: fn(M) -> Check<M>, subject: Subject) -> u64
where
    M: Model<State: Plain + PartialEq, Action: PlainAction + PartialEq> + Send + Sync + 'static,
{
    match subject {
        Subject::Stateright(threads) => theirs(model, threads),
        Subject::Bisim(threads) => {
            let report = check(model).threads(threads).run();
            report.assert_holds();
            report.outcome.distinct
        }
    }
}

fn of_suite<S: Spec>(preset: Preset, subject: Subject) -> u64 {
    let spec = S::new(&Params::preset(S::PARAMETERS, preset)).expect("a preset makes a model");
    match subject {
        Subject::Stateright(threads) => theirs(spec, threads),
        Subject::Bisim(workers) => {
            // As `bisim check --safety` does.
            let options =
                Options { workers, temporal: false, examples: false, ..Options::default() };
            let classes = Classes::of_spec(&spec);
            check(Arc::new(spec), &classes, &options).distinct
        }
    }
}

/// Prints the states, the seconds and the bytes of one search.
fn search_once(search: Search, subject: Subject) {
    let began = Instant::now();
    let (states, seconds) = (search(subject), began.elapsed().as_secs_f64());
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.split_whitespace().skip_while(|&word| word != "VmHWM:").nth(1);
    let kibibytes = peak.and_then(|word| word.parse().ok()).unwrap_or(f64::NAN);
    println!("{states} {seconds} {}", kibibytes * 1024.0);
}

/// Reads these three numbers from a new process.
fn measure(model: &str, subject: &str) -> [f64; 3] {
    let mut command = Command::new(std::env::current_exe().expect("the program has a file"));
    let output = command.args([model, subject]).output().expect("it runs");
    let text = String::from_utf8_lossy(&output.stdout);
    let numbers: Vec<_> = text.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    numbers.try_into().unwrap_or_else(|_| panic!("{model}: {subject} has failed: {output:?}"))
}

fn compare(model: &str) {
    let turns = [(); TURNS].map(|()| SUBJECTS.map(|(subject, _)| measure(model, subject)));
    let states = turns[0][0][0];
    assert!(
        turns.as_flattened().iter().all(|run| run[0] == states),
        "{model}: the counts differ: {turns:?}"
    );
    let median = |subject: usize, figure: usize| {
        let mut values = turns.map(|turn| turn[subject][figure]);
        values.sort_by(f64::total_cmp);
        values[TURNS / 2]
    };
    for (threads, pair) in [(1, [0, 1]), (2, [2, 3])] {
        let [theirs, ours] = pair.map(|subject| median(subject, 1));
        let seconds = format!("{theirs:>10.2} {ours:>7.2} {:>7.1}", theirs / ours);
        let [theirs, ours] = pair.map(|subject| median(subject, 2) / states);
        let bytes = format!("{theirs:>10.0} {ours:>7.0} {:>7.1}", theirs / ours);
        println!("{model:<16} {states:>10} {threads:>7} {seconds} {bytes}");
        let case = format!("checker/{model}{}", if threads == 1 { "" } else { "-2" });
        for subject in pair {
            store(&case, SUBJECTS[subject].0, median(subject, 1) * 1e9);
        }
    }
}
