//! Runs the build script of `bisim-proofs`, which is published and so cannot import `bisim-clone`.

#[path = "../../build.rs"]
mod shared;

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;
use shared::main;
