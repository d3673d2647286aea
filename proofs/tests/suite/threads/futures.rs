//! The library's public futures, under the checks that users have for theirs.

use bisim::channel::{Receiver, Sender, bounded, rendezvous};
use bisim::lock::TokenLock;
use bisim::select;
use bisim_conformance::ready::{Channel, Lock};
use bisim_conformance::{Caller, Label, Test, Verdict};

fn test() -> Test {
    Test::new().cases(3_000)
}

/// Returns a buffered channel with its tries, its close and all promises of its page.
fn buffered() -> Channel<Sender<u8>, Receiver<u8>> {
    Channel::mpmc(bounded)
        .try_send(|sender, value| sender.try_send(value).is_ok())
        .try_recv(|receiver| receiver.try_recv().ok())
        .close(|sender| sender.close())
        .capacities([1, 2, 3])
        .exact_capacity()
        .cancel_safe_send()
}

#[test]
fn the_futures_of_a_buffered_channel_follow_the_ready_model() {
    let channel = buffered()
        .send(async |sender, value| sender.send_async(value).await.is_ok())
        .recv(async |receiver| receiver.recv_async().await.ok());
    test().channel(channel).assert_holds();
}

#[test]
fn selects_of_two_cases_follow_the_ready_model() {
    let channel = buffered()
        .send(async |sender, value| {
            let (_open, never) = bounded::<()>(1);
            select! { recv(never) => false, send(sender, value) -> it => it.is_ok() }
        })
        .recv(async |receiver| {
            select! { recv(receiver) -> it => it.ok(), recv(receiver) -> it => it.ok() }
        });
    test().channel(channel).assert_holds();
}

#[test]
fn the_token_lock_is_first_come() {
    let lock = Lock::new(TokenLock::new).lock(TokenLock::wait_async).try_lock(TokenLock::acquire);
    test().lock(lock.first_come()).assert_holds();
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Send(u8),
    TrySend(u8),
    Recv,
    TryRecv,
    Close,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Reply {
    Done,
    Received(u8),
    Refused,
}

/// The state of a task at a rendezvous.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq)]
enum Task {
    #[default]
    Idle,
    Offers(u8),
    HasSent(u8),
    Waits,
    Borrows(u8),
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct State {
    tasks: [Task; 4],
    /// The tasks that offer or wait, in the order of their arrival.
    queue: Vec<usize>,
    /// The values that were given back while no receiver waited.
    stored: Vec<u8>,
    is_closed: bool,
}

impl State {
    fn with(&self, task: usize, status: Task) -> Self {
        let mut next = self.clone();
        next.tasks[task] = status;
        next.queue.retain(|other| *other != task);
        next.queue.extend(matches!(status, Task::Offers(_) | Task::Waits).then_some(task));
        next
    }

    fn is_drained(&self) -> bool {
        let is_lending = self.tasks.iter().any(|task| matches!(task, Task::Borrows(_)));
        self.is_closed && self.stored.is_empty() && !is_lending
    }

    /// Lends `value` to the first waiting receiver.
    fn lend(&self, value: u8) -> Option<Self> {
        let receiver = self.queue.iter().find(|task| self.tasks[**task] == Task::Waits)?;
        Some(self.with(*receiver, Task::Borrows(value)))
    }

    /// Takes a stored value, or else that of the first waiting sender.
    fn take(&self) -> Option<(Reply, Self)> {
        if let [value, rest @ ..] = &self.stored[..] {
            return Some((Reply::Received(*value), Self { stored: rest.to_vec(), ..self.clone() }));
        }
        self.queue.iter().find_map(|task| match self.tasks[*task] {
            Task::Offers(value) if !self.is_closed => {
                Some((Reply::Received(value), self.with(*task, Task::HasSent(value))))
            }
            _ => None,
        })
    }

    /// Returns the first step of `call`.
    fn begin(&self, task: usize, call: Call) -> Step {
        let refusal = (Reply::Refused, self.clone());
        let (at_once, waiting) = match call {
            Call::Close => (Some((Reply::Done, Self { is_closed: true, ..self.clone() })), None),
            Call::Send(_) | Call::TrySend(_) if self.is_closed => (None, None),
            Call::Send(it) | Call::TrySend(it) => {
                let waiting = (call == Call::Send(it)).then_some(Task::Offers(it));
                (self.lend(it).map(|next| (Reply::Done, next)), waiting)
            }
            Call::Recv => (self.take(), (!self.is_drained()).then_some(Task::Waits)),
            Call::TryRecv => (self.take(), None),
        };
        if let (None, Some(waiting)) = (&at_once, waiting) {
            return (Label::Arrive(task, call), self.with(task, waiting));
        }
        let (reply, next) = at_once.unwrap_or(refusal);
        (Label::Return(task, call, reply), next)
    }
}

type Step = (Label<Call, Reply>, State);

/// A rendezvous as its page describes it, in which a dropped receive `gives_back` its value.
struct Rendezvous {
    gives_back: bool,
}

impl Rendezvous {
    fn steps(&self, state: &State, task: usize) -> Vec<Step> {
        let idle = state.with(task, Task::Idle);
        let (call, reply) = match state.tasks[task] {
            Task::Idle => {
                let value = task as u8;
                let calls = [Call::Send(value), Call::TrySend(value), Call::Recv, Call::TryRecv];
                let calls = calls.into_iter().chain((task == 0).then_some(Call::Close));
                return calls.map(|call| state.begin(task, call)).collect();
            }
            Task::Offers(value) => (Call::Send(value), state.is_closed.then_some(Reply::Refused)),
            Task::HasSent(value) => (Call::Send(value), Some(Reply::Done)),
            Task::Waits => (Call::Recv, state.is_drained().then_some(Reply::Refused)),
            Task::Borrows(value) => (Call::Recv, Some(Reply::Received(value))),
        };

        let dropped = match state.tasks[task] {
            Task::Borrows(value) if self.gives_back => idle.lend(value).unwrap_or_else(|| State {
                stored: [&idle.stored[..], &[value]].concat(),
                ..idle.clone()
            }),
            _ => idle.clone(),
        };
        let returns = reply.map(|reply| (Label::Return(task, call, reply), idle));
        returns.into_iter().chain([(Label::Cancel(task, call), dropped)]).collect()
    }

    fn all_steps(&self, state: &State) -> impl Iterator<Item = Step> {
        (0..state.tasks.len()).flat_map(move |task| self.steps(state, task))
    }
}

impl stateright::Model for Rendezvous {
    type State = State;
    type Action = Label<Call, Reply>;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        actions.extend(self.all_steps(state).map(|(label, _)| label));
    }

    fn next_state(&self, state: &State, action: Self::Action) -> Option<State> {
        self.all_steps(state).find(|(label, _)| *label == action).map(|(_, next)| next)
    }
}

#[test]
fn a_rendezvous_follows_a_model_with_loans() {
    let task = |(sender, receiver): &(Sender<u8>, Receiver<u8>), caller: Caller<'_, _, _>| {
        caller.await_calls(async |call: &Call| {
            let reply = match *call {
                Call::Send(value) => sender.send_async(value).await.ok().map(|()| Reply::Done),
                Call::TrySend(value) => sender.try_send(value).ok().map(|()| Reply::Done),
                Call::Recv => receiver.recv_async().await.ok().map(Reply::Received),
                Call::TryRecv => receiver.try_recv().ok().map(Reply::Received),
                Call::Close => Some(sender.close()).map(|_| Reply::Done),
            };
            Some(reply.unwrap_or(Reply::Refused))
        });
    };
    let check = |gives_back| {
        let model = Rendezvous { gives_back };
        test().threads_in_steps(&model, |_| rendezvous(), task, |_, label| label.clone())
    };
    check(true).assert_holds();
    assert_eq!(check(false).verdict(), Verdict::Violated);
}
