//! Of all states that differ in the names of equal processes only, a search explores one.

use std::collections::HashSet;

use bisim_models::classics::two_phase_commit::TwoPhaseCommit;
use bisim_models::common::{Params, Preset, Spec};
use bisim_models::paxos::paxos::Paxos;
use bisim_proofs::checker::{Instance, Options, fingerprint};

/// All orders of the numbers below `n`.
fn orders(n: usize) -> Vec<Vec<usize>> {
    (0..n).fold(vec![Vec::new()], |orders, next| {
        let with_next = |order: Vec<usize>| {
            (0..=order.len()).map(move |place| {
                let mut order = order.clone();
                order.insert(place, next);
                order
            })
        };
        orders.into_iter().flat_map(with_next).collect()
    })
}

/// The reachable states.
fn states<S: Spec>(spec: &S) -> Vec<S::State> {
    let (mut all, mut seen, mut next) = (spec.initial(), HashSet::new(), 0);
    all.retain(|state| seen.insert(fingerprint(state)));
    while let Some(state) = all.get(next).cloned() {
        let mut actions = Vec::new();
        spec.candidates(&state, &mut actions);
        let steps = actions.iter().filter_map(|action| spec.step(&state, action).ok());
        let new = steps.filter(|next| spec.within(next) && seen.insert(fingerprint(next)));
        all.extend(new.collect::<Vec<_>>());
        next += 1;
    }
    all
}

fn agrees<S: Spec>(changes: &[(&str, u32)]) {
    let params = Params::preset(S::PARAMETERS, Preset::Quick);
    let params = changes.iter().fold(params, |params, (name, value)| params.with(name, *value));
    let spec = S::new(&params).expect("the parameters make a model");
    let symmetry = spec.symmetry().expect("the model knows equal processes");
    let orders = orders(symmetry.processes);
    let states = states(&spec);
    let mut orbits = HashSet::new();
    for state in &states {
        let names = |order: &Vec<usize>| (symmetry.rename)(state, order);
        let all: Vec<_> = orders.iter().map(names).collect();
        let representative = symmetry.representative(state);
        assert!(all.contains(&representative), "{state:?} is not like {representative:?}");
        assert!(all.iter().all(|other| symmetry.representative(other) == representative));
        orbits.extend(all.iter().map(fingerprint).min());
    }
    let check = |symmetry, workers| {
        let options = Options { symmetry, workers, temporal: false, ..Options::default() };
        Instance::new::<S>(&params).expect("the parameters make a model").check(&options)
    };
    let (whole, one) = (check(false, 1), check(true, 1));
    assert_eq!((whole.distinct, one.distinct), (states.len() as u64, orbits.len() as u64));
    assert!(one.distinct < whole.distinct / 3, "{} orbits", one.distinct);
    assert_eq!((one.depth, one.verdict()), (whole.depth, whole.verdict()));
    assert_eq!(check(true, 2).distinct, one.distinct);
}

#[test]
fn a_search_finds_the_orbits_of_brute_force() {
    agrees::<TwoPhaseCommit>(&[("managers", 4)]);
    agrees::<TwoPhaseCommit>(&[("managers", 5)]);
    agrees::<Paxos>(&[]);
    agrees::<Paxos>(&[("acceptors", 4), ("max_ballot", 0)]);
}
