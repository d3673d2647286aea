//! The interface between a worker, which is compiled for each model, and the two drivers of
//! workers, which are compiled once.

use std::sync::Arc;

use super::batch::Batch;
use super::found::Found;
use super::store::queues::Queues;
use super::store::visited::Visited;
use crate::model::fault::Payload;

/// The work of one worker. Its driver knows nothing of the type of its states.
pub(crate) trait Work {
    /// Visits or sends the initial states, as states of depth 1.
    fn start(&mut self, send: &mut dyn FnMut(Batch));

    /// Visits states of this depth that another process has sent.
    fn arrive(&mut self, depth: u32, states: &[u8]);

    /// Begins to explore the states of this depth.
    fn begin_level(&mut self, depth: u32);

    /// Explores some states of this level, and visits or sends their successors. Returns whether
    /// there may be more.
    fn explore(&mut self, send: &mut dyn FnMut(Batch)) -> bool;

    /// Records a panic of another method as a fault, with the model's state and action if known.
    fn panicked(&mut self, payload: &Payload);

    /// Returns the worker's counts and decided properties so far.
    fn found(&self) -> &Found;

    /// Returns the worker's final results, with the parents of the states in its shard.
    fn finish(self: Box<Self>) -> Found;
}

/// The arguments that a driver passes to a new worker.
pub(crate) struct Setup {
    /// The worker's index among the workers that explore the same levels.
    pub(crate) index: usize,
    /// The number of workers that explore the same levels. It is 1 in a depth-first search.
    pub(crate) peers: usize,
    pub(crate) visited: Arc<Visited>,
    pub(crate) queues: Arc<Queues>,
    /// The most states of a block in the queues.
    pub(crate) block: usize,
}

/// A function that creates a worker. A driver calls it on the worker's own thread.
pub(crate) type NewWork = dyn Fn(Setup) -> Box<dyn Work> + Send + Sync;
