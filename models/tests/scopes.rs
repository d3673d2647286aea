//! Each reduction against the plain model.

use std::collections::{HashMap, HashSet};

use bisim_models::common::{Spec, Symmetry};
use bisim_models::paxos::multi_paxos::MultiPaxos;
use bisim_models::raft::Raft;
use bisim_models::scope::{Method, Scope, Scoped, Scopes};
use bisim_models::zab::Zab;

type Constants = &'static [(&'static str, u32)];

/// All that a search learns from one state.
#[derive(Debug, PartialEq)]
struct Behaviour<State: Eq + std::hash::Hash> {
    /// The value of each property and situation, and whether the state is within the bounds.
    labels: Vec<bool>,
    /// Each step: its class, the value of each property of steps, and the next representative.
    steps: HashSet<(usize, Vec<bool>, State)>,
}

struct Reduced<S: Scopes> {
    model: Scoped<S>,
    reduction: Symmetry<S::State>,
}

impl<S: Scopes> Reduced<S> {
    fn at(constants: Constants) -> Self {
        let params = Scope::new("", "").at(constants).params(S::PARAMETERS);
        let model = Scoped::<S>::new(&params).expect("the constants make a model");
        Self { reduction: model.model().reduction(), model }
    }

    fn steps(&self, state: &S::State) -> Vec<(S::Action, S::State)> {
        let mut actions = Vec::new();
        self.model.candidates(state, &mut actions);
        let take = |action| self.model.step(state, &action).ok().map(|next| (action, next));
        actions.into_iter().filter_map(take).collect()
    }

    fn behaviour(&self, state: &S::State) -> Behaviour<S::State> {
        let model = &self.model;
        let (of_states, of_steps) = (model.state_properties(), model.step_properties());
        let labels = of_states.iter().map(|p| (p.property.condition)(model, state));
        let steps = self.steps(state).into_iter().map(|(action, next)| {
            let labels = of_steps.iter().map(|p| (p.condition)(model, state, &action, &next));
            (S::class_of(&action), labels.collect(), self.reduction.representative(&next))
        });
        Behaviour { labels: labels.chain([model.within(state)]).collect(), steps: steps.collect() }
    }

    /// The reachable states within the bounds, one for each key.
    fn search(&self, key: impl Fn(&S::State) -> S::State) -> HashSet<S::State> {
        let mut open = self.model.initial();
        let mut seen: HashSet<_> = open.iter().map(&key).collect();
        while let Some(state) = open.pop() {
            let next = self.steps(&state).into_iter().map(|(_, next)| next);
            open.extend(next.filter(|next| self.model.within(next) && seen.insert(key(next))));
        }
        seen
    }
}

/// All states of the plain search with one representative behave alike, so the reduction is a
/// bisimulation. The reduced search finds exactly their representatives.
fn agrees_with_the_plain_search<S: Scopes>(constants: Constants) {
    let reduced = Reduced::<S>::at(constants);
    let representative = |state: &_| reduced.reduction.representative(state);
    let plain = reduced.search(Clone::clone);
    let mut classes = HashMap::new();
    for state in &plain {
        let first =
            classes.entry(representative(state)).or_insert_with(|| reduced.behaviour(state));
        assert!(*first == reduced.behaviour(state), "{constants:?}: {state:?}");
    }
    println!("{} {constants:?}: {} states in {} classes", S::NAME, plain.len(), classes.len());
    assert!(2 * classes.len() < plain.len(), "{constants:?}: little is reduced");
    assert!(reduced.search(representative) == classes.into_keys().collect(), "{constants:?}");
}

/// Far beyond a plain search, a state behaves as its representative does, and renaming the servers
/// keeps the representative.
fn agrees_on_walks<S: Scopes>(walks: u32) {
    let mut rng = fastrand::Rng::with_seed(0);
    for scope in S::SCOPES {
        let Method::Walks { depth, .. } = scope.method else { continue };
        let reduced = Reduced::<S>::at(scope.constants);
        let Reduced { model, reduction } = &reduced;
        let mut order: Vec<_> = (0..reduction.processes).collect();
        for _ in 0..walks {
            let mut state = model.initial().remove(0);
            for _ in 0..depth {
                let chosen = reduction.representative(&state);
                assert!(reduced.behaviour(&state) == reduced.behaviour(&chosen), "{state:?}");
                rng.shuffle(&mut order);
                assert_eq!(reduction.representative(&(reduction.rename)(&state, &order)), chosen);
                // The first of several exponential clocks is a choice by weight.
                let steps = reduced.steps(&state).into_iter().filter(|(_, to)| model.within(to));
                let rate = |action| f64::from(model.model().weight(&state, &action));
                let clocks = steps.map(|(action, next)| (-rng.f64().ln() / rate(action), next));
                let Some((_, next)) = clocks.min_by(|a, b| a.0.total_cmp(&b.0)) else { break };
                state = next;
            }
        }
    }
}

#[test]
fn the_reduction_of_raft_is_exact() {
    agrees_with_the_plain_search::<Raft>(&[("max_msgs", 1)]);
    agrees_on_walks::<Raft>(1);
}

#[test]
fn the_reduction_of_zab_is_exact() {
    let one_leader = &[("servers", 3), ("max_timeouts", 0), ("max_transactions", 1)];
    agrees_with_the_plain_search::<Zab>(one_leader);
    agrees_with_the_plain_search::<Zab>(&[("max_timeouts", 1)]);
    agrees_on_walks::<Zab>(1);
}

#[test]
fn the_reduction_of_multi_paxos_is_exact() {
    agrees_with_the_plain_search::<MultiPaxos>(&[("slots", 1), ("forgets", 1)]);
    agrees_with_the_plain_search::<MultiPaxos>(&[("acceptors", 2)]);
    agrees_on_walks::<MultiPaxos>(2);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_raft_is_reduced_exactly_through_a_change_of_leader() {
    let figure_8 = &[("servers", 3), ("max_term", 4), ("max_msgs", 1), ("start", 2)];
    agrees_with_the_plain_search::<Raft>(figure_8);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_zab_is_reduced_exactly_through_a_change_of_leader() {
    let one_fault =
        &[("servers", 3), ("max_timeouts", 1), ("max_transactions", 1), ("max_restarts", 0)];
    agrees_with_the_plain_search::<Zab>(one_fault);
}

#[test]
#[ignore = "deep: .ci/deep runs it"]
fn deep_reductions_agree_on_more_walks() {
    agrees_on_walks::<Raft>(10);
    agrees_on_walks::<Zab>(10);
    agrees_on_walks::<MultiPaxos>(20);
}
