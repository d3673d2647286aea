//! Maps random runs of an implementation to its model, and checks them against the specification.

use std::sync::Arc;

use bisim_models::common::Spec as _;
use bisim_prover::Specification;
use proptest::strategy::{Strategy, ValueTree as _};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use stateright::Model as _;

use super::search::weighted;
use super::tie::{begin, follow};
use super::{Divergence, Tie};
use crate::refinement::Failure;
use crate::report::TraceStep;
use crate::sampling::{Scheduled, Walk};
use crate::simulation::Rng;
use crate::threads::{self, Algorithm, Choices, Lockstep, model_of};

/// Generates one value of `strategy`, deterministically from `seed`.
pub(crate) fn draw<S: Strategy>(strategy: &S, seed: u64) -> S::Value {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4));
    let tree = strategy.new_tree(&mut TestRunner::new_with_rng(Config::default(), rng));
    tree.expect("the strategy has values").current()
}

/// Checks that `spec` simulates the model's run of `actions` from `initial`. Returns its length.
pub(crate) fn path<T: Tie>(
    spec: &Specification,
    model: &T,
    initial: T::State,
    actions: &[T::Action],
) -> Result<u64, Divergence> {
    let failed = |index: usize, reason| Divergence::new(&actions[..=index], reason);
    let mut states = vec![initial];
    for (index, action) in actions.iter().enumerate() {
        states.push(model.step(&states[index], action).map_err(|why| failed(index, why.0.into()))?);
    }
    let mut shadow = model.start_run(spec, &states).map_err(Divergence::of)?;
    model.compare(&states[0], &shadow).map_err(Divergence::of)?;
    for (index, action) in actions.iter().enumerate() {
        let edge = (&states[index], action, &states[index + 1]);
        follow(model, edge, &mut shadow).map_err(|reason| failed(index, reason))?;
    }
    Ok(actions.len() as u64)
}

/// Runs protocol nodes on a random schedule with faults, and checks the mapped run against `spec`.
pub(crate) fn of_nodes<I>(spec: &Specification, seed: u64) -> Result<u64, Divergence>
where
    I: Scheduled<Abstract: Tie>,
{
    let (nodes, mut rng) = (I::new(draw(&I::scopes(), seed), None), Rng::new(seed));
    let weights: Vec<_> = I::KINDS.iter().map(|(_, weight)| u64::from(*weight)).collect();
    let mut walk = Walk::begin(&nodes).map_err(|(_, reason)| Divergence::of(reason.to_string()))?;
    let (initial, mut steps) = (nodes.map(walk.state()), Vec::new());
    for _ in 0..I::Abstract::CHOICES {
        let (kind, mut offered) = (weighted(&mut rng, &weights), Vec::new());
        nodes.concrete().actions(walk.state(), &mut offered);
        offered.retain(|action| Some(I::kind_of(action)) == kind);
        let Some(action) = rng.pick(&offered) else { continue };
        let before = walk.state().clone();
        let taken = walk.take(action.clone());
        if let Err((Failure::PANIC, panic)) = taken {
            let mut divergence = Divergence::new(&steps, panic.to_string());
            divergence.steps.push(format!("{action:?}"));
            return Err(divergence);
        }
        steps.extend(nodes.edge(&before, action).into_iter().flat_map(|(_, label)| label));
        taken.map_err(|(_, reason)| Divergence::new(&steps, reason.to_string()))?;
    }
    path(spec, nodes.specification(), initial, &steps)
}

/// Runs threads on a random schedule of shuttle, and checks the mapped run against `spec`.
pub(crate) fn of_threads<A>(spec: &Specification, seed: u64) -> Result<u64, Divergence>
where
    A: Algorithm<Model: Tie>,
{
    let (samples, mut rng) = (A::sampled(), Rng::new(seed));
    let scenario = draw(&rng.pick(&samples).expect("the code is sampled").scenarios, seed);
    let model = model_of::<A>(std::slice::from_ref(&scenario));
    let model = Arc::new(model.expect("a sampled scenario has a model"));
    let choices = Choices((0..A::Model::CHOICES).map(|_| rng.below(4) as u8).collect());
    let lockstep = Lockstep::<A>::new(&scenario, Arc::clone(&model));
    let (result, _, mut edges) = threads::sample::<A, A::OnShuttle>(&scenario, &choices, lockstep);
    result.map_err(|failure| {
        let (reason, trace) = threads::counterexample::<A>(&scenario, &failure, true);
        let lane = |step: &TraceStep| step.lane.map_or("", |lane| &trace.lanes[lane]);
        let steps = trace.stem.iter().map(|step| format!("{}: {}", lane(step), step.title()));
        Divergence {
            steps: steps.collect(),
            reason: reason.to_string(),
            trace: Some(Box::new(trace)),
        }
    })?;

    // `edges` is an unordered set of the run's model steps, so traverse it from the initial state.
    let initial = A::initial(&model, &scenario).expect("the run has begun");
    let mut open = vec![(begin(&*model, spec, &initial).map_err(Divergence::of)?, initial)];
    let mut followed = 0;
    while let Some((shadow, state)) = open.pop() {
        for (_, action) in edges.extract_if(|(from, _)| *from == state) {
            let next = model.step(&state, &action).expect("the lockstep has taken this step");
            let mut shadow = shadow.clone();
            follow(&*model, (&state, &action, &next), &mut shadow)
                .map_err(|reason| Divergence::of(format!("{action:?} in {state:?}: {reason}")))?;
            open.push((shadow, next));
            followed += 1;
        }
    }
    Ok(followed)
}
