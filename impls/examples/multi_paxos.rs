//! A counter on three Multi-Paxos servers, which survives the crashes of its leaders.
//!
//! `cargo run --example multi_paxos` adds 1 to 10, and the leader crashes twice.
//! `replicas/driver.rs` is a whole driver, and `replicas/mod.rs` is the client.

mod replicas;

fn main() {
    replicas::count::<bisim::paxos::multi_paxos::Node<_>>();
}

#[test]
fn it_runs() {
    main();
}
