//! The refinement mapping from the task queue's channel operations to the model `task-queue`.
//!
//! A send is `Submit`, an executor's receive is `Take` or `End`, and a task ends with `Finish` or
//! `Panic`. A shutdown is `Close`, and one `Cancel` for each task that it removes. The mapping
//! compares the queue's length, waiters and closed flag, each started task, and each call's result.

use std::collections::{BTreeMap, VecDeque};

use bisim_models::scheduler::task_queue::{self as model, Action, Executor, State};

use crate::report::Reason;
use crate::scheduler::tasks::{Call, Joined, Outcome, SHUTS_DOWN, TaskStep};
use crate::threads::{At, ChannelSeen, ChannelStep, Mapping, Noted, same};

/// The conformance check of the task queue against its model.
#[derive(Clone, Copy, Debug)]
pub struct QueueAlgorithm;

/// The mapping from `impls/src/scheduler/task_queue` to `models/src/scheduler/task_queue.rs`.
///
/// The queue is a channel whose critical sections report their steps. A client's send submits a
/// task, and an executor's receive takes it. One critical section maps to two actions if it hands a
/// task to a waiting executor, or makes room for a waiting client.
#[derive(Debug, Default)]
pub struct QueueMapping {
    /// The model's number for each task. The model numbers tasks in the order of their enqueuing.
    numbers: BTreeMap<u8, u8>,
    /// The tasks whose clients are blocked on a full queue, oldest first.
    senders: VecDeque<u8>,
    /// The executors that are blocked on an empty queue, oldest first.
    receivers: VecDeque<u8>,
    /// The executors that waited when the queue was closed.
    released: Vec<u8>,
    /// The executor whose task shuts the queue down, while that task runs.
    closer: Option<u8>,
    /// The threads whose cancelling shutdown has found the queue empty.
    emptied: Vec<usize>,
    /// Whether the last step was on the queue's channel, whose state `agrees` must then compare.
    queue: bool,
}

type Place<'a> = At<'a, QueueAlgorithm>;

const NO_STEP: &str = "the model has no such step";

impl QueueMapping {
    /// Assigns the model's next task number to `task`, and returns the action that enqueues it.
    fn submit(&mut self, at: &Place<'_>, task: u8) -> Action {
        self.numbers.insert(task, at.state.submitted);
        Action::Submit
    }

    fn client(&mut self, at: &Place<'_>, task: u8, noted: Noted) -> Result<Vec<Action>, Reason> {
        self.queue = true;
        Ok(match noted.step {
            ChannelStep::Put => vec![self.submit(at, task)],
            ChannelStep::Hand => {
                let longest = self.receivers.pop_front().ok_or("no executor waits")?;
                vec![self.submit(at, task), Action::Take(longest)]
            }
            ChannelStep::WaitToSend { .. } => {
                self.senders.push_back(task);
                Vec::new()
            }
            ChannelStep::Full
                if at.state.queue.len() == usize::from(at.scenario.setup.capacity) =>
            {
                Vec::new()
            }
            // A blocked send returns, or the task is rejected and its result channel closes.
            ChannelStep::Return | ChannelStep::Reject | ChannelStep::Close => {
                self.queue = false;
                Vec::new()
            }
            _ => return Err(NO_STEP.into()),
        })
    }

    fn shutdown(&mut self, at: &Place<'_>, noted: Noted) -> Result<Vec<Action>, Reason> {
        let cancels = at.scenario.setup.cancels;
        // Only the first `Close` closes the queue. Cancelled tasks close their result channels too.
        self.queue = noted.step != ChannelStep::Close || !at.state.closed;
        Ok(match noted.step {
            ChannelStep::Close if self.queue => {
                self.senders.clear();
                self.released.extend(self.receivers.drain(..));
                vec![Action::Close]
            }
            ChannelStep::Close => Vec::new(),
            ChannelStep::Take if cancels => vec![Action::Cancel],
            ChannelStep::Drained if cancels => {
                self.emptied.push(at.thread);
                Vec::new()
            }
            _ => return Err(NO_STEP.into()),
        })
    }

    /// Checks that the shutdown of this thread has closed the queue, and emptied it if it cancels.
    fn has_shut_down(&self, at: &Place<'_>) -> Result<(), Reason> {
        same("the queue is closed:", true, at.state.closed)?;
        let emptied = self.emptied.contains(&at.thread);
        same("the shutdown has cancelled the queued tasks:", emptied, at.scenario.setup.cancels)
    }

    fn executor(
        &mut self,
        at: &Place<'_>,
        executor: u8,
        step: TaskStep,
    ) -> Result<Vec<Action>, Reason> {
        self.queue = false;
        if self.closer == Some(executor) {
            if let TaskStep::Channel(noted) = step {
                return self.shutdown(at, noted);
            }
            self.closer = None;
            self.has_shut_down(at)?;
        }
        let noted = match step {
            TaskStep::Begins { task } => {
                if task == SHUTS_DOWN {
                    self.closer = Some(executor);
                }
                let model = at.state.executors[usize::from(executor)];
                return match self.numbers.get(&task) {
                    Some(&number) if model == Executor::Running(number) => Ok(Vec::new()),
                    number => {
                        Err(format!("it begins task {number:?}, in the model it is {model:?}")
                            .into())
                    }
                };
            }
            TaskStep::Ends { panics: true } => return Ok(vec![Action::Panic(executor)]),
            TaskStep::Ends { panics: false } => return Ok(vec![Action::Finish(executor)]),
            TaskStep::Channel(noted) => noted,
        };
        self.queue = true;
        Ok(match noted.step {
            ChannelStep::Take => {
                let moves_up = self.senders.pop_front().map(|task| self.submit(at, task));
                [Action::Take(executor)].into_iter().chain(moves_up).collect()
            }
            ChannelStep::WaitToReceive { .. } => {
                self.receivers.push_back(executor);
                Vec::new()
            }
            ChannelStep::Drained => vec![Action::End(executor)],
            ChannelStep::Return if self.released.contains(&executor) => {
                self.queue = false;
                vec![Action::End(executor)]
            }
            // The executor wakes with a task whose `Take` is already mapped, or sends a result.
            ChannelStep::Return
            | ChannelStep::Put
            | ChannelStep::Hand
            | ChannelStep::Reject
            | ChannelStep::Close => {
                self.queue = false;
                Vec::new()
            }
            _ => return Err(NO_STEP.into()),
        })
    }
}

impl Mapping<QueueAlgorithm> for QueueMapping {
    fn actions(&mut self, at: &Place<'_>, step: &TaskStep) -> Result<Vec<Action>, Reason> {
        if let Some(executor) = at.thread.checked_sub(at.scenario.threads()) {
            return self.executor(at, executor as u8, *step);
        }
        match (at.call()?, *step) {
            (Call::Submit { task, .. }, TaskStep::Channel(noted)) => self.client(at, task, noted),
            (Call::ShutDown, TaskStep::Channel(noted)) => self.shutdown(at, noted),
            // A join uses only the task's result channel, which the model does not have.
            (Call::Join { .. }, TaskStep::Channel(_)) => {
                self.queue = false;
                Ok(Vec::new())
            }
            _ => Err(NO_STEP.into()),
        }
    }

    fn agrees(&mut self, at: &Place<'_>, step: &TaskStep) -> Result<(), Reason> {
        let TaskStep::Channel(Noted { seen, .. }) = *step else { return Ok(()) };
        let model = ChannelSeen {
            buffered: at.state.queue.len(),
            senders: self.senders.len(),
            receivers: self.receivers.len(),
            closed: at.state.closed,
        };
        if self.queue { same("the queue is", seen, Some(model)) } else { Ok(()) }
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        _: Option<&(State, Action)>,
        outcome: Outcome,
    ) -> Result<(), Reason> {
        let task = match at.call()? {
            Call::Submit { task, .. } | Call::Join { task } => task,
            Call::ShutDown => {
                self.has_shut_down(at)?;
                let ended = at.state.executors.iter().all(|e| *e == Executor::Ended);
                return if ended { Ok(()) } else { Err("it has left an executor".into()) };
            }
        };
        let number = self.numbers.get(&task);
        let agrees = match outcome {
            Outcome::Submitted(true) => number.is_some(),
            Outcome::Submitted(false) => number.is_none() && at.state.closed,
            Outcome::Joined(joined) => joined == number.and_then(|n| outcome_of(at.state, *n)),
            Outcome::ShutDown => false,
        };
        if agrees {
            return Ok(());
        }
        let model = number.map(|number| at.state.outcomes[usize::from(*number)]);
        Err(format!("task {task} is {outcome:?}, in the model {model:?}").into())
    }
}

fn outcome_of(state: &State, number: u8) -> Option<Joined> {
    match state.outcomes[usize::from(number)] {
        model::Outcome::Done => Some(Joined::Done),
        model::Outcome::Panicked => Some(Joined::Panicked),
        model::Outcome::Cancelled => Some(Joined::Cancelled),
        _ => None,
    }
}
