//! The states and steps of the model of joins and scopes, in plain words.

use bisim_models::scheduler::fork_join::{Action, Frame, Kind, State, Status};

use crate::report::Trace;
use crate::shared::sentences::{self, each, named};
use crate::shared::words::Words;

/// The calls and steps of the code whose own names say too little.
pub(super) const CODE: Words = Words {
    values: &[
        ("Begin =Script", "starts its program"),
        ("Calls", "calls {}"),
        ("Begins", "starts task {task}"),
        ("Ends panics=false", "finishes its task"),
    ],
    ..Words::NONE
};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let threads = each("thread", &state.stacks, |stack| match stack.last() {
        Some(Frame::Task(task)) => format!("runs task {task}"),
        Some(Frame::Call(call)) => format!("waits in call {call}"),
        _ => "is idle".to_owned(),
    });
    let tasks = each("task", &state.tasks, |task| {
        let status = match task.status {
            Status::Ready => "waits to start",
            Status::Running => "runs",
            Status::Done => "is done",
            Status::Panicked => "has panicked",
            _ => "is dropped",
        };
        let has_caller = state.stacks.iter().any(|it| it.contains(&Frame::Call(task.call)));
        let flaw =
            if has_caller || task.status.is_over() { "" } else { " although its call has ended" };
        format!("{status}{flaw}")
    });
    if tasks.is_empty() { threads } else { format!("{tasks}; {threads}") }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let created = named("task", before.tasks.len()..after.tasks.len());
    Some(match (action, action.thread().and_then(|thread| before.top(thread))) {
        (Action::Fork { thread, kind }, _) => {
            let purpose = match kind {
                Kind::Run => "run",
                Kind::Join => "join",
                Kind::Scope => "open a scope with",
                _ => "spawn and await",
            };
            format!("thread {thread} makes call {}, to {purpose} {created}", before.calls.len())
        }
        (Action::Spawn { thread, call }, _) => {
            format!("thread {thread} adds {created} to call {call}")
        }
        (Action::Begin { thread, task }, _) => format!("thread {thread} starts task {task}"),
        (Action::Finish(id), Some(Frame::Task(task))) => {
            format!("thread {id} finishes task {task}")
        }
        (Action::Panic(id), Some(Frame::Task(task))) => {
            format!("task {task} panics on thread {id}")
        }
        (Action::Discard(task), _) => format!("task {task} is dropped before it starts"),
        (Action::Return { thread, panic }, Some(Frame::Call(call))) => match panic {
            Some(task) => {
                format!("thread {thread} leaves call {call} with the panic of task {task}")
            }
            None => format!("thread {thread} returns normally from call {call}"),
        },
        (Action::Close, _) => "the shutdown begins".to_owned(),
        _ => return None,
    })
}
