//! The pages of the manual that follow [the front page](crate).

#[doc = include_str!("../guide/operations.md")]
pub mod operations {}

#[doc = include_str!("../guide/upgrades.md")]
pub mod upgrades {}
