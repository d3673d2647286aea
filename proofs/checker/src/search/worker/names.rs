//! Names of actions on which all processes agree.
//!
//! A [sleep set](super::sleep) depends on the action that led to a state. A process sends only a
//! 64-bit name of that action, so that actions need no codec. A worker can resolve the names of
//! actions that it has sent itself. For any other name, it takes every step from the state.

use std::collections::HashMap;
use std::fmt::Debug;

use crate::{ByFingerprint, fingerprint};

/// The maximum number of actions that a worker remembers.
const MOST: usize = 1 << 16;

/// The actions that a worker knows, numbered in the order in which it has learnt them.
#[derive(Default)]
pub(super) struct Names {
    by_hash: HashMap<u64, (usize, u64), ByFingerprint>,
    by_name: HashMap<u64, usize, ByFingerprint>,
}

impl Names {
    /// Registers `action`, and returns the index and the nonzero name of the first action with this
    /// `hash`. Returns `None` if the hash is new and the table is full.
    pub(super) fn learn(&mut self, hash: u64, action: &dyn Debug) -> Option<(usize, u64)> {
        let (known, index) = (self.by_hash.get(&hash).copied(), self.by_hash.len());
        if known.is_some() || index == MOST {
            return known;
        }
        let name = fingerprint(&(hash, format!("{action:?}")));
        self.by_hash.insert(hash, (index, name));
        self.by_name.insert(name, index);
        Some((index, name))
    }

    /// The index of the action with this name.
    pub(super) fn index(&self, name: u64) -> Option<usize> {
        self.by_name.get(&name).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::Names;

    #[test]
    fn workers_agree_on_names_whatever_they_have_learnt_first() {
        let (mut sender, mut receiver) = (Names::default(), Names::default());
        let sent = [(1, "a"), (2, "b"), (3, "c")].map(|(hash, it)| sender.learn(hash, &it));
        for (hash, action) in [(2, "b"), (1, "a"), (3, "not c")] {
            receiver.learn(hash, &action);
        }
        assert_eq!(sent.map(|it| receiver.index(it.unwrap().1)), [Some(1), Some(0), None]);
    }
}
