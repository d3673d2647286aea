//! Delayed and periodic tasks: the race of cancel, expiry, re-arming and shutdown.
//!
//! One lock guards the timers, and each critical section is one step. The timer thread hands due
//! timers to the workers. If none is due, it records the next expiry as its `alarm`, unlocks, and
//! sleeps on a futex. A thread that arms an earlier timer, or shuts down, *rings* after it has
//! unlocked: it sets the futex word, and wakes the timer thread.
//!
//! The calls are those of Varghese and Lauck ("Hashed and Hierarchical Timing Wheels", SOSP 1987).
//! Any number of threads may call, and any number of workers may run tasks.

mod properties;
mod state;

use crate::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;

pub use state::{Action, NEVER, Phase, State, TICK, Thread, Timer};

type Next = Result<State, Disabled>;

/// The model `timers`: the delayed and periodic tasks of one executor, with its timer thread.
#[derive(Clone, Debug)]
pub struct Timers {
    timers: u8,
    periodic: u8,
    delay: u8,
    horizon: u8,
}

/// Returns a copy of `state` with `change` applied if `guard` is true. Otherwise the action is
/// disabled for the reason `why`.
fn when(state: &State, guard: bool, why: &'static str, change: impl FnOnce(&mut State)) -> Next {
    if !guard {
        return Err(Disabled(why));
    }
    let mut next = state.clone();
    change(&mut next);
    Ok(next)
}

/// Records that the calling thread must wake the timer thread, if the timer thread may sleep past
/// `time`.
fn warn(state: &mut State, time: u8) {
    if time < state.alarm {
        state.alarm = 0;
        state.rings += 1;
    }
}

impl Timers {
    fn elapse(&self, state: &State) -> Next {
        when(state, state.now < self.horizon, "time has ended", |next| next.now += 1)
    }

    fn schedule(&self, state: &State, delay: u8, is_periodic: bool) -> Next {
        let bound = if is_periodic { self.periodic.min(self.timers) } else { self.timers };
        if state.timers.len() >= bound.into() || delay > self.delay {
            return Err(Disabled("the bounds allow no such timer"));
        }
        let period = is_periodic.then_some(delay.max(TICK));
        let deadline = state.now + period.unwrap_or(delay);
        let timer = Timer { phase: Phase::Armed, deadline, period, cancelled: false };
        when(state, !state.closed, "the shutdown has begun", |next| {
            next.timers.push(timer);
            warn(next, timer.expiry());
            if next.thread == Thread::Absent {
                next.thread = Thread::Polling;
            }
        })
    }

    fn cancel(state: &State, timer: usize) -> Next {
        when(state, state.timers[timer].is_cancellable(), "no run is left to cancel", |next| {
            next.timers[timer].stop();
            next.timers[timer].cancelled = true;
        })
    }

    fn close(state: &State) -> Next {
        when(state, !state.closed, "the shutdown has begun", |next| {
            next.closed = true;
            next.timers.iter_mut().for_each(Timer::stop);
            warn(next, 0);
        })
    }

    fn ring(state: &State) -> Next {
        when(state, state.rings > 0, "no caller owes a wake-up", |next| {
            (next.rung, next.rings, next.wakes) = (true, state.rings - 1, state.wakes + 1);
        })
    }

    fn wake(state: &State) -> Next {
        when(state, state.wakes > 0, "no wake-up has begun", |next| {
            next.wakes -= 1;
            if let Thread::Sleeping(_) = state.thread {
                next.thread = Thread::Clearing;
            }
        })
    }

    fn expire(state: &State, timer: usize) -> Next {
        let (phase, expiry) = (state.timers[timer].phase, state.timers[timer].expiry());
        if expiry > state.now {
            return Err(Disabled("the timer's deadline has not come"));
        }
        let is_first = phase == Phase::Armed && expiry == state.first_expiry();
        let guard = state.thread == Thread::Polling && is_first;
        when(state, guard, "the thread does not poll, or the timer is not the first due", |next| {
            next.timers[timer].phase = Phase::Queued;
            next.alarm = 0;
        })
    }

    /// Performs one of the timer thread's steps other than `Expire`: going to sleep, waking up, or
    /// exiting.
    fn idle(state: &State, action: Action) -> Next {
        let (mut next, first) = (state.clone(), state.first_expiry());
        next.thread = match (action, state.thread) {
            (Action::Stop, Thread::Polling) if state.closed => Thread::Ended,
            (Action::Rest, Thread::Polling) if !state.closed && first > state.now => {
                next.alarm = first;
                Thread::Waiting(first)
            }
            (Action::Sleep, Thread::Waiting(until)) if !state.rung => Thread::Sleeping(until),
            (Action::Refuse, Thread::Waiting(_)) if state.rung => Thread::Clearing,
            (Action::Timeout, Thread::Sleeping(until)) if until <= state.now => Thread::Clearing,
            (Action::Clear, Thread::Clearing) => {
                next.rung = false;
                Thread::Polling
            }
            (Action::Sleep, Thread::Waiting(_)) => return Err(Disabled("a wake-up is pending")),
            _ => return Err(Disabled("this is not the timer thread's next step")),
        };
        Ok(next)
    }

    fn begin(state: &State, timer: usize) -> Next {
        when(state, state.timers[timer].phase == Phase::Queued, "the timer is not queued", |next| {
            let timer = &mut next.timers[timer];
            timer.phase = if timer.period.is_some() { Phase::Running } else { Phase::LastRun };
        })
    }

    fn finish(state: &State, timer: usize, panics: bool) -> Next {
        when(state, state.timers[timer].runs(), "the timer is not running", |next| {
            let timer = &mut next.timers[timer];
            let (Phase::Running, Some(period), false) = (timer.phase, timer.period, panics) else {
                return timer.end();
            };
            timer.phase = Phase::Armed;
            while timer.expiry() <= state.now {
                timer.deadline += period;
            }
            let expiry = timer.expiry();
            warn(next, expiry);
        })
    }
}

const PAPER: &str = "Varghese & Lauck 1987";
const FUTEX: &str = "futex(2)";
const OWN: &str = "own";

impl Spec for Timers {
    const NAME: &'static str = "timers";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("timers", "tasks that are scheduled", (1, 4), [2, 2, 3]),
        Parameter::count("periodic", "how many of the tasks may be periodic", (1, 4), [1, 2, 1]),
        Parameter::count("delay", "the longest delay or period, in half ticks", (0, 16), [2, 3, 3]),
        Parameter::count("horizon", "the last time explored, in half ticks", (4, 16), [4, 6, 6]),
    ];

    crate::action_classes! {
        Elapse: PAPER,
        After: PAPER,
        Every: OWN,
        Cancel: PAPER,
        Close: OWN,
        Ring: OWN,
        Wake: FUTEX,
        Expire: PAPER,
        Rest: OWN,
        Sleep: FUTEX,
        Refuse: FUTEX,
        Timeout: FUTEX,
        Clear: OWN,
        Stop: OWN,
        Begin: PAPER,
        Finish: OWN,
        Panic: OWN,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self {
            timers: params.byte("timers")?,
            periodic: params.byte("periodic")?,
            delay: params.byte("delay")?,
            horizon: params.byte("horizon")?,
        })
    }

    fn initial(&self) -> Vec<State> {
        vec![State {
            now: 0,
            timers: Vec::new(),
            alarm: 0,
            closed: false,
            thread: Thread::Absent,
            rung: false,
            rings: 0,
            wakes: 0,
        }]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        use Action::{Begin, Cancel, Clear, Expire, Finish, Panic, Refuse, Rest, Sleep, Stop};
        actions.extend([Action::Elapse, Action::Close, Action::Ring, Action::Wake]);
        actions
            .extend((0..=self.delay).flat_map(|time| [Action::After(time), Action::Every(time)]));
        actions.extend_from_slice(match state.thread {
            Thread::Polling => &[Rest, Stop],
            Thread::Waiting(_) => &[Sleep, Refuse],
            Thread::Sleeping(_) => &[Action::Timeout],
            Thread::Clearing => &[Clear],
            Thread::Absent | Thread::Ended => &[],
        });
        for (number, timer) in (0..).zip(&state.timers) {
            match timer.phase {
                Phase::Armed => actions.extend([Cancel(number), Expire(number)]),
                Phase::Queued => actions.extend([Cancel(number), Begin(number)]),
                Phase::Running | Phase::LastRun => {
                    actions.extend([Cancel(number), Finish(number), Panic(number)]);
                }
                Phase::Over => {}
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        let known = |timer: u8| {
            let timer = Some(usize::from(timer)).filter(|timer| *timer < state.timers.len());
            timer.ok_or(Disabled("there is no such timer"))
        };
        match *action {
            Action::Elapse => self.elapse(state),
            Action::After(delay) => self.schedule(state, delay, false),
            Action::Every(period) => self.schedule(state, period, true),
            Action::Cancel(timer) => Self::cancel(state, known(timer)?),
            Action::Close => Self::close(state),
            Action::Ring => Self::ring(state),
            Action::Wake => Self::wake(state),
            Action::Expire(timer) => Self::expire(state, known(timer)?),
            Action::Begin(timer) => Self::begin(state, known(timer)?),
            Action::Finish(timer) => Self::finish(state, known(timer)?, false),
            Action::Panic(timer) => Self::finish(state, known(timer)?, true),
            action => Self::idle(state, action),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        properties::of_states()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        properties::of_steps()
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        properties::temporal(self.timers.into())
    }

    fn is_final(&self, state: &State) -> bool {
        state.has_ended()
    }

    fn lanes(&self) -> Vec<String> {
        ["callers", "timer thread", "workers", "clock"].map(str::to_owned).into()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(match action {
            Action::After(_) | Action::Every(_) | Action::Cancel(_) | Action::Close => 0,
            Action::Ring | Action::Wake => 0,
            Action::Begin(_) | Action::Finish(_) | Action::Panic(_) => 2,
            Action::Elapse => 3,
            _ => 1,
        })
    }
}

spec_model!(Timers, State, Action, all_invariants);
