//! The scenarios in which threads select among two channels, close them, and drop their handles.

mod handles;

use bisim_models::channel::select::{Action, Case, Cases, Outcome, Patience, Pc, Select, State};
use bisim_models::common::Spec as _;
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use proptest::sample::{select, subsequence};
use serde::{Deserialize, Serialize};

use super::mapping::{CHANNELS, Call, SelectMapping, SelectStep, Selecting};
use crate::threads::{Algorithm, Compared, Group, Samples, Scenario, Setup};

pub use handles::{Handles, StdHandles, Users};
pub(super) use handles::{ShuttleHandles, Token};

use Patience::{Forever, Never, Timed};

/// The capacities of the channels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Capacities(pub [u8; CHANNELS as usize]);

impl Setup for Capacities {
    fn describe(&self) -> String {
        format!("capacities {:?}", self.0)
    }
}

type Script = Scenario<Call, Capacities>;

impl Algorithm for Selecting {
    type Model = Select;
    type Setup = Capacities;
    type Call = Call;
    /// `None` if the thread has no handle for the call.
    type Outcome = Option<Outcome>;
    type Step = SelectStep;
    type Mapping = SelectMapping;
    type OnLoom = Users<handles::LoomHandles>;
    type OnShuttle = Users<ShuttleHandles>;

    const SOURCE: &'static str = "channel/select/";
    const SCRIPTED: bool = true;
    const STALLED_CASES: u32 = 3;

    fn constants(scenarios: &[Script]) -> Vec<(&'static str, usize)> {
        let most = |of: fn(&Script) -> usize| scenarios.iter().map(of).max().unwrap_or(1);
        vec![
            ("threads", most(Scenario::threads)),
            ("rounds", most(Scenario::rounds)),
            ("channels", CHANNELS.into()),
            (
                "capacity",
                most(|scenario| scenario.setup.0.into_iter().max().map_or(0, usize::from)),
            ),
            ("cases", all_cases().len()),
        ]
    }

    fn initial(model: &Select, scenario: &Script) -> Option<State> {
        let fits = |state: &State| state.channels.iter().map(|of| of.capacity).eq(scenario.setup.0);
        model.initial().into_iter().find(fits)
    }

    /// Races the time-out of a select against a thread that completes a case or closes a channel.
    fn groups(quick: bool) -> Vec<Group<Self>> {
        let timed = Call::Select([Case::receive(0), Case::send(1)].into_iter().collect(), Timed);
        let opposite = [Case::send(0), Case::receive(1)];
        let mut others = opposite.map(|case| Call::Plain(case, Never)).to_vec();
        others.extend([Call::Close(0), Call::Close(1)]);
        others.extend((!quick).then(|| Call::Select(opposite.into_iter().collect(), Timed)));
        let scenarios = others.into_iter().map(|other| Scenario::new([&[timed], &[other]]));
        let group = Group::new("a deadline and one other call", scenarios.collect());
        vec![group.bounded(if quick { 1 } else { 2 }).compared(Compared::Steps)]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        Self::groups(true)
    }

    fn sampled() -> Vec<Samples<Self>> {
        vec![
            Samples::new(
                "2 channels, 3 or 4 threads that compete, or of which the last one closes",
                prop_oneof![3 => ended_by_closing(), 1 => competing()],
            ),
            Samples::new("2 channels, 2 or 3 threads that drop their handles", ended_by_drops()),
        ]
    }

    fn begins(state: &State, action: &Action) -> Option<usize> {
        (state.thread(action.thread()).pc == Pc::Idle).then_some(action.thread().into())
    }

    fn is_first(call: Call, _: &State, action: &Action) -> bool {
        match *action {
            Action::Begin { cases, patience, .. } => call.selection() == Some((cases, patience)),
            Action::Close { channel, .. } => call == Call::Close(channel),
            Action::Drop { handle, .. } => call == Call::Drop(handle),
            Action::Upgrade { channel, .. } => call == Call::Upgrade(channel),
            _ => false,
        }
    }
}

fn all_cases() -> Vec<Case> {
    Cases::all(CHANNELS).iter().collect()
}

/// Generates the capacities of both channels. Each is 0 half of the time.
fn capacities() -> impl Strategy<Value = Capacities> {
    let capacity = || prop_oneof![Just(0), 1..=2_u8];
    [capacity(), capacity()].prop_map(Capacities)
}

/// Generates one to three calls of a thread, whose blocking modes are drawn from `patiences`.
fn calls(patiences: &'static [Patience]) -> impl Strategy<Value = Vec<Call>> {
    let selection =
        || (subsequence(all_cases(), 0..=4).prop_map(Cases::from_iter), select(patiences));
    let call = prop_oneof![
        10 => selection().prop_map(|(cases, patience)| Call::Select(cases, patience)),
        2 => selection().prop_map(|(cases, patience)| Call::SelectWithOff(cases, patience)),
        6 => (select(all_cases()), select(patiences)).prop_map(|(case, p)| Call::Plain(case, p)),
        1 => select(all_cases()).prop_map(Call::Drop),
        1 => (0..CHANNELS).prop_map(Call::Close),
    ];
    vec(call, 1..=3)
}

/// Generates scenarios in which an extra thread closes both channels, so that every wait ends.
fn ended_by_closing() -> impl Strategy<Value = Script> {
    let threads = vec(calls(&[Never, Timed, Timed, Forever]), 2..=3);
    (capacities(), threads).prop_map(|(setup, mut calls)| {
        calls.push((0..CHANNELS).map(Call::Close).collect());
        Scenario { setup, calls }
    })
}

/// One thread waits at both channels, and two others serve one each. So a select may find a partner
/// that is gone a moment later, and must then wait again.
fn competing() -> impl Strategy<Value = Script> {
    any::<bool>().prop_map(|sends| {
        let [own, other] =
            if sends { [Case::send, Case::receive] } else { [Case::receive, Case::send] };
        let both = Call::Select((0..CHANNELS).map(own).collect(), Forever);
        let one = |channel| vec![Call::Select(Cases::NONE.with(other(channel)), Forever); 2];
        Scenario { setup: Capacities([0, 0]), calls: vec![vec![both; 4], one(0), one(1)] }
    })
}

/// All threads drop their handles of one kind. Only the first one, which does so before its other
/// calls, may wait without a deadline. The others may upgrade a weak sender afterwards.
fn ended_by_drops() -> impl Strategy<Value = Script> {
    let kind = any::<bool>().prop_map(|sends| {
        let handle = if sends { Case::send } else { Case::receive };
        (0..CHANNELS).map(|channel| Call::Drop(handle(channel))).collect::<Vec<_>>()
    });
    let others = vec((calls(&[Never, Timed]), any::<bool>()), 1..=2);
    let parts = (capacities(), kind, calls(&[Timed, Forever]), others);
    parts.prop_map(|(setup, drops, first, others)| {
        let sender = Case::send(0);
        let others = others.into_iter().map(|(calls, upgrades)| {
            let weak = [Call::Upgrade(0), Call::Plain(sender, Never), Call::Drop(sender)];
            [&calls[..], &drops[..], if upgrades { &weak[..] } else { &[] }].concat()
        });
        let calls = std::iter::once([&drops[..], &first[..]].concat()).chain(others).collect();
        Scenario { setup, calls }
    })
}
