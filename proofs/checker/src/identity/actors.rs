//! The identity of the states of an `ActorModel`.

use std::fmt::Debug;
use std::hash::Hash;

use stateright::actor::{Actor, ActorModelState, Network};

use super::{Identity, Keying, Pool, form, with_sets};
use crate::fingerprint;

impl<A: Actor, H: Clone + Debug + Hash> Identity<ActorModelState<A, H>> {
    /// Everything that belongs to one actor is compared by `==`: a system has few such local
    /// states. Messages and the history are hashed, and audited.
    pub(crate) fn of_actors() -> Self {
        Self {
            keying: Keying::Compared(key),
            same: Some(|a, b| a.network == b.network && form::same(&a.history, &b.history)),
        }
    }
}

fn key<A: Actor, H: Clone + Debug + Hash>(
    state: &ActorModelState<A, H>,
    pool: &Pool<ActorModelState<A, H>>,
) -> u64 {
    let actors = sum((0..state.actor_states.len()).map(|actor| {
        let hash = fingerprint(&(actor, local(state, actor)));
        pool.key(hash, state, |other| local(other, actor) == local(state, actor))
    }));
    let network = match &state.network {
        Network::UnorderedDuplicating(set, last) => {
            (sum(set.iter().map(with_sets)), with_sets(last))
        }
        Network::UnorderedNonDuplicating(bag) => (sum(bag.iter().map(|it| with_sets(&it))), 0),
        Network::Ordered(flows) => (with_sets(flows), 0),
    };
    fingerprint(&(actors, network, &state.crashed, with_sets(&state.history)))
}

/// The state, timers, pending random choices and storage of one actor.
fn local<A: Actor, H>(state: &ActorModelState<A, H>, actor: usize) -> impl Hash + PartialEq {
    (
        state.actor_states.get(actor),
        state.timers_set.get(actor),
        state.random_choices.get(actor),
        state.actor_storages.get(actor),
    )
}

/// Combines the keys of different values, whatever their order.
fn sum(keys: impl Iterator<Item = u64>) -> u64 {
    keys.fold(0, u64::wrapping_add)
}
