//! Random numbers for ids and nonces.

use std::hash::{BuildHasher as _, RandomState};
use std::process;
use std::time::SystemTime;

/// Returns a number from the system's generator, whose state a fork does not copy.
///
/// If that generator fails, returns a hash instead. Forked children have the same keys for that
/// hash, so it covers the process id and the time.
pub(crate) fn random() -> u64 {
    let hash = |_| RandomState::new().hash_one((process::id(), SystemTime::now()));
    getrandom::u64().unwrap_or_else(hash)
}
