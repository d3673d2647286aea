//! Models of a cluster of protocol nodes with their network, disks and timers. This module
//! re-exports [`bisim_conformance::cluster`], and adds the bounds and helpers that several targets
//! share.

mod clients;
mod crashes;
mod noted;

pub use bisim_conformance::cluster::*;
pub use bisim_conformance::nodes::*;
pub use bisim_conformance::sampling::{Schedules, schedules};
pub(crate) use bisim_conformance::scope;
pub use clients::{Bounds, Leaseholder, client_or_store, small, store_of, txn_in};
pub(crate) use clients::{REPLIES, replies_hold};
pub(crate) use crashes::{CRASHES, has_crashed};
pub(crate) use noted::can_arrive;
pub use noted::{Note, NotedBag};
