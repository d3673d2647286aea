//! Runs the example at the end of `lease_lock.rs`.

fn main() {
    bisim_small::lease_lock::main();
}
