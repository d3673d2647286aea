//! The interned local states and messages of an actor system, which are compared with `==`.

use std::collections::HashMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use stateright::actor::{Actor, ActorModelAction, ActorModelState, Envelope, Network};

use super::history::History;
use super::local::{Local, TheirAction, fields_at};
use super::packed::{Catalog, LocalInfo, MessageInfo, NetworkKind, Rules};
use crate::identity::with_sets;
use crate::report::{changes, state_from_debug};
use crate::{ByFingerprint, fingerprint};

pub(super) struct Parts<A: Actor, H> {
    store: Mutex<Store<A, H>>,
    /// The number of interned local states and messages, for workers to read without the lock.
    count: AtomicUsize,
    pub(super) lossy_hash: OnceLock<String>,
    /// The largest count in `Store::variants`.
    pub(super) most_variants: AtomicUsize,
}

/// The interned local states and messages. Only a model's whole states and actions are known to be
/// `Send` and `Sync`, so the interned values are stored inside values of those two types.
struct Store<A: Actor, H> {
    /// The interned local states, stored as if each were an actor of one system.
    locals: ActorModelState<A, H>,
    /// The interned messages, each wrapped in a `Drop` action.
    messages: Vec<TheirAction<A>>,
    local_numbers: Numbers,
    message_numbers: Numbers,
    /// Counts the local states and messages that have the same hash as an earlier, unequal one. The
    /// key is the `with_sets` digest, which also covers how members are divided among sets.
    variants: HashMap<u64, usize, ByFingerprint>,
    catalog: Catalog,
}

/// Creates an `ActorModelState` that holds `history`, but no actors and no messages.
pub(super) fn blank<A: Actor, H>(history: H) -> ActorModelState<A, H> {
    ActorModelState {
        actor_states: Vec::new(),
        network: Network::new_ordered([]),
        timers_set: Vec::new(),
        random_choices: Vec::new(),
        crashed: Vec::new(),
        history,
        actor_storages: Vec::new(),
    }
}

/// Erases the type of a history, and computes its digest.
pub(super) fn erased<A: Actor, H: Debug + Hash>(history: H) -> History
where
    ActorModelState<A, H>: Send + Sync + 'static,
{
    History { digest: digest_of(&history), value: Box::new(blank::<A, H>(history)) }
}

pub(super) fn digest_of<H: Debug + Hash>(history: &H) -> u64 {
    with_sets(&('h', history))
}

impl<A: Actor<Timer: Ord>, H> Parts<A, H> {
    pub(super) fn new(rules: Rules, history: H) -> Self {
        let store = Store {
            locals: blank(history),
            messages: Vec::new(),
            local_numbers: Numbers::default(),
            message_numbers: Numbers::default(),
            variants: HashMap::default(),
            catalog: Catalog::new(rules),
        };
        let (count, lossy_hash, most_variants) = Default::default();
        Self { store: Mutex::new(store), count, lossy_hash, most_variants }
    }

    pub(super) fn intern_local(&self, actor: usize, local: Local<A>) -> u32 {
        let new = local.fields();
        let hash = fingerprint(&('l', actor, new));
        let store = &mut *self.lock();
        let (number, digest) = store.local_numbers.find(hash, &|number| {
            let old = fields_at(&store.locals, number);
            if old == new || has_nan(&old) && has_nan(&new) {
                return store.catalog.locals[number].actor as usize == actor;
            }
            self.note("states of an actor", old.0.0, new.0.0);
            self.note("storages", old.0.1, new.0.1);
            false
        });
        if number as usize == store.catalog.locals.len() {
            if digest != hash {
                self.count_variant(store, with_sets(&(hash, new.0)));
            }
            store.catalog.locals.push(LocalInfo {
                digest,
                actor: actor as u32,
                timers: local.timers.iter().count() as u32,
                choices: local.choices.map.values().map(|all| all.len() as u32).sum(),
                is_crashed: local.is_crashed,
            });
            local.push_to(&mut store.locals);
            self.count.fetch_add(1, Ordering::Release);
        }
        number
    }

    pub(super) fn intern_message(&self, new: Envelope<&A::Msg>) -> u32 {
        let hash = fingerprint(&('m', new));
        let store = &mut *self.lock();
        let (number, digest) = store.message_numbers.find(hash, &|number| {
            let old = envelope::<A>(&store.messages[number]);
            let is_equal = by_ref(old) == new;
            if !is_equal {
                self.note("messages", &old.msg, new.msg);
            }
            is_equal
        });
        if number as usize == store.messages.len() {
            if digest != hash {
                self.count_variant(store, with_sets(&(hash, new.msg)));
            }
            store.messages.push(ActorModelAction::Drop(new.to_cloned_msg()));
            let is_ordered = store.catalog.rules.network == NetworkKind::Ordered;
            store.catalog.messages.push(MessageInfo {
                queue: if is_ordered { fingerprint(&(new.src, new.dst)) } else { digest },
                dst: new.dst.into(),
                digest,
                as_last: fingerprint(&('d', digest)),
            });
            self.count.fetch_add(1, Ordering::Release);
        }
        number
    }

    /// Returns a copy of the local state with the id `number`, and the index of its actor.
    pub(super) fn local(&self, number: u32) -> (Local<A>, usize) {
        let (store, number) = (self.lock(), number as usize);
        (Local::at(&store.locals, number), store.catalog.locals[number].actor as usize)
    }

    pub(super) fn message(&self, number: u32) -> Envelope<A::Msg> {
        envelope::<A>(&self.lock().messages[number as usize]).clone()
    }

    pub(super) fn with_catalog<T>(&self, read: impl FnOnce(&Catalog) -> T) -> T {
        read(&self.lock().catalog)
    }

    /// Appends to `copy` the entries of the shared catalog that it lacks.
    pub(super) fn update(&self, copy: &mut Catalog) {
        if copy.parts() != self.count.load(Ordering::Acquire) {
            let all = &self.lock().catalog;
            copy.locals.extend_from_slice(&all.locals[copy.locals.len()..]);
            copy.messages.extend_from_slice(&all.messages[copy.messages.len()..]);
        }
    }

    fn count_variant(&self, store: &mut Store<A, H>, digest: u64) {
        let variants = store.variants.entry(digest).or_default();
        *variants += 1;
        self.most_variants.fetch_max(*variants, Ordering::Relaxed);
    }

    /// Records a warning in `lossy_hash` if `old` and `new` are unequal but have the same hash.
    /// Only the first warning is kept.
    fn note<T: Debug + Hash + PartialEq>(&self, what: &str, old: &T, new: &T) {
        if self.lossy_hash.get().is_none() && old != new && fingerprint(old) == fingerprint(new) {
            let changes = changes(&state_from_debug(old), &state_from_debug(new));
            let fields: Vec<_> = changes.iter().take(3).map(ToString::to_string).collect();
            let fields =
                if fields.is_empty() { String::new() } else { format!(" ({})", fields.join(", ")) };
            let _ = self.lossy_hash.set(format!(
                "unequal {what} have the same hash{fields}; this search tells them apart by `==`, \
                 and Stateright's does not"
            ));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Store<A, H>> {
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether `value` is unequal to itself, as one with a NaN is. `intern_local` identifies
/// such a local state by its hash, because `==` would never find it again.
fn has_nan<T: PartialEq>(value: &T) -> bool {
    value.ne(value)
}

pub(super) fn by_ref<M>(envelope: &Envelope<M>) -> Envelope<&M> {
    Envelope { src: envelope.src, dst: envelope.dst, msg: &envelope.msg }
}

fn envelope<A: Actor>(stored: &TheirAction<A>) -> &Envelope<A::Msg> {
    let ActorModelAction::Drop(envelope) = stored else { unreachable!("only drops are stored") };
    envelope
}

/// A map from digests to ids. The digest of a value is its hash, rehashed as often as necessary if
/// an unequal value already has that digest.
#[derive(Default)]
struct Numbers(HashMap<u64, u32, ByFingerprint>);

impl Numbers {
    /// Returns the id and digest of a value with this `hash`. `equals` returns whether the value
    /// equals the one with a given id. A value that matches none gets the next free id.
    fn find(&mut self, hash: u64, equals: &dyn Fn(usize) -> bool) -> (u32, u64) {
        let next = u32::try_from(self.0.len()).expect("parts are numbered in 32 bits");
        let mut digest = hash;
        loop {
            let number = *self.0.entry(digest).or_insert(next);
            if number == next || equals(number as usize) {
                return (number, digest);
            }
            digest = fingerprint(&digest);
        }
    }
}
