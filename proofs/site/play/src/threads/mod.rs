//! The models of the algorithms with threads. The reader is the scheduler.

pub(crate) mod counter;
pub(crate) mod mutex;
pub(crate) mod pool;

use bisim_models::common::{Disabled, Model, Spec};
use bisim_small_proofs::cluster::invariants_of;
use serde::Serialize;
use serde_json::{Value, json};

use crate::game::{Game, Move, Step};

/// The parts of the picture that differ between the models.
trait Drawn: Spec {
    /// Describes an action from `state` to `next`. Returns `None` if the page does not offer it.
    fn words(state: &Self::State, action: &Self::Action, next: &Self::State) -> Option<Words>;

    /// Returns whether a run without faults may take an action.
    fn is_usual(_: &Self::State, _: &Self::Action) -> bool {
        true
    }

    /// Returns the name by which the page finds the rule of an action. See [`Step::rule`].
    fn rule(action: &Self::Action) -> &'static str {
        Self::ACTIONS[Self::class_of(action)].name
    }

    /// Returns the threads, in the order of the model's lanes.
    fn threads(state: &Self::State) -> Vec<Thread>;

    /// Returns each shared variable's name, and its value or its elements.
    fn shared(state: &Self::State) -> Vec<(&'static str, Vec<String>)>;
}

/// The name of an action in a link, the text of its button, and the predicate of its sentence.
type Words = (String, String, String);

#[derive(Serialize)]
struct Thread {
    name: String,
    /// The positions of its program.
    positions: &'static [&'static str],
    /// The index of its current position.
    at: usize,
    /// The value of its local variables, or its current line of code.
    note: String,
}

/// A seeded bug: given a state and the bug's memory, it returns the result of a wrong step, or
/// `None` where the model takes its own step.
type Bug<M> = fn(&M, &StateOf<M>, &ActionOf<M>, u64) -> Option<Result<(StateOf<M>, u64), Disabled>>;
type StateOf<M> = <M as Model>::State;
type ActionOf<M> = <M as Model>::Action;

/// Returns the result of a [`Bug`] that remembers nothing.
fn forgetful<S>(wrong: Option<Result<S, Disabled>>) -> Option<Result<(S, u64), Disabled>> {
    wrong.map(|next| next.map(|next| (next, 0)))
}

struct Threads<M: Spec> {
    model: M,
    bug: Bug<M>,
    state: M::State,
    /// The memory of the bug.
    memory: u64,
    /// Whether a step has differed from the correct model's.
    has_differed: bool,
}

fn start<M: Drawn>(model: M, bug: Bug<M>) -> Option<Box<dyn Game>> {
    let state = model.initial().pop()?;
    Some(Box::new(Threads { model, bug, state, memory: 0, has_differed: false }))
}

impl<M: Drawn> Threads<M> {
    fn next(&self, action: &M::Action) -> Option<(M::State, u64)> {
        let wrong = (self.bug)(&self.model, &self.state, action, self.memory);
        wrong.unwrap_or_else(|| Ok((self.model.step(&self.state, action)?, self.memory))).ok()
    }

    fn offers(&self) -> Vec<(Move, M::Action)> {
        let (threads, mut actions) = (M::threads(&self.state), Vec::new());
        self.model.candidates(&self.state, &mut actions);
        let offer = |action| {
            let (next, _) = self.next(&action)?;
            let (name, label, predicate) = M::words(&self.state, &action, &next)?;
            let actor = self.model.lane_of(&action)?;
            let says = format!("{} {predicate}", threads[actor].name);
            Some((Move { name, actor: Some(actor), label, says }, action))
        };
        actions.into_iter().filter_map(offer).collect()
    }

    /// Compares a step with that of the correct model.
    fn difference(&self, action: &M::Action, next: &M::State) -> Option<String> {
        let due = match self.model.step(&self.state, action) {
            Ok(due) if due == *next => return None,
            Ok(due) => due,
            Err(guard) => return Some(format!("the correct model refuses {action:?}: {guard}")),
        };
        let differing = M::shared(&due).into_iter().zip(M::shared(next)).filter(|(a, b)| a != b);
        let values = differing.map(|((name, due), _)| match due[..] {
            [] => format!("an empty {name}"),
            _ => format!("{name} = {}", due.join(", ")),
        });
        let values = values.collect::<Vec<_>>().join(" and ");
        Some(format!("in the correct model, that step leads to {values}"))
    }
}

impl<M: Drawn> Game for Threads<M> {
    fn moves(&self) -> Vec<Move> {
        self.offers().into_iter().map(|(offer, _)| offer).collect()
    }

    fn play(&mut self, name: &str) -> Option<Step> {
        let (offer, action) = self.offers().into_iter().find(|(offer, _)| offer.name == name)?;
        let (next, memory) = self.next(&action)?;
        let difference = self.difference(&action, &next).filter(|_| !self.has_differed);
        self.has_differed |= difference.is_some();
        (self.state, self.memory) = (next, memory);
        Some(Step {
            name: offer.name,
            says: offer.says,
            actions: (!self.has_differed).then(|| format!("{action:?}")).into_iter().collect(),
            rule: M::rule(&action),
            difference,
        })
    }

    /// Picks a move by a hash of the number of steps, so the same link gives the same run.
    fn suggestion(&self, steps: usize) -> Option<String> {
        let mut usual = self.offers();
        usual.retain(|(_, action)| M::is_usual(&self.state, action));
        let pick = ((steps as u32).wrapping_mul(0x9e37_79b9) >> 16) as usize;
        Some(usual.swap_remove(pick.checked_rem(usual.len())?).0.name)
    }

    fn invariants(&self) -> Vec<(&'static str, bool)> {
        invariants_of(&self.model, &self.state)
    }

    fn scene(&self) -> Value {
        let (threads, shared) = (M::threads(&self.state), M::shared(&self.state));
        json!({ "kind": "threads", "threads": threads, "shared": shared })
    }
}
