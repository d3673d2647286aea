//! The calls, their tasks, the stacks of the threads, and the steps.

use serde::{Deserialize, Serialize};

/// The kind of a call that waits for its tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Kind {
    /// One task.
    Run,
    /// Two tasks. The second one is dropped if the first one panics before it has begun.
    Join,
    /// A body, and the tasks that the body and its descendants spawn.
    Scope,
    /// Independent tasks that the caller spawns, and then awaits by their handles.
    Handles,
}

/// The status of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Status {
    /// It has not begun.
    Ready,
    /// It is on the stack of a thread.
    Running,
    /// It has run to its end.
    Done,
    /// It has panicked.
    Panicked,
    /// It was dropped before it began.
    Dropped,
}

impl Status {
    /// Returns whether the task has released everything that it borrows.
    pub fn is_over(self) -> bool {
        !matches!(self, Self::Ready | Self::Running)
    }
}

/// A task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Task {
    /// The call that waits for it.
    pub call: u8,
    /// Its status.
    pub status: Status,
}

/// A call that waits for its tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Call {
    /// Its kind.
    pub kind: Kind,
    /// The thread that has made it.
    pub thread: u8,
    /// The task that has made it; none for a client's outermost call.
    pub parent: Option<u8>,
    /// Its first task: the body of a scope, or the first closure of a join.
    pub first: u8,
    /// The root of the tasks on the caller's stack; none if the caller is a client.
    pub root: Option<u8>,
}

/// An entry of a thread's stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Frame {
    /// The thread runs this task.
    Task(u8),
    /// The thread is in this call.
    Call(u8),
}

/// The calls and tasks so far, each numbered in the order of their creation, and the threads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct State {
    /// The calls. A call has returned if it is on no stack.
    pub calls: Vec<Call>,
    /// The tasks.
    pub tasks: Vec<Task>,
    /// The stack of each thread, from its bottom: first the clients, then the workers.
    pub stacks: Vec<Vec<Frame>>,
    /// True if the shutdown has begun.
    pub closed: bool,
}

impl State {
    /// The top of a thread's stack.
    pub fn top(&self, thread: u8) -> Option<Frame> {
        self.stacks.get(usize::from(thread))?.last().copied()
    }

    /// The tasks of a call, each with its status.
    pub fn tasks_of(&self, call: u8) -> impl Iterator<Item = (u8, Status)> {
        let tasks = (0..=u8::MAX).zip(&self.tasks).filter(move |(_, task)| task.call == call);
        tasks.map(|(number, task)| (number, task.status))
    }

    pub(super) fn status(&self, task: u8) -> Status {
        self.tasks[usize::from(task)].status
    }

    pub(super) fn call_of(&self, task: u8) -> Call {
        self.calls[usize::from(self.tasks[usize::from(task)].call)]
    }

    /// The independent task that a task is a subtask of, or else the task itself. The two tasks of
    /// a client's join have one root.
    pub(super) fn root(&self, task: u8) -> u8 {
        match self.call_of(task) {
            Call { kind: Kind::Handles, .. } => task,
            Call { root: Some(root), .. } => root,
            Call { kind: Kind::Join, first, .. } => first,
            _ => task,
        }
    }

    /// Returns whether a task can borrow from the caller of a call: it descends from that call, and
    /// through no independent task.
    pub(super) fn is_inside(&self, task: u8, call: u8) -> bool {
        let Call { kind, parent, .. } = self.call_of(task);
        self.tasks[usize::from(task)].call == call
            || kind != Kind::Handles && parent.is_some_and(|parent| self.is_inside(parent, call))
    }
}

/// A step of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// A client or a running task makes a call, with its first task, or both tasks of a join.
    Fork {
        /// The thread.
        thread: u8,
        /// The kind of the call.
        kind: Kind,
    },
    /// A thread adds a task to a call.
    Spawn {
        /// The thread.
        thread: u8,
        /// The call.
        call: u8,
    },
    /// A thread begins a task.
    Begin {
        /// The thread.
        thread: u8,
        /// The task.
        task: u8,
    },
    /// The task on top of a thread's stack ends.
    Finish(u8),
    /// The task on top of a thread's stack panics.
    Panic(u8),
    /// This task is dropped before it has begun.
    Discard(u8),
    /// The call on top of a thread's stack ends.
    Return {
        /// The thread.
        thread: u8,
        /// The task whose panic the call passes on.
        panic: Option<u8>,
    },
    /// The shutdown begins.
    Close,
}

impl Action {
    /// The thread that takes the step; none where any thread may.
    pub fn thread(&self) -> Option<u8> {
        match *self {
            Self::Fork { thread, .. }
            | Self::Spawn { thread, .. }
            | Self::Begin { thread, .. }
            | Self::Return { thread, .. }
            | Self::Finish(thread)
            | Self::Panic(thread) => Some(thread),
            Self::Discard(_) | Self::Close => None,
        }
    }
}
