//! The checker beside Stateright's breadth-first search, on three models.
//!
//! Stateright is called as its users call it, on the model itself. In all three models some
//! property always holds, so that it explores everything. The subjects take turns.
//!
//! `cargo bench -p bisim-benches --bench checker` prints one table, in five minutes. The times
//! are medians, in seconds. `ratio` is Stateright's time divided by ours, with one worker each.
//! `speed-up` is our time with one worker divided by that with two.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bisim_benches::store;
use bisim_checker::{Classes, Options, check};
use bisim_models::classics::two_phase_commit::TwoPhaseCommit;
use bisim_models::common::{Params, Preset, Spec};
use bisim_models::paxos::paxos::Paxos;
use bisim_models::raft::Raft;
use stateright::Checker;

fn main() {
    println!("model                states  stateright  1 worker  2 workers  ratio  speed-up");
    compare::<Paxos>(Preset::Standard, 21);
    compare::<Raft>(Preset::Standard, 21);
    compare::<TwoPhaseCommit>(Preset::Deep, 3);
}

/// Measures each subject so many times: a short search needs it more often.
fn compare<S: Spec>(preset: Preset, turns: usize) {
    let params = Params::preset(S::PARAMETERS, preset);
    let spec = || S::new(&params).expect("a preset makes a model");
    let ours = |workers| {
        // As `bisim check --safety` does.
        let (spec, temporal, examples) = (spec(), false, false);
        let classes = Classes::of_spec(&spec);
        let options = Options { workers, temporal, examples, ..Options::default() };
        check(Arc::new(spec), &classes, &options).distinct
    };
    let theirs = || spec().checker().spawn_bfs().join().unique_state_count() as u64;
    let subjects: [(&str, &dyn Fn() -> u64); 3] =
        [("bisim", &|| ours(1)), ("bisim-2-workers", &|| ours(2)), ("stateright-bfs", &theirs)];
    let distinct = ours(1);
    let mut times = [const { Vec::new() }; 3];
    for _ in 0..turns {
        for ((name, search), times) in subjects.iter().zip(&mut times) {
            let began = Instant::now();
            assert_eq!(search(), distinct, "{}: {name} finds other states", S::NAME);
            times.push(began.elapsed());
        }
    }
    let medians = times.map(|mut times: Vec<Duration>| {
        times.sort_unstable();
        times[turns / 2].as_secs_f64()
    });
    let [one, two, theirs] = medians;
    let times = format!("{theirs:>11.2} {one:>9.2} {two:>10.2}");
    println!("{:<16} {distinct:>10} {times} {:>6.2} {:>9.2}", S::NAME, theirs / one, one / two);
    for ((name, _), seconds) in subjects.iter().zip(medians) {
        store(&format!("checker/{}", S::NAME), name, seconds * 1e9);
    }
}
