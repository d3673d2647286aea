#![doc = include_str!("README.md")]

mod compare;
mod explain;
mod follow;
mod outcome;
mod places;
mod project;
mod read;
mod steps;

pub use outcome::{Followed, LoggedStep, Refusal};
pub use read::{Line, Log, Reader};
pub(crate) use steps::Steps;
