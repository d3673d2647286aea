//! The steps of the model `mutex` as transitions of its specification.

use bisim_models::lock::mutex::{Action, Call, Mutex, Pc, State};
use bisim_prover::{Shadow, Specification, Universe};

use super::MutexAlgorithm;
use crate::lock::spurious::{Sleepers, WithSpuriousWakeUps};
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<WithSpuriousWakeUps<Mutex>>(
        include_str!("specification.pyv"),
        runs::of_threads::<MutexAlgorithm>,
    )
    .extending::<Mutex>()
}

/// The names of the variants of `Pc`, in their order.
const LOCATIONS: &[&str] =
    &["idle", "spinning", "marking", "waiting", "sleeping", "holding", "waking"];
/// The names of the variants of `Word`, in their order.
const VALUES: &[&str] = &["unlocked", "locked", "contended"];

impl Tie for Mutex {
    const WALKED: &'static [Settings] = &[&[("threads", 6), ("rounds", 4)]];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let sizes = [
            ("thread", state.threads.len()),
            ("location", LOCATIONS.len()),
            ("value", VALUES.len()),
        ];
        Universe::new(spec, &sizes)?.enumerate(LOCATIONS)?.enumerate(VALUES)?.start()
    }

    fn label(&self, _: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        let transition = match *action {
            Action::Acquire { .. } => "acquire",
            Action::Fail { call: Call::TryLock, .. } => return Ok(()),
            Action::Fail { .. } => "spin",
            Action::Mark { .. } => "mark",
            Action::Sleep { .. } => "sleep",
            Action::Refuse { .. } => "refuse",
            Action::Expire { .. } => "expire",
            Action::Release { .. } => "release",
            Action::Wake { woken: None, .. } => "wake_nobody",
            Action::Wake { thread, woken: Some(woken) } => {
                return shadow.fire("wake", elements![thread, woken]);
            }
        };
        shadow.fire(transition, elements![action.thread()])
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        shadow.equals("word", &[], state.word as usize)?;
        shadow.agrees("pc", |[thread]| state.threads[thread].pc as usize)
    }
}

impl Sleepers for Mutex {
    fn threads(state: &State) -> usize {
        state.threads.len()
    }

    fn woken(state: &State, thread: usize) -> Option<State> {
        state.threads.get(thread).filter(|sleeper| sleeper.pc == Pc::Sleeping)?;
        let mut next = state.clone();
        next.threads[thread].pc = Pc::Marking;
        Some(next)
    }
}
