//! Models on which Stateright misses a violation, stops early or reports a needlessly long path.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::sync::Arc;

use bisim_checker::{Classes, Cut, Options, PropertyVerdict, Verdict, check};
use stateright::{Checker, HasDiscoveries, Model, Property};

use super::graph::{ENGINES, Graph};

#[expect(clippy::disallowed_types, reason = "shows why the type is banned")]
type Hashed = stateright::util::HashableHashSet<u8>;

/// A set that a state can hold.
trait Set: Clone + Debug + Default + PartialEq + Send + Sync + 'static {
    fn add(&mut self, member: u8);
    fn size(&self) -> usize;
}

macro_rules! sets {
    ($($set:ty)*) => {$(
        impl Set for $set {
            fn add(&mut self, member: u8) {
                self.insert(member);
            }

            fn size(&self) -> usize {
                self.len()
            }
        }
    )*};
}

sets!(Hashed BTreeSet<u8>);

/// Adds `a` or `b` to one of two sets.
struct TwoSets<S>(PhantomData<S>);

impl<S: Set> Model for TwoSets<S> {
    type State = (S, S);
    type Action = (bool, u8);

    fn init_states(&self) -> Vec<(S, S)> {
        vec![Default::default()]
    }

    fn actions(&self, _: &(S, S), actions: &mut Vec<(bool, u8)>) {
        actions.extend([(false, b'a'), (false, b'b'), (true, b'a'), (true, b'b')]);
    }

    fn next_state(&self, sets: &(S, S), (second, member): (bool, u8)) -> Option<(S, S)> {
        let mut next = sets.clone();
        if second {
            next.1.add(member)
        } else {
            next.0.add(member)
        };
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        // The first two properties are violated, because the second set may be filled first.
        vec![
            Property::always("the first is filled first", |_, sets: &(S, S)| {
                sets.0.size() > 0 || sets.1.size() == 0
            }),
            Property::always("the second does not have all", |_, sets: &(S, S)| {
                sets.0.size() > 0 || sets.1.size() < 2
            }),
            Property::always("everything is explored", |_, _| true),
        ]
    }
}

#[test]
fn two_hash_sets_alias_in_stateright() {
    let stateright = TwoSets::<Hashed>(PhantomData).checker().spawn_bfs().join();
    assert_eq!(stateright.unique_state_count(), 12, "Stateright merges other states now");
    assert!(stateright.discovery("the first is filled first").is_none());
    assert!(stateright.discovery("the second does not have all").is_none());

    // With `BTreeSet`, which hashes its length, the checker finds all states and both violations.
    let model = Arc::new(TwoSets::<BTreeSet<u8>>(PhantomData));
    let options = Options { keep_going: true, ..Options::default() };
    let ours = check(model, &Classes::one("add"), &options);
    assert_eq!(ours.distinct, 16);
    let verdicts: Vec<_> = ours.properties.iter().map(|property| property.verdict).collect();
    assert_eq!(verdicts[..2], [PropertyVerdict::Violated; 2]);
}

#[test]
fn the_path_is_a_shortest_one() {
    // Two bad states: one step away, and four.
    let graph = Graph::new(&[(0, 1), (0, 2), (2, 3), (3, 4), (4, 5)]).bad(&[1, 5]);
    let ours = graph.run(&Options { keep_going: true, ..Options::default() });
    let path = ours.properties[0].path.as_ref().expect("the property is violated");
    assert_eq!((path.initial, &path.steps[..]), (0, &[(1, 1)][..]));

    let stateright = graph.checker().spawn_bfs().join();
    let path = stateright.discovery("good").expect("Stateright finds a violation");
    assert_eq!(path.into_actions().len(), 4, "Stateright now finds a shorter path");
}

#[test]
fn a_truncated_run_does_not_hold() {
    let graph = Graph::chain(5_000).bad(&[5_000]);
    let ours = graph.run(&Options { max_states: Some(100), ..Options::default() });
    assert_eq!((ours.verdict(), ours.cut), (Verdict::Truncated, Some(Cut::States)));
    assert_eq!(ours.distinct, 100);

    let stateright = graph.clone().checker().target_state_count(100).spawn_bfs().join();
    assert!(stateright.unique_state_count() < 5_000);
    assert!(stateright.is_done(), "Stateright now tells that it was cut");
    assert!(stateright.discovery("good").is_none());
}

#[test]
fn a_model_without_properties_is_explored() {
    let mut graph = Graph::chain(10);
    graph.without_properties = true;
    for engine in ENGINES {
        let outcome = graph.run(&Options { engine, ..Options::default() });
        assert_eq!((outcome.distinct, outcome.depth, outcome.cut), (11, 11, None), "{engine:?}");
        assert_eq!(outcome.verdict(), Verdict::Vacuous, "nothing is claimed that could hold");
    }
    let stateright = graph.checker().spawn_bfs().join();
    assert!(stateright.unique_state_count() < 11, "Stateright now explores it by itself");
}

#[test]
fn stateright_stops_early_unless_it_is_given_more_to_find() {
    let mut graph = Graph::chain(5_000).bad(&[1]);
    graph.goal.insert(2);
    let alone = graph.clone().checker().finish_when(HasDiscoveries::All).spawn_bfs().join();
    assert!(alone.unique_state_count() < 5_001, "Stateright now explores it by itself");
    for engine in ENGINES {
        let options = Options { engine, keep_going: true, ..Options::default() };
        let outcome = graph.run(&options);
        assert_eq!((outcome.distinct, outcome.verdict()), (5_001, Verdict::Violated), "{engine:?}");
    }
}
