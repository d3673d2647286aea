//! One worker's transition function on packed states. It takes a lock only to fill its own caches,
//! or to copy the parts that other workers have interned.

use std::sync::{Arc, Weak};

use bisim_models::common::Draft;
use rustc_hash::FxHashMap;

use super::history::History;
use super::packed::{Catalog, Packed};
use super::system::{Action, Event, Reaction, System, View};

/// The number of entries at which a worker clears one of its hash-map caches.
const CACHED: usize = 7 << 13;

/// The number of a worker's first steps during which it bypasses the cache for properties that are
/// declared `history_only`. This can detect a property that reads more than the history.
const TESTED: u64 = 1 << 14;

pub(crate) struct Stepper {
    system: Arc<dyn System>,
    catalog: Catalog,
    view: Box<dyn View>,
    /// The key of the state that the view shows.
    shown: Option<u64>,
    reactions: Vec<Reaction>,
    /// Maps a local state's id and an event to an index in `reactions`, or to `None` if the actor
    /// ignores the event.
    indices: FxHashMap<(u32, Event), Option<u32>>,
    /// Caches the history after a step. The key is the digest of the history before it, and the
    /// fingerprint of the messages received and sent. `None` means that the history is unchanged.
    records: FxHashMap<(u64, u64), Option<Weak<History>>>,
    /// Caches the values of history-only properties, keyed by history digest and property index.
    verdicts: FxHashMap<(u64, usize), bool>,
    steps: u64,
    /// A newly computed history that `step` has replaced with an interned one of the same digest.
    /// The caller takes it, and compares the two to detect a hash collision.
    pub(crate) replaced: Option<History>,
    /// Set when `step` computes a history instead of finding it in the cache. The caller resets it.
    pub(crate) has_recorded: bool,
}

impl Stepper {
    pub(crate) fn new(system: Arc<dyn System>) -> Self {
        Self {
            catalog: Catalog::new(system.rules()),
            view: system.view(),
            system,
            shown: None,
            reactions: Vec::new(),
            indices: FxHashMap::default(),
            records: FxHashMap::default(),
            verdicts: FxHashMap::default(),
            steps: 0,
            replaced: None,
            has_recorded: false,
        }
    }

    /// Appends the actions of `state` to `actions`, grouped by kind: drops, deliveries, timeouts,
    /// crashes, recoveries and random choices.
    pub(crate) fn actions(&mut self, state: &Packed, actions: &mut Vec<Action>) {
        self.system.update(&mut self.catalog);
        let (catalog, rules) = (&self.catalog, self.catalog.rules);
        if rules.is_lossy {
            actions.extend(state.queues(catalog).map(|queue| Action::Drop(queue[0])));
        }
        for queue in state.queues(catalog) {
            let receiver = state.locals(catalog).get(catalog.messages[queue[0] as usize].dst);
            if let Some(&local) = receiver {
                actions.push(Action::At(local, Event::Deliver(queue[0])));
            }
        }
        let locals = || state.locals(catalog).iter().map(|&it| (it, &catalog.locals[it as usize]));
        for (local, info) in locals() {
            actions.extend((0..info.timers).map(|index| Action::At(local, Event::Timeout(index))));
        }
        let crashed = || locals().filter(|(_, info)| info.is_crashed);
        if rules.max_crashes > 0 && crashed().count() < rules.max_crashes {
            let running = locals().filter(|(_, info)| !info.is_crashed);
            actions.extend(running.map(|(local, _)| Action::At(local, Event::Crash)));
        }
        actions.extend(crashed().map(|(local, _)| Action::At(local, Event::Recover)));
        for (local, info) in locals() {
            actions.extend((0..info.choices).map(|index| Action::At(local, Event::Choose(index))));
        }
    }

    /// Applies `action` to `state`, and writes the result to `next`. Returns `false` if the actor
    /// ignores the action. With `must_audit`, each computed history is kept for the hash collision
    /// check, instead of only a sample.
    pub(crate) fn step(
        &mut self,
        state: &Packed,
        action: Action,
        next: &mut Draft<Packed>,
        must_audit: bool,
    ) -> bool {
        let (local, event) = match action {
            Action::At(local, event) => (local, event),
            Action::Drop(message) => {
                next.of(state).remove(message, &self.catalog);
                return true;
            }
        };
        let known = self.indices.get(&(local, event)).copied();
        let Some(index) = known.unwrap_or_else(|| self.learn(local, event)) else { return false };
        let reaction = &self.reactions[index as usize];
        let (next, catalog) = (next.of(state), &self.catalog);
        next.set_local(reaction.local, catalog);
        if let Some(message) = reaction.received {
            next.deliver(message, catalog);
        }
        reaction.sent.iter().for_each(|&message| next.send(message, catalog));
        self.steps += 1;

        let Some(history) = &state.history else { return true };
        let records = bounded(&mut self.records);
        let record = records.entry((history.digest, reaction.traffic)).or_insert(Some(Weak::new()));
        let Some(known) = record else { return true };
        if let Some(history) = known.upgrade() {
            next.set_history(history);
        } else if let Some(new) = self.view.record(history, reaction, catalog) {
            let (history, replaced) = self.system.histories().intern(new, must_audit);
            (*known, self.replaced) = (Arc::downgrade(&history), replaced);
            self.has_recorded = true;
            next.set_history(history);
        } else {
            *record = None;
        }
        true
    }

    #[cold]
    fn learn(&mut self, local: u32, event: Event) -> Option<u32> {
        if bounded(&mut self.indices).is_empty() {
            self.reactions.clear();
        }
        let index = self.system.react(local, event).map(|reaction| {
            self.reactions.push(reaction);
            self.reactions.len() as u32 - 1
        });
        self.system.update(&mut self.catalog);
        self.indices.insert((local, event), index);
        index
    }

    /// Returns the view, updated to show `state` as the user's `ActorModelState`.
    pub(crate) fn view(&mut self, state: &Packed) -> &dyn View {
        if self.shown != Some(state.key) {
            self.system.update(&mut self.catalog);
            self.view.show(state, &self.catalog);
            self.shown = Some(state.key);
        }
        &*self.view
    }

    /// Evaluates a history-only property, using the cache. Returns `None` if a spot check shows
    /// that the property reads more than the history.
    pub(crate) fn holds_of_history(&mut self, property: usize, state: &Packed) -> Option<bool> {
        let key = (state.history_digest(), property);
        let known = self.verdicts.get(&key).copied();
        if known.is_some() && self.steps > TESTED && !state.key.is_multiple_of(128) {
            return known;
        }
        let holds = self.view(state).holds(property);
        bounded(&mut self.verdicts).insert(key, holds);
        (known != Some(!holds)).then_some(holds)
    }
}

fn bounded<K, V>(cache: &mut FxHashMap<K, V>) -> &mut FxHashMap<K, V> {
    if cache.len() >= CACHED {
        cache.clear();
    }
    cache
}
