//! A map from clients: a replica looks for one with each command, and the least one goes first.

#[cfg(feature = "serde")]
use alloc::collections::BTreeMap;
use alloc::collections::BTreeSet;
use core::fmt;
use core::hash::{Hash, Hasher};

use hashbrown::HashMap;
use hashbrown::hash_map::{Entry, VacantEntry};
#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize, Serializer};

use super::ClientId;

/// Values of clients. They are found by hashing, and their order is that of the clients.
#[derive(Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(Deserialize), serde(from = "BTreeMap<ClientId, V>"))]
pub(super) struct Clients<V> {
    values: HashMap<ClientId, V>,
    order: BTreeSet<ClientId>,
}

impl<V> Clients<V> {
    pub(super) fn new() -> Self {
        Self { values: HashMap::new(), order: BTreeSet::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.values.len()
    }

    pub(super) fn get(&self, client: ClientId) -> Option<&V> {
        self.values.get(&client)
    }

    pub(super) fn get_mut(&mut self, client: ClientId) -> Option<&mut V> {
        self.values.get_mut(&client)
    }

    /// The value of a client, or the place for it if the client is new.
    pub(super) fn entry(&mut self, client: ClientId) -> Result<&mut V, New<'_, V>> {
        match self.values.entry(client) {
            Entry::Occupied(occupied) => Ok(occupied.into_mut()),
            Entry::Vacant(place) => Err(New { place, order: &mut self.order }),
        }
    }

    pub(super) fn first(&self) -> Option<ClientId> {
        self.order.first().copied()
    }

    pub(super) fn last(&self) -> Option<ClientId> {
        self.order.last().copied()
    }

    pub(super) fn remove(&mut self, client: ClientId) {
        self.order.remove(&client);
        self.values.remove(&client);
    }

    /// The values, in the order of the clients.
    pub(super) fn iter(&self) -> impl Iterator<Item = (ClientId, &V)> {
        self.order.iter().map(|client| (*client, &self.values[client]))
    }
}

/// The place for a new client.
pub(super) struct New<'c, V> {
    place: VacantEntry<'c, ClientId, V>,
    order: &'c mut BTreeSet<ClientId>,
}

impl<'c, V> New<'c, V> {
    pub(super) fn insert(self, value: V) -> &'c mut V {
        self.order.insert(*self.place.key());
        self.place.insert(value)
    }
}

impl<V: Hash> Hash for Clients<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        self.iter().for_each(|value| value.hash(state));
    }
}

impl<V: fmt::Debug> fmt::Debug for Clients<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(feature = "serde")]
impl<V: Serialize> Serialize for Clients<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

#[cfg(feature = "serde")]
impl<V> From<BTreeMap<ClientId, V>> for Clients<V> {
    fn from(values: BTreeMap<ClientId, V>) -> Self {
        Self { order: values.keys().copied().collect(), values: values.into_iter().collect() }
    }
}
