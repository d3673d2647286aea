//! The named tests of the family `hash_ring`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F hash_ring` runs them. `docs/property-tests.md` has more.
//! Each test `sampled` calls the function under "Property", which draws the cases,
//! runs the code and compares each step with the model. A target's `mod.rs` may add
//! further checks to that test. Those need not use proptest or the model.
//!
//! # hash-ring
//!
//! - Tests: `hash_ring::explored`, `hash_ring::sampled`, `hash_ring::tied`, `hash_ring::mutants`
//! - Model: `models/src/hash_ring/ring.rs`
//! - Code: `impls/src/hash_ring`
//! - Property: `sample` in `proofs/conformance/src/sequences/run.rs`
//! - Generator: `sampled_operations` in `proofs/src/hash_ring/hash_ring/scenarios.rs`
//! - Cases: 2 to 5 nodes of weight 0 to 3, 1 to 4 points per unit of weight, 8, 2^10 or 2^64 hash
//!   values, up to 60 operations. proptest draws the bounds and the operations.
//! - Mapping: `proofs/src/hash_ring/hash_ring/mapping`
//!
//! # bounded-load
//!
//! - Tests: `bounded_load::explored`, `bounded_load::sampled`, `bounded_load::mutants`
//! - Model: `models/src/hash_ring/bounded_load.rs`
//! - Code: `impls/src/hash_ring/bounded.rs`
//! - Property: `sample` in `proofs/conformance/src/sequences/run.rs`
//! - Generator: `operations` in `proofs/src/hash_ring/bounded_load/scenarios.rs`
//! - Cases: 2 to 5 bins of 1 to 3 points, 12 keys or requests, factor 1 to 2, 8 or 2^64 hash
//!   values, up to 60 operations. proptest draws the bounds and the operations.
//! - Mapping: `proofs/src/hash_ring/bounded_load/mapping`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("hash_ring");
