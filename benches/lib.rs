//! Benchmarks, one in each file beside this one, and the code that they share.

pub mod allocations;
pub mod load;

use std::time::Duration;

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;
use criterion::Criterion;

/// Configures criterion to spend under two seconds on each subject.
pub fn few_samples() -> Criterion {
    let millis = Duration::from_millis;
    Criterion::default().sample_size(20).warm_up_time(millis(300)).measurement_time(millis(1_000))
}
