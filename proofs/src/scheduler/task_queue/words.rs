//! The states and steps of the task queue's model, in plain words.

use bisim_models::scheduler::task_queue::{Action, Executor, Outcome, State};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let door = if state.closed { "closed" } else { "open" };
    let mut parts = vec![format!("the queue is {door}, and holds {}", named("task", &state.queue))];
    parts.extend(state.executors.iter().enumerate().map(|(id, executor)| match executor {
        Executor::Idle => format!("executor {id} is idle"),
        Executor::Running(task) => format!("executor {id} runs task {task}"),
        Executor::Ended => format!("executor {id} has exited"),
    }));
    for (task, (runs, outcome)) in (0..state.submitted).zip(state.runs.iter().zip(&state.outcomes))
    {
        let starts = counted(usize::from(*runs), "time");
        parts.push(format!("task {task} was started {starts}, and {}", status(outcome)));
    }
    parts.join("; ")
}

fn status(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Pending => "has no outcome",
        Outcome::Done => "is recorded as done",
        Outcome::Panicked => "is recorded as panicked",
        Outcome::Cancelled => "is recorded as cancelled",
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let task_of = |state: &State, id: u8| match state.executors.get(usize::from(id))? {
        Executor::Running(task) => Some(usize::from(*task)),
        _ => None,
    };
    let ends = |id, verb| {
        let task = task_of(before, id)?;
        let status = status(after.outcomes.get(task)?);
        Some(format!("task {task} {verb} on executor {id}, and {status}"))
    };
    let event = match action {
        Action::Submit => format!("a client submits task {}", before.submitted),
        Action::Take(id) => format!("executor {id} starts task {}", task_of(after, id)?),
        Action::Finish(id) => return ends(id, "returns"),
        Action::Panic(id) => return ends(id, "panics"),
        Action::Close => return Some("the shutdown closes the queue".to_owned()),
        Action::Cancel => format!("the shutdown cancels task {}", before.queue.first()?),
        Action::End(id) => format!("executor {id} exits"),
    };
    Some(format!("{event}; the queue holds {}", named("task", &after.queue)))
}
