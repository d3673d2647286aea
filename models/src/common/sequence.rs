//! A sequence of small values: in place while it is short.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tinyvec::ArrayVec;

/// A sequence as TLA+ has it. Up to `N` items lie in the state itself, which makes it cheap to
/// copy and to hash; more are shared between the states that have the same ones. In a trace it
/// is the list of its items.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<T>", into = "Vec<T>")]
#[serde(bound(deserialize = "T: Copy + Default + Deserialize<'de>"))]
#[serde(bound(serialize = "T: Copy + Default + Serialize"))]
pub struct Sequence<T: Copy + Default, const N: usize>(Items<T, N>);

/// Of two representations of one sequence only the first that fits is used, so equal sequences are
/// equal values. (`Many` is a pointer to a pointer, which is half as large as an `Arc<[T]>`: states
/// hold many sequences, as a rule short ones.)
#[derive(Clone, Debug, PartialEq, Eq)]
enum Items<T: Default, const N: usize> {
    Few(ArrayVec<[T; N]>),
    Many(Arc<Vec<T>>),
}

impl<T: Copy + Default + PartialOrd, const N: usize> PartialOrd for Sequence<T, N> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.rank().partial_cmp(&other.rank())
    }
}

impl<T: Copy + Default + Ord, const N: usize> Ord for Sequence<T, N> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.rank().cmp(&other.rank())
    }
}

/// As the list of its items, which is shorter than the whole array.
impl<T: Copy + Default + Hash, const N: usize> Hash for Sequence<T, N> {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self[..].hash(hasher);
    }
}

impl<T: Copy + Default, const N: usize> Sequence<T, N> {
    /// The empty sequence.
    pub fn new() -> Self {
        Self::from(&[][..])
    }

    /// `n` times the same item.
    pub fn repeat(item: T, n: usize) -> Self {
        std::iter::repeat_n(item, n).collect()
    }

    /// The key of the order. Stored traces list the members of sets in this order.
    fn rank(&self) -> (usize, &[T]) {
        (self.len().min(N + 1), self)
    }

    /// The sequence with one more item at the end (`Append`).
    #[must_use]
    pub fn with(&self, item: T) -> Self {
        match self.0 {
            Items::Few(mut items) if items.len() < N => {
                items.push(item);
                Self(Items::Few(items))
            }
            _ => Self(Items::Many([&self[..], &[item]].concat().into())),
        }
    }

    /// The first `len` items, or all if there are fewer.
    #[must_use]
    pub fn first(&self, len: usize) -> Self {
        Self::from(&self[..len.min(self.len())])
    }

    /// Changes the item at a place, counted from 0. A place beyond the end is left alone.
    pub fn set(&mut self, place: usize, item: T) {
        match &mut self.0 {
            Items::Few(items) if place < items.len() => items[place] = item,
            Items::Many(items) if place < items.len() => Arc::make_mut(items)[place] = item,
            _ => {}
        }
    }
}

impl<T: Copy + Default, const N: usize> Default for Sequence<T, N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Copy + Default, const N: usize> Deref for Sequence<T, N> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        match &self.0 {
            Items::Few(items) => items,
            Items::Many(items) => items,
        }
    }
}

impl<T: Copy + Default, const N: usize> From<&[T]> for Sequence<T, N> {
    fn from(from: &[T]) -> Self {
        Self(
            ArrayVec::try_from(from).map_or_else(|_| Items::Many(from.to_vec().into()), Items::Few),
        )
    }
}

impl<T: Copy + Default, const N: usize> From<Vec<T>> for Sequence<T, N> {
    fn from(items: Vec<T>) -> Self {
        Self::from(items.as_slice())
    }
}

impl<T: Copy + Default, const N: usize> From<Sequence<T, N>> for Vec<T> {
    fn from(sequence: Sequence<T, N>) -> Self {
        sequence.to_vec()
    }
}

impl<T: Copy + Default, const N: usize> FromIterator<T> for Sequence<T, N> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self::from(items.into_iter().collect::<Vec<_>>())
    }
}

#[cfg(test)]
mod tests {
    use super::Sequence;

    #[test]
    fn short_sequences_are_ordered_by_length_first() {
        let sorted: [&[u8]; 6] = [&[], &[9], &[1, 1], &[1, 2], &[0, 0, 0, 0], &[0, 0, 1]];
        assert!(sorted.map(Sequence::<u8, 2>::from).is_sorted_by(|a, b| a < b && a.cmp(b).is_lt()));
    }

    #[test]
    fn short_and_long_sequences_do_the_same() {
        let mut list = Vec::new();
        let mut sequence = Sequence::<u8, 3>::new();
        for item in 1..=6 {
            list.push(item);
            sequence = sequence.with(item);
            assert_eq!(&sequence[..], &list[..]);
            assert_eq!(sequence, Sequence::from(list.clone()), "one value for one sequence");
            for len in 0..=list.len() + 1 {
                let first = sequence.first(len);
                assert_eq!(first, list.iter().copied().take(len).collect(), "cut is as built");
            }
        }
        for len in [2, 3, 4] {
            let mut sequence = Sequence::<u8, 3>::repeat(7, len);
            assert_eq!(sequence.len(), len);
            sequence.set(1, 9);
            sequence.set(len, 5);
            let set: Vec<_> = (0..len).map(|place| if place == 1 { 9 } else { 7 }).collect();
            assert_eq!(Vec::from(sequence), set);
        }
    }
}
