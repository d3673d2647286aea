//! The actions of the model `fork-join`: guard and effect of each.

use super::{Call, ForkJoin, Frame, Kind, State, Status, Task};
use crate::common::Disabled;

/// The successor state, or the reason why the action is disabled.
pub(super) type Next = Result<State, Disabled>;

impl ForkJoin {
    pub(super) fn is_client(&self, thread: u8) -> bool {
        thread < self.clients
    }

    /// Returns the state with `more` new tasks for `call`. Disabled if that exceeds the task limit.
    fn with_tasks(&self, state: &State, call: u8, more: usize) -> Next {
        let tasks = state.tasks.len() + more;
        if tasks > self.tasks.into() {
            return Err(Disabled("no more tasks are explored"));
        }
        let mut next = state.clone();
        next.tasks.resize(tasks, Task { call, status: Status::Ready });
        Ok(next)
    }

    pub(super) fn fork(&self, state: &State, thread: u8, kind: Kind) -> Next {
        let parent = match state.top(thread) {
            Some(Frame::Task(task)) => Some(task),
            None if self.is_client(thread) => None,
            _ => return Err(Disabled("the thread runs no task")),
        };
        let root = match state.stacks[usize::from(thread)].first() {
            Some(&Frame::Task(bottom)) if !self.is_client(thread) => Some(state.root(bottom)),
            _ => None,
        };
        let (call, first) = (state.calls.len() as u8, state.tasks.len() as u8);
        let mut next = self.with_tasks(state, call, if kind == Kind::Join { 2 } else { 1 })?;
        next.calls.push(Call { kind, thread, parent, first, root });
        next.stacks[usize::from(thread)].push(Frame::Call(call));
        Ok(next)
    }

    pub(super) fn spawn(&self, state: &State, thread: u8, call: u8) -> Next {
        let kind = state.calls.get(usize::from(call)).map(|call| call.kind);
        let reaches = match state.top(thread) {
            Some(Frame::Task(task)) => kind == Some(Kind::Scope) && state.is_inside(task, call),
            Some(Frame::Call(own)) => kind == Some(Kind::Handles) && own == call,
            None => false,
        };
        if !reaches {
            return Err(Disabled("the thread cannot add a task to this call"));
        }
        self.with_tasks(state, call, 1)
    }

    pub(super) fn begin(&self, state: &State, thread: u8, task: u8) -> Next {
        let call = Self::ready(state, task)?;
        let is_caller = state.top(thread) == Some(Frame::Call(state.tasks[usize::from(task)].call));
        let in_worker = call.kind != Kind::Handles && !self.is_client(call.thread);
        let may = if task == call.first && (call.kind == Kind::Scope || in_worker) {
            is_caller
        } else if self.is_client(thread) {
            self.client_may_begin(state, thread, task, is_caller)
        } else {
            Self::worker_may_begin(state, thread, task, is_caller)
        };
        if !may {
            return Err(Disabled("this thread may not begin the task in its current call"));
        }
        let mut next = state.clone();
        next.tasks[usize::from(task)].status = Status::Running;
        next.stacks[usize::from(thread)].push(Frame::Task(task));
        Ok(next)
    }

    /// Returns the call that `task` belongs to. Disabled unless the task is waiting to start.
    fn ready(state: &State, task: u8) -> Result<Call, Disabled> {
        match state.tasks.get(usize::from(task)) {
            Some(Task { status: Status::Ready, .. }) => Ok(state.call_of(task)),
            _ => Err(Disabled("the task does not wait to begin")),
        }
    }

    /// Returns whether the worker `thread` may start `task`. An idle worker may start any task. One
    /// that waits for handles runs only their tasks, and one that waits in a join or a scope runs
    /// only subtasks of its own root.
    fn worker_may_begin(state: &State, thread: u8, task: u8, is_caller: bool) -> bool {
        match state.top(thread) {
            None => true,
            Some(Frame::Task(_)) => false,
            Some(Frame::Call(own)) => match state.calls[usize::from(own)] {
                Call { kind: Kind::Handles, .. } => is_caller,
                Call { kind: Kind::Run, .. } => false,
                Call { first, root, .. } => {
                    state.status(first).is_over() && root == Some(state.root(task))
                }
            },
        }
    }

    /// Returns whether the client `thread` may start `task`. A client runs tasks only if the
    /// executor has no workers or is shutting down.
    fn client_may_begin(&self, state: &State, thread: u8, task: u8, is_caller: bool) -> bool {
        let call = state.call_of(task);
        let in_turn = is_caller && (task == call.first || state.status(call.first).is_over());
        match call.kind {
            Kind::Handles => {
                self.workers == 0 && (is_caller || state.closed && state.top(thread).is_none())
            }
            _ if self.workers == 0 => in_turn,
            // A task that the executor rejects runs inside the call that spawns it.
            Kind::Scope => state.closed && call.thread == thread,
            Kind::Run | Kind::Join => state.closed && in_turn,
        }
    }

    pub(super) fn end(state: &State, thread: u8, status: Status) -> Next {
        let Some(Frame::Task(task)) = state.top(thread) else {
            return Err(Disabled("the thread runs no task"));
        };
        let mut next = state.clone();
        next.tasks[usize::from(task)].status = status;
        next.stacks[usize::from(thread)].pop();
        Ok(next)
    }

    pub(super) fn discard(state: &State, task: u8) -> Next {
        let Call { kind, first, .. } = Self::ready(state, task)?;
        let may = match kind {
            Kind::Join => state.status(first) == Status::Panicked,
            Kind::Handles => state.closed,
            Kind::Run | Kind::Scope => false,
        };
        if !may {
            return Err(Disabled("the task's call does not allow it to be skipped now"));
        }
        let mut next = state.clone();
        next.tasks[usize::from(task)].status = Status::Dropped;
        Ok(next)
    }

    /// `Return`: ends the thread's current call once all its tasks are over. `panic` must name a
    /// panicked task if there is one, and the first task takes precedence.
    pub(super) fn give_back(state: &State, thread: u8, panic: Option<u8>) -> Next {
        let Some(Frame::Call(call)) = state.top(thread) else {
            return Err(Disabled("the thread is in no call"));
        };
        if !state.tasks_of(call).all(|(_, status)| status.is_over()) {
            return Err(Disabled("a task of the call is not over"));
        }
        let first = state.calls[usize::from(call)].first;
        let mut panicked = state.tasks_of(call).filter(|(_, status)| *status == Status::Panicked);
        let is_right = match panic {
            _ if state.status(first) == Status::Panicked => panic == Some(first),
            Some(panic) => panicked.any(|(task, _)| task == panic),
            None => panicked.next().is_none(),
        };
        if !is_right {
            return Err(Disabled("a call must panic exactly if one of its tasks has"));
        }
        let mut next = state.clone();
        next.stacks[usize::from(thread)].pop();
        Ok(next)
    }

    pub(super) fn close(state: &State) -> Next {
        if state.closed {
            return Err(Disabled("the shutdown has begun"));
        }
        Ok(State { closed: true, ..state.clone() })
    }
}
