//! Compares the pass with the general search.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::{anomaly::anomaly, pass};
use crate::budget::Budget;
use crate::interpreting::plan::Plan;
use crate::object::Object;
use crate::options::Options;
use crate::reading::{edn::Edn, parse::parse};
use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Limits, run};
use crate::searching::{explain::refute, observed::Observed, part::explains};
use crate::specification::Specification;

/// Writes a history with one operation for each step, which holds its kind, an element, and the
/// times from its invocation to its effect and from there to its response.
fn history(mut set: BTreeSet<u8>, steps: &[(u8, u8, i32, i32)]) -> String {
    let mut events = Vec::new();
    for (time, &(kind, element, lead, lag)) in (0..).zip(steps) {
        let (f, status, value) = match kind {
            0..6 => {
                set.insert(element);
                ("add", if kind < 4 { "ok" } else { "info" }, element.to_string())
            }
            6 => ("add", "info", element.to_string()),
            7 => ("add", "fail", element.to_string()),
            8 => ("read", "ok", "nil".to_owned()),
            9..13 => ("read", "ok", format!("#{set:?}")),
            13 => ("read", "ok", format!("{:?}", Vec::from_iter(set.iter().chain([&element])))),
            _ => ("read", "ok", format!("#{:?}", &set - &[element].into())),
        };
        let event =
            |kind, value| format!("{{:process {time} :type :{kind} :f :{f} :value {value}}}\n");
        events.push((time - lead, event("invoke", if f == "add" { &value } else { "nil" })));
        events.push((time + lag, event(status, &value)));
    }
    events.sort_by_key(|(time, _)| *time);
    events.into_iter().map(|(_, line)| line).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 5_000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn the_pass_agrees_with_the_search(
        initial in prop::collection::btree_set(0..5_u8, 0..2),
        steps in prop::collection::vec((0..18_u8, 0..5_u8, 0..6, 0..4), 1..14),
    ) {
        let options = Options { object: Some(Object::Set), ..Options::default() };
        let budget = Budget::new(options.memory, &|| false);
        let start = Some(Edn::argument(&format!("#{initial:?}")).unwrap());
        let parsed = parse(history(initial, &steps).as_bytes(), start.as_ref(), &budget).unwrap();
        let plan = Plan::new(parsed, &options, start.as_ref(), &budget).unwrap();
        let key = &plan.subhistories[0];
        let all = &key.operations;
        let set = Observed::new(Object::Set, key.initial.1.as_ref(), all);
        let searched = run(&set, all, Rules::default(), Limits::default().into(), |_| 0);
        match (pass(all, set.initial().list(), &|| false), searched.answer) {
            (Ok(order), Answer::Yes(_)) => prop_assert!(explains(&set, all, &order)),
            (Err(suspect), Answer::No(end)) if suspect == end => {
                let read = all.iter().find(|one| one.end == Some(end)).unwrap();
                prop_assert!(anomaly(key, read).is_some());
                prop_assert!(refute(key, end, Limits::default().into()).is_some());
            }
            answers => prop_assert!(false, "{answers:?}"),
        }
    }
}
