//! The executor on real threads.

mod depth;
mod destructors;
mod order;
mod shutdown;
mod sleep;
mod stress;
mod tasks;
mod timers;
mod unwanted;
pub(super) mod unwinding;
mod waiting;
