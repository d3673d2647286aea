//! The steps of the model `rw-lock` as transitions of its specification.

use bisim_models::lock::rw_lock::{Action, Pc, RwLock, State};
use bisim_prover::{Shadow, Specification, Universe};

use super::RwLockAlgorithm;
use crate::lock::spurious::{Sleepers, WithSpuriousWakeUps};
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<WithSpuriousWakeUps<RwLock>>(
        include_str!("specification.pyv"),
        runs::of_threads::<RwLockAlgorithm>,
    )
    .extending::<RwLock>()
}

/// The names of the variants of `Pc`, in their order.
const LOCATIONS: &[&str] = &[
    "idle",
    "reader_retries",
    "reader_tries",
    "reader_marked",
    "reader_sleeps",
    "writer_retries",
    "writer_tries",
    "writer_counted",
    "writer_sleeps",
    "leaving",
    "clearing_mark",
    "advancing_readers",
    "waking_readers",
    "advancing_writers",
    "waking_writer",
    "reading",
    "writing",
];

impl Tie for RwLock {
    const WALKED: &'static [Settings] = &[&[("threads", 5), ("rounds", 4)]];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let sizes = [("thread", state.threads.len()), ("location", LOCATIONS.len())];
        Universe::new(spec, &sizes)?.enumerate(LOCATIONS)?.start()
    }

    fn label(&self, state: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        let transition = match *action {
            Action::TakeRead { .. } => "take_read",
            Action::LookAsReader { .. } => "look_as_reader",
            Action::Mark { .. } => "mark",
            Action::TakeWrite { .. } => "take_write",
            Action::LookAsWriter { .. } => "look_as_writer",
            Action::Announce { .. } | Action::Stay { .. } => "announce",
            Action::Sleep { .. } => "sleep",
            Action::Refuse { .. } => "refuse",
            Action::Expire { .. } => "expire",
            Action::Withdraw { .. } => "withdraw",
            Action::ReleaseRead { .. } => "release_read",
            Action::ReleaseWrite { .. } => "release_write",
            Action::Downgrade { .. } => "downgrade",
            Action::ClearMark { .. } => "clear_mark",
            Action::Advance { thread } => match state.thread(thread).pc {
                Pc::AdvancingReaders => "advance_readers",
                _ => "advance_writers",
            },
            Action::WakeReaders { .. } => "wake_readers",
            Action::WakeWriter { woken: None, .. } => "wake_nobody",
            Action::WakeWriter { thread, woken: Some(woken) } => {
                return shadow.fire("wake_writer", elements![thread, woken]);
            }
        };
        shadow.fire(transition, elements![action.thread()])
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { word, threads } = state;
        shadow.agrees("pc", |[t]| threads[t].pc as usize)?;
        shadow.agrees("stale", |[t]| threads[t].stale)?;
        shadow.agrees("counted", |[t]| threads[t].counted)?;
        shadow.agrees("reader", |[t]| threads[t].pc == Pc::Reading || threads[t].keeps_reading)?;
        for (set, counter) in [("reader", word.readers), ("counted", word.writers_wait)] {
            let size = (0..threads.len()).filter(|t| shadow.value(set, &[*t]) == Ok(1)).count();
            if size != usize::from(counter) {
                return Err(format!("{set} holds for {size} threads, but the word has {counter}"));
            }
        }
        shadow.equals("writer", &[], word.writer.into())?;
        shadow.equals("readers_wait", &[], word.readers_wait.into())
    }
}

impl Sleepers for RwLock {
    fn threads(state: &State) -> usize {
        state.threads.len()
    }

    fn woken(state: &State, thread: usize) -> Option<State> {
        let pc = match state.threads.get(thread)?.pc {
            Pc::ReaderSleeps => Pc::ReaderRetries,
            Pc::WriterSleeps => Pc::WriterRetries,
            _ => return None,
        };
        let mut next = state.clone();
        (next.threads[thread].pc, next.threads[thread].timed) = (pc, false);
        Some(next)
    }
}
