//! Checks `TokenLock`, a lock built on a channel of capacity 1, against that channel's model.

use std::pin::pin;

use bisim_models::channel::channel::{Action, Channel, Outcome, Pc, State, outcome};
use bisim_models::lock::mutex::Call;
use proptest::collection::vec;
use proptest::prelude::Strategy;
use proptest::sample::select;

use super::super::mapping::{action_of, agrees};
use super::Polls;
use crate::shared::exclusion::excluded;
use crate::threads::{
    Algorithm, At, Compared, Group, Loom, Mapping, Noted, Plain, Runtime, Samples, Scenario,
    Shuttle, System, TIMEOUT, Tell, pairs, same,
};

use crate::report::Reason;
use Call::{Lock, TimedLock, TryLock};

/// The conformance check of `TokenLock`. Locking sends a token, and unlocking receives it.
#[derive(Clone, Copy, Debug)]
pub(in crate::channel) struct TokenLockAlgorithm;

impl Algorithm for TokenLockAlgorithm {
    type Model = Channel;
    type Setup = ();
    type Call = Call;
    /// Whether the call acquired the lock, which it releases before it returns.
    type Outcome = bool;
    type Step = Noted;
    type Mapping = TokenLockMapping;
    type OnLoom = Guarded<bisim_loom::lock::TokenLock>;
    type OnShuttle = Guarded<bisim_shuttle::lock::TokenLock>;

    const NAME: &'static str = "token lock";
    const CALLS: &'static [Call] = &Call::ALL;
    const SOURCE: &'static str = "lock/token_lock.rs";

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max().unwrap_or(1);
        let rounds = scenarios.iter().map(Scenario::rounds).max().unwrap_or(1);
        vec![("threads", threads), ("rounds", 2 * rounds), ("capacity", 1)]
    }

    fn groups(_quick: bool) -> Vec<Group<Self>> {
        let pairs = Group::new("pairs on a token lock", pairs(Self::CALLS));
        vec![pairs.bounded(1).compared(Compared::Steps)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let calls = vec(vec(select(Self::CALLS), 1..=2), 2..=4);
        let scenarios = calls.prop_map(|calls| Scenario { setup: (), calls });
        vec![Samples::new("a token lock, 2 to 4 threads, 1 or 2 calls each", scenarios)]
    }
}

/// Maps the lock's steps to the channel's actions. The sender of the buffered token holds the lock.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::channel) struct TokenLockMapping;

type Place<'a> = At<'a, TokenLockAlgorithm>;

fn holds(state: &State, thread: u8) -> bool {
    state.buffer.iter().any(|token| token / State::MOST_ROUNDS == thread)
}

impl Mapping<TokenLockAlgorithm> for TokenLockMapping {
    fn actions(&mut self, at: &Place<'_>, noted: &Noted) -> Result<Vec<Action>, Reason> {
        let (action, call) = (action_of(at.number(), noted.step)?, at.call()?);
        let fits = match action {
            Action::Put { .. } | Action::Expire { .. } | Action::Return { .. } => true,
            Action::Full { .. } => call == TryLock,
            Action::WaitToSend { timed, .. } => call == if timed { TimedLock } else { Lock },
            Action::Take { thread } => holds(at.state, thread),
            _ => false,
        };
        fits.then(|| vec![action])
            .ok_or_else(|| "a lock has no such step here".to_owned())
            .map_err(Reason::Text)
    }

    fn agrees(&mut self, at: &Place<'_>, noted: &Noted) -> Result<(), Reason> {
        agrees(noted, at.state)
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        last: Option<&(State, Action)>,
        taken: bool,
    ) -> Result<(), Reason> {
        same("the thread is", Pc::Idle, at.state.threads[at.thread].pc)?;
        let model = match last.and_then(|(before, action)| outcome(before, action)) {
            Some(Outcome::Received(_)) => true,
            Some(Outcome::Full) => false,
            other => return Err(format!("the call ends, in the model with {other:?}").into()),
        };
        same("the lock was taken:", taken, model)
    }
}

/// A token lock under test: the library's, or a mutant.
pub(in crate::channel) trait Tokens: Default + Send + Sync + 'static {
    /// The runtime that provides the threads and the memory: std, loom or shuttle.
    type Runtime: Runtime;

    /// Tries to lock as `call` specifies. Returns a guard that unlocks when it is dropped.
    fn take(&self, call: Call) -> Option<impl Sized>;

    /// Tries to lock with a future. The default, for a mutant without futures, blocks.
    fn take_async(&self, _polls: Polls) -> Option<impl Sized> {
        self.take(Lock)
    }
}

macro_rules! shipped {
    ($($copy:ident $runtime:ident)*) => {$(
        impl Tokens for $copy::lock::TokenLock {
            type Runtime = $runtime;

            fn take(&self, call: Call) -> Option<impl Sized> {
                match call {
                    Lock => Some(self.wait()),
                    TryLock => self.acquire(),
                    TimedLock => self.wait_for(TIMEOUT),
                }
            }

            fn take_async(&self, polls: Polls) -> Option<impl Sized> {
                $copy::task::block_on(polls.of(&mut pin!(self.wait_async())))
            }
        }
    )*};
}

shipped!(bisim_loom Loom bisim_shuttle Shuttle);

/// A lock and the unsynchronized counter that it protects. Each holder increments the counter.
pub(in crate::channel) struct Guarded<L: Tokens> {
    pub(in crate::channel) lock: L,
    count: <L::Runtime as Runtime>::Plain,
}

impl<L: Tokens> Guarded<L> {
    /// Increments the counter if there is a `token`, and then unlocks. Returns whether it has.
    pub(in crate::channel) fn hold(&self, token: Option<impl Sized>) -> bool {
        let Some(_token) = token else { return false };
        self.count.set(self.count.get() + 1);
        true
    }
}

impl<L: Tokens> System<TokenLockAlgorithm> for Guarded<L> {
    type Runtime = L::Runtime;

    fn new(_: &Scenario<Call>, _: &Tell<TokenLockAlgorithm>) -> Self {
        Self { lock: L::default(), count: Default::default() }
    }

    fn call(&self, _thread: usize, call: Call) -> bool {
        self.hold(self.lock.take(call))
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        excluded(self.count.get(), results.iter().map(|(_, taken)| *taken))
    }
}
