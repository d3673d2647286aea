//! Tests that a counterexample is stored and replayed even if plain JSON cannot hold its values.

use std::collections::BTreeMap;

use bisim_conformance::Verdict;
use bisim_conformance::evidence::ConformOptions;
use bisim_conformance::proptest::strategy::{Just, Strategy};
use bisim_conformance::sequences::{Bounds, Failed, Sequences, Sequential};
use bisim_conformance::spec::{
    ActionClass, Disabled, Parameter, ParameterError, Params, Spec, StateProperty,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Key {
    Plain,
    Wide(i128),
    Link { ends: (u8, u8), name: Option<String> },
    Nested(BTreeMap<Option<String>, ()>, BTreeMap<String, u128>, BTreeMap<u128, bool>),
}

type Table = BTreeMap<Key, u128>;

fn table() -> Table {
    let names = [(None, ()), (Some("null".to_owned()), ())].into();
    let nested = Key::Nested(names, [("1".to_owned(), 1)].into(), [(u128::MAX, true)].into());
    let keys = [Key::Plain, Key::Wide(i128::MIN), Key::Link { ends: (1, 2), name: None }, nested];
    keys.into_iter().map(|key| (key, u128::MAX)).collect()
}

/// A model whose action replaces its state. As an implementation, it fails on [`table`].
struct Register(Table);

bisim_models::spec_model!([] Register, Table, Table);

impl Spec for Register {
    const NAME: &'static str = "register";
    const PARAMETERS: &'static [Parameter] = &[];
    const ACTIONS: &'static [ActionClass] = &[ActionClass::new("Write", "")];

    fn new(_: &Params) -> Result<Self, ParameterError> {
        Ok(Self(Table::new()))
    }

    fn initial(&self) -> Vec<Table> {
        vec![Table::new()]
    }

    fn candidates(&self, _: &Table, _: &mut Vec<Table>) {}

    fn step(&self, _: &Table, written: &Table) -> Result<Table, Disabled> {
        Ok(written.clone())
    }

    fn class_of(_: &Table) -> usize {
        0
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }
}

impl Sequential for Register {
    type Model = Self;
    type Operation = Table;
    type Bug = ();
    const SAMPLED: &'static str = "writes";
    const CHECKS: &'static [&'static str] = &["stored"];

    fn bounds() -> impl Strategy<Value = Bounds> {
        Just(Bounds::new())
    }

    fn operations() -> impl Strategy<Value = Table> {
        Just(table())
    }

    fn begin(_: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        Some(Self(Table::new()))
    }

    fn state(&self) -> &Table {
        &self.0
    }

    fn take(&mut self, written: &Table) -> Result<Vec<usize>, Failed> {
        self.0 = written.clone();
        let failed = Failed { check: "stored", why: "it is lost".to_owned() };
        if *written == table() { Err(failed) } else { Ok(vec![0]) }
    }
}

#[test]
fn compound_keys_and_wide_integers_are_replayed() {
    let (system, interrupt) = (Sequences::<Register>::boxed(), Default::default());
    let (exhaustive, weaken) = (false, false);
    let options = ConformOptions { exhaustive, weaken, seed: 0, cases: 20, quick: true, interrupt };
    let text = serde_json::to_string(&system.conform(&options)[0].file).unwrap();
    let replayed = system.replay(&serde_json::from_str(&text).unwrap()).unwrap();
    assert_eq!((replayed.verdict, replayed.why.unwrap()), (Verdict::Violated, "it is lost".into()));
}
