//! The real `ActorModelState` that one worker shows to the properties.
//!
//! Consecutive states of a worker usually differ in few parts, so the view updates only those.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use stateright::Model;
use stateright::actor::{Actor, ActorModel, ActorModelState, Envelope, Network};

use super::history::History;
use super::local::Local;
use super::packed::{Catalog, Packed};
use super::parts::{Parts, blank, by_ref, erased};
use super::system::{Reaction, View};

pub(super) struct TypedView<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> {
    model: Arc<ActorModel<A, C, H>>,
    parts: Arc<Parts<A, H>>,
    state: ActorModelState<A, H>,
    /// The packed form of `state`.
    shown: Packed,
    locals: Spares<Local<A>>,
    histories: Spares<H>,
    /// This worker's copies of the interned messages, indexed by id.
    messages: Vec<Envelope<A::Msg>>,
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> TypedView<A, C, H>
where
    ActorModelState<A, H>: 'static,
{
    pub(super) fn new(model: Arc<ActorModel<A, C, H>>, parts: Arc<Parts<A, H>>) -> Self {
        let network = match model.init_network {
            Network::Ordered(_) => Network::new_ordered([]),
            Network::UnorderedDuplicating(..) => Network::new_unordered_duplicating([]),
            Network::UnorderedNonDuplicating(_) => Network::new_unordered_nonduplicating([]),
        };
        Self {
            state: ActorModelState { network, ..blank(model.init_history.clone()) },
            model,
            parts,
            shown: Packed::default(),
            locals: Spares::new(1 << 13),
            histories: Spares::new(1 << 9),
            messages: Vec::new(),
        }
    }

    fn value(history: &History) -> &H {
        let state = history.value.downcast_ref::<ActorModelState<A, H>>();
        &state.expect("a system is given its own histories").history
    }

    fn copy_new_messages(&mut self, catalog: &Catalog) {
        for number in self.messages.len()..catalog.messages.len() {
            self.messages.push(self.parts.message(number as u32));
        }
    }

    fn show_locals(&mut self, locals: &[u32]) {
        for (actor, &new) in locals.iter().enumerate() {
            match self.shown.words.get(actor) {
                None => self.parts.local(new).0.push_to(&mut self.state),
                Some(&old) if old == new => {}
                Some(&old) => {
                    let mut local = self.locals.take(new.into(), || self.parts.local(new).0);
                    local.swap_with(&mut self.state, actor);
                    self.locals.put(old.into(), local);
                }
            }
        }
    }

    fn show_network(&mut self, new: &Packed, catalog: &Catalog) {
        let (old, message) = (&self.shown, |number: u32| &self.messages[number as usize]);
        let both = (old.messages(catalog), new.messages(catalog));
        match &mut self.state.network {
            Network::UnorderedDuplicating(set, last) => {
                if old.last != new.last {
                    *last = new.last.map(message).cloned();
                }
                differences(both, catalog, |number, copies| match copies {
                    1.. => _ = set.insert(message(number).clone()),
                    _ => _ = set.remove(message(number)),
                });
            }
            Network::UnorderedNonDuplicating(bag) => {
                differences(both, catalog, |number, copies| {
                    match copies {
                        0 => bag.remove(message(number)),
                        copies => bag.insert(message(number).clone(), copies),
                    };
                });
            }
            Network::Ordered(flows) => {
                let link = |queue: &[u32]| (message(queue[0]).src, message(queue[0]).dst);
                let rank = |queue: &[u32]| catalog.queue(queue[0]);
                let mut before = old.queues(catalog).peekable();
                for queue in new.queues(catalog) {
                    while let Some(emptied) = before.next_if(|it| rank(it) < rank(queue)) {
                        flows.remove(&link(emptied));
                    }
                    if before.next_if(|it| rank(it) == rank(queue)) != Some(queue) {
                        let flow = flows.entry(link(queue)).or_default();
                        flow.clear();
                        flow.extend(queue.iter().map(|&number| message(number).msg.clone()));
                    }
                }
                before.for_each(|emptied| _ = flows.remove(&link(emptied)));
            }
        }
    }
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> View for TypedView<A, C, H>
where
    ActorModelState<A, H>: Send + Sync + 'static,
{
    fn show(&mut self, state: &Packed, catalog: &Catalog) {
        self.copy_new_messages(catalog);
        self.show_locals(state.locals(catalog));
        self.show_network(state, catalog);
        let old = self.shown.history_digest();
        if let Some(new) = state.history.as_ref().filter(|new| new.digest != old) {
            let mut history = self.histories.take(new.digest, || Self::value(new).clone());
            std::mem::swap(&mut *history, &mut self.state.history);
            self.histories.put(old, history);
        }
        self.shown.clone_from(state);
    }

    fn holds(&self, property: usize) -> bool {
        (self.model.properties[property].condition)(&self.model, &self.state)
    }

    fn is_within_boundary(&self) -> bool {
        Model::within_boundary(&*self.model, &self.state)
    }

    fn state(&self) -> &dyn Any {
        &self.state
    }

    fn state_with(&self, history: &History) -> Box<dyn Any> {
        Box::new(ActorModelState { history: Self::value(history).clone(), ..self.state.clone() })
    }

    fn record(
        &mut self,
        history: &History,
        reaction: &Reaction,
        catalog: &Catalog,
    ) -> Option<History> {
        self.copy_new_messages(catalog);
        let received = reaction.received.iter().map(|&it| (self.model.record_msg_in, it));
        let sent = reaction.sent.iter().map(|&it| (self.model.record_msg_out, it));
        let (old, mut new) = (Self::value(history), None);
        for (record, message) in received.chain(sent) {
            let envelope = by_ref(&self.messages[message as usize]);
            new = record(&self.model.cfg, new.as_ref().unwrap_or(old), envelope).or(new);
        }
        new.map(erased::<A, H>)
    }
}

/// Calls `change` for each copy of a message that only one of the unordered networks `old` and
/// `new` has. The last call for a message passes the number of its copies in `new`.
fn differences(
    (old, new): (&[u32], &[u32]),
    catalog: &Catalog,
    mut change: impl FnMut(u32, usize),
) {
    let (mut in_old, mut in_new) = (0, 0);
    loop {
        while in_old < old.len() && new.get(in_new) == Some(&old[in_old]) {
            (in_old, in_new) = (in_old + 1, in_new + 1);
        }
        let (message, index) = match (old.get(in_old), new.get(in_new)) {
            (Some(&a), Some(&b)) if catalog.queue(b) < catalog.queue(a) => (b, &mut in_new),
            (Some(&removed), _) => (removed, &mut in_old),
            (None, Some(&added)) => (added, &mut in_new),
            (None, None) => return,
        };
        *index += 1;
        change(message, new[..in_new].iter().rev().take_while(|&&it| it == message).count());
    }
}

/// A direct-mapped cache of local states or histories that the view has recently shown. Moving such
/// a value back into the view's state avoids cloning it.
struct Spares<T>(Vec<Option<(u64, Box<T>)>>);

impl<T> Spares<T> {
    /// Creates an empty cache. `slots` must be a power of two.
    fn new(slots: usize) -> Self {
        Self((0..slots).map(|_| None).collect())
    }

    fn take(&mut self, key: u64, make: impl FnOnce() -> T) -> Box<T> {
        let spare = self.slot(key).take_if(|(known, _)| *known == key);
        spare.map_or_else(|| Box::new(make()), |(_, value)| value)
    }

    fn put(&mut self, key: u64, value: Box<T>) {
        *self.slot(key) = Some((key, value));
    }

    fn slot(&mut self, key: u64) -> &mut Option<(u64, Box<T>)> {
        let mask = self.0.len() - 1;
        &mut self.0[key as usize & mask]
    }
}
