//! A slab: a vector that reuses its entries, but never its keys.

use std::mem;
use std::num::NonZero;
use std::ops::{Index, IndexMut};

/// The most values in a slab. Twice as many positions still fit into 32 bits.
const CAPACITY: usize = (1 << 31) - 1;

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
thread_local! {
    /// The number of entries that [`Slab::iter`] has visited in this thread.
    pub(in crate::scheduler) static VISITS: std::cell::Cell<usize> =
        const { std::cell::Cell::new(0) };
}

/// The key of one value in a slab. It never refers to another value, even after its entry is
/// reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::scheduler) struct Key {
    pub(super) index: u32,
    /// The sequence number of the insertion, starting at 1. It would take centuries to overflow.
    pub(super) serial: NonZero<u64>,
}

#[derive(Clone)]
enum Entry<T> {
    Occupied { serial: NonZero<u64>, value: T },
    Vacant { next: Option<u32> },
}

/// A collection with constant-time insertion, lookup and removal. It never shrinks: it has as many
/// entries as the most values that it has held at one time.
#[derive(Clone)]
pub(super) struct Slab<T> {
    entries: Vec<Entry<T>>,
    /// The head of the list of all vacant entries.
    vacant: Option<u32>,
    /// The number of occupied entries.
    len: usize,
    /// Larger than the serial number of every key so far.
    serial: NonZero<u64>,
}

impl<T> Slab<T> {
    pub(super) const fn new() -> Self {
        Self { entries: Vec::new(), vacant: None, len: 0, serial: NonZero::<u64>::MIN }
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Returns the number of entries, occupied or not.
    #[cfg(all(test, not(any(model_loom, model_shuttle))))]
    pub(super) fn entries(&self) -> usize {
        self.entries.len()
    }

    #[inline]
    pub(super) fn insert(&mut self, value: T) -> Key {
        assert!(self.len < CAPACITY, "2^31 - 1 timers are pending: cancel some first");
        let serial = self.serial;
        self.serial = serial.saturating_add(1);
        self.len += 1;
        let entry = Entry::Occupied { serial, value };
        let Some(index) = self.vacant else {
            self.entries.push(entry);
            return Key { index: self.entries.len() as u32 - 1, serial };
        };
        if let Entry::Vacant { next } = mem::replace(&mut self.entries[index as usize], entry) {
            self.vacant = next;
        }
        Key { index, serial }
    }

    /// Returns the index of a key's value, unless that value was removed.
    #[inline]
    pub(super) fn find(&self, key: Key) -> Option<u32> {
        match self.entries.get(key.index as usize)? {
            Entry::Occupied { serial, .. } if *serial == key.serial => Some(key.index),
            _ => None,
        }
    }

    /// Removes the value of an occupied entry.
    #[inline]
    pub(super) fn remove(&mut self, index: u32) -> T {
        let vacant = Entry::Vacant { next: self.vacant.replace(index) };
        self.len -= 1;
        match mem::replace(&mut self.entries[index as usize], vacant) {
            Entry::Occupied { value, .. } => value,
            Entry::Vacant { .. } => unreachable!("entry {index} is vacant"),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Key, &T)> {
        let entries = self.entries.iter();
        #[cfg(all(test, not(any(model_loom, model_shuttle))))]
        let entries = entries.inspect(|_| VISITS.set(VISITS.get() + 1));
        entries.zip(0..).filter_map(|(entry, index)| match entry {
            Entry::Occupied { serial, value } => Some((Key { index, serial: *serial }, value)),
            Entry::Vacant { .. } => None,
        })
    }
}

impl<T> Index<u32> for Slab<T> {
    type Output = T;

    #[inline]
    fn index(&self, index: u32) -> &T {
        match &self.entries[index as usize] {
            Entry::Occupied { value, .. } => value,
            Entry::Vacant { .. } => unreachable!("entry {index} is vacant"),
        }
    }
}

impl<T> IndexMut<u32> for Slab<T> {
    #[inline]
    fn index_mut(&mut self, index: u32) -> &mut T {
        match &mut self.entries[index as usize] {
            Entry::Occupied { value, .. } => value,
            Entry::Vacant { .. } => unreachable!("entry {index} is vacant"),
        }
    }
}
