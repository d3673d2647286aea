//! Runs the example at the end of `raft_membership.rs`.

fn main() {
    bisim_small::raft_membership::main();
}
