//! A network that keeps notes of the messages that were sent, for refinement mappings.

use bisim_models::common::{SortedSet, Value};
use serde::{Deserialize, Serialize};

use super::{Bag, Checked, ClusterState, Envelope, Move, Network, NoSuchMessage};

/// A summary of a sent message of type `M`, which a refinement mapping needs after the message has
/// left the network. It is usually the model's form of the message, or a part of it.
pub trait Note<M>: Value + Ord {
    /// Returns the notes to keep for a sent message; none if the mapping does not need the message.
    fn of(envelope: &Envelope<M>) -> impl IntoIterator<Item = Self>;
}

/// Keeps no notes, for a model that has no messages.
impl<M> Note<M> for () {
    fn of(_: &Envelope<M>) -> impl IntoIterator<Item = ()> {
        []
    }
}

/// An unordered network, like [`Bag`], that also keeps a [`Note`] of each message ever sent. Unlike
/// a [`RememberedBag`], it keeps only the parts that a refinement mapping needs, so a search has
/// fewer states.
///
/// [`RememberedBag`]: super::RememberedBag
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound(
    serialize = "M: Serialize, T: Clone + Serialize",
    deserialize = "M: Deserialize<'de>, T: Ord + Deserialize<'de>"
))]
pub struct NotedBag<M, T> {
    under_way: Bag<M>,
    sent: SortedSet<T>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    without_notes: bool,
}

impl<M, T> NotedBag<M, T> {
    /// Returns the notes of all messages ever sent, including those already delivered or lost.
    pub fn sent(&self) -> &SortedSet<T> {
        &self.sent
    }

    /// Returns the messages in flight, sorted. A duplicated message appears once for each copy.
    pub fn under_way(&self) -> &[Envelope<M>] {
        self.under_way.under_way()
    }

    /// Creates an empty network, which records notes of sent messages only if `notes` is true.
    pub fn noting(notes: bool) -> Self {
        Self { without_notes: !notes, ..Self::default() }
    }
}

impl<M, T> Default for NotedBag<M, T> {
    fn default() -> Self {
        Self { under_way: Bag::default(), sent: SortedSet::EMPTY, without_notes: false }
    }
}

impl<M: Value + Ord, T: Note<M>> Network<M> for NotedBag<M, T> {
    fn send(&mut self, envelope: Envelope<M>) {
        if !self.without_notes {
            T::of(&envelope).into_iter().for_each(|note| _ = self.sent.insert(note));
        }
        self.under_way.send(envelope);
    }

    fn offer(&self, moves: &mut Vec<Move<M>>) {
        self.under_way.offer(moves);
    }

    fn make(&mut self, of: &Move<M>) -> Result<Option<Envelope<M>>, NoSuchMessage> {
        self.under_way.make(of)
    }

    fn retain(&mut self, keeps: impl Fn(&Envelope<M>) -> bool) {
        self.under_way.keep_only(keeps);
    }
}

/// Returns whether a message whose note satisfies `is_such` is in flight to a running node.
pub(crate) fn can_arrive<P: Checked, T: Note<P::Message>>(
    state: &ClusterState<P, NotedBag<P::Message, T>>,
    is_such: impl Fn(T) -> bool,
) -> bool {
    let runs = |envelope: &&Envelope<_>| state.sites[envelope.to.0 as usize].node.is_some();
    state.network.under_way().iter().filter(runs).flat_map(T::of).any(is_such)
}
