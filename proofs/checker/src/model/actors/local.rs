//! The local state of one actor, and its reaction to an event under the rules of `ActorModel`.

use std::borrow::Cow;
use std::mem::swap;
use std::sync::Arc;

use stateright::actor::{
    Actor, ActorModelAction, ActorModelState, Command, Envelope, Id, Out, RandomChoices, Timers,
    is_no_op, is_no_op_with_timer,
};

pub(super) type TheirAction<A> =
    ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;

/// The parts of an `ActorModelState` that belong to one actor.
pub(super) struct Local<A: Actor> {
    pub(super) state: Arc<A::State>,
    pub(super) timers: Timers<A::Timer>,
    pub(super) choices: RandomChoices<A::Random>,
    pub(super) storage: Option<A::Storage>,
    pub(super) is_crashed: bool,
}

/// References to the fields of a local state, for hashing and comparison.
type Fields<'l, A> = (
    (&'l <A as Actor>::State, &'l Option<<A as Actor>::Storage>),
    &'l Timers<<A as Actor>::Timer>,
    &'l RandomChoices<<A as Actor>::Random>,
    bool,
);

/// Returns references to the fields of the local state at `index` in `all`.
pub(super) fn fields_at<A: Actor, H>(all: &ActorModelState<A, H>, index: usize) -> Fields<'_, A> {
    let own = (&*all.actor_states[index], &all.actor_storages[index]);
    (own, &all.timers_set[index], &all.random_choices[index], all.crashed[index])
}

impl<A: Actor<Timer: Ord>> Local<A> {
    /// Copies the local state at `index` out of `all`.
    pub(super) fn at<H>(all: &ActorModelState<A, H>, index: usize) -> Self {
        Self {
            state: Arc::clone(&all.actor_states[index]),
            timers: all.timers_set[index].clone(),
            choices: all.random_choices[index].clone(),
            storage: all.actor_storages[index].clone(),
            is_crashed: all.crashed[index],
        }
    }

    pub(super) fn push_to<H>(self, all: &mut ActorModelState<A, H>) {
        all.actor_states.push(self.state);
        all.timers_set.push(self.timers);
        all.random_choices.push(self.choices);
        all.actor_storages.push(self.storage);
        all.crashed.push(self.is_crashed);
    }

    pub(super) fn swap_with<H>(&mut self, all: &mut ActorModelState<A, H>, index: usize) {
        swap(&mut self.state, &mut all.actor_states[index]);
        swap(&mut self.timers, &mut all.timers_set[index]);
        swap(&mut self.choices, &mut all.random_choices[index]);
        swap(&mut self.storage, &mut all.actor_storages[index]);
        swap(&mut self.is_crashed, &mut all.crashed[index]);
    }

    pub(super) fn fields(&self) -> Fields<'_, A> {
        ((&self.state, &self.storage), &self.timers, &self.choices, self.is_crashed)
    }

    /// Returns the action that fires the timer at `index` among the actor's sorted timers.
    pub(super) fn timeout(&self, actor: Id, index: u32) -> TheirAction<A> {
        let mut timers: Vec<_> = self.timers.iter().collect();
        timers.sort();
        ActorModelAction::Timeout(actor, timers[index as usize].clone())
    }

    /// Returns the action that makes the random choice at `index` among the actor's sorted choices.
    pub(super) fn choice(&self, actor: Id, index: u32) -> TheirAction<A> {
        let keys = self.choices.map.iter();
        let mut all: Vec<_> =
            keys.flat_map(|(key, all)| all.iter().map(move |it| (key, it))).collect();
        all.sort();
        let (key, random) = all[index as usize];
        ActorModelAction::SelectRandom { actor, key: key.clone(), random: random.clone() }
    }

    /// Applies `action` to this local state, and returns the messages that the actor sends. Returns
    /// `None` if the actor ignores the action. With `is_ordered`, a delivery to a running actor
    /// counts as a step even if its handler does nothing.
    pub(super) fn react(
        &mut self,
        (actor, id): (&A, Id),
        action: TheirAction<A>,
        is_ordered: bool,
    ) -> Option<Vec<Envelope<A::Msg>>> {
        let (mut state, mut out) = (Cow::Borrowed(&*self.state), Out::new());
        match action {
            ActorModelAction::Deliver { src, msg, .. } if !self.is_crashed => {
                actor.on_msg(id, &mut state, src, msg, &mut out);
                if is_no_op(&state, &out) && !is_ordered {
                    return None;
                }
            }
            ActorModelAction::Deliver { .. } | ActorModelAction::Drop(_) => return None,
            ActorModelAction::Timeout(_, timer) => {
                actor.on_timeout(id, &mut state, &timer, &mut out);
                if is_no_op_with_timer(&state, &out, &timer) {
                    return None;
                }
                self.timers.cancel(&timer);
            }
            ActorModelAction::SelectRandom { key, random, .. } => {
                actor.on_random(id, &mut state, &random, &mut out);
                self.choices.remove(&key);
            }
            ActorModelAction::Crash(_) => {
                self.timers.cancel_all();
                self.choices.map.clear();
                self.is_crashed = true;
            }
            ActorModelAction::Recover(_) => {
                state = Cow::Owned(actor.on_start(id, &self.storage, &mut out));
                self.is_crashed = false;
            }
        }
        if let Cow::Owned(state) = state {
            self.state = Arc::new(state);
        }
        Some(self.apply(id, out))
    }

    fn apply(&mut self, src: Id, commands: Out<A>) -> Vec<Envelope<A::Msg>> {
        let mut sent = Vec::new();
        for command in commands {
            match command {
                Command::Send(dst, msg) => sent.push(Envelope { src, dst, msg }),
                Command::SetTimer(timer, _) => _ = self.timers.set(timer),
                Command::CancelTimer(timer) => _ = self.timers.cancel(&timer),
                Command::ChooseRandom(key, all) if all.is_empty() => _ = self.choices.remove(&key),
                Command::ChooseRandom(key, all) => self.choices.insert(key, all),
                Command::Save(storage) => self.storage = Some(storage),
            }
        }
        sent
    }
}
