//! A model of tokio's `Notify`, from its documentation. It also fits event-listener's `Event`.

use bisim_conformance::Label::{self, Arrive, Cancel, Return};
use bisim_conformance::{Caller, Report, Test};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Call {
    Wait,
    NotifyOne,
    NotifyAll,
}

/// What has reached a waiter.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Got {
    Nothing,
    One,
    All,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct State {
    has_permit: bool,
    waiters: Vec<(usize, Got)>,
}

/// The kind of primitive.
#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    /// A notification that finds no waiter is stored as a permit.
    Notify,
    /// Such a notification is lost, and the test makes no `NotifyAll`.
    Event,
}

impl Kind {
    fn notify_one(self, state: &mut State) {
        match state.waiters.iter_mut().find(|(_, got)| *got == Got::Nothing) {
            Some((_, got)) => *got = Got::One,
            None => state.has_permit = self == Self::Notify,
        }
    }
}

impl stateright::Model for Kind {
    type State = State;
    type Action = Label<Call, ()>;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Self::Action>) {
        for task in 0..4 {
            actions.extend([Arrive(task, Call::Wait), Cancel(task, Call::Wait)]);
            actions.extend([Return(task, Call::Wait, ()), Return(task, Call::NotifyOne, ())]);
            actions.extend((*self == Self::Notify).then_some(Return(task, Call::NotifyAll, ())));
        }
    }

    fn next_state(&self, state: &State, action: Self::Action) -> Option<State> {
        let position = |task| state.waiters.iter().position(|(other, _)| *other == task);
        let mut next = state.clone();
        match action {
            Arrive(task, _) if position(task).is_none() => {
                next.waiters.push((task, if state.has_permit { Got::One } else { Got::Nothing }));
                next.has_permit = false;
            }
            Return(task, Call::Wait, ()) if state.waiters[position(task)?].1 != Got::Nothing => {
                next.waiters.remove(position(task)?);
            }
            // A dropped waiter passes on a notification that was meant for it alone.
            Cancel(task, _) => {
                if next.waiters.remove(position(task)?).1 == Got::One {
                    self.notify_one(&mut next);
                }
            }
            Return(_, Call::NotifyOne, ()) => self.notify_one(&mut next),
            Return(_, Call::NotifyAll, ()) => {
                let waiting = next.waiters.iter_mut().filter(|(_, got)| *got == Got::Nothing);
                waiting.for_each(|(_, got)| *got = Got::All);
            }
            _ => return None,
        }
        Some(next)
    }
}

pub fn check<I: 'static>(
    test: Test,
    kind: Kind,
    new: fn() -> I,
    call: impl AsyncFn(&I, Call) + Send + Sync + 'static,
) -> Report {
    let task = move |code: &I, caller: Caller<'_, Call, ()>| {
        caller.await_calls(async |it| {
            call(code, *it).await;
            Some(())
        });
    };
    test.threads_in_steps(&kind, move |_| new(), task, |_, action| action.clone())
}

/// Checks the `Notify` of a release of tokio.
macro_rules! tokio_notify {
    ($test:expr, $tokio:ident) => {{
        use $crate::notify::{Call, Kind, check};
        check($test, Kind::Notify, $tokio::sync::Notify::new, async |it, call| match call {
            Call::Wait => it.notified().await,
            Call::NotifyOne => it.notify_one(),
            Call::NotifyAll => it.notify_waiters(),
        })
    }};
}

pub(crate) use tokio_notify;
