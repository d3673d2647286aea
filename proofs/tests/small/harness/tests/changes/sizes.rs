//! The steps of the small files grow about linearly with the size of their input.

#[path = "../../../../../../impls/small/benches/sizes/workloads.rs"]
mod workloads;

use bisim_small::raft::{Durable, Entry, MAX_ENTRIES, Node};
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

/// The file's documentation states this limit.
#[test]
fn stale_rejections_cost_at_most_one_pass_over_the_log() {
    const SIZE: usize = 50_000;
    let [mut leader, mut follower] = [0, 1].map(|id| {
        let log = vec![Entry { term: 1, command: () }; SIZE - id];
        Node::new(id, 2, Durable { term: 1, voted_for: None, log })
    });
    let election = leader.timeout().messages.remove(0);
    let mut round_trip = |request| leader.receive(follower.receive(request).messages.remove(0));
    let heartbeat = round_trip(election).messages.remove(0);
    (0..20).for_each(|_| drop(round_trip(heartbeat.clone())));
    for _ in 0..SIZE / MAX_ENTRIES {
        let request = leader.heartbeat().messages.remove(0);
        drop(leader.receive(follower.receive(request).messages.remove(0)));
    }
    assert_eq!(follower.durable.log.len(), SIZE);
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
