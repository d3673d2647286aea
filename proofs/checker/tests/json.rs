//! Every state and action has a JSON form.

use std::collections::BTreeMap;

use bisim_checker::report::{TraceFile, from_debug, to_value};
use bisim_checker::{Verdict, replay_path};
use proptest::prelude::*;
use serde::{Serialize, Serializer, ser::Error};
use serde_json::json;
use stateright::Model;

/// A value whose variants cover the shapes of serde's data model.
#[derive(Clone, Debug, Serialize)]
enum Shape {
    Unit,
    Newtype(Option<Box<Shape>>),
    Tuple(i8, u64, f32, f64, char, (), Marker),
    Struct { text: String, wide: (u128, i128), items: Vec<Shape>, pair: Pair },
    Maps(BTreeMap<i128, bool>, BTreeMap<bool, Shape>, BTreeMap<char, Flat>),
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
}

#[derive(Clone, Debug, Serialize)]
struct Marker;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Pair(u8, u8);

#[derive(Clone, Debug, Serialize)]
struct Flat {
    last: u8,
    #[serde(flatten)]
    rest: BTreeMap<String, u8>,
}

fn shapes() -> impl Strategy<Value = Shape> {
    let tuple = any::<(i8, u64, f32, f64, char)>()
        .prop_map(|(a, b, c, d, e)| Shape::Tuple(a, b, c, d, e, (), Marker));
    let leaf = prop_oneof![Just(Shape::Unit), tuple, any::<Vec<u8>>().prop_map(Shape::Bytes)];
    leaf.prop_recursive(3, 12, 3, |inner| {
        let parts = (any::<(char, u64, i64, i128)>(), prop::collection::vec(inner, 0..3));
        parts.prop_flat_map(|((letter, big, small, key), items)| {
            let (wide, first) = ((big.into(), small.into()), items.first().cloned());
            let flat = Flat { last: 1, rest: [("first".to_owned(), 2)].into() };
            let by_flag = [false, true].into_iter().zip(items.clone()).collect();
            prop::sample::select(vec![
                Shape::Newtype(first.map(Box::new)),
                Shape::Struct { text: letter.into(), wide, items, pair: Pair(1, 2) },
                Shape::Maps([(key, true)].into(), by_flag, [(letter, flat)].into()),
            ])
        })
    })
}

proptest! {
    #[test]
    fn a_value_that_serde_json_accepts_keeps_its_bytes(shape in shapes()) {
        let expected = serde_json::to_value(&shape).unwrap();
        prop_assert_eq!(to_value(&shape).to_string(), expected.to_string());
    }
}

#[test]
fn compound_keys_and_wide_integers_become_strings() {
    let links = BTreeMap::from([(Pair(1, 2), u128::MAX), (Pair(2, 1), 7)]);
    assert_eq!(to_value(&links), json!({ "[1,2]": u128::MAX.to_string(), "[2,1]": 7 }));
    let votes = BTreeMap::from([(None, i128::MIN), (Some("null"), -1)]);
    assert_eq!(to_value(&votes), json!({ "null": i128::MIN.to_string(), "\"null\"": -1 }));
}

/// A value whose `Serialize` and `Debug` fail. With 0, `Serialize` panics.
#[derive(Clone, PartialEq)]
struct Opaque(u8);

impl Serialize for Opaque {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        assert!(self.0 > 0);
        Err(S::Error::custom("locked"))
    }
}

impl std::fmt::Debug for Opaque {
    fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        Err(std::fmt::Error)
    }
}

#[test]
fn a_value_that_fails_is_replaced_by_the_reason() {
    assert_eq!(to_value(&(1, Opaque(1), 2)), json!([1, "<cannot be serialized: locked>", 2]));
    assert_eq!(to_value(&(1, Opaque(0))), json!("<cannot be serialized: `serialize` panics>"));
    assert_eq!(from_debug(&(1, Opaque(1))), json!("(1, <`Debug` fails>"));
}

/// A model whose field is its number of actions. Each action leads to a map whose key is a pair.
struct Links(u8);

impl Model for Links {
    type State = BTreeMap<(u8, u8), u128>;
    type Action = Opaque;

    fn init_states(&self) -> Vec<Self::State> {
        vec![[((0, 0), 0)].into()]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Opaque>) {
        actions.extend((1..=self.0).map(Opaque));
    }

    fn next_state(&self, _: &Self::State, action: Opaque) -> Option<Self::State> {
        Some([((0, action.0), u128::MAX)].into())
    }
}

#[test]
fn a_trace_of_such_values_replays_unless_a_step_is_ambiguous() {
    let file: TraceFile = serde_json::from_value(json!({
        "schema": 2, "target": "links", "system": "model", "params": {}, "property": "",
        "verdict": Verdict::Violated, "initial": { "[0,0]": 0 }, "steps": [to_value(&Opaque(1))],
        "last": { "[0,1]": u128::MAX.to_string() },
    }))
    .unwrap();
    assert_eq!(replay_path(&Links(1), &file).unwrap().steps.len(), 1);
    let why = replay_path(&Links(2), &file).err().unwrap().to_string();
    assert!(why.starts_with("several states or actions match"), "{why}");
}
