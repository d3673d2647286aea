//! The executor on real threads.

mod depth;
mod shutdown;
mod sleep;
mod stress;
mod tasks;
mod timers;
mod unwanted;
mod waiting;
