//! `cargo tour`: pairs of a model and its code, checked with Stateright, proptest and loom.
//!
//! The checks are the programs in `..`. This command runs them, and shows their results.

mod command;
#[cfg(test)]
mod lost_update;
mod panics;
mod programs;
mod seeded_bug;

use std::net::SocketAddr;
use std::process::ExitCode;
use std::{env, io};

use bisim_small_models::{
    channel, counter, hash_ring, lease_lock, lease_queue, mutex, paxos, raft, raft_membership,
    thread_pool,
};
use stateright::Model;

/// A model, its code and their test.
struct Pair {
    /// The name of each of the three files, without `.rs`.
    name: &'static str,
    /// Serves the model in Stateright's Explorer, until the process ends.
    serve: fn(SocketAddr),
}

const PAIRS: &[Pair] = &[
    Pair { name: "mutex", serve: |at| _ = mutex::Mutex { threads: 3 }.checker().serve(at) },
    Pair {
        name: "counter",
        serve: |at| _ = counter::Counter { threads: 2, limit: 3 }.checker().serve(at),
    },
    Pair {
        name: "channel",
        serve: |at| {
            channel::Channel { threads: 2, capacity: 1, max_calls: 4 }.checker().serve(at);
        },
    },
    Pair {
        name: "thread_pool",
        serve: |at| {
            thread_pool::ThreadPool { workers: 2, capacity: 2, max_tasks: 3 }.checker().serve(at);
        },
    },
    Pair {
        name: "paxos",
        serve: |at| _ = paxos::Paxos { acceptors: 3, values: 2, max_ballot: 2 }.checker().serve(at),
    },
    Pair {
        name: "raft",
        serve: |at| {
            let servers = vec![raft::Server::default(); 3];
            raft::Raft { servers, candidates: 2, max_term: 4, max_index: 1 }.checker().serve(at);
        },
    },
    Pair {
        name: "raft_membership",
        serve: |at| {
            let all = raft_membership::Servers::of(0..4);
            let raft = raft_membership::RaftMembership {
                servers: 4,
                founders: raft_membership::Servers::of(0..3),
                candidates: vec![all; 2],
                changing: all,
                max_commands: 1,
                max_entries: 3,
            };
            raft.checker().serve(at);
        },
    },
    Pair {
        name: "hash_ring",
        serve: |at| {
            hash_ring::HashRing { nodes: 2, max_points: 1, circle: 4 }.checker().serve(at);
        },
    },
    Pair {
        name: "lease_lock",
        serve: |at| {
            let lock = lease_lock::LeaseLock { clients: 2, ttl: 3, margin: 1, max_token: 2 };
            lock.checker().serve(at);
        },
    },
    Pair {
        name: "lease_queue",
        serve: |at| {
            lease_queue::LeaseQueue { ttl: 2, backoff: 1, max_attempts: 3 }.checker().serve(at);
        },
    },
];

fn main() -> ExitCode {
    let arguments = env::args_os().skip(1).map(|it| it.to_string_lossy().into_owned());
    match command::run(arguments, &mut io::stdout()) {
        Ok(outcome) => ExitCode::from(outcome as u8),
        Err(error) => {
            if error.kind() != io::ErrorKind::BrokenPipe {
                eprintln!("error: {error}");
            }
            ExitCode::FAILURE
        }
    }
}

#[test]
fn wrong_arguments_are_refused_with_a_cure() {
    for line in ["zab", "raft --fast", "--explore", "raft paxos --explore"] {
        let result = command::run(line.split(' ').map(str::to_owned), &mut io::sink());
        assert!(result.is_err_and(|error| error.to_string().contains("raft")), "{line}");
    }
}

/// The counts are those of `Paxos.tla`, and of `bisim check paxos` at its first two presets.
#[test]
fn the_plain_paxos_has_the_states_of_the_full_model() {
    use stateright::Checker;
    for (max_ballot, states) in [(2, 3_921), (3, 185_369)] {
        let checker = paxos::Paxos { acceptors: 3, values: 2, max_ballot }.checker();
        assert_eq!(checker.spawn_bfs().join().unique_state_count(), states);
    }
}
