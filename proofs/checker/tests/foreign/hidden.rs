//! Models whose only violating state is at the greatest depth, and has a harmless state's hash.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

use bisim_checker::report::{CheckReport, PartialAudit};
use bisim_checker::{Check, Classes, FaultKind, Verdict, fingerprint};
use fastrand::Rng;

use super::identity::Forgetful;
use super::{Small, counter, searches};

#[expect(clippy::disallowed_types, reason = "other people's models use it")]
pub(super) type SetOf<T> = stateright::util::HashableHashSet<T>;
#[expect(clippy::disallowed_types, reason = "other people's models use it")]
pub(super) type MapOf<K, V> = stateright::util::HashableHashMap<K, V>;
type Set = SetOf<u8>;

/// The total size in bytes of the states that the checker tests for hash collisions before it
/// starts to sample. README.md states this number.
const BUDGET: u64 = 64 << 20;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Mail {
    delivered: Set,
    lost: Set,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Marker;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Id(u8);

/// The part of a state in which the violating and the harmless state differ, despite equal hashes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Secret {
    Absent,
    Struct(Mail),
    Option(Option<Set>, Set),
    List(Vec<Set>),
    Marked(Set, Marker, PhantomData<u8>, Set),
    Newtypes(Set, SetOf<Id>),
    Maps(MapOf<u8, u8>, MapOf<u8, u8>),
    InTree(BTreeMap<u8, Mail>),
    AfterTree(BTreeMap<u8, Set>, Set),
    InSet(SetOf<Mail>),
    InMap(MapOf<u8, Mail>),
    Field(Forgetful),
    FieldInSet(SetOf<Forgetful>),
}

/// Builds a `Secret` that contains the given number. The flag selects the violating or the harmless
/// value, and both have the same hash.
type Hide = fn(u8, bool) -> Secret;

/// Returns two collections. The item is in the second one if `is_bad`, and else in the first.
fn split<T: Clone, A: FromIterator<T>>(item: T, is_bad: bool) -> (A, A) {
    let with = |has: bool| has.then(|| item.clone()).into_iter().collect();
    (with(!is_bad), with(is_bad))
}

fn mail(letter: u8, is_bad: bool) -> Mail {
    let (delivered, lost) = split(letter, is_bad);
    Mail { delivered, lost }
}

const IN_SETS: [Hide; 10] = [
    |letter, is_bad| Secret::Struct(mail(letter, is_bad)),
    |letter, is_bad| {
        let (first, second) = split(letter, is_bad);
        Secret::Option(Some(first), second)
    },
    |letter, is_bad| {
        let (first, second) = split(letter, is_bad);
        Secret::List(vec![first, Set::new(), second])
    },
    |letter, is_bad| {
        let (first, second) = split(letter, is_bad);
        Secret::Marked(first, Marker, PhantomData, second)
    },
    |letter, is_bad| Secret::Newtypes(split(letter, is_bad).0, split(Id(letter), is_bad).1),
    |letter, is_bad| {
        let (first, second) = split((letter, 1), is_bad);
        Secret::Maps(first, second)
    },
    |letter, is_bad| Secret::InTree([(1, mail(letter, is_bad))].into()),
    |letter, is_bad| {
        let (first, second) = split(letter, is_bad);
        Secret::AfterTree([(1, first)].into(), second)
    },
    |letter, is_bad| Secret::InSet(SetOf::from_iter([mail(letter, is_bad)])),
    // The violating and the harmless map hold the same two values, with their keys swapped.
    |it, is_bad| Secret::InMap(MapOf::from_iter([(1, mail(it, is_bad)), (2, mail(it, !is_bad))])),
];

const IN_FIELDS: [Hide; 2] = [
    |hashed, is_bad| Secret::Field(Forgetful { hashed, forgotten: is_bad.into() }),
    |hashed, is_bad| {
        Secret::FieldInSet(SetOf::from_iter([Forgetful { hashed, forgotten: is_bad.into() }]))
    },
];

/// A flag that neither `Hash` nor `Debug` shows. Only the invariant reads it.
#[derive(Clone)]
struct Unseen(bool);

impl Hash for Unseen {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl std::fmt::Debug for Unseen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("_")
    }
}

#[derive(Clone, Debug, Hash)]
struct State {
    at: [u16; 2],
    load: String,
    secret: Secret,
    is_bad: Unseen,
}

/// A square of states with `load` bytes each. From its last corner, one step leads to a harmless
/// state, and the other one to the violation. The two have one hash.
fn square(side: u16, load: usize, hide: Hide, letter: u8) -> Small<State> {
    let (load, secret) = ("x".repeat(load), Secret::Absent);
    let initial = State { at: [0, 0], load, secret, is_bad: Unseen(false) };
    assert_eq!(fingerprint(&hide(letter, false)), fingerprint(&hide(letter, true)));
    let model = Small::new(initial, move |state, axis| {
        let mut next = (state.secret == Secret::Absent).then(|| state.clone())?;
        if state.at == [side - 1; 2] {
            (next.secret, next.is_bad) = (hide(letter, axis == 1), Unseen(axis == 1));
            return Some(next);
        }
        next.at[usize::from(axis)] += 1;
        (!next.at.contains(&side)).then_some(next)
    });
    model.always(|_, state| !state.is_bad.0)
}

#[track_caller]
fn assert_names_the_field(report: &CheckReport) {
    let kind = report.fault().map(|fault| fault.kind);
    assert_eq!((report.verdict, kind), (Verdict::Truncated, Some(FaultKind::Collision)));
    assert!(report.conclusion().contains("forgotten"), "{}", report.conclusion());
}

#[test]
fn within_the_audit_budget_a_hidden_violation_never_passes() {
    let hides: Vec<_> = IN_SETS.into_iter().chain(IN_FIELDS).chain(IN_FIELDS).collect();
    for seed in 0..4 * hides.len() {
        let mut rng = Rng::with_seed(seed as u64);
        let hide = hides[seed % hides.len()];
        // `bytes` bounds the total size of the generated states. For the last two seeds it is the
        // whole budget of the check for hash collisions, and for the others 2 KiB to 8 MiB.
        let is_largest = seed >= 4 * hides.len() - IN_FIELDS.len();
        let bytes = if is_largest { BUDGET } else { BUDGET >> rng.u32(3..16) };
        let load = rng.usize(..bytes.isqrt() as usize);
        // Choose `side` so that the generated states fit in `bytes`. The grid has fewer than two
        // steps per state, and 160 bytes allow for a state's other fields.
        let side = (bytes / 2 / (load as u64 + 160)).isqrt() as u16;
        let check = Check::of(square(side, load, hide, rng.u8(..))).threads(rng.usize(1..=3));
        let report = if rng.bool() { check.depth_first() } else { check }.run();
        assert_ne!(report.verdict, Verdict::Holds, "seed {seed}: {side}² states of {load} bytes");
        match seed % hides.len() < IN_SETS.len() {
            true => assert_eq!((report.verdict, report.fault()), (Verdict::Violated, None)),
            false => assert_names_the_field(&report),
        }
    }
}

#[test]
fn adjacent_sets_are_told_apart_beyond_the_budget_of_the_collision_check() {
    for hide in IN_SETS {
        let report = Check::of(square(24, 1 << 16, hide, 7)).threads(1).run();
        assert!(report.outcome.generated << 16 > BUDGET);
        let secret = hide(7, true);
        assert_eq!((report.verdict, report.fault()), (Verdict::Violated, None), "{secret:?}");
    }
}

#[test]
fn an_unhashed_field_is_reported_among_a_thousand_large_states() {
    for letter in 0..4 {
        assert_names_the_field(&Check::of(square(32, 1000, IN_FIELDS[0], letter)).run());
    }
}

#[test]
fn a_property_notices_what_hash_and_debug_both_leave_out() {
    let report = Check::of(square(32, 1000, |letter, _| Secret::Struct(mail(letter, false)), 7));
    assert_eq!(report.run().fault().map(|fault| fault.kind), Some(FaultKind::Collision));
}

/// A model with four counters and a letter that can be lost only when all counters have reached 7.
struct Post(u8);

impl stateright::Model for Post {
    type State = (Mail, [u8; 4]);
    type Action = usize;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(Mail { delivered: Set::new(), lost: Set::new() }, [0; 4])]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<usize>) {
        actions.extend(0..6);
    }

    fn next_state(&self, state: &Self::State, action: usize) -> Option<Self::State> {
        let (mut letters, mut counters) = state.clone();
        let is_unsent = letters.delivered.is_empty() && letters.lost.is_empty();
        match action {
            0..4 if counters[action] < 7 => counters[action] += 1,
            4 if is_unsent => letters = mail(self.0, false),
            5 if is_unsent && counters == [7; 4] => letters = mail(self.0, true),
            _ => return None,
        }
        Some((letters, counters))
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::<Self>::always("none is lost", |_, it| it.0.lost.is_empty())]
    }
}

#[test]
fn a_letter_that_is_lost_in_the_last_state_is_found() {
    for letter in 0..4 {
        assert_eq!(Check::of(Post(letter)).run().verdict, Verdict::Violated, "letter {letter}");
    }
}

#[test]
fn a_report_says_whether_the_audit_was_a_sample() {
    let run = |side| Check::of(square(side, 1 << 16, |_, _| Secret::Absent, 0).harmless()).run();
    let (small, large) = (run(20), run(24));
    assert_eq!((small.verdict, large.verdict), (Verdict::Holds, Verdict::Holds));
    assert!(!small.to_string().contains("sample"), "{small}");
    assert!(large.to_string().contains("only a sample"), "{large}");
    assert_eq!(large.properties.len(), 1, "the remark is no property");
    assert_eq!((small.partial_audit(), large.partial_audit()), (None, Some(PartialAudit::Sampled)));

    let [.., stateright] = searches();
    let skipped = counter(3).always(|_, _| true).report(&stateright);
    assert_eq!(skipped.partial_audit(), Some(PartialAudit::Skipped));
    let exact = Check::of(counter(3).always(|_, _| true)).classes(Classes::comparing_states);
    assert_eq!(exact.run().partial_audit(), None);
}

impl Small<State> {
    /// Removes the two steps from the last corner of the grid, so that no violation is reachable.
    fn harmless(self) -> Self {
        let step = self.step;
        let without = move |state: &State, axis| step(state, axis).filter(|it| it.at != state.at);
        Self { step: std::sync::Arc::new(without), ..self }
    }
}
