//! An actor system without its types, so that its search is compiled once.

use std::any::Any;

use super::history::{Histories, History};
use super::packed::{Catalog, Packed, Rules};

/// Something that happens to one actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Event {
    /// The message with this id is delivered.
    Deliver(u32),
    /// A timer fires. The number is its index among the actor's sorted timers.
    Timeout(u32),
    /// The actor makes a random choice. The number is its index among the sorted choices.
    Choose(u32),
    Crash,
    Recover,
}

/// An action of the system.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Action {
    /// The network loses the message with this id.
    Drop(u32),
    /// An event happens to the actor whose local state has this id.
    At(u32, Event),
}

/// The result of an event in a local state.
#[derive(Clone)]
pub(crate) struct Reaction {
    pub(super) local: u32,
    pub(super) received: Option<u32>,
    pub(super) sent: Box<[u32]>,
    /// The fingerprint of `received` and `sent`, which are all that the history can observe.
    pub(super) traffic: u64,
}

/// A type-erased actor system, with the interning tables that all workers share.
pub(crate) trait System: Send + Sync {
    fn rules(&self) -> Rules;

    fn initial(&self) -> Vec<Packed>;

    /// Appends to `catalog` the interned local states and messages that it lacks.
    fn update(&self, catalog: &mut Catalog);

    /// Returns the reaction of a local state to `event`, or `None` if the actor ignores it.
    fn react(&self, local: u32, event: Event) -> Option<Reaction>;

    fn histories(&self) -> &Histories;

    /// Converts `action` to the user's `ActorModelAction`.
    fn action(&self, action: Action) -> Box<dyn Any>;

    /// Describes the first two unequal actor states, storages or messages with one hash, if any.
    fn lossy_hash(&self) -> Option<String>;

    /// Returns the size of the largest group of local states or messages that differ only in what
    /// `Hash` leaves out, not counting the first value with that hash.
    fn variants(&self) -> usize;

    fn view(&self) -> Box<dyn View>;
}

/// One worker's unpacked `ActorModelState`, on which it calls the user's functions.
pub(crate) trait View {
    /// Unpacks `state` into the view, replacing the state that the view held before.
    fn show(&mut self, state: &Packed, catalog: &Catalog);

    fn holds(&self, property: usize) -> bool;

    fn is_within_boundary(&self) -> bool;

    fn state(&self) -> &dyn Any;

    /// Returns a copy of the unpacked state in which `history` replaces its own history.
    fn state_with(&self, history: &History) -> Box<dyn Any>;

    /// Returns `history` after the model has recorded the messages that `reaction` receives and
    /// sends, or `None` if the model records none of them.
    fn record(
        &mut self,
        history: &History,
        reaction: &Reaction,
        catalog: &Catalog,
    ) -> Option<History>;
}
