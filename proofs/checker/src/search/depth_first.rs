//! The depth-first search. It stores neither whole levels nor the parent of every visited state.
//!
//! Each worker has a stack of small blocks. It explores the top block as if that were a level, and
//! pushes the new states. A block keeps the fingerprints of its ancestors, which are freed with
//! their last descendant block. An idle worker gets the bottom block of another worker's stack.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use super::control::Control;
use super::found::{End, Found};
use super::progress::Progress;
use super::store::queues::{Block, Queues};
use super::store::visited::{Dense, Visited};
use super::work::{NewWork, Setup, Work};

/// The maximum number of states in a block, which is one entry of a worker's stack.
const BLOCK: usize = 8;

/// The states that the exploration of one block has found.
struct Generation {
    depth: u32,
    /// The fingerprint of each state, with that of its parent in the generation `before`.
    parents: Vec<(u64, u64)>,
    before: Option<Arc<Generation>>,
}

impl Generation {
    /// Returns the fingerprints on the path from an initial state to `end`, which must be in this
    /// generation or an earlier one.
    fn path_to(&self, end: End) -> Vec<u64> {
        let generations = std::iter::successors(Some(self), |it| it.before.as_deref());
        let mut path = vec![end.fingerprint];
        for generation in generations.filter(|it| (2..=end.depth).contains(&it.depth)) {
            let entry = generation.parents.iter().find(|(state, _)| path.last() == Some(state));
            path.push(entry.expect("a state is in the generation of its depth").1);
        }
        path.reverse();
        path
    }
}

/// Drops the earlier generations in a loop, because recursion could overflow the stack.
impl Drop for Generation {
    fn drop(&mut self) {
        let mut before = self.before.take();
        while let Some(mut generation) = before.and_then(Arc::into_inner) {
            before = generation.before.take();
        }
    }
}

/// A block of unexplored states, with the generation that links them to their ancestors.
type Job = (Block, Arc<Generation>);

/// The jobs that pass from one worker to another.
#[derive(Default)]
struct Exchange {
    /// The jobs on offer, and the number of idle workers.
    offers: Mutex<(Vec<Job>, usize)>,
    changed: Condvar,
    is_wanted: AtomicBool,
}

impl Exchange {
    fn give(&self, job: Job) {
        let (jobs, idle) = &mut *self.lock();
        jobs.push(job);
        self.is_wanted.store(jobs.len() < *idle, Relaxed);
        self.changed.notify_one();
    }

    /// Waits for a job. Returns `None` once all `workers` are idle, which ends the search.
    fn take(&self, workers: usize) -> Option<Job> {
        let mut offers = self.lock();
        offers.1 += 1;
        while offers.0.is_empty() && offers.1 < workers {
            self.is_wanted.store(true, Relaxed);
            offers = self.changed.wait(offers).unwrap_or_else(PoisonError::into_inner);
        }
        let job = offers.0.pop();
        match job {
            Some(_) => offers.1 -= 1,
            None => self.changed.notify_all(),
        }
        job
    }

    fn lock(&self) -> MutexGuard<'_, (Vec<Job>, usize)> {
        self.offers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs the search on as many threads as the options ask for. Returns what each has found.
pub(super) fn run(control: &Control, new: &NewWork) -> Vec<Found> {
    let (dense, exchange) = (Arc::new(Dense::new()), Exchange::default());
    let work = |index: usize| {
        let visited = Arc::new(Visited::sharing(Arc::clone(&dense)));
        let queues = Arc::new(Queues::new(1));
        let (own_visited, own_queues) = (Arc::clone(&visited), Arc::clone(&queues));
        let work = new(Setup { index: 0, peers: 1, visited, queues, block: BLOCK });
        let (stack, paths) = Default::default();
        let driver =
            Driver { control, work, visited: own_visited, queues: own_queues, stack, paths };
        driver.run(index == 0, &exchange)
    };
    std::thread::scope(|threads| {
        let start = |index| threads.spawn(move || work(index));
        let workers: Vec<_> = (0..control.options.workers).map(start).collect();
        workers.into_iter().map(|it| it.join().unwrap_or_else(|why| resume_unwind(why))).collect()
    })
}

/// One worker with its stack.
struct Driver<'c> {
    control: &'c Control,
    work: Box<dyn Work>,
    visited: Arc<Visited>,
    queues: Arc<Queues>,
    stack: VecDeque<Job>,
    /// Each state to which this worker's results need a path (`Found::all_ends`), with the
    /// generation from which that path can be rebuilt.
    paths: Vec<(End, Arc<Generation>)>,
}

impl Driver<'_> {
    fn run(mut self, is_first: bool, exchange: &Exchange) -> Found {
        let control = self.control;
        let mut progress = Progress::start(&control.options, true).filter(|_| is_first);
        if is_first {
            self.advance(None, |work| work.start(&mut |_| {}));
        }
        while let Some((block, generation)) =
            self.stack.pop_back().or_else(|| exchange.take(control.options.workers))
        {
            if control.ended() || control.has_found_enough() {
                self.stack.clear();
                continue;
            }
            if exchange.is_wanted.load(Relaxed)
                && let Some(job) = self.stack.pop_front()
            {
                exchange.give(job);
            }
            let depth = generation.depth;
            self.queues.push(0, depth, block);
            self.advance(Some(generation), |work| {
                work.begin_level(depth);
                while work.explore(&mut |_| {}) {}
            });
            if let Some(progress) = &mut progress {
                progress.report(
                    control.distinct(),
                    Some(control.waiting()),
                    self.work.found().depth,
                );
            }
        }
        let paths = self.paths.iter().map(|(end, generation)| (*end, generation.path_to(*end)));
        Found { paths: paths.collect(), ..self.work.finish() }
    }

    /// Calls `find` to generate the successors of a block of `before`, or the initial states if
    /// `before` is `None`. Pushes the new states on the stack, as a new generation.
    fn advance(&mut self, before: Option<Arc<Generation>>, find: impl FnOnce(&mut dyn Work)) {
        if let Err(payload) = catch_unwind(AssertUnwindSafe(|| find(&mut *self.work))) {
            self.work.panicked(&payload);
            self.control.end_with_panic(payload);
        }
        let depth = before.as_ref().map_or(1, |before| before.depth + 1);
        let parents = self.visited.lock(0).parents.drain();
        let generation = Arc::new(Generation { depth, parents, before });
        while let Some(block) = self.queues.pop(0, depth) {
            self.stack.push_back((block, Arc::clone(&generation)));
        }
        let found = self.work.found();
        for end in found.all_ends() {
            if self.paths.iter().all(|(known, _)| *known != end) {
                self.paths.retain(|(known, _)| found.all_ends().any(|end| end == *known));
                self.paths.push((end, Arc::clone(&generation)));
            }
        }
    }
}
