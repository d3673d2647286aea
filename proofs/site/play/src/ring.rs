//! The real hash ring on a circle of 48 positions, with one key at each.
//!
//! The circle is small, so that the page can draw every key, and so that points collide.

use std::rc::Rc;

use bisim_models::common::{Expectation, Spec};
use bisim_models::hash_ring::Point;
use bisim_models::hash_ring::ring::{Action, HashRing, State};
use bisim_small::hash_ring as small;
use bisim_small_proofs::cluster::invariants_of;
use bisim_small_proofs::hash_ring::{Divergence, Event, Mapping, New};
use bisim_small_proofs::{hash_ring_copies, new_ring};
use serde_json::{Value, json};

use crate::game::{Game, Move, Step};

const POSITIONS: u32 = 48;
const NAMES: &[&str] = &["A", "AB", "B", "C", "D"];
/// The points of a new node, and the most points of any node.
const FIRST_POINTS: u8 = 3;
const MAX_POINTS: u8 = 8;

macro_rules! mutants {
    ($(($module:ident, $slug:literal, $path:literal))*) => {
        $(#[allow(warnings, missing_docs, clippy::all)] #[path = $path] mod $module;)*

        fn mutant(slug: &str) -> Option<New> {
            $(if slug == $slug { return Some(new_ring!($module)); })*
            None
        }
    };
}
hash_ring_copies!(mutants);

/// Reduces the file's own hash to a position on the circle.
fn position(bytes: &[u8]) -> u64 {
    small::hash(bytes) % u64::from(POSITIONS)
}

struct Circle {
    model: HashRing,
    /// The state of the model. It takes each change, even after a difference.
    state: State,
    /// The ring that the page draws.
    ring: Mapping,
    /// A second ring, which is compared with the model until the first difference.
    compared: Option<Mapping>,
    /// A look-up for each position, in the order of the circle.
    look_ups: Vec<Event>,
    /// The last change, with the ring's own state and the owners of the keys before it.
    last: Option<(Action, State, Vec<Option<u8>>)>,
    /// The model's action for each of `look_ups`, with the ring's current answer.
    answers: Vec<Action>,
}

pub(crate) fn start(bug: Option<&str>) -> Option<Box<dyn Game>> {
    let new = bug.map_or(Some(new_ring!(small)), mutant)?;
    let mapping = || Mapping::new(new, Rc::new(position), NAMES);
    // A reader's edit of the hash function may leave a position without a key.
    let look_up = |at| {
        let mut keys = (0..10_000).map(|number| format!("user:{number}"));
        keys.find(|key| position(key.as_bytes()) == at).map(|key| Event::LookUp { key })
    };
    let mut circle = Circle {
        model: HashRing::of(POSITIONS, 1, vec![MAX_POINTS; NAMES.len()]),
        state: mapping().model(MAX_POINTS).1,
        ring: mapping(),
        compared: Some(mapping()),
        look_ups: (0..POSITIONS.into()).filter_map(look_up).collect(),
        last: None,
        answers: Vec::new(),
    };
    circle.look_up_all();
    Some(Box::new(circle))
}

impl Circle {
    fn offers(&self) -> Vec<(Move, Event)> {
        let mut offers = Vec::new();
        for ((node, name), weight) in (0..).zip(NAMES).zip(&self.state.weights) {
            let mut offer = |id: String, label: &str, says, event| {
                let (actor, label) = (Some(usize::from(node)), label.to_owned());
                offers.push((Move { name: id, actor, label, says }, event));
            };
            let Some(old) = *weight else {
                let event = Event::Insert { node, points: FIRST_POINTS };
                offer(format!("add-{name}"), "Add", format!("node {name} joins"), event);
                continue;
            };
            let says = format!("node {name} leaves");
            offer(format!("remove-{name}"), "Remove", says, Event::Remove { node });
            for (points, verb, label) in
                [(old + 1, "gains", "+ point"), (old - 1, "loses", "− point")]
            {
                if (1..=MAX_POINTS).contains(&points) {
                    let (id, says) =
                        (format!("{name}-{verb}"), format!("node {name} {verb} a point"));
                    offer(id, label, says, Event::Insert { node, points });
                }
            }
        }
        offers
    }

    fn look_up_all(&mut self) {
        let answers = self.look_ups.iter().filter_map(|event| self.ring.call(event, &self.state));
        self.answers = answers.collect();
    }

    /// Returns the owner of each key, as the ring has answered.
    fn owners(&self) -> Vec<Option<u8>> {
        let owner = |answer: &Action| match *answer {
            Action::LookUp { node, .. } => node,
            _ => None,
        };
        self.answers.iter().map(owner).collect()
    }

    /// Lets the model follow a change and the look-ups, and returns the first difference.
    fn compare(&self, ring: &mut Mapping, change: &Event) -> Result<(), Divergence> {
        let (_, state) = ring.step(change, &self.model, &self.state)?;
        for event in &self.look_ups {
            if let Err(Divergence { why, rule }) = ring.step(event, &self.model, &state) {
                return Err(Divergence {
                    why: format!("{}, but {why}", ring.describe(event)),
                    rule,
                });
            }
        }
        Ok(())
    }

    /// Returns the ring's own points as a state of the model.
    fn own_state(&self) -> State {
        let mut ring = Vec::new();
        for (slot, name) in self.ring.ring.points() {
            let node = NAMES.iter().take_while(|known| **known != name).count() as u8;
            // The ring does not number its points, and it merges those of one node that collide.
            let is_same = |point: &&Point| (point.slot, point.node) == (slot, node);
            let mut same: Vec<_> = self.state.ring.iter().filter(is_same).copied().collect();
            same.extend(same.is_empty().then_some(Point { slot, node, replica: u8::MAX }));
            ring.extend(same);
        }
        State { ring: ring.into(), ..self.state.clone() }
    }
}

impl Game for Circle {
    fn moves(&self) -> Vec<Move> {
        self.offers().into_iter().map(|(offer, _)| offer).collect()
    }

    fn play(&mut self, name: &str) -> Option<Step> {
        let (offer, event) = self.offers().into_iter().find(|(offer, _)| offer.name == name)?;
        let (before, owners) = (self.own_state(), self.owners());
        let action = self.ring.call(&event, &self.state)?;
        let (mut actions, mut difference) = (Vec::new(), None);
        if let Some(mut ring) = self.compared.take() {
            difference = self.compare(&mut ring, &event).err();
            if difference.is_none() {
                actions = vec![format!("{action:?}"), format!("LookUp × {}", self.look_ups.len())];
                self.compared = Some(ring);
            }
        }
        self.state = self.model.step(&self.state, &action).ok()?;
        self.look_up_all();

        let moved = owners.iter().zip(self.owners()).filter(|(old, new)| *old != new).count();
        let says = format!("{}, which moves {moved} of the {} keys", offer.says, owners.len());
        let (difference, broken_rule) = difference.map(|it| (it.why, it.rule)).unzip();
        let rule = broken_rule.unwrap_or(HashRing::ACTIONS[HashRing::class_of(&action)].name);
        self.last = Some((action, before, owners));
        Some(Step { name: offer.name, says, actions, rule, difference })
    }

    /// Adds the nodes in turn.
    fn suggestion(&self, _: usize) -> Option<String> {
        let absent = [0, 2, 3, 4, 1].into_iter().find(|&node| self.state.weights[node].is_none());
        absent.map(|node| format!("add-{}", NAMES[node]))
    }

    fn invariants(&self) -> Vec<(&'static str, bool)> {
        let (model, now) = (&self.model, &self.own_state());
        let mut steps: Vec<_> = self.answers.iter().map(|answer| (now, answer)).collect();
        steps.extend(self.last.iter().map(|(change, before, _)| (before, change)));
        let mut invariants = invariants_of(model, now);
        for property in model.step_properties() {
            // The small ring has no preference lists.
            if property.expectation == Expectation::Always && !property.name.contains("preference")
            {
                let holds =
                    steps.iter().all(|(from, by)| (property.condition)(model, from, by, now));
                invariants.push((property.name, holds));
            }
        }
        invariants
    }

    fn scene(&self) -> Value {
        let owners = self.owners();
        let before = self.last.as_ref().map_or(&owners, |(_, _, owners)| owners);
        let keys = self.look_ups.iter().zip(&owners).zip(before);
        let keys = keys.filter_map(|((look_up, owner), before)| {
            let Event::LookUp { key } = look_up else { return None };
            let at = position(key.as_bytes());
            Some(json!({ "name": key, "at": at, "owner": owner, "before": before }))
        });
        json!({
            "kind": "ring",
            "positions": POSITIONS,
            "names": NAMES,
            "keys": keys.collect::<Vec<_>>(),
            "points": self.ring.ring.points(),
        })
    }
}
