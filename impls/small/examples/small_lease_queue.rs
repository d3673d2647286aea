//! Runs the example at the end of `lease_queue.rs`.

fn main() {
    bisim_small::lease_queue::main();
}
