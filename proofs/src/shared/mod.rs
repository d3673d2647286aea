//! The code that several families use. Each module imports only those declared before it.

pub mod evidence;
pub(crate) mod exclusion;
pub mod cluster;
pub mod simulation;
pub(crate) mod real_threads;
pub(crate) mod ties;
pub(crate) mod store_clients;
pub(crate) mod consensus;
pub(crate) mod entry;
