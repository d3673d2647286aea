//! Runs the timing wheel in lockstep with its model, a sorted list of timers.
//!
//! `insert` is `Start`. By their results, `cancel` is `Stop` or `Miss`, and `pop` is `Expire` or
//! `Advance`. After each call, the current tick and the number of timers must match the model, and
//! the next event must lie between the current tick and the first deadline.

use bisim::scheduler::TimerKey;
use bisim_models::common::{Params, Preset, Spec};
use bisim_models::scheduler::timing_wheel::{Action, State, TimingWheel};
use proptest::prelude::Strategy;

use super::scenarios::{Operation, STARTS, operations};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

pub(super) const RESULT: &str = "the result is the model's";
pub(super) const NEXT_EVENT: &str = "the next events lead to the first deadline";

/// A timing wheel under test: the library's, or a mutant. Timers are identified by number.
pub(super) trait Wheel {
    fn insert(&mut self, deadline: u64, timer: u8);
    fn cancel(&mut self, timer: u8) -> Option<u8>;
    fn pop(&mut self, now: u64) -> Option<u8>;
    fn next_event(&self) -> Option<u64>;
    /// Returns the current tick and the number of pending timers.
    fn seen(&self) -> (u64, usize);
}

#[derive(Default)]
struct Shipped {
    wheel: bisim::scheduler::TimingWheel<u8>,
    keys: Vec<TimerKey>,
}

impl Wheel for Shipped {
    fn insert(&mut self, deadline: u64, timer: u8) {
        self.keys.push(self.wheel.insert(deadline, timer));
    }

    fn cancel(&mut self, timer: u8) -> Option<u8> {
        self.wheel.cancel(self.keys[usize::from(timer)])
    }

    fn pop(&mut self, now: u64) -> Option<u8> {
        self.wheel.pop(now)
    }

    fn next_event(&self) -> Option<u64> {
        self.wheel.next_event()
    }

    fn seen(&self) -> (u64, usize) {
        assert_eq!(self.wheel.is_empty(), self.wheel.next_event().is_none());
        (self.wheel.now(), self.wheel.len())
    }
}

/// A wheel and its model.
pub(super) struct Lockstep {
    wheel: Box<dyn Wheel>,
    model: TimingWheel,
    state: State,
    /// Whether each step also checks the wheel's `next_event` against the model.
    checks_events: bool,
    /// The kinds of the model actions that the current operation took, as `class_of` indices.
    taken: Vec<usize>,
}

impl Lockstep {
    fn step(&mut self, action: Action) -> Result<(), Failed> {
        let failed = |why| Failed { check: RESULT, why: format!("{action:?}: {why}") };
        self.state =
            self.model.step(&self.state, &action).map_err(|why| failed(why.to_string()))?;
        self.taken.push(TimingWheel::class_of(&action));
        let (code, model) = (self.wheel.seen(), (self.state.now, self.state.pending.len()));
        if code != model {
            return Err(failed(format!("tick and length are {code:?}, in the model {model:?}")));
        }
        let first = self.state.pending.first().map(|(deadline, _)| *deadline);
        let event = self.wheel.next_event();
        let is_right = match first {
            Some(first) => event.is_some_and(|event| (self.state.now..=first).contains(&event)),
            None => event.is_none(),
        };
        if self.checks_events && !is_right {
            let why = format!("the next event is {event:?}, and the first deadline {first:?}");
            return Err(Failed { check: NEXT_EVENT, why });
        }
        Ok(())
    }

    /// Pops the wheel at `now`, and steps the model. Returns whether a timer expired.
    fn pop(&mut self, now: u64) -> Result<bool, Failed> {
        let timer = self.wheel.pop(now);
        self.step(timer.map_or(Action::Advance(now), |timer| Action::Expire { now, timer }))?;
        Ok(timer.is_some())
    }

    fn cancel(&mut self, timer: u8) -> Result<(), Failed> {
        match self.wheel.cancel(timer) {
            None => self.step(Action::Miss(timer)),
            Some(stopped) if stopped == timer => self.step(Action::Stop(timer)),
            Some(other) => Err(Failed {
                check: RESULT,
                why: format!("the key of timer {timer} cancels timer {other}"),
            }),
        }
    }

    fn follow(&mut self) -> Result<(), Failed> {
        for _ in 0..=10 {
            let Some(event) = self.wheel.next_event() else { return Ok(()) };
            if self.pop(event)? {
                return Ok(());
            }
        }
        Err(Failed { check: NEXT_EVENT, why: "no timer expires after ten cascades".to_owned() })
    }
}

impl Sequential for Lockstep {
    type Model = TimingWheel;
    type Operation = Operation;
    type Bug = fn() -> Box<dyn Wheel>;

    const SAMPLED: &'static str = "all 11 levels, ticks up to 2^64 - 1, up to 60 operations";
    const CHECKS: &'static [&'static str] = &[RESULT, NEXT_EVENT];

    fn bounds() -> impl Strategy<Value = Bounds> {
        (0..STARTS.len() as u32).prop_map(|start| bounds([("start", start)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        operations()
    }

    fn begin(bounds: &Bounds, bug: Option<Self::Bug>, only: Option<&'static str>) -> Option<Self> {
        let [start] = values(bounds, [("start", 0..=STARTS.len() as u32 - 1)])?;
        let params = Params::preset(TimingWheel::PARAMETERS, Preset::Quick).with("timers", 64);
        let now = STARTS[start as usize];
        let mut wheel = bug.map_or_else(|| Box::new(Shipped::default()) as _, |bug| bug());
        wheel.pop(now);
        Some(Self {
            wheel,
            model: TimingWheel::new(&params).ok()?,
            state: State { now, ..State::default() },
            checks_events: only != Some(RESULT),
            taken: Vec::new(),
        })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn sentence(&self, operation: &Operation) -> Option<String> {
        let (state, started) = (&self.state, self.state.started);
        let event = match *operation {
            Operation::Insert(tick) => {
                format!("inserts timer {started} for tick {}", tick.at(state))
            }
            Operation::Cancel(_) if started == 0 => "has no timer to cancel".to_owned(),
            Operation::Cancel(back) => format!("cancels timer {}", started - 1 - back % started),
            Operation::Pop(tick) => format!("pops a timer at tick {}", tick.at(state)),
            Operation::Drain(tick) => format!("pops all timers up to tick {}", tick.at(state)),
            Operation::Follow => "advances from event to event, until a timer expires".to_owned(),
        };
        Some(format!("the caller {event}"))
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let started = self.state.started;
        match *operation {
            Operation::Insert(tick) => {
                let deadline = tick.at(&self.state);
                self.wheel.insert(deadline, started);
                self.step(Action::Start(deadline))?;
            }
            Operation::Cancel(_) if started == 0 => {}
            Operation::Cancel(back) => self.cancel(started - 1 - back % started)?,
            Operation::Pop(tick) => _ = self.pop(tick.at(&self.state))?,
            Operation::Drain(tick) => {
                let now = tick.at(&self.state);
                while self.pop(now)? {}
            }
            Operation::Follow => self.follow()?,
        }
        Ok(std::mem::take(&mut self.taken))
    }
}
