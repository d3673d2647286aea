//! An `ActorModel` with the tables that all workers share.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use stateright::Model;
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Envelope, Id, LossyNetwork, Network,
};

use super::history::Histories;
use super::local::{Local, TheirAction};
use super::packed::{Catalog, NetworkKind, Packed, Rules};
use super::parts::{Parts, by_ref, digest_of, erased};
use super::system::{Action, Event, Reaction, System, View};
use super::view::TypedView;
use crate::{Memo, fingerprint};

pub(super) struct Tables<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> {
    model: Arc<ActorModel<A, C, H>>,
    rules: Rules,
    parts: Arc<Parts<A, H>>,
    histories: Histories,
    reactions: Memo<Option<Reaction>>,
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> Tables<A, C, H> {
    const HAS_HISTORY: bool = size_of::<H>() > 0;

    pub(super) fn new(model: Arc<ActorModel<A, C, H>>) -> Self {
        let rules = Rules {
            actors: model.actors.len(),
            network: match model.init_network {
                Network::Ordered(_) => NetworkKind::Ordered,
                Network::UnorderedDuplicating(..) => NetworkKind::Duplicating,
                Network::UnorderedNonDuplicating(_) => NetworkKind::NonDuplicating,
            },
            is_lossy: model.lossy_network == LossyNetwork::Yes,
            max_crashes: model.max_crashes,
        };
        let parts = Arc::new(Parts::new(rules, model.init_history.clone()));
        Self { model, rules, parts, histories: Histories::default(), reactions: Memo::default() }
    }

    /// Returns the key that identifies `state`, which equals `Packed::key` of its packed form.
    pub(super) fn key(&self, state: &ActorModelState<A, H>) -> u64 {
        let history = if Self::HAS_HISTORY { digest_of(&state.history) } else { 0 };
        self.pack(state).key.wrapping_add(history)
    }

    /// Packs every part of `state` except the history.
    fn pack(&self, state: &ActorModelState<A, H>) -> Packed {
        let local = |actor| self.parts.intern_local(actor, Local::at(state, actor));
        let locals = (0..self.rules.actors).map(local).collect();
        let number = |envelope| self.parts.intern_message(by_ref(envelope));
        let (mut messages, mut last) = (Vec::new(), None);
        // `Network::iter_all` miscounts copies, and never ends on an ordered network.
        match &state.network {
            Network::UnorderedDuplicating(set, delivered) => {
                messages.extend(set.iter().map(number));
                last = delivered.as_ref().map(number);
            }
            Network::UnorderedNonDuplicating(bag) => {
                for (envelope, &copies) in bag {
                    messages.extend(std::iter::repeat_n(number(envelope), copies));
                }
            }
            Network::Ordered(flows) => {
                for (&(src, dst), flow) in flows {
                    let number = |msg| self.parts.intern_message(Envelope { src, dst, msg });
                    messages.extend(flow.iter().map(number));
                }
            }
        }
        self.parts.with_catalog(|catalog| {
            let mut packed = Packed::new(locals, catalog);
            messages.into_iter().for_each(|message| packed.send(message, catalog));
            if let Some(last) = last {
                packed.deliver(last, catalog);
            }
            packed
        })
    }

    fn action_at(&self, local: &Local<A>, actor: Id, event: Event) -> TheirAction<A> {
        match event {
            Event::Deliver(message) => {
                let Envelope { src, dst, msg } = self.parts.message(message);
                ActorModelAction::Deliver { src, dst, msg }
            }
            Event::Timeout(index) => local.timeout(actor, index),
            Event::Choose(index) => local.choice(actor, index),
            Event::Crash => ActorModelAction::Crash(actor),
            Event::Recover => ActorModelAction::Recover(actor),
        }
    }
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> System for Tables<A, C, H>
where
    ActorModel<A, C, H>: Send + Sync + 'static,
    ActorModelState<A, H>: Send + Sync,
    TheirAction<A>: Send + Sync,
{
    fn rules(&self) -> Rules {
        self.rules
    }

    fn initial(&self) -> Vec<Packed> {
        let pack = |state: ActorModelState<A, H>| {
            let mut packed = self.pack(&state);
            if Self::HAS_HISTORY {
                packed.set_history(self.histories.intern(erased::<A, H>(state.history), true).0);
            }
            packed
        };
        self.model.init_states().into_iter().map(pack).collect()
    }

    fn update(&self, catalog: &mut Catalog) {
        self.parts.update(catalog);
    }

    fn react(&self, local: u32, event: Event) -> Option<Reaction> {
        self.reactions.recall(fingerprint(&(local, event)), || {
            let (mut local, actor) = self.parts.local(local);
            let (id, is_ordered) = (Id::from(actor), self.rules.network == NetworkKind::Ordered);
            let action = self.action_at(&local, id, event);
            let sent = local.react((&self.model.actors[actor], id), action, is_ordered)?;
            let sent = sent.iter().map(|it| self.parts.intern_message(by_ref(it))).collect();
            let received = if let Event::Deliver(message) = event { Some(message) } else { None };
            let traffic = fingerprint(&(received, &sent));
            Some(Reaction { local: self.parts.intern_local(actor, local), received, sent, traffic })
        })
    }

    fn histories(&self) -> &Histories {
        &self.histories
    }

    fn action(&self, action: Action) -> Box<dyn Any> {
        Box::new(match action {
            Action::Drop(message) => ActorModelAction::Drop(self.parts.message(message)),
            Action::At(local, event) => {
                let (local, actor) = self.parts.local(local);
                self.action_at(&local, actor.into(), event)
            }
        })
    }

    fn lossy_hash(&self) -> Option<String> {
        self.parts.lossy_hash.get().cloned()
    }

    fn variants(&self) -> usize {
        self.parts.most_variants.load(Relaxed)
    }

    fn view(&self) -> Box<dyn View> {
        Box::new(TypedView::new(Arc::clone(&self.model), Arc::clone(&self.parts)))
    }
}
