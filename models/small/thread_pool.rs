//! A model of a thread pool: workers take tasks from one queue, until it is closed and empty.
//!
//! Left out: locks, sleeping and waking. The model says which steps are allowed, and not how a
//! worker finds out. A task that panics finishes like any other, and no task waits for another.

use std::collections::VecDeque;

use stateright::{Model, Property};

/// The number of a worker, from 0.
pub type Id = usize;
/// The number of a task. Tasks are numbered from 0, in the order of their submission.
pub type Task = usize;

/// A pool, and the bound that keeps a search finite.
#[derive(Clone, Copy, Debug)]
pub struct ThreadPool {
    pub workers: usize,
    /// The most tasks that may wait in the queue. `usize::MAX` models a queue without a bound.
    pub capacity: usize,
    pub max_tasks: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The number of tasks that have been submitted.
    pub submitted: usize,
    /// The tasks that no worker has taken, oldest first.
    pub queue: VecDeque<Task>,
    pub is_closed: bool,
    pub workers: Vec<Worker>,
    /// The tasks that have finished, in that order.
    pub finished: Vec<Task>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Worker {
    Idle,
    Running(Task),
    Ended,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Submit,
    Close,
    Start(Id),
    Finish(Id),
    End(Id),
}

impl Model for ThreadPool {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { workers: vec![Worker::Idle; self.workers], ..State::default() }]
    }

    /// Lists the actions within the bound. `next_state` decides which of them are allowed.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.submitted < self.max_tasks {
            actions.push(Action::Submit);
        }
        actions.push(Action::Close);
        for id in 0..self.workers {
            actions.extend([Action::Start(id), Action::Finish(id), Action::End(id)]);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let is_idle = |id: Id| state.workers[id] == Worker::Idle;
        let mut next = state.clone();
        match action {
            // Accept a task only while the queue is open and has room.
            Action::Submit if !state.is_closed && state.queue.len() < self.capacity => {
                next.queue.push_back(state.submitted);
                next.submitted += 1;
            }
            // Hand each task to one worker, oldest first.
            Action::Start(id) if is_idle(id) => {
                next.workers[id] = Worker::Running(next.queue.pop_front()?);
            }
            // A worker outlives its task, even if the task panics.
            Action::Finish(id) => {
                let Worker::Running(task) = state.workers[id] else { return None };
                next.finished.push(task);
                next.workers[id] = Worker::Idle;
            }
            // Close the queue, then empty it. Only after both may a worker end.
            Action::Close if !state.is_closed => next.is_closed = true,
            Action::End(id) if is_idle(id) && state.is_closed && state.queue.is_empty() => {
                next.workers[id] = Worker::Ended;
            }
            _ => return None,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(
                "the queue stays within its capacity",
                |pool: &Self, state: &State| state.queue.len() <= pool.capacity,
            ),
            Property::always("no task is lost or runs twice", |_, state: &State| {
                let mut tasks: Vec<Task> = state.started().chain(state.queue.clone()).collect();
                tasks.sort_unstable();
                tasks.into_iter().eq(0..state.submitted)
            }),
            Property::always("tasks start in order", |_, state: &State| {
                state.started().all(|started| state.queue.iter().all(|&waiting| started < waiting))
            }),
            // Dropping the pool waits for its workers, and so for all submitted tasks.
            Property::always("no task waits once a worker has ended", |_, state: &State| {
                !state.workers.contains(&Worker::Ended) || state.queue.is_empty()
            }),
            // So a long task delays no other one while a worker is free.
            Property::always("an idle worker can start a waiting task", |pool: &Self, state| {
                let State { workers, queue, .. } = state;
                let mut idle = (0..pool.workers).filter(|&id| workers[id] == Worker::Idle);
                let can_start = |id| pool.next_state(state, Action::Start(id)).is_some();
                queue.is_empty() || idle.all(can_start)
            }),
            // Stateright decides `eventually` only for a model without cycles, such as this one.
            Property::eventually("all workers end", |_, state: &State| state.is_over()),
            Property::sometimes("a task finishes before an older one", |_, state: &State| {
                !state.finished.is_sorted()
            }),
        ]
    }
}

impl State {
    /// Returns whether all workers have ended.
    pub fn is_over(&self) -> bool {
        self.workers.iter().all(|&worker| worker == Worker::Ended)
    }

    /// Returns the tasks that are running or have finished.
    fn started(&self) -> impl Iterator<Item = Task> {
        let running = self.workers.iter().filter_map(|worker| match *worker {
            Worker::Running(task) => Some(task),
            Worker::Idle | Worker::Ended => None,
        });
        running.chain(self.finished.iter().copied())
    }
}
