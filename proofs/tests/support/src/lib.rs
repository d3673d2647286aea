//! Support for the tests that start other programs.

#![forbid(unsafe_code)]

mod needs;
mod process;

pub use needs::{CHROMIUM, ETCD, ETCDCTL, Program, Test, run};
pub use process::{Process, output};
