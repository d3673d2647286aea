//! Tasks on real threads.

mod futures;
mod turns;
