//! A compact representation of an `ActorModel`, with interned local states and messages.
//!
//! A system has many states, but each actor has few local states, and there are few different
//! messages. Each is stored once, and a state is a list of their ids ([`packed`]). The result of a
//! handler ([`local`]) is cached for each local state and event, so most steps are look-ups
//! ([`stepper`]). Properties see a real `ActorModelState`, which each worker updates from one state
//! to the next ([`view`]).
//!
//! The ids depend on the race between workers. Fingerprints and the order of actions depend on the
//! values alone, unless unequal values share a hash. A real state has the fingerprint of its packed
//! form, so the checker can rebuild paths and verify steps on the user's own model.

mod history;
mod local;
mod packed;
mod parts;
mod stepper;
mod system;
mod tables;
mod view;

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use bisim_models::common::Plain;
use stateright::Model;
use stateright::actor::{Actor, ActorModel, ActorModelState};

use crate::PlainAction;
use crate::identity::Key;
use local::TheirAction;
pub(crate) use packed::Packed;
pub(crate) use stepper::Stepper;
pub(crate) use system::{Action, System};
use tables::Tables;

/// Creates empty interning tables for a model, and a function that uses them to compute the key
/// that identifies a state.
///
/// The trait bounds are on the method, because `Classes::of_actors` does not require them.
pub(crate) trait Intern<M, S, A>: Send + Sync {
    fn intern(&self, model: Arc<M>) -> (Arc<Key<S>>, Arc<dyn System>)
    where
        M: Send + Sync + 'static,
        S: Plain,
        A: PlainAction;
}

pub(crate) type InternOf<M> = dyn Intern<M, <M as Model>::State, <M as Model>::Action>;

/// The implementation of `Intern` for Stateright's `ActorModel`.
pub(crate) struct Actors;

impl<A, C, H> Intern<ActorModel<A, C, H>, ActorModelState<A, H>, TheirAction<A>> for Actors
where
    A: Actor<Msg: Ord, Timer: Ord>,
    H: Clone + Debug + Hash,
{
    fn intern(
        &self,
        model: Arc<ActorModel<A, C, H>>,
    ) -> (Arc<Key<ActorModelState<A, H>>>, Arc<dyn System>)
    where
        ActorModel<A, C, H>: Send + Sync + 'static,
        ActorModelState<A, H>: Plain,
        TheirAction<A>: PlainAction,
    {
        let tables = Arc::new(Tables::new(model));
        let system = Arc::clone(&tables);
        (Arc::new(move |state| tables.key(state)), system)
    }
}
