//! The black-box tests on other crates. Each module has an adapter, and asserts its results.

mod noraft;
mod omnipaxos;
mod openraft;
mod raft;
mod raft_changes;
mod raft_consensus;
mod raft_io;
mod simple_raft;

use bisim_blackbox::{Property, Server, Test};

/// Returns the command in the data of an entry, or 0 if it has none.
fn command(data: &[u8]) -> u64 {
    data.try_into().map_or(0, u64::from_le_bytes)
}

/// Returns the server that a proposal adds or removes, as in the recipe for changes of members.
fn toggled_voter(command: u64, servers: u64) -> Option<u64> {
    (command > 3 && command % 2 == 1).then_some(command / 2 % servers)
}

/// Returns the test of that recipe.
fn with_changes(seed: u64) -> Test {
    Test::new().skip(Property::Progress).skip(Property::CandidateCompleteness).seed(seed)
}

/// Asserts that the server `S` breaks `property`, and prints the report.
#[track_caller]
fn breaks<S: Server>(test: &Test, property: Property) {
    let failure = test.run::<S>().expect_err("a property is broken");
    assert_eq!(failure.property(), Some(property), "{failure}");
    println!("{failure}");
}
