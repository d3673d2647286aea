//! Scripted simulations of the service on Raft, Zab and Multi-Paxos with realistic data sizes. They
//! use three nodes, a heartbeat of 100 ms and an election timeout of 1 to 2 s. `--nocapture` prints
//! the measurements.
//!
//! ```sh
//! cargo test -p bisim-conformance sizes -- --include-ignored --skip deep_ --nocapture
//! ```
//!
//! Disks write 125 MB/s, and links carry 100 Mbit/s where a server must catch up. The figures are
//! for `Member`, in virtual time and for seed 0.
//!
//! - the leader dies while a follower is 100 MB behind: serves after 9.2 to 9.5 s.
//! - all restart with logs of 100 MB: serves after 1.0 to 1.4 s.
//! - a follower is 100 MB behind under 500 or 2,500 writes a second: it catches up within 15 s,
//!   without an election.
//! - a follower sends but hears nothing: the leader stays.
//! - snapshots of 300 MB: commits pause for at most 12 ms.
//! - 100,000 clients read a value of 10 kB: messages of about 1 MiB.
//! - one key of 100 kB is written 32,000 times: a member holds 38 MB.
//! - snapshots list their keys in different orders: equal states.
//! - a follower restarts in an idle cluster: it applies its whole log.
//! - a leader inherits a retried command, and is cut off: the client gets an answer.
//! - a client's session expires: it continues under the id that the refusal advises.
//!
//! For gaps of 1 to 100 MB, catching up sends at most 1.2 times the missing bytes. The exception is
//! Zab, with 1.3 times for a gap of 3 MB, where core and donor both send the end of the log. At 500
//! writes a second, a transfer of leadership pauses clients for 10 to 46 ms, adding a voter or
//! removing the leader for up to 20 ms, and replacing all three members for about 260 ms.
//!
//! The tests also run a plain `Replica`, and `replica.rs` lists the cases that it fails. Its bounds
//! are wider: it may pause for a second while a follower catches up, and hold 256 MiB of log.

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
