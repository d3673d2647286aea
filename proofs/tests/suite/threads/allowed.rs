//! The production build on real threads: the model allows the results of each run.

use std::collections::HashSet;
use std::sync::{Arc, Barrier};
use std::thread;

use bisim_models::channel::channel::{self as channel_model, Channel};
use bisim_models::channel::select::{self as select_model, Case, Cases, Patience};
use bisim_models::common::Spec;
use bisim_proofs::channel::channel::{self, ChannelAlgorithm, StdChannel, Values, on};
use bisim_proofs::channel::select::{self, Capacities, Selecting, StdHandles, Users};
use bisim_proofs::threads::{
    ActionOf, Algorithm, Scenario, ScenarioOf, StateOf, Std, System, Tell, model_of,
};

const RUNS: usize = 200;

/// The results of each thread's calls, in order.
type Results<A> = Vec<Vec<<A as Algorithm>::Outcome>>;

/// Returns the thread whose call a step of the model ends, with the result.
type Ends<A> = fn(&StateOf<A>, &ActionOf<A>) -> Option<(u8, <A as Algorithm>::Outcome)>;

/// Runs a scenario once. A lost wake-up hangs.
fn run<A: Algorithm, S: System<A, Runtime = Std>>(scenario: &ScenarioOf<A>) -> Results<A> {
    let unobserved: Tell<A> = Arc::new(|_, _| {});
    let (system, start) = (S::new(scenario, &unobserved), Barrier::new(scenario.threads()));
    let make_calls = |thread: usize| -> Vec<_> {
        start.wait();
        scenario.calls[thread].iter().map(|call| system.call(thread, *call)).collect()
    };
    let results: Results<A> = thread::scope(|scope| {
        let spawn = |thread| scope.spawn(move || make_calls(thread));
        let threads: Vec<_> = (0..scenario.threads()).map(spawn).collect();
        threads.into_iter().map(|thread| thread.join().expect("no call panics")).collect()
    });
    let calls = scenario.calls.concat().into_iter().zip(results.concat());
    assert_eq!(system.end(&calls.collect::<Vec<_>>()), Ok(()), "{scenario}");
    results
}

/// Returns whether the threads of the model can make the calls of a scenario with these results.
fn allows<A: Algorithm>(scenario: &ScenarioOf<A>, ends: Ends<A>, results: &Results<A>) -> bool {
    let model = model_of::<A>(std::slice::from_ref(scenario)).expect("the scenario has a model");
    let initial = A::initial(&model, scenario).expect("the model has an initial state");
    // Each state comes with the number of calls that each thread has ended.
    let mut open = vec![(initial, vec![0; scenario.threads()])];
    let mut seen = HashSet::new();
    while let Some((state, ended)) = open.pop() {
        if ended.iter().copied().eq(results.iter().map(Vec::len)) {
            return true;
        }
        let mut actions = Vec::new();
        model.candidates(&state, &mut actions);
        for action in actions {
            let is_next_call = |thread: usize| {
                let call = scenario.calls[thread].get(ended[thread]);
                call.is_some_and(|call| A::is_first(*call, &state, &action))
            };
            if !A::begins(&state, &action).is_none_or(is_next_call) {
                continue;
            }
            let Ok(next) = model.step(&state, &action) else { continue };
            let mut ended = ended.clone();
            if let Some((thread, outcome)) = ends(&state, &action) {
                let thread = usize::from(thread);
                if results[thread][ended[thread]] != outcome {
                    continue;
                }
                ended[thread] += 1;
            }
            if seen.insert((next.clone(), ended.clone())) {
                open.push((next, ended));
            }
        }
    }
    false
}

fn conforms<A: Algorithm, S: System<A, Runtime = Std>>(scenario: &ScenarioOf<A>, ends: Ends<A>) {
    let seen: HashSet<_> = (0..RUNS).map(|_| run::<A, S>(scenario)).collect();
    for results in seen {
        assert!(allows::<A>(scenario, ends, &results), "{scenario} has returned {results:?}");
    }
}

fn channel_ends(
    state: &channel_model::State,
    action: &channel_model::Action,
) -> Option<(u8, channel_model::Outcome)> {
    Some((action.thread(), channel_model::outcome(state, action)?))
}

fn select_ends(
    state: &select_model::State,
    action: &select_model::Action,
) -> Option<(u8, Option<select_model::Outcome>)> {
    let select_model::Action::Return { thread } = *action else { return None };
    Some((thread, state.outcome(thread)))
}

#[test]
fn the_model_allows_the_results_of_a_channel() {
    use channel::Call::{Close, Recv, Send, TimedRecv, TimedSend, TryRecv, TrySend};
    for capacity in [0, 1, 2] {
        for scenario in [
            on(capacity, [&[Send, Send], &[Send, Send], &[Recv, Recv, Recv, Recv]]),
            on(capacity, [&[TimedSend, TrySend, TimedSend], &[TimedRecv, TryRecv, TimedRecv]]),
            on(capacity, [&[Send, Send, Send], &[Recv, Recv], &[TimedRecv, Close]]),
        ] {
            conforms::<ChannelAlgorithm<Channel>, Values<StdChannel>>(&scenario, channel_ends);
        }
    }
}

#[test]
fn the_model_allows_the_results_of_selects() {
    use Patience::{Forever, Never, Timed};
    use select::Call::{Close, Drop, Plain, Select};
    let [one, other] = [[0, 1], [1, 0]]
        .map(|[to, from]| Cases::NONE.with(Case::send(to)).with(Case::receive(from)));
    let (sender, receiver) = (Case::send(0), Case::receive(0));
    for capacities in [[0, 0], [1, 0]].map(Capacities) {
        for calls in [
            [&[Select(one, Timed); 2][..], &[Select(other, Timed), Select(other, Never)]],
            [&[Select(one, Forever); 2][..], &[Plain(receiver, Timed), Close(1)]],
            [&[Drop(sender), Select(Cases::NONE.with(receiver), Forever)][..], &[Drop(sender)]],
            [&[Drop(receiver), Select(one, Forever)][..], &[Select(other, Timed), Drop(receiver)]],
        ] {
            let scenario = Scenario::with(capacities, calls);
            conforms::<Selecting, Users<StdHandles>>(&scenario, select_ends);
        }
    }
}

#[test]
fn the_model_does_not_allow_a_value_that_is_lost() {
    use select_model::Outcome::{Nothing, Received, Sent};
    let timed = |case| [select::Call::Select(Cases::NONE.with(case), Patience::Timed)];
    let scenario = Scenario::new([&timed(Case::send(0)), &timed(Case::receive(0))]);
    let allowed = |sender, receiver| {
        allows::<Selecting>(&scenario, select_ends, &vec![vec![Some(sender)], vec![Some(receiver)]])
    };
    let value = select_model::State::value(0, 1);
    assert!(
        allowed(Nothing, Nothing) && allowed(Sent { channel: 0 }, Received { channel: 0, value })
    );
    assert!(!allowed(Sent { channel: 0 }, Nothing));
}
