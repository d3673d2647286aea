//! `Check::of_actors` interns local states and messages, and caches the results of handlers. These
//! tests check that this saves handler calls, and hides no state or fault.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use bisim_checker::{
    Check, Classes, Fairness, FaultKind, Options, StepProperty, TemporalProperty, Verdict, check,
    report,
};
use stateright::Expectation::{Always, Eventually};
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState, Id, Network, Out};

use super::identity::Forgetful;
use super::random_actors::assert_replays;

/// Computes an actor's next state from its state and the number of handler calls so far. `None`
/// ignores the message.
type Tick = fn(&Forgetful, u64) -> Option<Forgetful>;

/// An actor that keeps sending itself a message.
#[derive(Clone)]
struct Clock(Tick, Arc<AtomicU64>);

impl Actor for Clock {
    type Msg = ();
    type State = Forgetful;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Forgetful {
        out.send(id, ());
        Forgetful::default()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Forgetful>, _: Id, (): (), out: &mut Out<Self>) {
        if let Some(next) = self.0(state, self.1.fetch_add(1, Relaxed)) {
            *state = Cow::Owned(next);
            out.send(id, ());
        }
    }
}

type System = ActorModel<Clock, (), Forgetful>;
type State = ActorModelState<Clock, Forgetful>;

fn clocks(actors: usize, tick: Tick) -> System {
    ActorModel::new((), Forgetful::default())
        .actors(vec![Clock(tick, Arc::default()); actors])
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Always, "true", |_, _| true)
}

fn at(hashed: u8) -> Forgetful {
    Forgetful { hashed, forgotten: 0 }
}

const TO_NINE: Tick = |now, _| (now.hashed < 9).then(|| at(now.hashed + 1));
const ROUND: Tick = |now, _| Some(at((now.hashed + 1) % 3));

#[test]
fn most_steps_run_no_handler() {
    let model = clocks(5, TO_NINE);
    let calls = Arc::clone(&model.actors[0].1);
    let report = Check::of_actors(model).threads(3).run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 100_000));
    // The search needs 50 handler calls: 5 actors with 10 states each. The checker's spot checks
    // make the other calls.
    assert!(calls.load(Relaxed) < report.outcome.generated / 10, "{calls:?}");
    assert!(!report.to_string().contains("note"), "{report}");
}

#[test]
fn more_histories_than_a_cache_holds_are_told_apart() {
    // The history gains one bit per delivery, the recipient, so each order of deliveries has its
    // own history.
    let model = ActorModel::new((), 1u64)
        .actors(clocks(2, ROUND).actors)
        .init_network(Network::new_ordered([]))
        .record_msg_in(|(), history, it| Some(2 * history + usize::from(it.dst) as u64))
        .property(Always, "agrees", |_, s| {
            (s.history.count_ones() - 1) % 3 == u32::from(s.actor_states[1].hashed)
        });
    let report = Check::of_actors(model).threads(2).max_depth(17).run();
    assert_eq!(
        (report.violated, report.fault(), report.outcome.distinct),
        (None, None, (1 << 17) - 1)
    );
}

#[test]
fn a_handler_that_panics_is_named_in_the_users_own_values() {
    let model = clocks(1, |now, _| Some(at(now.hashed + 1 + 1 / (3 - now.hashed) / 2)));
    let text = Check::of_actors(model).run().to_string();
    assert!(text.contains("trace to the fault: 3 steps"), "{text}");
    assert!(text.contains("in the step Deliver { src: Id(0), dst: Id(0), msg: () }"), "{text}");
}

#[test]
fn a_handler_that_is_not_deterministic_is_found() {
    let report = Check::of_actors(clocks(1, |_, calls| Some(at(u8::from(calls == 0))))).run();
    assert_eq!(report.fault().unwrap().kind, FaultKind::Nondeterminism);
}

#[test]
fn states_that_differ_in_an_unhashed_field_are_explored_and_the_field_is_reported() {
    let model = clocks(2, |now, _| Some(Forgetful { hashed: 0, forgotten: now.forgotten ^ 1 }));
    let report = Check::of_actors(model).run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 4));
    assert!(report.to_string().contains("0→1"), "{report}");
    assert!(report.notes[0].contains("same hash (forgotten: 0→1)"), "{report}");
    assert_eq!(report.properties.len(), 1, "the note is no property");
}

#[test]
fn a_history_whose_hash_leaves_out_a_field_is_a_fault() {
    let model = clocks(2, ROUND).record_msg_in(|(), _, it| {
        Some(Forgetful { hashed: 1, forgotten: usize::from(it.dst) as u8 })
    });
    let report = Check::of_actors(model).run();
    assert_eq!(
        (report.verdict, report.fault().unwrap().kind),
        (Verdict::Truncated, FaultKind::Collision)
    );
}

#[test]
fn history_only_caches_a_property_and_detects_a_wrong_declaration() {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let model = clocks(5, TO_NINE).record_msg_in(|(), history, _| Some(at(history.hashed + 1)));
    let short = model.clone().property(Always, "short", |_, state| {
        CALLS.fetch_add(1, Relaxed);
        state.history.hashed < 44
    });
    let report = Check::of_actors(short).history_only("short").threads(1).run();
    assert_eq!(report.violated().unwrap().trace.as_ref().unwrap().len(), 44);
    assert!(CALLS.load(Relaxed) < report.outcome.distinct / 10, "{CALLS:?}");

    let early =
        model.property(Always, "early", |_, s| s.actor_states.iter().any(|it| it.hashed != 1));
    let report = Check::of_actors(early).history_only("early").threads(1).run();
    assert!(report.conclusion().contains("reads more than the history"), "{report}");
}

#[test]
fn a_lasso_replays_and_is_the_same_for_all_workers() {
    let model = Arc::new(
        clocks(3, ROUND).property(Eventually, "ticks", |_, s| s.actor_states[0].hashed == 2),
    );
    let [one, three] = [1, 3].map(|workers| {
        let options = Options { workers, ..Options::default() };
        let mut outcome = check(Arc::clone(&model), &Classes::of_actors(&model), &options);
        let found = outcome.properties.remove(1);
        let (mut path, cycle) = found.path.zip(found.cycle).unwrap();
        assert_eq!(path.last(), &cycle.last().unwrap().1);
        path.steps.extend(cycle);
        path
    });
    assert_replays(&*model, &one);
    assert_eq!(one, three);
}

#[test]
fn fairness_final_states_steps_and_boundaries_keep_their_meaning() {
    let of_actors = || Classes::of_actors(&clocks(2, ROUND));
    let verdict = |model, classes| report("clocks", model, classes, &Options::default()).verdict;
    let each = Fairness::<System>::weak("each actor", |_, _, action| match action {
        ActorModelAction::Deliver { dst, .. } => Some(usize::from(*dst)),
        _ => None,
    });
    let ticks =
        TemporalProperty::eventually("ticks", "", |_, s: &State| s.actor_states[0].hashed == 2);
    let fair = || of_actors().with_temporal(vec![ticks.clone().under(&each)]);
    assert_eq!(verdict(clocks(2, ROUND), fair()), Verdict::Holds);
    let bounded = clocks(2, ROUND).within_boundary(|(), s| s.actor_states[1].hashed < 2);
    assert_eq!(verdict(bounded, fair()), Verdict::Truncated);

    for (last, expected) in [(9, Verdict::Holds), (8, Verdict::Violated)] {
        let ends = of_actors().with_final(move |_, s| s.actor_states[1].hashed == last);
        assert_eq!(verdict(clocks(2, TO_NINE), ends), expected);
    }
    let grows = StepProperty::<System>::always("grows", "", |_, from, _, to| {
        from.actor_states <= to.actor_states
    });
    assert_eq!(verdict(clocks(2, ROUND), of_actors().with_steps(vec![grows])), Verdict::Violated);
}
