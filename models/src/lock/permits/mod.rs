//! A weighted FIFO semaphore, one action for each critical section.
//!
//! P (acquire) and V (release) are those of Dijkstra, "Cooperating Sequential Processes" (EWD
//! 123), 1965. As in Go's `golang.org/x/sync/semaphore`, a request can be for several permits, and
//! the waiters are served in order. Threads make requests forever, so that starvation shows up as a
//! cycle of states.

mod state;

pub use state::{Action, State, Thread};

use crate::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;

/// The model `permits`: threads that share one weighted FIFO semaphore.
#[derive(Clone, Debug)]
pub struct Permits {
    threads: u8,
    total: u8,
}

type Next = Result<State, Disabled>;

/// Returns a copy of `state` in which the state of `thread` is `to`.
fn with(state: &State, thread: u8, to: Thread) -> State {
    let mut next = state.clone();
    next.threads[usize::from(thread)] = to;
    next
}

/// Returns whether a new request gets its permits at once.
fn admits(state: &State, count: u8) -> bool {
    state.queue.is_empty() && count <= state.free
}

fn take(state: &State, thread: u8, count: u8) -> Next {
    if !admits(state, count) {
        return Err(Disabled("a request is served at once only if it fits and nobody waits"));
    }
    Ok(State { free: state.free - count, ..with(state, thread, Thread::Holding(count)) })
}

fn fail(state: &State, count: u8) -> Next {
    if admits(state, count) {
        return Err(Disabled("the request gets its permits at once"));
    }
    Ok(state.clone())
}

fn join(state: &State, thread: u8, count: u8, timed: bool) -> Next {
    let mut next = fail(state, count)?;
    next.threads[usize::from(thread)] = Thread::Waiting { count, timed };
    next.queue.push(thread);
    Ok(next)
}

/// Grants permits in the order of the queue, up to the first waiter that needs more than are left.
fn serve(mut state: State) -> State {
    while state.grant_first() {}
    state
}

fn withdraw(state: &State, thread: u8) -> State {
    let mut next = with(state, thread, Thread::Idle);
    next.queue.retain(|waiter| *waiter != thread);
    serve(next)
}

fn release(state: &State, thread: u8, count: u8) -> State {
    serve(State { free: state.free + count, ..with(state, thread, Thread::Idle) })
}

const DIJKSTRA: &str = "Dijkstra 1965, EWD 123";
const GO: &str = "Go, x/sync/semaphore";
const GO_37852: &str = "golang/go issue 37852";

impl Permits {
    /// Returns whether the parameters allow head-of-line blocking: a small request waits behind a
    /// large one, which waits for a third thread.
    fn has_head_of_line_blocking(&self) -> bool {
        self.threads > 2 && self.total > 1
    }
}

impl Spec for Permits {
    const NAME: &'static str = "permits";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("threads", "threads that request permits for ever", (2, 6), [3, 4, 5]),
        Parameter::count("total", "permits; a request is for any number", (1, 6), [2, 3, 3]),
    ];

    crate::action_classes! {
        Take: DIJKSTRA,
        Fail: GO,
        Join: GO,
        Resume: GO,
        Withdraw: GO_37852,
        Return: DIJKSTRA,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self { threads: params.byte("threads")?, total: params.byte("total")? })
    }

    fn initial(&self) -> Vec<State> {
        let threads = vec![Thread::Idle; self.threads.into()];
        vec![State { free: self.total, queue: Vec::new(), threads }]
    }

    fn candidates(&self, _: &State, actions: &mut Vec<Action>) {
        for thread in 0..self.threads {
            for count in 1..=self.total {
                actions.extend([Action::Take { thread, count }, Action::Fail { thread, count }]);
                actions.extend([false, true].map(|timed| Action::Join { thread, count, timed }));
            }
            actions.extend([Action::Resume { thread }, Action::Withdraw { thread }]);
            actions.push(Action::Return { thread });
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        use Action::{Fail, Join, Resume, Return, Take, Withdraw};
        use Thread::{Granted, Holding, Idle, Waiting};
        let Some(&me) = state.threads.get(usize::from(action.thread())) else {
            return Err(Disabled("there is no such thread"));
        };
        match (*action, me) {
            (Take { count, .. } | Fail { count, .. } | Join { count, .. }, _)
                if !(1..=self.total).contains(&count) =>
            {
                Err(Disabled("there is no such number of permits"))
            }
            (Take { thread, count }, Idle) => take(state, thread, count),
            (Fail { count, .. }, Idle) => fail(state, count),
            (Join { thread, count, timed }, Idle) => join(state, thread, count, timed),
            (Resume { thread }, Granted(count)) => Ok(with(state, thread, Holding(count))),
            (Withdraw { thread }, Waiting { timed: true, .. }) => Ok(withdraw(state, thread)),
            (Withdraw { .. }, Granted(_)) => Err(Disabled("the thread already has its permits")),
            (Return { thread }, Holding(count)) => Ok(release(state, thread, count)),
            _ => Err(Disabled("this is not the thread's next step")),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always(
                "no permit is lost or made",
                DIJKSTRA,
                |model: &Self, s: &State| {
                    let held = s.threads.iter().map(|thread| match *thread {
                        Thread::Granted(count) | Thread::Holding(count) => count,
                        Thread::Idle | Thread::Waiting { .. } => 0,
                    });
                    s.free + held.sum::<u8>() == model.total
                },
            ),
            StateProperty::always("the first waiter lacks permits", GO_37852, |_, s: &State| {
                s.grantable().is_none()
            }),
            StateProperty::sometimes(
                "a small request waits its turn",
                GO,
                |_: &Self, s: &State| {
                    let mut wanted = s.queue.iter().filter_map(|waiter| s.wanted(*waiter));
                    wanted.any(|count| count <= s.free)
                },
            )
            .applying_if(self.has_head_of_line_blocking()),
        ]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![
            StepProperty::always(
                "waiters are served in order",
                GO,
                |_, before: &State, _, after: &State| {
                    let threads =
                        before.queue.iter().map(|&waiter| after.threads[usize::from(waiter)]);
                    let mut behind = threads.skip_while(|it| !matches!(it, Thread::Waiting { .. }));
                    !behind.any(|thread| matches!(thread, Thread::Granted(_)))
                },
            ),
            StepProperty::sometimes(
                "a time-out lets another waiter go on",
                GO_37852,
                |_: &Self, before: &State, action: &Action, after: &State| {
                    matches!(action, Action::Withdraw { .. }) && after.free < before.free
                },
            )
            .applying_if(self.has_head_of_line_blocking()),
        ]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        // No thread has to make a request, and no deadline has to pass.
        let fair = Fairness::weak("each thread that has permits", |_, _, action: &Action| {
            let has_permits = matches!(action, Action::Resume { .. } | Action::Return { .. });
            has_permits.then_some(action.thread().into())
        });
        let waits = |s: &State, thread: usize| matches!(s.threads[thread], Thread::Waiting { .. });
        let served = TemporalProperty::each_leads_to(
            self.threads.into(),
            "no request starves",
            GO,
            move |_, s: &State, thread| waits(s, thread),
            move |_, s: &State, thread| !waits(s, thread),
        );
        vec![served.under(&fair)]
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.threads).map(|thread| format!("thread {thread}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.thread().into())
    }
}

spec_model!(Permits, State, Action, all_invariants);
