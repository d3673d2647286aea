//! A `Hash` that leaves out a field with endless values. The search ends, and names the field.

use std::borrow::Cow;
use std::hash::{Hash, Hasher};

use bisim_checker::report::CheckReport;
use bisim_checker::{Check, FaultKind, Verdict};
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Network, Out};

use super::Small;
use super::hidden::SetOf;

/// The state limit for the system of three actors. It ends the search if the checker fails to
/// report the timestamp that `Hash` leaves out.
const BOUND: u64 = 1 << 21;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Lamp {
    is_on: bool,
    timestamp: u32,
}

impl Hash for Lamp {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.is_on.hash(hasher);
    }
}

impl Lamp {
    fn switched(self) -> Self {
        Self { is_on: !self.is_on, timestamp: self.timestamp + 1 }
    }
}

#[track_caller]
fn assert_names_the_timestamp(report: &CheckReport, most_states: u64) {
    let kind = report.fault().map(|fault| fault.kind);
    assert_eq!((report.verdict, kind), (Verdict::Truncated, Some(FaultKind::Collision)));
    assert!(report.conclusion().contains("timestamp"), "{report}");
    assert!(report.outcome.distinct <= most_states, "{report}");
}

#[test]
fn an_unhashed_timestamp_in_a_state_or_a_set_is_reported() {
    type Lamps = (Lamp, SetOf<Lamp>, SetOf<(Lamp, SetOf<u8>)>);
    let at: [fn(Lamp) -> Lamps; 3] = [
        |lamp| (lamp, SetOf::new(), SetOf::new()),
        |lamp| (lamp, SetOf::from_iter([lamp]), SetOf::new()),
        |lamp| (lamp, SetOf::new(), SetOf::from_iter([(lamp, SetOf::from_iter([1]))])),
    ];
    for at in at {
        let model = Small::new(at(Lamp::default()), move |state, _| Some(at(state.0.switched())));
        let report = Check::of(model.always(|_, _| true)).max_states(3000).run();
        assert_names_the_timestamp(&report, 2);
    }
}

#[test]
fn an_unhashed_timestamp_beside_a_growing_log_is_reported() {
    let model = Small::new((Lamp::default(), String::new()), |(lamp, log), action| {
        let timestamp = lamp.timestamp + u32::from(action);
        Some((Lamp { timestamp, ..lamp.switched() }, log.clone() + &"x".repeat(1 << 12)))
    });
    let report = Check::of(model.always(|_, _| true)).max_states(400).run();
    assert_names_the_timestamp(&report, 200);
}

/// An actor that keeps sending itself a message. The time is in its state, or in the message.
#[derive(Clone)]
struct Blinker {
    sends_time: bool,
}

impl Actor for Blinker {
    type Msg = Lamp;
    type State = Lamp;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Lamp {
        out.send(id, Lamp::default());
        Lamp::default()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Lamp>, _: Id, lamp: Lamp, out: &mut Out<Self>) {
        if !self.sends_time {
            *state = Cow::Owned(state.switched());
        }
        out.send(id, if self.sends_time { lamp.switched() } else { lamp });
    }
}

#[test]
fn an_unhashed_timestamp_in_an_actor_or_a_message_is_reported() {
    for (actors, sends_time, most_states) in [(1, false, 3000), (1, true, 3000), (3, false, BOUND)]
    {
        let model = ActorModel::new((), ())
            .actors(vec![Blinker { sends_time }; actors])
            .init_network(Network::new_unordered_nonduplicating([]))
            .property(Expectation::Always, "true", |_, _| true);
        let report = Check::of_actors(model).threads(1).max_states(most_states).run();
        assert_names_the_timestamp(&report, most_states - 1);
    }
}
