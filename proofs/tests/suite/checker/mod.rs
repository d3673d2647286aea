//! The checker on models of the suite. Its other tests are in `proofs/checker/tests`.

mod symmetry;
mod untyped;
mod workers;
