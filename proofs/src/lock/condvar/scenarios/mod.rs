//! The scenarios that are run on the condition variable.

mod monitor;

use bisim_models::lock::condvar::Condvar;
use proptest::collection::vec;
use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::mapping::{Call, CondvarAlgorithm, CondvarMapping, Outcome};
use crate::threads::{Algorithm, Atomic, Compared, Group, Samples, Scenario, Setup};

pub(super) use monitor::{Monitor, Tokens};

use Call::{Give, GiveTwo, Take, TakeWhile, TimedTake, TimedTakeWhile};

/// The options of a scenario: when threads notify, and whether spurious wake-ups occur.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Conditions {
    /// True if threads notify before they free the mutex.
    notifies_locked: bool,
    /// True if each call that takes a token gets one spurious wake-up.
    spurious: bool,
}

const LOCKED: Conditions = Conditions { notifies_locked: true, spurious: false };
pub(super) const SPURIOUS: Conditions = Conditions { notifies_locked: false, spurious: true };

impl Setup for Conditions {
    fn describe(&self) -> String {
        let locked = self.notifies_locked.then_some("notifications under the lock");
        let parts = [locked, self.spurious.then_some("spurious wake-ups")];
        parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }
}

/// Returns two-thread scenarios that pair three kinds of wait with both kinds of notification.
fn pairs(conditions: Conditions) -> Vec<Scenario<Call, Conditions>> {
    let pair = |take, give| Scenario::with(conditions, [&[take], &[give]]);
    [Take, TimedTake, TimedTakeWhile].map(|take| [pair(take, Give), pair(take, GiveTwo)]).concat()
}

impl Algorithm for CondvarAlgorithm {
    type Model = Condvar;
    type Setup = Conditions;
    type Call = Call;
    type Outcome = Outcome;
    type Step = Atomic;
    type Mapping = CondvarMapping;
    type OnLoom = Tokens<monitor::OnLoom>;
    type OnShuttle = Tokens<monitor::OnShuttle>;

    const CALLS: &'static [Call] = &[Take, TakeWhile, TimedTake, TimedTakeWhile, Give, GiveTwo];
    const SOURCE: &'static str = "lock/condvar";
    const STALLED_CASES: u32 = 3;

    /// Bounds the preemptions in all but the simplest scenario, as the interleavings are too many.
    fn groups(quick: bool) -> Vec<Group<Self>> {
        let pairs = [Conditions::default(), LOCKED, SPURIOUS].map(pairs).concat();
        let several = vec![
            Scenario::new([&[Take], &[Take], &[GiveTwo]]),
            Scenario::new([&[TimedTake], &[Take], &[Give, Give]]),
            Scenario::new([&[Take, Take], &[Give], &[Give]]),
            Scenario::with(SPURIOUS, [&[Take], &[Give, TimedTake, Give]]),
            // The notifier takes the token back, so the notified thread finds none.
            Scenario::new([&[TakeWhile], &[Give, TimedTake, Give]]),
            Scenario::new([&[TimedTakeWhile], &[Give, TimedTake]]),
        ];
        let groups = [
            Group::new("one wait", vec![Scenario::new([&[Take], &[Give]])]),
            Group::new("pairs", pairs).bounded(if quick { 2 } else { 4 }),
            Group::new("several waits", several).bounded(if quick { 1 } else { 2 }),
        ];
        groups.map(|group| group.compared(Compared::Steps)).into()
    }

    fn sampled() -> Vec<Samples<Self>> {
        let callers = vec(vec(select(Self::CALLS), 1..=2), 1..=3);
        let parts = (callers, select(&[Give, GiveTwo][..]), any::<[bool; 2]>());
        let scenarios = parts.prop_map(|(mut calls, give, [notifies_locked, spurious])| {
            // An extra thread adds a token for every take, so that no call blocks forever.
            let takes = calls.iter().flatten().filter(|call| call.tokens() == 0).count();
            calls.push(vec![give; takes.div_ceil(give.tokens() as usize)]);
            Scenario { setup: Conditions { notifies_locked, spurious }, calls }
        });
        // A waiter may time out at any position of a long queue.
        let takes = select(&[Take, TakeWhile, TimedTake, TimedTakeWhile][..]);
        let queues = (vec(takes, 4), select(&[Give, Give, GiveTwo][..]));
        let queues = queues.prop_map(|(takes, give)| {
            let gives = vec![give; takes.len() / give.tokens() as usize];
            let calls = takes.into_iter().map(|take| vec![take]).chain([gives]).collect();
            Scenario { setup: Conditions::default(), calls }
        });
        vec![
            Samples::new(
                "1 to 3 threads of 1 or 2 calls, and one that adds tokens and notifies",
                scenarios,
            ),
            Samples::new(
                "4 threads that wait for one token each, and one that adds tokens and notifies",
                queues,
            ),
        ]
    }
}
