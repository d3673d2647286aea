//! Benchmarks, one in each file beside this one, and the code that they share.

pub mod allocations;
pub mod load;

use std::time::Duration;

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;
use criterion::Criterion;

// Only the benchmarks use these. They are no dev-dependencies, because those cannot be optional.
#[cfg(feature = "etcd")]
use bisim_client as _;
#[cfg(feature = "node")]
use {bisim_node as _, tempfile as _};

/// Configures criterion to spend under two seconds on each subject.
pub fn few_samples() -> Criterion {
    let millis = Duration::from_millis;
    Criterion::default().sample_size(20).warm_up_time(millis(300)).measurement_time(millis(1_000))
}
