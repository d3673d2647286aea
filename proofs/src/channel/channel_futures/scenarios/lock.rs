//! Checks `TokenLock` with futures against the model's channel of a lock.

use bisim_models::channel::channel::Outcome;
use bisim_models::channel::channel_futures::{State, WithFutures};
use bisim_models::common::Spec;
use bisim_models::lock::mutex::Call::{Lock, TimedLock, TryLock};
use proptest::collection::vec;
use proptest::prelude::Strategy;
use proptest::sample::select;

use super::super::mapping::FuturesMapping;
use crate::channel::channel::{Call, Guarded, Polls, TokenLockAlgorithm, Tokens};
use crate::threads::{Algorithm, Compared, Group, Noted, Samples, Scenario, System, Tell};

use Call::{AsyncSend, Send, TimedSend, TrySend};
use Polls::{Awaited, Dropped, DroppedAtWakeUp};

/// The conformance check of `TokenLock`. A call locks by its send, and unlocks before it returns.
#[derive(Clone, Copy, Debug)]
pub(in crate::channel) struct LockAlgorithm;

impl Algorithm for LockAlgorithm {
    type Model = WithFutures;
    type Setup = ();
    type Call = Call;
    /// `Sent` if the call acquired the lock, and otherwise `Full`.
    type Outcome = Outcome;
    type Step = Noted;
    type Mapping = FuturesMapping;
    type OnLoom = Guarded<bisim_loom::lock::TokenLock>;
    type OnShuttle = Guarded<bisim_shuttle::lock::TokenLock>;

    const NAME: &'static str = "awaited token lock";
    const CALLS: &'static [Call] = &[
        AsyncSend(Awaited),
        AsyncSend(Dropped),
        AsyncSend(DroppedAtWakeUp),
        Send,
        TrySend,
        TimedSend,
    ];
    const SOURCE: &'static str = "lock/token_lock.rs";

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max().unwrap_or(1);
        let rounds = scenarios.iter().map(Scenario::rounds).max().unwrap_or(1);
        vec![("threads", threads), ("rounds", 2 * rounds), ("capacity", 1), ("endless", 0)]
    }

    fn initial(model: &WithFutures, _: &Scenario<Call>) -> Option<State> {
        model.initial().into_iter().find(|state| state.is_lock)
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let beside_a_rival = |call| Scenario::new([&[call], &[Send, TrySend]]);
        let scenarios = Self::CALLS[..3].iter().copied().map(beside_a_rival).collect();
        let group = Group::new("a future at a token lock", scenarios);
        vec![group.bounded(if quick { 2 } else { 3 }).compared(Compared::Steps)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let calls = vec(vec(select(Self::CALLS), 1..=2), 2..=4);
        let scenarios = calls.prop_map(|calls| Scenario { setup: (), calls });
        vec![Samples::new(
            "a token lock with futures, 2 to 4 threads, 1 or 2 calls each",
            scenarios,
        )]
    }
}

/// The blocking lock's system under test also makes the calls of futures.
impl<L: Tokens> System<LockAlgorithm> for Guarded<L> {
    type Runtime = L::Runtime;

    fn new(_: &Scenario<Call>, tell: &Tell<LockAlgorithm>) -> Self {
        System::<TokenLockAlgorithm>::new(&Scenario::new([]), tell)
    }

    fn call(&self, _thread: usize, call: Call) -> Outcome {
        let has_held = match call {
            AsyncSend(polls) => self.hold(self.lock.take_async(polls)),
            TrySend => self.hold(self.lock.take(TryLock)),
            TimedSend => self.hold(self.lock.take(TimedLock)),
            _ => self.hold(self.lock.take(Lock)),
        };
        if has_held { Outcome::Sent } else { Outcome::Full }
    }

    fn end(self, results: &[(Call, Outcome)]) -> Result<(), String> {
        let results = Vec::from_iter(results.iter().map(|(_, it)| (Lock, *it == Outcome::Sent)));
        System::<TokenLockAlgorithm>::end(self, &results)
    }
}
