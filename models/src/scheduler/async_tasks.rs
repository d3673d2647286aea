//! Futures as tasks on an executor: how a wake-up leads to a poll, and how a shutdown ends them.
//!
//! Each task has a *cell* with three states, which decides who queues it. Each worker has a *run
//! queue* for the tasks that it wakes: a slot for the latest, and a queue behind it. While any run
//! queue is *active*, one idle worker, the *watcher*, naps instead of sleeping, and steals after
//! each nap. A busy worker *rescues* the tasks of another. A shutdown wakes the registered tasks,
//! and the workers drop them instead of polling them.
//!
//! A task may wake any task any number of times, so the model covers all programs of its size.
//! The eventcount is left to [`sleep_protocol`](super::sleep_protocol): here a push and its
//! notification are one step, and so are a last search and the sleep. A nap always ends, so it
//! needs no step of its own.

mod properties;
mod state;
mod steps;

use crate::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;

pub use state::{Action, Cell, End, Pc, Shutdown, Stage, State, Task, Worker};

const SOURCE: &str = "own";

/// The model `async-tasks`: workers that poll futures, and clients that spawn and wake them.
#[derive(Clone, Debug)]
pub struct AsyncTasks {
    workers: u8,
    tasks: u8,
    has_shutdown: bool,
}

impl Spec for AsyncTasks {
    const NAME: &'static str = "async-tasks";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("workers", "threads that poll tasks", (1, 3), [2, 2, 3]),
        Parameter::count("tasks", "futures that a client spawns", (1, 4), [2, 3, 2]),
        Parameter::flag("shutdown", "a client may shut the executor down", true),
    ];

    crate::action_classes! {
        Spawn: SOURCE, Signal: SOURCE, Close: SOURCE, Sweep: SOURCE,
        Find: SOURCE, Take: SOURCE, Steal: SOURCE, Rescue: SOURCE,
        Begin: SOURCE, Poll: SOURCE, Wake: SOURCE, Put: SOURCE,
        Register: SOURCE, Park: SOURCE, Finish: SOURCE, Cancel: SOURCE,
        Watch: SOURCE, Displace: SOURCE, Deactivate: SOURCE,
        Sleep: SOURCE, Rouse: SOURCE, Exit: SOURCE,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let (workers, tasks) = (params.byte("workers")?, params.byte("tasks")?);
        Ok(Self { workers, tasks, has_shutdown: params.flag("shutdown") })
    }

    fn has(&self, class: &str) -> bool {
        match class {
            "Close" | "Sweep" | "Cancel" | "Exit" => self.has_shutdown,
            "Steal" | "Rescue" => self.workers > 1,
            "Displace" => self.workers > 1 && self.tasks > 1,
            _ => true,
        }
    }

    fn initial(&self) -> Vec<State> {
        let stage = Stage::Unspawned;
        let task = Task { cell: Cell::Woken, stage, is_unswept: false, needs_poll: false };
        let worker =
            Worker { pc: Pc::Roused, hand: vec![], slot: None, queue: vec![], is_active: false };
        vec![State {
            tasks: vec![task; self.tasks.into()],
            workers: vec![worker; self.workers.into()],
            shared: Vec::new(),
            is_notified: false,
            shutdown: Shutdown::No,
        }]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        use Action::*;
        for (t, task) in (0..).zip(&state.tasks) {
            actions.push(if task.stage == Stage::Unspawned { Spawn(t) } else { Signal(t) });
            actions.extend(task.is_unswept.then_some(Sweep(t)));
        }
        if self.has_shutdown && state.shutdown == Shutdown::No {
            actions.extend([Close(Shutdown::Drain), Close(Shutdown::Cancel)]);
        }

        for (w, worker) in (0..).zip(&state.workers) {
            let others = (0..self.workers).filter(|other| *other != w);
            match worker.pc {
                _ if !worker.hand.is_empty() => actions.push(Put(w)),
                Pc::Roused | Pc::Searching => {
                    actions.extend(state.shared.iter().map(|t| Find(w, *t)));
                    actions.extend([Take(w, End::Slot), Take(w, End::Queue)]);
                    actions.extend(others.flat_map(|other| [Steal(w, other), Rescue(w, other)]));
                    actions.extend([Watch(w), Sleep(w), Exit(w)]);
                }
                Pc::Holding(_) => actions.push(Begin(w)),
                Pc::Checking(_) => actions.extend([Poll(w), Cancel(w)]),
                Pc::Polling(_) => {
                    actions.extend((0..self.tasks).map(|t| Wake(w, t)));
                    actions.extend([Register(w), Park(w), Finish(w), Cancel(w)]);
                }
                Pc::Parking(_) => actions.push(Park(w)),
                Pc::Watching => {
                    let owners = 0..self.workers;
                    actions.extend(owners.flat_map(|it| [Displace(w, it), Deactivate(w, it)]));
                    actions.extend(others.map(|other| Steal(w, other)).chain([Sleep(w), Rouse(w)]));
                }
                Pc::Sleeping => actions.push(Rouse(w)),
                Pc::Exited => {}
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        use Action::*;
        let is_known = match *action {
            Spawn(t) | Signal(t) | Sweep(t) | Find(_, t) | Wake(_, t) => t < self.tasks,
            Steal(_, w) | Rescue(_, w) | Displace(_, w) | Deactivate(_, w) => w < self.workers,
            _ => true,
        };
        if !is_known || action.worker().is_some_and(|w| w >= self.workers) {
            return Err(Disabled("there is no such task or worker"));
        }
        let mut next = state.clone();
        next.apply(*action).map(|()| next)
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        properties::of_states()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        properties::of_steps()
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        properties::temporal(self)
    }

    fn is_final(&self, state: &State) -> bool {
        state.count(Pc::Exited) > 0
    }

    fn lanes(&self) -> Vec<String> {
        let workers = (0..self.workers).map(|worker| format!("worker {worker}"));
        workers.chain(["client".to_owned()]).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.worker().unwrap_or(self.workers).into())
    }
}

spec_model!(AsyncTasks, State, Action, all_invariants);
