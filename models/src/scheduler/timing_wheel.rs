//! The timer facility of Varghese and Lauck ("Hashed and Hierarchical Timing Wheels", SOSP 1987),
//! as their scheme 2: timers sorted by deadline. A wheel must behave like it.
//!
//! The parameters bound only the ticks that the search tries. `step` accepts any tick.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::common::{
    Disabled, Fairness, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;

/// The current time and the pending timers. Timers are numbered in the order in which they start.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct State {
    /// The current tick.
    pub now: u64,
    /// The deadline and the number of each pending timer, sorted.
    pub pending: BTreeSet<(u64, u8)>,
    /// The number of timers that have started.
    pub started: u8,
    /// Ghost: the number of timers that have expired or were stopped.
    pub ended: u8,
}

impl State {
    /// Returns the deadline of `timer`, or `None` if it is not pending.
    pub fn deadline(&self, timer: u8) -> Option<u64> {
        self.pending.iter().find(|(_, pending)| *pending == timer).map(|(deadline, _)| *deadline)
    }

    /// Returns the deadline and number of the earliest timer, if it is due at `now`.
    fn due(&self, now: u64) -> Option<(u64, u8)> {
        self.pending.first().copied().filter(|(deadline, _)| *deadline <= now)
    }
}

/// A call on the timer facility, together with its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// The next timer starts, with this deadline.
    Start(u64),
    /// A call stops this pending timer.
    Stop(u8),
    /// A call tries to stop this timer, but it has already expired or been stopped.
    Miss(u8),
    /// A poll returns the earliest timer, which is due.
    Expire {
        /// The time that the caller passes in.
        now: u64,
        /// The timer.
        timer: u8,
    },
    /// A poll at this time finds no timer due, and advances the clock.
    Advance(u64),
}

type Next = Result<State, Disabled>;

/// The model `timing-wheel`: a sorted set of timers, which specifies how a wheel must behave.
#[derive(Clone, Debug)]
pub struct TimingWheel {
    timers: u8,
    ticks: u64,
}

impl TimingWheel {
    fn start(&self, state: &State, deadline: u64) -> Next {
        if state.started == self.timers {
            return Err(Disabled("all timers have started"));
        }
        let mut next = state.clone();
        next.pending.insert((deadline.max(state.now), state.started));
        next.started += 1;
        Ok(next)
    }

    /// Returns the state with the pending `timer` removed.
    ///
    /// # Errors
    /// Disabled if the timer is not pending.
    pub fn stop(state: &State, timer: u8) -> Next {
        let deadline = state.deadline(timer).ok_or(Disabled("the timer is not pending"))?;
        let mut next = state.clone();
        next.pending.remove(&(deadline, timer));
        next.ended += 1;
        Ok(next)
    }

    fn miss(state: &State, timer: u8) -> Next {
        match state.deadline(timer) {
            Some(_) => Err(Disabled("the timer is pending")),
            None => Ok(state.clone()),
        }
    }

    fn expire(state: &State, now: u64, timer: u8) -> Next {
        match state.due(now) {
            Some((now, first)) if first == timer => Ok(State { now, ..Self::stop(state, timer)? }),
            Some(_) => Err(Disabled("another timer comes first")),
            None => Err(Disabled("no timer is due")),
        }
    }

    fn advance(state: &State, now: u64) -> Next {
        match state.due(now) {
            Some(_) => Err(Disabled("a timer is due")),
            None => Ok(State { now: now.max(state.now), ..state.clone() }),
        }
    }
}

const PAPER: &str = "Varghese & Lauck 1987";
const OWN: &str = "own";

impl Spec for TimingWheel {
    const NAME: &'static str = "timing-wheel";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("timers", "timers that start", (1, 64), [3, 5, 6]),
        Parameter::count("ticks", "the last tick", (1, 16), [3, 4, 6]),
    ];

    crate::action_classes! {
        Start: PAPER,
        Stop: PAPER,
        Miss: OWN,
        Expire: PAPER,
        Advance: PAPER,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self { timers: params.byte("timers")?, ticks: params.get("ticks").into() })
    }

    fn initial(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        for now in 0..=self.ticks {
            actions.extend([Action::Start(now), Action::Advance(now)]);
            actions.extend(state.pending.iter().map(|&(_, timer)| Action::Expire { now, timer }));
        }
        actions.extend((0..state.started).flat_map(|t| [Action::Stop(t), Action::Miss(t)]));
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        match *action {
            Action::Stop(timer) | Action::Miss(timer) | Action::Expire { timer, .. }
                if timer >= state.started =>
            {
                Err(Disabled("there is no such timer"))
            }
            Action::Start(deadline) => self.start(state, deadline),
            Action::Stop(timer) => Self::stop(state, timer),
            Action::Miss(timer) => Self::miss(state, timer),
            Action::Expire { now, timer } => Self::expire(state, now, timer),
            Action::Advance(now) => Self::advance(state, now),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always(
                "each timer is pending or has ended once",
                OWN,
                |_, s: &State| s.pending.len() + usize::from(s.ended) == usize::from(s.started),
            ),
            StateProperty::always("time passes no pending timer", PAPER, |_, s: &State| {
                s.pending.iter().all(|(deadline, _)| *deadline >= s.now)
            }),
            StateProperty::sometimes("two timers have one deadline", OWN, |_, s: &State| {
                s.pending.iter().zip(s.pending.iter().skip(1)).any(|(a, b)| a.0 == b.0)
            }),
        ]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        vec![
            StepProperty::<Self>::always("no timer expires early", PAPER, |_, s, action, _| {
                let &Action::Expire { now, timer } = action else { return true };
                s.deadline(timer).is_some_and(|deadline| deadline <= now)
            }),
            StepProperty::<Self>::always("timers expire in order", OWN, |_, s, action, next| {
                let &Action::Expire { timer, .. } = action else { return true };
                let expired = (s.deadline(timer), timer);
                next.pending.iter().all(|&(deadline, other)| expired < (Some(deadline), other))
            }),
        ]
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        let polls = Fairness::weak("the expiry of timers", |_, _, action: &Action| {
            matches!(action, Action::Expire { .. }).then_some(0)
        });
        let ends = TemporalProperty::each_leads_to(
            self.timers.into(),
            "every timer ends",
            PAPER,
            |_, state: &State, timer| state.deadline(timer as u8).is_some(),
            |_, state: &State, timer| state.deadline(timer as u8).is_none(),
        );
        vec![ends.under(&polls)]
    }
}

spec_model!(TimingWheel, State, Action, all_invariants);
