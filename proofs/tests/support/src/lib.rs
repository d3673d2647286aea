//! Support for the tests that start other programs.

#![forbid(unsafe_code)]

mod needs;
mod process;

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;

pub use needs::{CHROMIUM, ETCD, ETCDCTL, Program, Test, arguments, run};
pub use process::{Process, output};
