//! Prints the time and the steps of each workload, at two sizes that differ by a factor of ten.
//!
//! Raft has five servers here. Each time is the shortest of five runs, at `opt-level = 1`. Raft
//! needs 16 messages for a command, and a restarted leader 4 for each entry that the others lack.
//!
//! <!-- expect: slow -->
//! ```sh
//! cargo bench -p bisim-small --bench sizes
//! ```

mod workloads;

use std::time::Instant;

use workloads::{burst, catch_up, restarted_leader, ring, saving};

fn main() {
    row("Raft: commands at once", 2_000, "messages", burst);
    row("Raft: a restarted leader", 2_000, "messages", restarted_leader);
    row("Raft: saving after each command", 2_000, "entries", saving);
    row("Raft: finding an empty follower", 5_000, "requests", |size| catch_up(size, size, 1));
    row("Raft: filling an empty follower", 5_000, "requests", |size| catch_up(size, size, size));
    row("ring: nodes join and leave", 200, "points", ring);

    // A plain `cargo bench` runs only this benchmark.
    println!("\nThese are the small algorithms. For the library beside other crates, see");
    println!("benches/README.md, or run: cargo bench -p bisim-benches --bench lock");
}

fn row(name: &str, size: usize, unit: &str, workload: fn(usize) -> usize) {
    for size in [size, 10 * size] {
        let timed = |_| {
            let start = Instant::now();
            let steps = workload(size);
            (start.elapsed(), steps)
        };
        let (time, steps) = (0..5).map(timed).min().expect("it has run five times");
        println!("{name:<32} {size:>6} {:>9.2} ms {steps:>7} {unit}", 1e3 * time.as_secs_f64());
    }
}
