//! The states that a process has visited. All its workers look them up here.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustc_hash::FxHashSet;

use crate::search::control::Control;
use crate::search::hosts::codec::Frame;
use crate::search::store::parents::Parents;
use crate::search::store::table::{Table, Tables};

/// The visited states, in one shard for each worker, so that workers seldom need the same lock.
/// A shard has the index of its worker among the workers of all processes.
pub(crate) struct Visited {
    shards: Vec<Mutex<Shard>>,
    /// The tables that depth-first workers share, in place of the shards' tables. Each worker then
    /// has a `Visited` of its own, whose one shard collects the parents of its new states.
    dense: Option<Arc<Dense>>,
}

/// A compact set of fingerprints. It is split into many tables, because a growing table briefly
/// needs both its old and its new memory.
pub(crate) struct Dense([Mutex<Table>; 32]);

impl Dense {
    pub(crate) fn new() -> Self {
        Self(std::array::from_fn(|_| Mutex::new(Table::dense())))
    }

    fn table_of(&self, fingerprint: u64) -> MutexGuard<'_, Table> {
        self.0[fingerprint as usize % self.0.len()].lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a fingerprint is new; `None` if there is no memory for it.
    fn insert(&self, fingerprint: u64, control: &Control) -> Option<bool> {
        let mut table = self.table_of(fingerprint);
        with_room(table.growth(1), control, || table.insert(fingerprint))
    }
}

/// Calls `insert`, unless that would take `growth` bytes and the memory is full.
fn with_room<T>(growth: u64, control: &Control, insert: impl FnOnce() -> T) -> Option<T> {
    if growth > 0 && !control.promises(growth) {
        return None;
    }
    let inserted = insert();
    if growth > 0 {
        control.has_taken(growth);
    }
    Some(inserted)
}

/// The visited states whose fingerprints map to one worker. No two shards share a cache line.
#[repr(align(128))]
pub(crate) struct Shard {
    table: Tables,
    pub(crate) parents: Parents,
    /// The depth of the newest level, and the fingerprints of its states. Only a search that checks
    /// `eventually` properties without a graph fills this field.
    newest: (u32, FxHashSet<u64>),
}

/// The result of inserting a fingerprint.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lookup {
    New,
    Known,
    /// The state was first found in an earlier level. Only a search that checks `eventually`
    /// properties without a graph tells this apart from `Known`.
    Earlier,
}

/// Stands in for a parent's fingerprint if the search tree already records the parent, so that the
/// shard need not. No real fingerprint is 0.
pub(crate) const IN_TREE: u64 = 0;

impl Visited {
    /// Creates an empty set with `workers` shards. If `is_dense`, it is smaller but slower.
    pub(crate) fn new(workers: usize, is_dense: bool) -> Self {
        let shard = |_| {
            let (parents, newest) = Default::default();
            Mutex::new(Shard { table: Tables::new(is_dense), parents, newest })
        };
        Self { shards: (0..workers).map(shard).collect(), dense: None }
    }

    /// Creates one worker's handle to the shared tables of a depth-first search.
    pub(crate) fn sharing(dense: Arc<Dense>) -> Self {
        Self { dense: Some(dense), ..Self::new(1, false) }
    }

    /// Returns whether a state of a shard of this process has been visited.
    pub(crate) fn contains(&self, shard: usize, fingerprint: u64) -> bool {
        match &self.dense {
            Some(dense) => dense.table_of(fingerprint).contains(fingerprint),
            None => self.lock(shard).table.contains(fingerprint),
        }
    }

    /// Locks a shard of this process.
    pub(crate) fn lock(&self, shard: usize) -> MutexGuard<'_, Shard> {
        // Ignore poisoning: a worker's panic ends the search, and is reported as a fault.
        self.shards[shard % self.shards.len()].lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether another worker uses a shard of this process at the moment.
    pub(crate) fn is_busy(&self, shard: usize) -> bool {
        self.shards[shard % self.shards.len()].try_lock().is_err()
    }

    /// Returns those `frames` (states that another process has sent) that are not yet in `shard`.
    pub(crate) fn unvisited<'b>(&self, shard: usize, mut frames: Vec<Frame<'b>>) -> Vec<Frame<'b>> {
        let table = &self.lock(shard).table;
        table.touch(frames.iter().map(|frame| frame.fingerprint));
        frames.retain(|frame| !table.contains(frame.fingerprint));
        frames
    }

    /// Inserts the fingerprints of states of one depth, each with that of its parent. Returns
    /// `None` if there is no memory for them, which ends the search.
    pub(crate) fn insert(
        &self,
        (shard, depth): (usize, u32),
        states: &[(u64, u64)],
        control: &Control,
    ) -> Option<Vec<Lookup>> {
        let Shard { table, parents, newest } = &mut *self.lock(shard);
        let lookup = |is_new| if is_new { Lookup::New } else { Lookup::Known };
        let mut lookups = Vec::with_capacity(states.len());
        match &self.dense {
            Some(dense) => {
                for &(state, _) in states {
                    lookups.push(lookup(dense.insert(state, control)?));
                }
            }
            None => with_room(table.growth(states.len()), control, || {
                table.touch(states.iter().map(|&(state, _)| state));
                lookups.extend(states.iter().map(|&(state, _)| lookup(table.insert(state))));
            })?,
        }
        for (&(state, parent), lookup) in states.iter().zip(&lookups) {
            if *lookup == Lookup::New && parent != IN_TREE {
                parents.push(state, parent);
            }
        }
        if control.shortcut().is_some() {
            if newest.0 != depth {
                *newest = (depth, FxHashSet::default());
            }
            for (&(state, _), lookup) in states.iter().zip(&mut lookups) {
                if *lookup == Lookup::New {
                    newest.1.insert(state);
                } else if !newest.1.contains(&state) {
                    *lookup = Lookup::Earlier;
                }
            }
        }
        Some(lookups)
    }
}
