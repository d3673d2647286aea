//! The states that a process has visited, but not explored yet.

use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard};

/// A batch of states of one depth. Its type is erased, so that the queues are not compiled for each
/// model.
pub(crate) type Block = Box<dyn Any + Send>;

/// The blocks of one worker, by their depth. A queue is removed when it becomes empty.
type ByDepth = BTreeMap<u32, VecDeque<Block>>;

/// A queue of blocks for each worker and depth. A worker explores the states that it has found
/// itself, because their memory is near its core. Then it steals those of others.
pub(crate) struct Queues(Vec<Mutex<ByDepth>>);

impl Queues {
    /// Creates the storage for the blocks of `workers` workers. It starts out empty.
    pub(crate) fn new(workers: usize) -> Self {
        Self((0..workers).map(|_| Mutex::default()).collect())
    }

    /// Appends `block` to the worker's queue for `depth`.
    pub(crate) fn push(&self, worker: usize, depth: u32, block: Block) {
        self.of(worker).entry(depth).or_default().push_back(block);
    }

    /// Takes the worker's first block of this depth, or else the last one of another worker.
    pub(crate) fn pop(&self, worker: usize, depth: u32) -> Option<Block> {
        (worker..worker + self.0.len()).find_map(|from| {
            let mut queues = self.of(from);
            let queue = queues.get_mut(&depth)?;
            let block = if from == worker { queue.pop_front() } else { queue.pop_back() };
            if queue.is_empty() {
                queues.remove(&depth);
            }
            block
        })
    }

    fn of(&self, worker: usize) -> MutexGuard<'_, ByDepth> {
        self.0[worker % self.0.len()].lock().expect("nothing panics while it holds this lock")
    }
}

#[cfg(test)]
mod tests {
    use super::Queues;

    #[test]
    fn a_worker_takes_its_own_blocks_in_order_and_then_steals_those_of_the_same_depth() {
        let queues = Queues::new(2);
        let blocks = [(0, 1, 'a'), (0, 1, 'b'), (1, 1, 'c'), (1, 1, 'd'), (0, 2, 'e')];
        for (worker, depth, block) in blocks {
            queues.push(worker, depth, Box::new(block));
        }
        let all = |depth| -> String {
            let blocks = std::iter::from_fn(|| queues.pop(1, depth));
            blocks.map(|block| *block.downcast::<char>().expect("a letter")).collect()
        };
        assert_eq!([all(1), all(2)], ["cdba", "e"]);
    }
}
