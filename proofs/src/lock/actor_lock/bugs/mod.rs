//! The known bugs of the actor lock.

mod variant;

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::lock::actor_lock::{Action, ActorLock, Request, State};

use super::{ActorLockAlgorithm, Call, clients};
use crate::checker::Mutation;
use crate::evidence::{Bug, Mutant, explored, known};
use crate::threads::{Check, SampledMutant, Scenario, interleaved};

use Request::{Acquire, Release};
use variant::{OnLoom, OnShuttle, Owner};

pub(super) fn bugs() -> Vec<Bug> {
    vec![unowned_release(), wedged_by_the_gone(), one_channel_for_all_answers()]
}

fn interleaved_with<O: Owner, const ONE_CHANNEL: bool>(scenario: fn() -> Scenario<Call>) -> Mutant {
    let code = interleaved::<ActorLockAlgorithm, OnLoom<O, ONE_CHANNEL>>(scenario);
    code.compared().within(1).failing(Check::Divergence)
}

fn sampled_with<O: Owner>() -> Mutant {
    SampledMutant::<ActorLockAlgorithm, OnShuttle<O, false>>::failing(Check::Divergence)
}

/// A mutant actor that accepts a release from any client, not only from the holder.
struct UnownedRelease;

impl Owner for UnownedRelease {
    fn owns(_holder: Option<u8>, _client: u8) -> bool {
        true
    }
}

fn unowned_release() -> Bug {
    let model = Mutation::new(|model: &ActorLock, state, action| {
        match (action, state.requests.iter().next()) {
            (Action::Serve, Some((Release, client))) => {
                let owned = State { holder: Some(*client), ..state.clone() };
                Some(model.step(&owned, action))
            }
            _ => None,
        }
    });
    known("lock/unowned-release", "L12")
        .title("the lock's actor accepts a release from a client that does not hold the lock")
        .source("textbook")
        .killed_by([
            explored(model, "a client that has the lock is its holder"),
            sampled_with::<UnownedRelease>(),
            interleaved_with::<UnownedRelease, false>(|| clients([&[Acquire], &[Release]])),
        ])
        .harming("mutual exclusion", &[])
}

/// A mutant actor that does not release the lock when its holder disconnects.
struct Wedged;

impl Owner for Wedged {
    fn leave(_holder: &mut Option<u8>, _client: u8) {}
}

fn wedged_by_the_gone() -> Bug {
    let model = Mutation::new(|_: &ActorLock, state, action| {
        match (action, state.requests.iter().next()) {
            (Action::Serve, Some((Request::Leave, _))) => {
                let mut next = state.clone();
                next.requests = state.requests.iter().skip(1).copied().collect();
                Some(Ok(next))
            }
            (Action::Serve, None) => Some(Err(Disabled("no client asks"))),
            _ => None,
        }
    });
    known("lock/wedged-by-the-gone", "own")
        .title("the lock's actor does not release the lock when its holder disconnects")
        .source("channel-based locks of introductory texts")
        .killed_by([
            explored(model, "a client that is gone does not keep the lock"),
            sampled_with::<Wedged>(),
            interleaved_with::<Wedged, false>(|| clients([&[Acquire], &[Acquire]])),
        ])
}

/// The lock's actor without a bug.
struct Unchanged;

impl Owner for Unchanged {}

fn one_channel_for_all_answers() -> Bug {
    known("lock/one-channel-for-all-answers", "own")
        .title(
            "all clients share one reply channel, so a client can receive another client's reply",
        )
        .source("textbook: why each request carries its own reply channel")
        .killed_by([interleaved_with::<Unchanged, true>(|| clients([&[Acquire], &[Acquire]]))])
        .note("The bug needs concurrent calls.")
}
