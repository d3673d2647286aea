//! An empty library that cargo builds again, with its dependents, in a copied or moved clone.
//!
//! Cargo reuses a build in a new place, although the build may still refer to the old one. A path
//! such as `CARGO_MANIFEST_DIR` is compiled in, and a source file outside its package is watched
//! under its old absolute path. A package with either must depend on this one, or watch its own
//! absolute path as `build.rs` does here. `bisim-tidy` checks that, and `.ci/deep copy` tries it.
