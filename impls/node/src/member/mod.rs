//! A running member: its threads, its main loop, and the requests that it serves.

mod context;
mod engine;
mod options;
mod replay;
mod requests;
mod start;
mod watchdog;

pub(crate) use engine::Control;
pub use options::Options;
pub(crate) use replay::ReplayRuntime;
pub(crate) use start::{no_resources, run};
