#![doc = include_str!("README.md")]

mod counter;
pub mod gossip;
pub mod replicated_counter;
pub mod shared;
pub mod striped;

pub use counter::{Action, Counter, Goroutine, Main, State};
