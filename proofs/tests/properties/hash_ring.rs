//! The named tests of the family `hash_ring`, which check its full models and the library.
//!
//! `cargo test -p bisim-family -F hash_ring` runs them. Each test `sampled` is a
//! property test, which compares the code with its model after each step.
//! `docs/property-tests.md` describes the other kinds, and the long tests. This head
//! is generated from the catalogue.
//!
//! # hash-ring
//!
//! - Tests: `hash_ring::explored`, `hash_ring::sampled`, `hash_ring::tied`, `hash_ring::mutants`
//! - Model: `models/src/hash_ring/ring.rs`
//! - Code: `impls/src/hash_ring`
//! - proptest draws: 2 to 5 nodes of weight 0 to 3, 1 to 4 points per unit of weight, 8, 2^10 or
//!   2^64 hash values, up to 60 operations
//! - Generator: `proofs/src/hash_ring/hash_ring/mapping/batches.rs`,
//!   `proofs/src/hash_ring/hash_ring/mapping/compatible.rs`,
//!   `proofs/src/hash_ring/hash_ring/mapping/jump.rs`,
//!   `proofs/src/hash_ring/hash_ring/mapping/mod.rs`,
//!   `proofs/src/hash_ring/hash_ring/mapping/rendezvous.rs`,
//!   `proofs/src/hash_ring/hash_ring/mapping/small.rs`,
//!   `proofs/src/hash_ring/hash_ring/scenarios.rs`
//! - Mapping: `proofs/src/hash_ring/hash_ring/mapping`
//!
//! # bounded-load
//!
//! - Tests: `bounded_load::explored`, `bounded_load::sampled`, `bounded_load::mutants`
//! - Model: `models/src/hash_ring/bounded_load.rs`
//! - Code: `impls/src/hash_ring/bounded.rs`
//! - proptest draws: 2 to 5 bins of 1 to 3 points, 12 keys or requests, factor 1 to 2, 8 or 2^64
//!   hash values, up to 60 operations
//! - Generator: `proofs/src/hash_ring/bounded_load/mapping/mod.rs`,
//!   `proofs/src/hash_ring/bounded_load/mapping/weighted.rs`,
//!   `proofs/src/hash_ring/bounded_load/scenarios.rs`
//! - Mapping: `proofs/src/hash_ring/bounded_load/mapping`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("hash_ring");
