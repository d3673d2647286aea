//! Fair liveness on tiny graphs: the checker finds a lasso exactly where one breaks a property.

mod random;

use std::collections::BTreeSet;
use std::sync::Arc;

use bisim_checker::breaks;
use bisim_checker::{
    Classes, Cut, Engine, Options, Outcome, Path, PropertyOutcome, PropertyVerdict, Verdict, check,
};
use bisim_models::common::{Fairness, Model, Property, Strength, TemporalProperty, Value};
use stateright::{Checker, Expectation};

/// A graph whose states are numbers and whose actions are edges `(from, to, kind of action)`.
#[derive(Clone, Debug, Default)]
struct Graph {
    initial: Vec<u8>,
    edges: Vec<(u8, u8, usize)>,
    /// The states that satisfy `p` in `p ~> q`. Those in `goal` satisfy `q`.
    cause: BTreeSet<u8>,
    goal: BTreeSet<u8>,
    outside: BTreeSet<u8>,
    /// True if the model also lists the goal as one of Stateright's `eventually` properties.
    eventually: bool,
}

type Edge = (u8, u8, usize);

impl Graph {
    fn new(edges: &[Edge]) -> Self {
        Self { initial: vec![0], edges: edges.to_vec(), ..Self::default() }
    }

    fn goal(mut self, states: &[u8]) -> Self {
        self.goal.extend(states);
        self
    }

    fn cause(mut self, states: &[u8]) -> Self {
        self.cause.extend(states);
        self
    }

    fn outside(mut self, states: &[u8]) -> Self {
        self.outside.extend(states);
        self
    }
}

impl Model for Graph {
    type State = u8;
    type Action = Edge;

    fn init_states(&self) -> Vec<u8> {
        self.initial.clone()
    }

    fn actions(&self, state: &u8, actions: &mut Vec<Edge>) {
        actions.extend(self.edges.iter().filter(|(from, ..)| from == state));
    }

    fn next_state(&self, _: &u8, (_, to, _): Edge) -> Option<u8> {
        Some(to)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let explored = Property::always("everything is explored", |_, _| true);
        let goal = Property::eventually("goal", |graph: &Self, state| graph.goal.contains(state));
        if self.eventually { vec![explored, goal] } else { vec![explored] }
    }

    fn within_boundary(&self, state: &u8) -> bool {
        !self.outside.contains(state)
    }
}

/// The forms of temporal property: `<>q`, `[]<>q`, `<>[]q` and `p ~> q`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Eventually,
    AlwaysEventually,
    EventuallyAlways,
    LeadsTo,
}

const KINDS: [Kind; 4] =
    [Kind::Eventually, Kind::AlwaysEventually, Kind::EventuallyAlways, Kind::LeadsTo];

fn property(kind: Kind, fairness: &Fairness<Graph>) -> TemporalProperty<Graph> {
    let goal = |graph: &Graph, state: &u8| graph.goal.contains(state);
    let cause = |graph: &Graph, state: &u8| graph.cause.contains(state);
    let property = match kind {
        Kind::Eventually => TemporalProperty::eventually("goal", "a test", goal),
        Kind::AlwaysEventually => TemporalProperty::always_eventually("goal", "a test", goal),
        Kind::EventuallyAlways => TemporalProperty::eventually_always("goal", "a test", goal),
        Kind::LeadsTo => TemporalProperty::leads_to("goal", "a test", cause, goal),
    };
    property.under(fairness)
}

/// Returns a fairness with a separate condition for each of these `kinds` of action.
fn to(strength: Strength, kinds: &[usize]) -> Fairness<Graph> {
    let kinds = kinds.to_vec();
    Fairness::of(strength, "each kind", move |_, _, &(_, _, kind): &Edge| {
        kinds.contains(&kind).then_some(kind)
    })
}

fn weak(kinds: &[usize]) -> Fairness<Graph> {
    to(Strength::Weak, kinds)
}

fn strong(kinds: &[usize]) -> Fairness<Graph> {
    to(Strength::Strong, kinds)
}

fn run<M>(
    model: &Arc<M>,
    property: &TemporalProperty<M>,
    options: &Options,
) -> Outcome<M::State, M::Action>
where
    M: Model<State: Value, Action: Value> + Send + Sync + 'static,
{
    let classes = Classes::one("edge").stopping_anywhere().with_temporal(vec![property.clone()]);
    check(Arc::clone(model), &classes, options)
}

/// Returns the stem and the cycle of the checker's counterexample, if any, and verifies it with
/// `breaks`.
fn lasso(graph: &Graph, property: &TemporalProperty<Graph>) -> Option<(Vec<u8>, Vec<u8>)> {
    lasso_within(graph, property, &Options::default())
}

fn lasso_within(
    graph: &Graph,
    property: &TemporalProperty<Graph>,
    options: &Options,
) -> Option<(Vec<u8>, Vec<u8>)> {
    let outcome = run(&Arc::new(graph.clone()), property, options);
    let whole = outcome.complete() && outcome.graph.is_some_and(|graph| !graph.left_boundary);
    let found = outcome.properties.into_iter().find(|p| p.name == "goal").expect("it is judged");
    let PropertyOutcome { verdict, path, cycle, .. } = found;
    let Some((path, cycle)) = path.zip(cycle) else {
        if whole {
            assert_eq!(verdict, PropertyVerdict::Holds);
        } else if verdict != PropertyVerdict::Undecided {
            // If the checker says that the property holds, it must also hold without the boundary.
            let unbounded = Graph { outside: BTreeSet::new(), ..graph.clone() };
            assert_eq!((verdict, lasso(&unbounded, property)), (PropertyVerdict::Holds, None));
        }
        return None;
    };
    assert_eq!(verdict, PropertyVerdict::Violated);
    assert_eq!(breaks(graph, property, &path, &cycle), Ok(()), "{path:?} {cycle:?}");
    assert!(cycle.last().is_none_or(|(_, back)| back == path.last()));
    let states = |steps: &[(Edge, u8)]| steps.iter().map(|(_, state)| *state).collect::<Vec<_>>();
    let mut stem = vec![path.initial];
    stem.extend(states(&path.steps));
    Some((stem, states(&cycle)))
}

/// Returns whether Stateright finds a counterexample to the goal as an `eventually`.
fn stateright(graph: &Graph) -> bool {
    let graph = Graph { eventually: true, ..graph.clone() };
    graph.checker().spawn_bfs().join().discovery("goal").is_some()
}

#[test]
fn a_cycle_that_avoids_the_goal_violates_eventually() {
    // 0 -> 1 <-> 2, with an exit from 2 to the goal 3 that a behaviour need not take.
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 1, 0), (2, 3, 1)]).goal(&[3]);
    let found = lasso(&graph, &property(Kind::Eventually, &Fairness::progress()));
    assert_eq!(found, Some((vec![0, 1], vec![2, 1])));
    assert!(!stateright(&graph), "Stateright now sees that the goal may be missed for ever");
    // Weak fairness does not force the step from 2 to the goal, because that step is disabled in
    // state 1. Strong fairness forces it.
    assert!(lasso(&graph, &property(Kind::Eventually, &weak(&[0, 1]))).is_some());
    assert_eq!(lasso(&graph, &property(Kind::Eventually, &strong(&[0, 1]))), None);
}

/// State 3 is reached both through the goal and around it. A search that remembers only the first
/// path to each state misses the counterexample for one order of the actions.
#[test]
fn a_path_around_the_goal_is_found_in_either_action_order() {
    let mut missed = 0;
    for edges in [[(0, 1, 0), (0, 2, 0)], [(0, 2, 0), (0, 1, 0)]] {
        let joined = [(1, 3, 0), (2, 3, 0)];
        let graph = Graph::new(&[edges.as_slice(), joined.as_slice()].concat()).goal(&[1]);
        let found = lasso(&graph, &property(Kind::Eventually, &Fairness::progress()));
        assert_eq!(found, Some((vec![0, 2, 3], vec![])));
        missed += usize::from(!stateright(&graph));
    }
    assert_eq!(missed, 1, "Stateright now finds the goal missed in either order, or in none");
}

/// A self-loop does not satisfy a fairness condition, as with `<<A>>_v` in TLA+.
#[test]
fn fairness_ignores_stuttering_steps() {
    let graph = Graph::new(&[(0, 0, 0), (0, 1, 0)]).goal(&[1]);
    for fairness in [weak(&[0]), strong(&[0]), Fairness::progress()] {
        assert_eq!(lasso(&graph, &property(Kind::Eventually, &fairness)), None);
    }
    // An action that can only stutter does not count as enabled, so the state may repeat for ever.
    let graph = Graph::new(&[(0, 0, 0)]).goal(&[1]);
    for fairness in [weak(&[0]), strong(&[0])] {
        let found = lasso(&graph, &property(Kind::Eventually, &fairness));
        assert_eq!(found, Some((vec![0], vec![])));
    }
}

/// The action that leads to the goal is enabled in state 1 of the cycle, but not in state 0.
#[test]
fn weak_fairness_is_not_strong_fairness() {
    let graph = Graph::new(&[(0, 1, 0), (1, 0, 0), (1, 2, 1)]).goal(&[2]);
    let with = |fairness: &Fairness<Graph>| lasso(&graph, &property(Kind::Eventually, fairness));
    assert_eq!(with(&weak(&[0, 1])), Some((vec![0], vec![1, 0])));
    assert_eq!(with(&weak(&[0]).and(strong(&[1]))), None);
    // If the action that leads to the goal is enabled in both states, weak fairness forces it.
    let graph = Graph::new(&[(0, 1, 0), (1, 0, 0), (1, 2, 1), (0, 2, 1)]).goal(&[2]);
    assert_eq!(lasso(&graph, &property(Kind::Eventually, &weak(&[1]))), None);
    assert!(lasso(&graph, &property(Kind::Eventually, &weak(&[0]))).is_some());
}

/// A strongly connected component that violates strong fairness may still contain a fair cycle.
#[test]
fn a_part_of_an_unfair_component_may_be_fair() {
    // 0 <-> 1 <-> 2, and kind 1 leads from 2 to the goal. A behaviour that avoids 2 is fair.
    let edges = [(0, 1, 0), (1, 0, 0), (1, 2, 0), (2, 1, 0), (2, 3, 1)];
    let graph = Graph::new(&edges).goal(&[3]);
    let found = lasso(&graph, &property(Kind::Eventually, &strong(&[1]).and(Fairness::progress())));
    assert_eq!(found, Some((vec![0], vec![1, 0])));
}

/// Under strong fairness to three kinds of action, the reported cycle must take each of them.
#[test]
fn a_cycle_satisfies_every_fairness_condition() {
    let edges = [(0, 1, 0), (1, 0, 0), (1, 2, 1), (2, 1, 1), (2, 3, 2), (3, 2, 2)];
    let graph = Graph::new(&edges);
    let (_, cycle) = lasso(&graph, &property(Kind::AlwaysEventually, &strong(&[0, 1, 2]))).unwrap();
    assert_eq!(BTreeSet::from_iter(cycle), BTreeSet::from([0, 1, 2, 3]));
}

#[test]
fn leads_to_is_checked_from_each_state_with_the_cause() {
    // A goal that holds before the cause does not satisfy the property, and a cycle without the
    // goal violates it only after a cause.
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 2, 0), (0, 3, 0), (3, 4, 0), (4, 3, 0)]);
    let graph = graph.goal(&[0]);
    let fair = Fairness::progress();
    let with = |cause: &[u8]| lasso(&graph.clone().cause(cause), &property(Kind::LeadsTo, &fair));
    assert_eq!(with(&[0]), None, "the goal is reached where the cause is");
    assert_eq!(with(&[1]), Some((vec![0, 1, 2], vec![])));
    assert_eq!(with(&[4]), Some((vec![0, 3, 4], vec![3, 4])));
    assert_eq!(with(&[9]), None);
    // The goal at 2 satisfies the causes before it, but not the one after it.
    let chain = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 3, 0)]).goal(&[2]);
    assert_eq!(lasso(&chain.clone().cause(&[0, 1]), &property(Kind::LeadsTo, &fair)), None);
    assert!(lasso(&chain.cause(&[3]), &property(Kind::LeadsTo, &fair)).is_some());
}

#[test]
fn always_eventually_is_stronger_than_eventually() {
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 2, 0)]).goal(&[1]);
    let fair = Fairness::progress();
    assert_eq!(lasso(&graph, &property(Kind::Eventually, &fair)), None);
    assert_eq!(
        lasso(&graph, &property(Kind::AlwaysEventually, &fair)),
        Some((vec![0, 1, 2], vec![]))
    );
    let round = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 0, 0)]).goal(&[1]);
    assert_eq!(lasso(&round, &property(Kind::AlwaysEventually, &fair)), None);
}

#[test]
fn eventually_always_is_stronger_than_always_eventually() {
    // 0 -> 1 <-> 2 -> 3, where 1 has the goal as well as 3.
    let edges = [(0, 1, 0), (1, 2, 0), (2, 1, 0), (2, 3, 1), (3, 3, 0)];
    let graph = Graph::new(&edges).goal(&[1, 3]);
    let fair = Fairness::progress();
    assert_eq!(lasso(&graph, &property(Kind::AlwaysEventually, &fair)), None);
    let stays = |fairness| lasso(&graph, &property(Kind::EventuallyAlways, fairness));
    // The cycle visits the state without the goal.
    assert_eq!(stays(&fair), Some((vec![0, 1], vec![2, 1])));
    assert_eq!(stays(&strong(&[0, 1])), None);
    // `eventually_always` allows the goal to be false before it holds for good. A behaviour that
    // ends in a state without the goal violates the property.
    let chain = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 3, 0)]);
    let stays = |goal: &[u8]| {
        lasso(&chain.clone().goal(goal), &property(Kind::EventuallyAlways, &Fairness::progress()))
    };
    assert_eq!(stays(&[1, 3]), None);
    assert_eq!(stays(&[1, 2]), Some((vec![0, 1, 2, 3], vec![])));
}

#[test]
fn a_terminal_state_repeats_for_ever() {
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0)]).goal(&[9]);
    let found = lasso(&graph, &property(Kind::Eventually, &strong(&[0])));
    assert_eq!(found, Some((vec![0, 1, 2], vec![])));
    assert_eq!(lasso(&graph.goal(&[2]), &property(Kind::AlwaysEventually, &weak(&[0]))), None);
}

/// Without fairness a behaviour may stop anywhere, but the checker prefers to report a cycle.
#[test]
fn without_fairness_everything_may_stop() {
    let graph = Graph::new(&[(0, 1, 0)]).goal(&[1]);
    let none = property(Kind::Eventually, &Fairness::none());
    assert_eq!(lasso(&graph, &none), Some((vec![0], vec![])));
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 1, 0)]);
    assert_eq!(lasso(&graph, &none), Some((vec![0, 1], vec![2, 1])));
}

#[test]
fn a_path_over_the_boundary_is_no_lasso() {
    // The only step from 1 leaves the boundary, so 1 is not a dead end.
    let graph = Graph::new(&[(0, 1, 0), (1, 2, 0)]).goal(&[9]).outside(&[2]);
    let fair = property(Kind::Eventually, &weak(&[0]));
    assert_eq!(lasso(&graph, &fair), None);
    let outcome = run(&Arc::new(graph.clone()), &fair, &Options::default());
    assert_eq!(outcome.verdict(), Verdict::Truncated);
    assert!(outcome.graph.expect("a graph was stored").left_boundary);
    // A cycle inside the boundary is a counterexample, unless fairness forces a step out of it.
    let graph = Graph::new(&[(0, 1, 0), (1, 0, 0), (1, 2, 1), (0, 2, 1)]).goal(&[9]).outside(&[2]);
    assert!(lasso(&graph, &property(Kind::Eventually, &weak(&[0]))).is_some());
    assert_eq!(lasso(&graph, &property(Kind::Eventually, &weak(&[1]))), None);
    let within = Graph::new(&[(0, 1, 0)]);
    let outcome = run(&Arc::new(within), &fair, &Options::default());
    assert!(!outcome.graph.expect("a graph was stored").left_boundary);
}

#[test]
fn a_truncated_search_decides_a_property_only_by_finding_a_lasso() {
    let chain = Graph::new(&[(0, 1, 0), (1, 2, 0), (2, 3, 0), (3, 4, 0)]).goal(&[9]);
    let fair = property(Kind::Eventually, &weak(&[0]));
    for bound in [
        Options { max_depth: Some(3), ..Options::default() },
        Options { max_states: Some(3), ..Options::default() },
    ] {
        assert_eq!(lasso_within(&chain, &fair, &bound), None);
        let outcome = run(&Arc::new(chain.clone()), &fair, &bound);
        assert_eq!(outcome.verdict(), Verdict::Truncated);
        // A lasso within the limits is still a counterexample.
        let mut lassos = chain.clone();
        lassos.edges.push((1, 0, 0));
        let outcome = run(&Arc::new(lassos), &fair, &bound);
        assert_eq!(outcome.verdict(), Verdict::Violated);
        assert!(matches!(outcome.cut, Some(Cut::Depth | Cut::States)));
    }
    assert!(lasso(&chain, &fair).is_some());
}

#[test]
fn no_graph_is_stored_without_temporal_properties() {
    let graph = Arc::new(Graph::new(&[(0, 1, 0)]));
    let outcome =
        check(Arc::clone(&graph), &Classes::one("edge").stopping_anywhere(), &Options::default());
    assert_eq!(outcome.graph, None);
    let left_out = Options { temporal: false, ..Options::default() };
    let outcome = run(&graph, &property(Kind::Eventually, &Fairness::none()), &left_out);
    assert_eq!((outcome.graph, outcome.properties.len()), (None, 1));
}

#[test]
fn a_stateright_eventually_property_is_decided() {
    let graph = Graph { eventually: true, ..Graph::new(&[(0, 1, 0), (1, 0, 0), (1, 2, 0)]) };
    let verdict = |graph: Graph, engine| {
        let options = Options { engine, ..Options::default() };
        check(Arc::new(graph), &Classes::one("edge").stopping_anywhere(), &options).verdict()
    };
    for engine in [Engine::Bisim, Engine::StaterightBfs] {
        assert_eq!(verdict(graph.clone().goal(&[2]), engine), Verdict::Violated);
        assert_eq!(verdict(graph.clone().goal(&[1]), engine), Verdict::Holds);
    }
}

#[test]
fn a_refuted_temporal_property_is_reached_or_vacuous() {
    let graph = Arc::new(Graph::new(&[(0, 1, 0), (1, 0, 0)]).goal(&[1]));
    let verdict = |kind, fairness: &Fairness<Graph>| {
        let outcome = run(&graph, &property(kind, fairness).refuted(), &Options::default());
        let found = outcome.properties.last().expect("it is judged");
        assert_eq!(found.expectation, Expectation::Sometimes);
        assert_eq!(found.path.is_some(), found.cycle.is_some());
        (found.verdict, outcome.verdict())
    };
    let none = Fairness::none();
    assert_eq!(verdict(Kind::Eventually, &none), (PropertyVerdict::Reached, Verdict::Holds));
    let fair = weak(&[0]);
    assert_eq!(verdict(Kind::Eventually, &fair), (PropertyVerdict::Unreached, Verdict::Vacuous));
}

/// `breaks` rejects a lasso that is unfair or that meets the goal.
#[test]
fn a_lasso_that_is_no_counterexample_is_rejected() {
    let graph = Graph::new(&[(0, 1, 0), (1, 0, 0), (1, 2, 1)]).goal(&[2]);
    let path = Path { initial: 0, steps: vec![] };
    let round = vec![((0, 1, 0), 1), ((1, 0, 0), 0)];
    let judge = |fairness: &Fairness<Graph>, cycle: &[(Edge, u8)]| {
        breaks(&graph, &property(Kind::Eventually, fairness), &path, cycle)
    };
    assert_eq!(judge(&weak(&[0, 1]), &round), Ok(()));
    let unfair = judge(&strong(&[1]), &round).expect_err("kind 1 is enabled in 1");
    assert!(unfair.contains("strong fairness to each kind (key 1)"), "{unfair}");
    assert!(judge(&weak(&[0]), &[]).is_err(), "kind 0 is enabled in 0");
    let there = Graph { goal: BTreeSet::from([1]), ..graph.clone() };
    let happens = breaks(&there, &property(Kind::Eventually, &Fairness::none()), &path, &round);
    assert!(happens.is_err_and(|why| why.contains("no longer a counterexample")));
}
