//! Tests `impls/small/raft.rs`. Change a line of that file to see a counterexample.

mod adapter;

use bisim_small::raft;

fn main() {
    bisim_blackbox::check::<adapter::Adapter>();
}
