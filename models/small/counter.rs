//! A model of a counter that threads share, and that stays between 0 and a limit.
//!
//! A call reads the count, computes a new one, and writes it with a compare-and-swap. Other threads
//! may run between the read and the write. The properties say that each call still takes effect in
//! one step between its start and its return: the counter is linearizable (Herlihy and Wing, 1990).
//!
//! Left out: memory orderings, so every read sees the latest count. No property says that a call
//! returns, because other threads can win every race.

use stateright::{Model, Property};

/// The number of a thread, from 0.
pub type Id = usize;
/// The count after a call. `Err` means that the call was refused, and has changed nothing.
pub type Reply = Result<u64, u64>;

/// One counter, and the number of threads that use it.
#[derive(Clone, Copy, Debug)]
pub struct Counter {
    pub threads: usize,
    pub limit: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub count: u64,
    pub threads: Vec<Thread>,
    /// The sum of the changes of all calls that have succeeded. Only a property reads it.
    pub total: i128,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    Add(u64),
    Subtract(u64),
    Get,
}

/// The program counter of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Thread {
    Idle,
    /// The call has begun, and will read the count.
    Called(Call),
    /// The call has read the count `old`, and wants to replace it by `new`.
    Ready {
        call: Call,
        old: u64,
        new: u64,
    },
    /// The call has taken effect, and will return this reply.
    Applied(Reply),
}

/// A step of one thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Begin(Call),
    /// Reads the count, for the first time or after a failed exchange.
    Read,
    /// Writes the new count with a compare-and-swap that succeeds.
    Exchange,
    Return(Reply),
}

impl Model for Counter {
    type State = State;
    type Action = (Id, Step);

    fn init_states(&self) -> Vec<State> {
        vec![State { count: 0, threads: vec![Thread::Idle; self.threads], total: 0 }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<(Id, Step)>) {
        let calls = [Call::Add(1), Call::Add(2), Call::Add(u64::MAX), Call::Subtract(2), Call::Get];
        for (id, thread) in state.threads.iter().enumerate() {
            match *thread {
                Thread::Idle => actions.extend(calls.map(|call| (id, Step::Begin(call)))),
                Thread::Called(_) => actions.push((id, Step::Read)),
                Thread::Ready { .. } => actions.extend([(id, Step::Read), (id, Step::Exchange)]),
                Thread::Applied(reply) => actions.push((id, Step::Return(reply))),
            }
        }
    }

    fn next_state(&self, state: &State, (id, step): (Id, Step)) -> Option<State> {
        let State { mut count, mut threads, mut total } = state.clone();
        threads[id] = match (threads[id], step) {
            (Thread::Idle, Step::Begin(call)) => Thread::Called(call),
            // Test the bounds. A call that will not write takes effect at this read.
            (Thread::Called(call) | Thread::Ready { call, .. }, Step::Read) => {
                let new = match call {
                    Call::Add(amount) => count.checked_add(amount).filter(|&sum| sum <= self.limit),
                    Call::Subtract(amount) => count.checked_sub(amount),
                    Call::Get => Some(count),
                };
                match new {
                    Some(new) if call != Call::Get => Thread::Ready { call, old: count, new },
                    _ => Thread::Applied(new.ok_or(count)),
                }
            }
            // Write only if the count is still the one that was read. Delete this guard, and the
            // search shows a lost update.
            (Thread::Ready { old, new, .. }, Step::Exchange) if old == count => {
                count = new;
                Thread::Applied(Ok(new))
            }
            // Return the reply of that step, even if other threads have changed the count since.
            (Thread::Applied(due), Step::Return(reply)) if reply == due => Thread::Idle,
            _ => return None,
        };
        if let Some((call, Ok(_))) = effect(state.threads[id], threads[id]) {
            total += call.change();
        }
        Some(State { count, threads, total })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(
                "the count stays within the limit",
                |counter: &Self, state: &State| state.count <= counter.limit,
            ),
            // A call that succeeds counts exactly once, and nothing else changes the count.
            Property::always("no update is lost", |_, state: &State| {
                i128::from(state.count) == state.total
            }),
            Property::always("a reply has the latest count", |counter: &Self, state| {
                counter.effects(state).all(|(_, Ok(told) | Err(told), count)| told == count)
            }),
            Property::always("a call that fits is not refused", |counter: &Self, state| {
                counter.effects(state).all(|(call, reply, _)| {
                    let wanted = i128::from(state.count) + call.change();
                    reply.is_ok() || !(0..=counter.limit.into()).contains(&wanted)
                })
            }),
            // A reply that came from a later read could include the changes of other calls.
            Property::always("a write decides its call's reply", |counter: &Self, state| {
                counter.next_steps(state).into_iter().all(|((id, _), next)| {
                    next.count == state.count || matches!(next.threads[id], Thread::Applied(_))
                })
            }),
            Property::sometimes("a thread loses a race", |_, State { count, threads, .. }| {
                threads.iter().any(|it| matches!(it, Thread::Ready { old, .. } if old != count))
            }),
            Property::sometimes("a call is refused", |_, state: &State| {
                state.threads.iter().any(|thread| matches!(thread, Thread::Applied(Err(_))))
            }),
        ]
    }
}

impl Counter {
    /// Returns each call that can take effect in the next step, its reply, and the count after it.
    fn effects(&self, state: &State) -> impl Iterator<Item = (Call, Reply, u64)> {
        self.next_steps(state).into_iter().filter_map(|((id, _), next)| {
            let (call, reply) = effect(state.threads[id], next.threads[id])?;
            Some((call, reply, next.count))
        })
    }
}

/// Returns a thread's call and its reply, if the step from `old` to `new` makes it take effect.
fn effect(old: Thread, new: Thread) -> Option<(Call, Reply)> {
    let (Thread::Called(call) | Thread::Ready { call, .. }) = old else { return None };
    let Thread::Applied(reply) = new else { return None };
    Some((call, reply))
}

impl Call {
    /// Returns the change that the call asks for, in a type that cannot overflow.
    fn change(self) -> i128 {
        match self {
            Call::Add(amount) => i128::from(amount),
            Call::Subtract(amount) => -i128::from(amount),
            Call::Get => 0,
        }
    }
}
