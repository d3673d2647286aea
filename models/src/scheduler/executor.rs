//! An executor: tasks that join others, panics, and a shutdown that drains or cancels.
//!
//! Each task has a set of earlier tasks that it joins, and starts only when they have completed.
//! The initial states are all such dependency graphs with `tasks` tasks. If a task panics, the
//! tasks that join it are cancelled instead of started. A panic never ends a worker.
//!
//! After Blumofe and Leiserson, "Scheduling Multithreaded Computations by Work Stealing", JACM
//! 46(5), 1999, section 2. There is no published specification.

mod state;

use crate::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, SmallSet, Spec, StateProperty,
    StepProperty, TemporalProperty,
};
use crate::spec_model;

pub use state::{Action, Shutdown, State, Status, Worker};

type Next = Result<State, Disabled>;

/// The model `executor`: workers that run a graph of dependent tasks until a shutdown.
#[derive(Clone, Debug)]
pub struct Executor {
    tasks: u8,
    workers: u8,
}

impl Executor {
    fn spawn(state: &State) -> Next {
        if state.shutdown != Shutdown::No {
            return Err(Disabled("the executor is shut down"));
        }
        let Some(task) = state.tasks.iter().position(|task| *task == Status::Unknown) else {
            return Err(Disabled("there is no further task"));
        };
        let mut next = state.clone();
        next.tasks[task] = Status::Spawned;
        Ok(next)
    }

    /// Returns whether all tasks that a task joins have completed without a panic.
    pub fn is_ready(state: &State, task: usize) -> bool {
        state.joins[task].iter().all(|joined| state.tasks[joined] == Status::Done)
    }

    /// Returns whether `task` joins a task that has panicked or was cancelled.
    fn is_doomed(state: &State, task: usize) -> bool {
        let bad = |status| matches!(status, Status::Panicked | Status::Cancelled);
        state.joins[task].iter().any(|joined| bad(state.tasks[joined]))
    }

    fn begin(state: &State, worker: usize, task: usize) -> Next {
        if !Self::is_ready(state, task) {
            return Err(Disabled("a dependency of the task has not succeeded"));
        }
        if state.shutdown == Shutdown::Cancel {
            return Err(Disabled("the shutdown cancels the waiting tasks"));
        }
        Self::run(state, worker, task)
    }

    /// Returns the state in which `worker` has started `task`. Does not check the tasks that it
    /// joins.
    ///
    /// # Errors
    /// Disabled if the worker is not idle, or if the task is not waiting to start.
    pub fn run(state: &State, worker: usize, task: usize) -> Next {
        if state.workers[worker] != Worker::Idle {
            return Err(Disabled("the worker is not idle"));
        }
        if state.tasks[task] != Status::Spawned {
            return Err(Disabled("the task does not wait to begin"));
        }
        let mut next = state.clone();
        next.workers[worker] = Worker::Running(task as u8);
        next.tasks[task] = Status::Running;
        next.runs[task] += 1;
        Ok(next)
    }

    fn finish(state: &State, worker: usize, outcome: Status) -> Next {
        let Worker::Running(task) = state.workers[worker] else {
            return Err(Disabled("the worker runs no task"));
        };
        let mut next = state.clone();
        next.workers[worker] = Worker::Idle;
        next.tasks[usize::from(task)] = outcome;
        Ok(next)
    }

    fn give_up(state: &State, worker: usize, task: usize) -> Next {
        if state.workers[worker] != Worker::Idle {
            return Err(Disabled("the worker is not idle"));
        }
        if state.tasks[task] != Status::Spawned {
            return Err(Disabled("the task does not wait to begin"));
        }
        if state.shutdown != Shutdown::Cancel && !Self::is_doomed(state, task) {
            return Err(Disabled("no shutdown cancels the task, and no dependency has failed"));
        }
        let mut next = state.clone();
        next.tasks[task] = Status::Cancelled;
        Ok(next)
    }

    fn shut_down(state: &State, how: Shutdown) -> Next {
        match (state.shutdown, how) {
            (Shutdown::No, _) | (Shutdown::Drain, Shutdown::Cancel) => {
                Ok(State { shutdown: how, ..state.clone() })
            }
            _ => Err(Disabled("the executor is shut down")),
        }
    }

    fn end(state: &State, worker: usize) -> Next {
        if state.workers[worker] != Worker::Idle {
            return Err(Disabled("the worker is not idle"));
        }
        if state.shutdown == Shutdown::No {
            return Err(Disabled("a task may yet be spawned"));
        }
        if state.tasks.contains(&Status::Spawned) {
            return Err(Disabled("a task waits to begin"));
        }
        let mut next = state.clone();
        next.workers[worker] = Worker::Ended;
        Ok(next)
    }

    /// Returns weak fairness for each worker, which also means that no task runs forever.
    fn fairness() -> Fairness<Self> {
        let key = |_: &Self, _: &State, action: &Action| action.worker().map(usize::from);
        Fairness::weak("each worker", key)
    }
}

const SOURCE: &str = "own";
const JOIN: &str = "Blumofe & Leiserson 1999, section 2";

impl Spec for Executor {
    const NAME: &'static str = "executor";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("tasks", "tasks that are spawned, in every graph", (1, 5), [3, 4, 4]),
        Parameter::count("workers", "threads that run tasks", (1, 4), [2, 2, 3]),
    ];

    crate::action_classes! {
        Spawn: SOURCE,
        Begin: JOIN,
        Finish: SOURCE,
        Panic: SOURCE,
        GiveUp: SOURCE,
        Drain: SOURCE,
        Cancel: SOURCE,
        End: SOURCE,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self { tasks: params.set_size("tasks")?, workers: params.byte("workers")? })
    }

    /// Returns one initial state per dependency graph, in which each task joins any subset of the
    /// earlier tasks.
    fn initial(&self) -> Vec<State> {
        let mut graphs = vec![Vec::new()];
        for task in 0..usize::from(self.tasks) {
            let extended = graphs.iter().flat_map(|graph: &Vec<SmallSet>| {
                (0_u32..1 << task).map(|bits| {
                    let joined = (0..task).filter(|earlier| bits & 1 << earlier != 0).collect();
                    graph.iter().copied().chain([joined]).collect()
                })
            });
            graphs = extended.collect();
        }
        let state = |joins| State {
            joins,
            tasks: vec![Status::Unknown; self.tasks.into()],
            workers: vec![Worker::Idle; self.workers.into()],
            shutdown: Shutdown::No,
            runs: vec![0; self.tasks.into()],
        };
        graphs.into_iter().map(state).collect()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Spawn, Action::Drain, Action::Cancel]);
        for worker in 0..self.workers {
            actions.extend([Action::Finish(worker), Action::Panic(worker), Action::End(worker)]);
            let waiting = (0..).zip(&state.tasks).filter(|(_, task)| **task == Status::Spawned);
            actions.extend(waiting.flat_map(|(task, _)| {
                [Action::Begin { worker, task }, Action::GiveUp { worker, task }]
            }));
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        if action.worker().is_some_and(|worker| worker >= self.workers) {
            return Err(Disabled("there is no such worker"));
        }
        if let Action::Begin { task, .. } | Action::GiveUp { task, .. } = *action
            && task >= self.tasks
        {
            return Err(Disabled("there is no such task"));
        }
        match *action {
            Action::Spawn => Self::spawn(state),
            Action::Begin { worker, task } => Self::begin(state, worker.into(), task.into()),
            Action::Finish(worker) => Self::finish(state, worker.into(), Status::Done),
            Action::Panic(worker) => Self::finish(state, worker.into(), Status::Panicked),
            Action::GiveUp { worker, task } => Self::give_up(state, worker.into(), task.into()),
            Action::Drain => Self::shut_down(state, Shutdown::Drain),
            Action::Cancel => Self::shut_down(state, Shutdown::Cancel),
            Action::End(worker) => Self::end(state, worker.into()),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always("each task runs at most once", SOURCE, |_, state: &State| {
                state.runs.iter().all(|runs| *runs <= 1)
            }),
            StateProperty::always("a task runs after those it joins", JOIN, |_, state: &State| {
                (0..state.tasks.len())
                    .all(|task| state.runs[task] == 0 || Self::is_ready(state, task))
            }),
            StateProperty::always("a running task has one worker", SOURCE, |_, state: &State| {
                (0..).zip(&state.tasks).all(|(task, status)| {
                    let runs = state.workers.iter().filter(|w| **w == Worker::Running(task));
                    runs.count() == usize::from(*status == Status::Running)
                })
            }),
            StateProperty::always("shutdown loses nothing", SOURCE, |model: &Self, s: &State| {
                let over = |task: &Status| task.is_over() || *task == Status::Unknown;
                !model.is_final(s) || s.tasks.iter().all(over)
            }),
            StateProperty::always("only a panic or a shutdown cancels", SOURCE, |_, s: &State| {
                let shut = s.shutdown == Shutdown::Cancel;
                shut || s.tasks.contains(&Status::Panicked) || !s.tasks.contains(&Status::Cancelled)
            }),
            StateProperty::sometimes(
                "a drained executor ends with everything done",
                SOURCE,
                |model: &Self, s: &State| {
                    let done = s.tasks.iter().all(|task| *task == Status::Done);
                    s.shutdown == Shutdown::Drain && model.is_final(s) && done
                },
            ),
        ]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![StepProperty::always(
            "no task begins after a cancelling shutdown",
            SOURCE,
            |_, state: &State, _, next: &State| {
                state.shutdown != Shutdown::Cancel || next.runs == state.runs
            },
        )]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        let fair = Self::fairness();
        let spawned = |_: &Self, state: &State, task| state.tasks[task] != Status::Unknown;
        let over = |_: &Self, state: &State, task: usize| state.tasks[task].is_over();
        let shut = |_: &Self, state: &State, _| state.shutdown != Shutdown::No;
        let ended = |_: &Self, state: &State, w| state.workers[w] == Worker::Ended;
        let (tasks, workers) = (self.tasks.into(), self.workers.into());
        vec![
            TemporalProperty::each_leads_to(
                tasks,
                "every task is over in the end",
                SOURCE,
                spawned,
                over,
            )
            .under(&fair),
            TemporalProperty::each_leads_to(workers, "shutdown ends", SOURCE, shut, ended)
                .under(&fair),
        ]
    }

    fn is_final(&self, state: &State) -> bool {
        state.workers.iter().all(|worker| *worker == Worker::Ended)
    }

    fn lanes(&self) -> Vec<String> {
        let workers = (0..self.workers).map(|worker| format!("worker {worker}"));
        workers.chain(["client".to_owned()]).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.worker().unwrap_or(self.workers).into())
    }
}

spec_model!(Executor, State, Action, all_invariants);
