//! Scripted simulations of the service on Raft, Zab and Multi-Paxos with realistic data sizes. They
//! use three nodes, a heartbeat of 100 ms and an election timeout of 1 to 2 s. `--nocapture` prints
//! the measurements.

mod blobs;
mod cluster;
mod costs;
mod faults;
mod node;
mod replica;

use bisim::service::{Member, MultiPaxos, Raft, Zab};

use blobs::Blobs;
use cluster::Outcome;

#[track_caller]
fn at_most(unit: &str, figure: u64, bound: u64) {
    println!("{figure} {unit}");
    assert!(figure <= bound, "{figure} {unit}; the bound is {bound}");
}

fn run(seeds: u64, scenarios: [fn(u64) -> Outcome; 3]) {
    for (core, scenario) in ["Raft", "Zab", "Multi-Paxos"].into_iter().zip(scenarios) {
        for seed in 0..seeds {
            println!("{core}, seed {seed}");
            assert_eq!(scenario(seed), Ok(()));
        }
    }
}

/// Defines a test module for each scenario. Those after the semicolon are slow, and `#[ignore]`d.
macro_rules! scenarios {
    ($file:ident: $($short:ident)*; $($long:ident)*) => {
        $(scenarios!(@ $file $short #[test] fn one_seed() { run(1, CORES); });)*
        $(scenarios!(@ $file $long
            #[test]
            #[ignore = "long: .ci/run runs it"]
            fn long_one_seed() { run(1, CORES); }
        );)*
    };
    (@ $file:ident $name:ident $test:item) => {
        mod $name {
            use super::{Blobs, Member, MultiPaxos, Outcome, Raft, Zab, run, $file::$name};

            const CORES: [fn(u64) -> Outcome; 3] = [
                $name::<Member<Raft, Blobs>>,
                $name::<Member<Zab, Blobs>>,
                $name::<Member<MultiPaxos, Blobs>>,
            ];

            $test

            #[test]
            #[ignore = "deep: .ci/deep runs it"]
            fn deep_ten_seeds() { run(10, CORES); }
        }
    };
}

scenarios! { faults:
    follower_hears_nothing
    smallest_limits_keep_the_leader
    retry_at_a_leader_that_is_cut_off
    expired_client_takes_the_next_id;
    leader_dies_with_a_follower_behind
    all_restart
    catching_up_under_large_writes
    catching_up_under_small_writes
    snapshots_of_300_mb
    follower_restarts_in_an_idle_cluster
    many_clients_read_one_value
    one_key_is_written_over_and_over
    snapshots_in_different_orders
}
scenarios! { costs:
    bytes_take_time_and_room;
    catching_up_sends_little
    planned_changes_pause_briefly
    overload_wastes_little
}
