//! `cargo tour`: six pairs of a model and its code, checked with Stateright, proptest and loom.
//!
//! Each algorithm has a file with two functions. In `check_model`, Stateright explores the model.
//! In `check_code`, proptest runs the one-file implementation beside that model.

mod command;
mod counter;
mod hash_ring;
mod mutex;
mod paxos;
mod raft;
mod sample;
mod search;
mod seeded_bug;
mod thread_pool;

use std::net::SocketAddr;
use std::process::ExitCode;
use std::{env, io};

const PAIRS: &[Pair] =
    &[mutex::PAIR, counter::PAIR, thread_pool::PAIR, paxos::PAIR, raft::PAIR, hash_ring::PAIR];

/// The extent of a check that has passed, or the reason why it has failed.
type Verdict = Result<String, String>;

/// A model and its one-file implementation.
struct Pair {
    /// The name of the file without `.rs`, both here and in `impls/small/src`.
    name: &'static str,
    model_path: &'static str,
    check_model: fn() -> Verdict,
    check_code: fn() -> Verdict,
    /// Serves the model in Stateright's Explorer, until the process ends.
    serve: fn(SocketAddr),
}

fn main() -> ExitCode {
    let arguments = env::args_os().skip(1).map(|it| it.to_string_lossy().into_owned());
    match command::run(arguments, &mut io::stdout()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::from(2),
        Err(error) => {
            if error.kind() != io::ErrorKind::BrokenPipe {
                eprintln!("error: {error}");
            }
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
#[track_caller]
fn assert_holds(verdict: Verdict) {
    if let Err(why) = verdict {
        panic!("{why}");
    }
}

#[test]
fn wrong_arguments_are_refused_with_a_cure() {
    for line in ["zab", "raft --fast", "--explore", "raft paxos --explore"] {
        let result = command::run(line.split(' ').map(str::to_owned), &mut io::sink());
        assert!(result.is_err_and(|error| error.to_string().contains("raft")), "{line}");
    }
}
