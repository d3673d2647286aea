//! Futures as tasks. A pool that runs only closures needs nothing of this module.
//!
//! | modules | content |
//! |---|---|
//! | `run_queues`, `registry` | the futures that were woken, and all that have begun |
//! | `shared` | the pool's part: both of these, and whether a future was ever spawned |
//! | `pace`, `turns` | a worker's part: when it steals, and which job it runs next |
//! | `task`, `handle` | the states of a future; `spawn_async` and its handle |

mod handle;
mod pace;
mod registry;
mod run_queues;
mod shared;
mod task;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;
mod turns;

pub use handle::JoinHandle;
pub(crate) use handle::spawn_here_or;
pub(super) use shared::Futures;
pub(super) use turns::Turns;
