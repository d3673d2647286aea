//! A state as a list of interned ids, and the three kinds of network implemented on those ids.

use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

use super::history::History;
use crate::fingerprint;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NetworkKind {
    Ordered,
    Duplicating,
    NonDuplicating,
}

/// The settings of an `ActorModel`.
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    pub(super) actors: usize,
    pub(super) network: NetworkKind,
    pub(super) is_lossy: bool,
    pub(super) max_crashes: usize,
}

/// The type-erased data that a step needs about an interned local state.
#[derive(Clone, Copy)]
pub(super) struct LocalInfo {
    pub(super) digest: u64,
    pub(super) actor: u32,
    pub(super) timers: u32,
    pub(super) choices: u32,
    pub(super) is_crashed: bool,
}

/// The type-erased data that a step needs about an interned message.
#[derive(Clone, Copy)]
pub(super) struct MessageInfo {
    /// The id of the message's queue. An ordered network has a queue for each link. In any other
    /// network, the copies of one message form a queue.
    pub(super) queue: u64,
    pub(super) dst: usize,
    pub(super) digest: u64,
    /// The digest that the message adds to a state's key while it is the last one that a
    /// duplicating network has delivered.
    pub(super) as_last: u64,
}

/// The type-erased data of the interned local states and messages, indexed by id. Each worker has a
/// copy, which may lack the newest entries.
pub(crate) struct Catalog {
    pub(super) rules: Rules,
    pub(super) locals: Vec<LocalInfo>,
    pub(super) messages: Vec<MessageInfo>,
}

impl Catalog {
    pub(super) fn new(rules: Rules) -> Self {
        Self { rules, locals: Vec::new(), messages: Vec::new() }
    }

    #[inline]
    pub(super) fn parts(&self) -> usize {
        self.locals.len() + self.messages.len()
    }

    #[inline]
    pub(super) fn queue(&self, message: u32) -> u64 {
        self.messages[message as usize].queue
    }

    /// Returns the digest that `message` adds to a state's key when it is at `index` in its queue.
    fn digest_at(&self, message: u32, index: usize) -> u64 {
        let digest = self.messages[message as usize].digest;
        if index == 0 { digest } else { fingerprint(&(digest, index)) }
    }

    fn digest_of(&self, queue: &[u32]) -> u64 {
        let digests = queue.iter().enumerate().map(|(index, &it)| self.digest_at(it, index));
        digests.fold(0, u64::wrapping_add)
    }
}

/// A state of an actor system.
#[derive(Debug, Default)]
pub(crate) struct Packed {
    /// The hash that identifies the state: the wrapping sum of the digests of its local states,
    /// messages and history. A step updates the sum without hashing the whole state again.
    pub(super) key: u64,
    /// The id of each actor's local state, then the ids of the messages in flight, sorted by queue.
    pub(super) words: Vec<u32>,
    /// The last message that a duplicating network has delivered.
    pub(super) last: Option<u32>,
    /// The history, or `None` if its type is zero-sized.
    pub(super) history: Option<Arc<History>>,
}

impl Packed {
    /// Creates a state without messages or history. `words` holds the ids of its local states.
    pub(super) fn new(words: Vec<u32>, catalog: &Catalog) -> Self {
        let digests = words.iter().map(|&local| catalog.locals[local as usize].digest);
        Self { key: digests.fold(0, u64::wrapping_add), words, last: None, history: None }
    }

    #[inline]
    pub(super) fn locals(&self, catalog: &Catalog) -> &[u32] {
        self.words.get(..catalog.rules.actors).unwrap_or_default()
    }

    #[inline]
    pub(super) fn messages(&self, catalog: &Catalog) -> &[u32] {
        self.words.get(catalog.rules.actors..).unwrap_or_default()
    }

    /// Returns the nonempty message queues. Only the first message of each can be delivered or
    /// lost.
    pub(super) fn queues(&self, catalog: &Catalog) -> impl Iterator<Item = &[u32]> {
        let is_ordered = catalog.rules.network == NetworkKind::Ordered;
        let same =
            move |&a: &u32, &b: &u32| a == b || is_ordered && catalog.queue(a) == catalog.queue(b);
        self.messages(catalog).chunk_by(same)
    }

    /// Returns the range of `words` that holds the queue of `message`.
    #[inline]
    fn queue_of(&self, message: u32, catalog: &Catalog) -> Range<usize> {
        let (messages, queue) = (self.messages(catalog), catalog.queue(message));
        // There are few messages, so a linear scan beats the dependent loads of a binary search.
        let before = messages.iter().filter(|&&other| catalog.queue(other) < queue).count();
        let length =
            messages[before..].iter().take_while(|&&it| catalog.queue(it) == queue).count();
        let start = self.words.len() - messages.len() + before;
        start..start + length
    }

    #[inline]
    pub(super) fn history_digest(&self) -> u64 {
        self.history.as_ref().map_or(0, |history| history.digest)
    }

    pub(super) fn set_local(&mut self, local: u32, catalog: &Catalog) {
        let new = catalog.locals[local as usize];
        let old = std::mem::replace(&mut self.words[new.actor as usize], local);
        self.exchange(catalog.locals[old as usize].digest, new.digest);
    }

    pub(super) fn set_history(&mut self, history: Arc<History>) {
        self.exchange(self.history_digest(), history.digest);
        self.history = Some(history);
    }

    pub(super) fn send(&mut self, message: u32, catalog: &Catalog) {
        let queue = self.queue_of(message, catalog);
        if queue.is_empty() || catalog.rules.network != NetworkKind::Duplicating {
            if self.words.len() == self.words.capacity() {
                self.words.reserve_exact(4);
            }
            self.words.insert(queue.end, message);
            self.exchange(0, catalog.digest_at(message, queue.len()));
        }
    }

    pub(super) fn deliver(&mut self, message: u32, catalog: &Catalog) {
        if catalog.rules.network != NetworkKind::Duplicating {
            return self.remove(message, catalog);
        }
        let digest = |message| catalog.messages[message as usize].as_last;
        let old = self.last.replace(message);
        self.exchange(old.map_or(0, digest), digest(message));
    }

    /// Removes a message that is the first of its queue.
    pub(super) fn remove(&mut self, message: u32, catalog: &Catalog) {
        let range = self.queue_of(message, catalog);
        let queue = &self.words[range.clone()];
        match catalog.rules.network {
            NetworkKind::Ordered => {
                self.exchange(catalog.digest_of(queue), catalog.digest_of(&queue[1..]))
            }
            _ => self.exchange(catalog.digest_at(message, queue.len() - 1), 0),
        }
        self.words.remove(range.start);
    }

    fn exchange(&mut self, old: u64, new: u64) {
        self.key = self.key.wrapping_sub(old).wrapping_add(new);
    }
}

impl Clone for Packed {
    fn clone(&self) -> Self {
        let mut copy = Self::default();
        copy.clone_from(self);
        copy
    }

    fn clone_from(&mut self, from: &Self) {
        (self.key, self.last) = (from.key, from.last);
        self.words.clear();
        // Most steps add at most two messages, so reserve room for two more. Letting the vector
        // double its capacity would waste memory in the states that wait to be explored.
        self.words.reserve_exact(from.words.len() + 2);
        self.words.extend_from_slice(&from.words);
        if self.history.as_ref().map(Arc::as_ptr) != from.history.as_ref().map(Arc::as_ptr) {
            self.history.clone_from(&from.history);
        }
    }
}

impl Hash for Packed {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.key);
    }
}
