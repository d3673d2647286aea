//! Unequal states that have one hash.

use std::hash::{Hash, Hasher};

use bisim_checker::report::PartialAudit;
use bisim_checker::{FaultKind, Options, Verdict};

use super::hidden::MapOf;
use super::{Small, classes, searches};

#[expect(clippy::disallowed_types, reason = "other people's models use it")]
pub(super) type Set = stateright::util::HashableHashSet<u8>;

/// A binary tree of `nodes` states that each hold two sets. From the last node, one more step moves
/// the only member to the other set, which leaves the hash unchanged.
fn moving(nodes: u32) -> Small<(u32, Set, Set)> {
    Small::new((1, Set::from_iter([7]), Set::new()), move |(n, left, right), action| {
        match 2 * n + u32::from(action) {
            child if child <= nodes => Some((child, left.clone(), right.clone())),
            _ => (*n == nodes && right.is_empty()).then(|| (*n, right.clone(), left.clone())),
        }
    })
}

#[test]
fn sets_side_by_side_are_told_apart() {
    for options in searches() {
        let report = moving(1).always(|_, state| state.2.is_empty()).report(&options);
        assert_eq!((report.verdict, report.fault()), (Verdict::Violated, None), "{report}");
        moving(1).eventually(|_, state| state.1.is_empty()).report(&options).assert_holds();
    }
}

#[test]
fn one_pair_of_colliding_sets_among_many_states_is_told_apart() {
    let report = moving(200_000).always(|_, state| state.2.is_empty()).report(&Options::default());
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Violated, 200_001));
}

/// The two deepest states differ only in which set holds 9, so they have the same hash. No step
/// leads from one to the other.
#[test]
fn a_rare_pair_of_last_states_is_told_apart() {
    let sets = |left: &[u8], right: &[u8]| {
        (Set::from_iter(left.iter().copied()), Set::from_iter(right.iter().copied()))
    };
    let model = Small::new((1u32, Set::new(), Set::new()), move |(n, ..), action| {
        let (n, (left, right)) = match (2 * n + u32::from(action), action) {
            (child @ 2..=50_000, 0) => (child, sets(&[1], &[])),
            (child @ 2..=50_000, _) => (child, sets(&[], &[1])),
            (100_000, _) => (0, sets(&[9], &[])),
            (100_001, _) => (0, sets(&[], &[9])),
            _ => return None,
        };
        Some((n, left, right))
    });
    let report = model.always(|_, state| !state.2.contains(&9)).report(&Options::default());
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Violated, 50_002), "{report}");
}

/// A state with two maps whose entries can have the same hash: Stateright's sets hash no length, so
/// `(0, {1})` in `locks` hashes like `(0, ({1}, {}))` in `done`.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Tables {
    locks: MapOf<u8, Set>,
    clock: u32,
    done: MapOf<u8, (Set, Set)>,
}

fn locked() -> Tables {
    Tables { locks: MapOf::from_iter([(0, Set::from_iter([1]))]), ..Tables::default() }
}

fn done(left: &[u8], right: &[u8]) -> Tables {
    let sets = (left.iter().copied().collect(), right.iter().copied().collect());
    Tables { done: MapOf::from_iter([(0, sets)]), ..Tables::default() }
}

/// Returns the state that follows `state` in `chain`.
fn successor(chain: &[Tables], state: &Tables) -> Option<Tables> {
    chain.iter().skip_while(|&known| known != state).nth(1).cloned()
}

#[test]
fn a_state_keeps_its_key_after_a_state_with_the_same_digest() {
    let chain = [done(&[], &[]), done(&[1], &[]), locked()];
    let model = Small::new(chain[0].clone(), move |state, _| successor(&chain, state));
    let report = model.always(|_, _| true).report(&Options::default());
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 3), "{report}");
}

#[test]
fn earlier_states_hide_no_violation_beyond_the_budget_of_the_audit() {
    let chain = [locked(), done(&[], &[]), done(&[1], &[]), Tables::default(), done(&[], &[1])];
    let mut model =
        Small::new(Tables { clock: 1, ..done(&[0], &[]) }, move |state, _| match state.clock {
            0 => successor(&chain, state),
            700 => Some(locked()),
            clock => Some(Tables { clock: clock + 1, ..state.clone() }),
        });
    model.actions = |state| vec![0; if state.clock > 0 { 1000 } else { 1 }];
    let model = model.always(|_, state| state.done.values().all(|sets| sets.1.is_empty()));
    let report = model.report(&Options::default());
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Violated, 705), "{report}");
    assert_eq!((report.partial_audit(), report.fault()), (Some(PartialAudit::Sampled), None));
}

#[test]
fn the_report_suggests_btree_set_only_if_the_search_formats_states() {
    for options in searches() {
        let slow = moving(1).always(|_, _| true).report(&options).to_string();
        assert!(slow.contains("formatted every state") && slow.contains("BTreeSet"), "{slow}");
        assert!(slow.contains("Check::of_actors"), "{slow}");
        let fast = super::counter(3).always(|_, _| true).report(&options).to_string();
        assert!(!fast.contains("formatted"), "{fast}");
    }
}

#[test]
fn the_order_of_insertion_makes_no_difference() {
    let model = Small::new((0u32, Set::new(), Set::new()), |_, action| {
        let members = (0..50).map(|member| if action == 0 { member } else { 49 - member });
        Some((0, members.collect(), Set::new()))
    });
    let report = model.always(|_, _| true).report(&Options::default());
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 2), "{report}");
}

#[test]
fn sets_that_debug_hides_are_noticed_by_a_property() {
    #[derive(Clone, Hash)]
    struct Hidden(Set, Set);

    impl std::fmt::Debug for Hidden {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("hidden")
        }
    }

    let initial = Hidden(Set::from_iter([7]), Set::new());
    let model = Small::new(initial, |sets, _| Some(Hidden(sets.1.clone(), sets.0.clone())));
    let report = model.always(|_, sets| sets.1.is_empty()).report(&Options::default());
    assert_eq!(report.verdict, Verdict::Truncated, "{report}");
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Forgetful {
    pub(super) hashed: u8,
    pub(super) forgotten: u8,
}

impl Hash for Forgetful {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hashed.hash(hasher);
    }
}

#[test]
fn an_unhashed_field_is_reported_unless_states_are_compared_or_the_hash_is_trusted() {
    let model = Small::new(Forgetful { hashed: 0, forgotten: 0 }, |state, action| {
        let hashed = (state.hashed + action) % 3;
        Some(Forgetful { hashed, forgotten: (state.forgotten + 1 - action) % 3 })
    });
    let model = model.always(|_, state| state.forgotten < 2);
    for options in &searches()[..2] {
        let report = model.report(options);
        assert_eq!(report.verdict, Verdict::Truncated, "{report}");
        assert_eq!(report.fault().unwrap().kind, FaultKind::Collision);
        assert!(report.conclusion().contains("the same hash (forgotten: 0→1)"), "{report}");
    }
    let exact = model.report_by(classes().comparing_states());
    assert_eq!(exact.violated().unwrap().trace.as_ref().unwrap().len(), 2);
    let view = model.report_by(classes().trusting_hash());
    assert_eq!((view.verdict, view.outcome.distinct), (Verdict::Holds, 3));
}
