//! Random calls of a ring on a circle of four positions, where points collide all the time.

use std::collections::BTreeMap;
use std::rc::Rc;

use bisim_conformance::{Calls, Lockstep};
use bisim_models::hash_ring::ring::{HashRing, State};
use bisim_small_harness::{Answer, Sampling, StatesOnly, beat, watched};
use bisim_small_proofs::hash_ring::{Event, Hash, Mapping, New, label};
use proptest::prelude::{Strategy, prop_oneof};

const CASES: u32 = 256;
const POSITIONS: u8 = 4;
const MAX_POINTS: u8 = 2;
/// One name is a prefix of another.
const NAMES: &[&str] = &["A", "AB", "B"];

/// Checks a ring against the model. Each case has one of the model's initial states, which are all
/// the ways in which a hash function can place the points.
pub(crate) fn check(new: New, sampling: Sampling) -> Answer {
    watched(move || sample(new, sampling))
}

fn sample(new: New, sampling: Sampling) -> Answer {
    let model = StatesOnly::new(HashRing::of(POSITIONS.into(), 1, vec![MAX_POINTS; NAMES.len()]));
    let new = |state: &State| Mapping::new(new, hash_of(state), NAMES);
    let call = |ring: &mut Mapping, event: &Event, lockstep: &mut Lockstep<'_, StatesOnly<_>>| {
        beat("a call of the ring");
        let result = ring.step(event, &model.spec, lockstep.state());
        lockstep.describe(|| ring.describe(event));
        let (action, _) = result.map_err(|divergence| divergence.to_string())?;
        action.map_or(Ok(()), |action| lockstep.take(action))
    };
    let test = sampling.test(CASES).max_steps(30);
    Answer::from(&test.calls(&Calls::new(&model, new, |_| events(), call)))
}

fn events() -> impl Strategy<Value = Event> {
    let node = 0..NAMES.len() as u8;
    let insertions = (node.clone(), 0..=MAX_POINTS);
    prop_oneof![
        2 => (0..POSITIONS).prop_map(|key| Event::LookUp { key: key.to_string() }),
        2 => insertions.prop_map(|(node, points)| Event::Insert { node, points }),
        1 => node.prop_map(|node| Event::Remove { node }),
    ]
}

/// Returns the hash function that places the points as a state does. The key "2" hashes to 2, and
/// bytes that the ring should never hash land outside the circle.
fn hash_of(state: &State) -> Hash {
    let labels = NAMES.iter().flat_map(|name| (0..MAX_POINTS).map(|index| label(name, index)));
    let keys = (0..POSITIONS).map(|key| (key.to_string().into_bytes(), key.into()));
    let table: BTreeMap<_, _> = labels.zip(state.slots.iter().copied()).chain(keys).collect();
    Rc::new(move |bytes| table.get(bytes).copied().unwrap_or(POSITIONS.into()))
}
