//! The pages of the manual that follow [the front page](crate).

#[cfg(doc)]
use crate::{Check, Classes, Engine, Hosts, report::CheckReport};
#[cfg(doc)]
use bisim_models::common::Spec;

#[doc = include_str!("../guide/stateright.md")]
pub mod stateright {}

#[doc = include_str!("../guide/sleeping-threads.md")]
pub mod sleeping_threads {}

#[doc = include_str!("../guide/identity.md")]
pub mod identity {}

#[doc = include_str!("../guide/large-models.md")]
pub mod large_models {}

#[doc = include_str!("../guide/several-machines.md")]
pub mod several_machines {}
