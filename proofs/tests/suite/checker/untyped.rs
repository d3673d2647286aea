//! A model without its types is the same model: the same counts, verdicts and paths.

use std::sync::Arc;

use bisim_models::classics::peterson::Peterson;
use bisim_models::common::{Params, Preset, Spec};
use bisim_models::lock::wait_group::WaitGroup;
use bisim_proofs::checker::{Classes, Engine, Options, Outcome, UntypedModel, check};
use serde::Serialize;

/// All that must not depend on the types.
fn told<S: Serialize, A: Serialize>(outcome: &Outcome<S, A>) -> String {
    let properties = outcome.properties.iter().map(|found| {
        let path = found.path.as_ref().map(|path| (&path.initial, &path.steps));
        let shown = serde_json::to_value((path, &found.cycle)).expect("states can be written");
        format!("{} {:?} {shown}", found.name, found.verdict)
    });
    let counts = (outcome.distinct, outcome.generated, outcome.depth);
    let actions = outcome.actions.iter().map(|action| action.taken);
    let lines: Vec<_> = properties.collect();
    format!("{counts:?} {:?} {}", actions.collect::<Vec<_>>(), lines.join("\n"))
}

fn is_the_same_without_its_types<S: Spec>() {
    let spec = || S::new(&Params::preset(S::PARAMETERS, Preset::Quick)).expect("a preset");
    let classes = Classes::of_spec(&spec());
    for engine in [Engine::Bisim, Engine::StaterightBfs] {
        let options = Options { engine, keep_going: true, workers: 1, ..Options::default() };
        let typed = told(&check(Arc::new(spec()), &classes, &options));
        let (model, untyped) = UntypedModel::new(Arc::new(spec()), &classes, None);
        assert_eq!(typed, told(&check(Arc::new(model), &untyped, &options)));
    }
}

#[test]
fn properties_of_states_and_steps_and_what_must_happen_are_the_same() {
    is_the_same_without_its_types::<Peterson>();
    is_the_same_without_its_types::<WaitGroup>();
}
