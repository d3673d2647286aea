//! The check of refinements: each mistake makes the check of its name fail, with a trace that
//! replays.
//!
//! The right case is "paxos refines voting"; each wrong one changes one part of it.

mod fifo;
mod peterson;
mod stutters;
mod teeth;
mod wrong;
