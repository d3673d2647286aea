//! The textbook thread pool: a queue of tasks, and executor threads that take from it.
//!
//! Clients submit tasks to a bounded queue, and one executor runs each task. A task that panics
//! does not end its executor. A shutdown closes the queue, which is then either drained or
//! cancelled. In both cases every submitted task eventually has an outcome.
//!
//! There is no published specification of it; the queue alone is `BlockingQueue.tla`, which the
//! target `blocking-queue` follows.

mod state;

use crate::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, Spec, StateProperty, TemporalProperty,
};
use crate::spec_model;

pub use state::{Action, Executor, Outcome, State};

type Next = Result<State, Disabled>;

/// The model `task-queue`: a bounded FIFO queue of tasks, and the executors that run them.
#[derive(Clone, Debug)]
pub struct TaskQueue {
    tasks: u8,
    executors: u8,
    capacity: usize,
}

impl TaskQueue {
    fn submit(&self, state: &State) -> Next {
        if state.closed {
            return Err(Disabled("the queue is closed"));
        }
        if state.submitted == self.tasks {
            return Err(Disabled("there is no further task"));
        }
        if state.queue.len() >= self.capacity {
            return Err(Disabled("the queue is full"));
        }
        let mut next = state.clone();
        next.queue.push(state.submitted);
        next.submitted += 1;
        Ok(next)
    }

    fn take(state: &State, executor: usize) -> Next {
        if state.executors[executor] != Executor::Idle {
            return Err(Disabled("the executor does not wait for a task"));
        }
        let Some(&task) = state.queue.first() else {
            return Err(Disabled("the queue is empty"));
        };
        if state.is_cancelling() {
            return Err(Disabled("the shutdown is cancelling the queued tasks"));
        }
        let mut next = state.clone();
        next.queue.remove(0);
        next.executors[executor] = Executor::Running(task);
        next.runs[usize::from(task)] += 1;
        Ok(next)
    }

    /// Ends the task that `executor` runs with `outcome`, and makes the executor idle.
    fn finish(state: &State, executor: usize, outcome: Outcome) -> Next {
        let Executor::Running(task) = state.executors[executor] else {
            return Err(Disabled("the executor runs no task"));
        };
        let mut next = state.clone();
        next.outcomes[usize::from(task)] = outcome;
        next.executors[executor] = Executor::Idle;
        Ok(next)
    }

    fn close(state: &State) -> Next {
        if state.closed {
            return Err(Disabled("the queue is closed"));
        }
        Ok(State { closed: true, ..state.clone() })
    }

    /// Cancels the oldest task in a closed queue. The shutdown holds the queue's lock from its
    /// first such step to its last, so no executor takes a task in between.
    fn cancel(state: &State) -> Next {
        if !state.closed {
            return Err(Disabled("the queue is open"));
        }
        let Some(&task) = state.queue.first() else {
            return Err(Disabled("nothing is left to be cancelled"));
        };
        let mut next = state.clone();
        next.queue.remove(0);
        next.outcomes[usize::from(task)] = Outcome::Cancelled;
        Ok(next)
    }

    fn end(state: &State, executor: usize) -> Next {
        if state.executors[executor] != Executor::Idle {
            return Err(Disabled("the executor does not wait for a task"));
        }
        if !state.closed || !state.queue.is_empty() {
            return Err(Disabled("an exit is allowed only if the queue is closed and empty"));
        }
        let mut next = state.clone();
        next.executors[executor] = Executor::Ended;
        Ok(next)
    }

    /// Returns how often `task` occurs in total in the queue, on the executors and among the
    /// finished tasks. That must be exactly once for a submitted task.
    fn places(state: &State, task: u8) -> usize {
        let queued = state.queue.iter().filter(|queued| **queued == task).count();
        let running = state.executors.iter().filter(|e| **e == Executor::Running(task)).count();
        let over = state.outcomes[usize::from(task)] != Outcome::Pending;
        queued + running + usize::from(over)
    }

    /// Returns weak fairness for each executor, which also means that no task runs forever. A
    /// shutdown need not cancel, but one that has cancelled a task goes on to the others.
    fn fairness() -> Fairness<Self> {
        let key = |model: &Self, state: &State, action: &Action| match action {
            Action::Cancel if state.is_cancelling() => Some(model.executors.into()),
            _ => action.executor().map(usize::from),
        };
        Fairness::weak("each executor and a cancelling shutdown", key)
    }
}

const SOURCE: &str = "own";

impl Spec for TaskQueue {
    const NAME: &'static str = "task-queue";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("tasks", "tasks that are submitted", (1, 8), [2, 4, 6]),
        Parameter::count("executors", "threads that run tasks", (1, 4), [2, 3, 3]),
        Parameter::count("capacity", "size of the queue", (1, 8), [1, 2, 3]),
    ];

    crate::action_classes! {
        Submit: SOURCE,
        Take: SOURCE,
        Finish: SOURCE,
        Panic: SOURCE,
        Close: SOURCE,
        Cancel: SOURCE,
        End: SOURCE,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self {
            tasks: params.byte("tasks")?,
            executors: params.byte("executors")?,
            capacity: params.get("capacity") as usize,
        })
    }

    fn initial(&self) -> Vec<State> {
        vec![State {
            queue: Vec::new(),
            submitted: 0,
            closed: false,
            executors: vec![Executor::Idle; self.executors.into()],
            runs: vec![0; self.tasks.into()],
            outcomes: vec![Outcome::Pending; self.tasks.into()],
        }]
    }

    fn candidates(&self, _state: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Submit, Action::Close, Action::Cancel]);
        for e in 0..self.executors {
            actions.extend([Action::Take(e), Action::Finish(e), Action::Panic(e), Action::End(e)]);
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        if action.executor().is_some_and(|executor| executor >= self.executors) {
            return Err(Disabled("there is no such executor"));
        }
        match *action {
            Action::Submit => self.submit(state),
            Action::Take(executor) => Self::take(state, executor.into()),
            Action::Finish(executor) => Self::finish(state, executor.into(), Outcome::Done),
            Action::Panic(executor) => Self::finish(state, executor.into(), Outcome::Panicked),
            Action::Close => Self::close(state),
            Action::Cancel => Self::cancel(state),
            Action::End(executor) => Self::end(state, executor.into()),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always("each task runs at most once", SOURCE, |_, state: &State| {
                state.runs.iter().all(|runs| *runs <= 1)
            }),
            StateProperty::always("each task is in one place", SOURCE, |_, state: &State| {
                (0..state.submitted).all(|task| Self::places(state, task) == 1)
            }),
            StateProperty::always("first in, first out", SOURCE, |_, state: &State| {
                let newest = state.submitted - state.queue.len() as u8..state.submitted;
                state.queue.iter().copied().eq(newest)
            }),
            StateProperty::always("shutdown loses nothing", SOURCE, |_, state: &State| {
                let over = state.executors.iter().all(|e| *e == Executor::Ended);
                let submitted = &state.outcomes[..state.submitted.into()];
                !over || submitted.iter().all(|outcome| *outcome != Outcome::Pending)
            }),
            StateProperty::sometimes("a task is cancelled", SOURCE, |_, state: &State| {
                state.outcomes.contains(&Outcome::Cancelled)
            }),
            StateProperty::sometimes(
                "a task runs after another has panicked",
                SOURCE,
                |_, state: &State| {
                    let running = state.executors.iter().any(|e| matches!(e, Executor::Running(_)));
                    running && state.outcomes.contains(&Outcome::Panicked)
                },
            ),
            StateProperty::always(
                "the queue stays within its capacity",
                SOURCE,
                |model: &Self, s: &State| s.queue.len() <= model.capacity,
            ),
            StateProperty::always("only a shutdown cancels", SOURCE, |_, state: &State| {
                state.closed || !state.outcomes.contains(&Outcome::Cancelled)
            }),
            StateProperty::always("no task behind a cancelled one runs", SOURCE, |_, s: &State| {
                let first = s.outcomes.iter().position(|outcome| *outcome == Outcome::Cancelled);
                first.is_none_or(|first| s.runs[first + 1..].iter().all(|runs| *runs == 0))
            }),
        ]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        let fair = Self::fairness();
        let submitted = |_: &Self, state: &State, task| task < usize::from(state.submitted);
        let over = |_: &Self, state: &State, task| state.outcomes[task] != Outcome::Pending;
        let closed = |_: &Self, state: &State, _| state.closed;
        let ended = |_: &Self, state: &State, e| state.executors[e] == Executor::Ended;
        // This fairness lets a task run forever, so an idle executor cannot wait for a busy one.
        let takes = Fairness::weak("each idle executor", |_, _, action: &Action| match *action {
            Action::Take(executor) => Some(executor.into()),
            _ => None,
        });
        let is_served = |_: &Self, s: &State| {
            s.queue.is_empty() || s.is_cancelling() || !s.executors.contains(&Executor::Idle)
        };
        let (tasks, executors) = (self.tasks.into(), self.executors.into());
        vec![
            TemporalProperty::each_leads_to(
                tasks,
                "every task has an outcome",
                SOURCE,
                submitted,
                over,
            )
            .under(&fair),
            TemporalProperty::each_leads_to(executors, "shutdown ends", SOURCE, closed, ended)
                .under(&fair),
            TemporalProperty::always_eventually(
                "no task waits beside an idle executor",
                SOURCE,
                is_served,
            )
            .under(&takes),
        ]
    }

    fn is_final(&self, state: &State) -> bool {
        state.executors.iter().all(|executor| *executor == Executor::Ended)
    }

    fn lanes(&self) -> Vec<String> {
        let executors = (0..self.executors).map(|e| format!("executor {e}"));
        executors.chain(["client".to_owned()]).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.executor().unwrap_or(self.executors).into())
    }
}

spec_model!(TaskQueue, State, Action, all_invariants);
