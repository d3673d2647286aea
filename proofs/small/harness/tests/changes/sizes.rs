//! The steps of the small files grow about linearly with the size of their input.

#[path = "../../../../../impls/small/benches/sizes/workloads.rs"]
mod workloads;

use bisim_small::raft::Entry;
use workloads::{burst, catch_up, restarted_leader, ring, save, saving};

#[test]
fn ten_times_the_size_takes_about_ten_times_the_steps() {
    let workloads = [burst, restarted_leader, saving, ring, |size| catch_up(size, size, size)];
    for (index, workload) in workloads.into_iter().enumerate() {
        let (small, large) = (workload(100), workload(1_000));
        assert!(large <= 11 * small, "workload {index} takes {small} steps, and then {large}");
    }
}

#[test]
fn a_leader_finds_a_distant_follower_in_few_round_trips() {
    assert!(catch_up(50_000, 50_000, 1) <= 20);
}

#[test]
fn a_follower_that_lacks_little_gets_little() {
    for missing in [1, 2, 10, 100] {
        assert!(catch_up(50_000, missing, missing) <= 2 * missing, "{missing} entries");
    }
}

#[test]
fn saving_replaces_the_entries_of_a_deposed_leader() {
    let log = |terms: &[u64]| terms.iter().map(|&term| Entry { term, command: 0 }).collect();
    let logs: [Vec<_>; 4] = [log(&[1, 1, 2, 2]), log(&[1, 1, 3]), log(&[1, 4, 4, 4]), log(&[5])];
    let mut saved = Vec::new();
    for log in logs {
        save(&mut saved, &log);
        assert_eq!(saved, log);
    }
}
