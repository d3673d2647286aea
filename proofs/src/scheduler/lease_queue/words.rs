//! The states and steps of the distributed queue's model, in plain words.

use bisim_models::scheduler::lease_queue::{Action, Run, State, Task};

use crate::report::{Trace, counted};
use crate::shared::sentences;
use crate::shared::words::{Code, Words, store};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let workers = state.running.iter().enumerate().map(|(id, run)| match run {
        Some(run) => format!("worker {id} runs {}", attempt(*run)),
        None => format!("worker {id} is idle"),
    });
    tasks(state).chain(workers).collect::<Vec<_>>().join("; ")
}

/// Describes each task as the store sees it.
fn tasks(state: &State) -> impl Iterator<Item = String> {
    state.tasks.iter().zip(&state.effects).enumerate().map(|(id, (task, &effects))| {
        let status = match task {
            Task::Unknown => "is not in the store",
            Task::Waiting { .. } => "waits for a worker",
            Task::Claimed { attempt } => &format!("is claimed by attempt {attempt}"),
            Task::Done => "is done",
            Task::Dead => "is a dead letter",
        };
        match counted(effects.into(), "time") {
            _ if effects == 0 => format!("task {id} {status}"),
            times => format!("task {id} {status}, and its effect has happened {times}"),
        }
    })
}

fn attempt(Run { task, attempt }: Run) -> String {
    format!("attempt {attempt} of task {task}")
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let run_of = |worker| before.running.get(usize::from(worker))?.map(attempt);
    let event = match action {
        Action::Submit(task) => format!("a client submits task {task}"),
        Action::Claim { worker, task } => format!("the store gives task {task} to worker {worker}"),
        Action::Begin { worker, run } => format!("worker {worker} starts {}", attempt(run)),
        Action::Finish(id) => format!("worker {id} reports the success of {}", run_of(id)?),
        Action::GiveUp(id) => format!("worker {id} reports the failure of {}", run_of(id)?),
        Action::Stop(id) => format!("worker {id} abandons {}, as in a crash", run_of(id)?),
        Action::Complete(run) => format!("the store accepts the success of {}", attempt(run)),
        Action::Fail(run) => format!("the store accepts the failure of {}", attempt(run)),
        Action::Expire(task) => format!("the lease on task {task} expires"),
        Action::Bury(task) => format!("the store gives up on task {task}"),
    };
    let changed = tasks(before).zip(tasks(after)).filter(|(old, new)| old != new);
    Some(changed.fold(event, |text, (_, new)| format!("{text}; now {new}")))
}

const NAMES: store::Names = &[
    ("put queue/result/", "complete task {}"),
    ("put queue/dead/", "dead-letter task {}"),
    ("put queue/claim/", "claim task {}"),
    ("delete queue/claim/", "release task {}"),
    ("if queue/claim/", "undo the claim of task {} if it is the sender's"),
    ("put queue/unseen/", "undo the claim of task {}"),
    ("put queue/task/", "submit task {}"),
    ("read queue/claim/*", "list the tasks and claims"),
    ("read queue/task/", "read task {} and its claim"),
    ("put queue/.batch/tickets", "draw a ticket for the shared list of tasks"),
    ("put queue/.batch/", "store the shared list of tasks"),
    ("delete queue/.batch/", "delete the shared list of tasks"),
    ("read queue/.batch/", "read the shared list of tasks"),
    ("found queue/task/", "task {}"),
    ("found queue/claim/", "task {}'s claim"),
    ("found queue/result/", "the result of task {}"),
];

/// The events of the code.
pub(super) const CODE: Words = Words {
    noun: "client",
    values: &[
        ("Submit", "submit task {id}"),
        ("Work", "work with lease {lease}"),
        ("Complete", "complete its task"),
        ("Fail", "report that its task has failed"),
        ("Stop", "stop"),
        ("Claimed", "attempt {attempt} of task {id}"),
        ("Status", "the news that the task is {}"),
        ("Waiting", "waiting"),
        ("Done", "done"),
        ("Dead", "dead-lettered"),
        ("Refused", "the news that the store has refused the request"),
        ("Lost", "the news that the lease is lost"),
        ("Stopped", "the news that it has stopped"),
        ("Server", "lets lease {} expire"),
    ],
    fields: &[
        ("Client.phase=Idle", "becomes idle"),
        ("Client.phase=Looking", "looks for a task"),
        ("Client.phase=Running", "holds the task"),
        ("Client.phase=Leaving", "starts to give up its lease"),
    ],
    code: Code { special: |value| store::message(value, NAMES), ..store::CODE },
    ..Words::NONE
};
