//! Runs the example at the end of the one-file hash ring. Copy that file, not this one.

#[path = "../small/hash_ring.rs"]
pub mod hash_ring;

fn main() {
    hash_ring::main();
}
