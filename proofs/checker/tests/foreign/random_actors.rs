//! Compares the checker with a naive search by `==`, on random actor systems.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use bisim_checker::{Classes, Options, Path, Verdict, check, fingerprint};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use stateright::actor::{
    Actor, ActorModel, ActorModelState, Envelope, Id, LossyNetwork, Network, Out, model_timeout,
};
use stateright::{Expectation, Model};

use super::classes;
use super::identity::Forgetful;

#[derive(Clone, Copy, Debug)]
enum Effect {
    Flip,
    /// Changes the field that `Hash` leaves out.
    Forget,
    Send(u8),
    /// Sends a message to the actor with this index. Index 2 names an actor that does not exist.
    SendTo(usize),
    Withdraw,
    Set(u8),
    Cancel(u8),
    Choose,
    Save,
}

/// An actor defined by a table of effects, indexed by `2 * event + state.hashed`. The seven events
/// are the start, two messages, two timers and two random choices.
#[derive(Clone, Debug)]
struct Table(Vec<Vec<Effect>>);

impl Table {
    fn react(&self, id: Id, event: u8, state: &mut Cow<'_, Forgetful>, out: &mut Out<Self>) {
        for &effect in &self.0[usize::from(2 * event + state.hashed)] {
            match effect {
                Effect::Flip => state.to_mut().hashed ^= 1,
                Effect::Forget => state.to_mut().forgotten ^= 1,
                Effect::Send(kind) => out.send(Id::from(1 - usize::from(id)), message(kind)),
                Effect::SendTo(actor) => out.send(actor.into(), Forgetful { hashed: 0, ..**state }),
                Effect::Withdraw => out.remove_random("coin"),
                Effect::Set(timer) => out.set_timer(timer, model_timeout()),
                Effect::Cancel(timer) => out.cancel_timer(timer),
                Effect::Choose => out.choose_random("coin", vec![0, 1]),
                Effect::Save => out.save(state.hashed),
            }
        }
    }
}

impl Actor for Table {
    type Msg = Forgetful;
    type State = Forgetful;
    type Timer = u8;
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> Forgetful {
        let mut state = Cow::Owned(Forgetful { hashed: saved.unwrap_or(0), forgotten: 0 });
        out.set_timer(0, model_timeout());
        self.react(id, 0, &mut state, out);
        state.into_owned()
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, Forgetful>,
        _: Id,
        m: Forgetful,
        out: &mut Out<Self>,
    ) {
        self.react(id, 1 + (m.hashed ^ m.forgotten), state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, Forgetful>, timer: &u8, out: &mut Out<Self>) {
        self.react(id, 3 + timer, state, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, Forgetful>, coin: &u8, out: &mut Out<Self>) {
        self.react(id, 5 + coin, state, out);
    }
}

fn message(hashed: u8) -> Forgetful {
    Forgetful { hashed, forgotten: 0 }
}

#[derive(Clone, Debug)]
struct Config {
    /// The boundary: the most messages in flight.
    in_flight: usize,
    has_history: bool,
}

/// Computes the next history after a message is received (`OUT` is 0) or sent (`OUT` is 1). The
/// history depends on the order of the messages, and ignores some of them.
fn record<const OUT: u8>(config: &Config, history: &u8, it: Envelope<&Forgetful>) -> Option<u8> {
    let event = it.msg.hashed + usize::from(it.dst) as u8;
    (config.has_history && event > 0).then_some((2 * history + event + OUT) % 5)
}

type System = ActorModel<Table, Config, u8>;
type State = ActorModelState<Table, u8>;

fn has_timer(state: &State, actor: usize) -> bool {
    state.timers_set[actor].iter().next().is_some()
}

fn system(tables: [Table; 2], config: Config) -> System {
    ActorModel::new(config, 0)
        .record_msg_in(record::<0>)
        .record_msg_out(record::<1>)
        .within_boundary(|config, state| state.network.len() <= config.in_flight)
        .actors(tables)
        .property(Expectation::Always, "0 fires first", |_, s| !has_timer(s, 0) || has_timer(s, 1))
        .property(Expectation::Always, "quiet", |_, s| s.network.len() < 2)
        .property(Expectation::Sometimes, "forgets", |_, s| s.actor_states[0].forgotten == 1)
        .property(Expectation::Always, "depends on every field", |_, s| fingerprint(s) % 61 > 0)
}

const DEPTH: u32 = 6;

/// Returns the states that are fewer than `DEPTH` steps from an initial state, each with its
/// distance. States outside the boundary are listed up to `DEPTH` steps, but not explored.
fn by_equality(model: &System) -> Vec<(usize, State)> {
    let mut seen: HashMap<u64, Vec<State>> = HashMap::new();
    let (mut all, mut level) = (Vec::new(), model.init_states());
    for steps in 0..=DEPTH as usize {
        for state in std::mem::take(&mut level) {
            let bucket = seen.entry(fingerprint(&state)).or_default();
            let is_within = Model::within_boundary(model, &state);
            if !bucket.contains(&state) && (steps < DEPTH as usize || !is_within) {
                bucket.push(state.clone());
                if is_within {
                    level.extend(model.next_states(&state));
                }
                all.push((steps, state));
            }
        }
    }
    all
}

#[test]
fn states_that_differ_in_the_owner_of_a_timer_stay_apart() {
    let model = Arc::new(system(
        [(); 2].map(|()| Table(vec![Vec::new(); 14])),
        Config { in_flight: 9, has_history: false },
    ));
    for classes in [Classes::of_actors(&model), classes()] {
        let options = Options { keep_going: true, ..Options::default() };
        let outcome = check(Arc::clone(&model), &classes, &options);
        assert_eq!((outcome.verdict(), outcome.distinct), (Verdict::Violated, 4));
    }
}

fn tables() -> impl Strategy<Value = Table> {
    use Effect::{Cancel, Choose, Flip, Forget, Save, Send, SendTo, Set, Withdraw};
    let mut effects = vec![Flip, Forget, Send(0), Send(1), Set(0), Set(1), Cancel(1), Choose, Save];
    effects.extend([SendTo(0), SendTo(2), Withdraw]);
    let effects = prop::collection::vec(prop::sample::select(effects), 0..3);
    prop::collection::vec(effects, 14).prop_map(Table)
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(64)
    })]

    #[test]
    fn counts_and_verdicts_are_those_of_a_search_by_equality(
        mut tables in [tables(), tables()],
        (lossy, crashes, waiting) in (any::<bool>(), 0..3usize, 0..3usize),
        (in_flight, has_history) in (2..9usize, any::<bool>()),
        (compares, workers) in (any::<bool>(), 1..4usize),
    ) {
        // Keep `Effect::Forget` only if the search compares states with `==`. Otherwise the checker
        // would report a hash collision instead of exploring those states.
        for effects in tables.iter_mut().flat_map(|table| &mut table.0) {
            effects.retain(|effect| compares || !matches!(effect, Effect::Forget));
        }
        let waiting = vec![Envelope { src: 1.into(), dst: 0.into(), msg: message(1) }; waiting];
        let last = waiting.get(1).cloned();
        for network in [
            Network::new_ordered(waiting.clone()),
            Network::new_unordered_duplicating_with_last_msg(waiting.clone(), last),
            Network::new_unordered_nonduplicating(waiting),
        ] {
            let model = system(tables.clone(), Config { in_flight, has_history })
                .init_network(network)
                .lossy_network(if lossy { LossyNetwork::Yes } else { LossyNetwork::No })
                .max_crashes(crashes);
            let states = by_equality(&model);
            assert_finds(&states, &model, &Classes::of_actors(&model), workers);
            if states.len() < 300 {
                let plain = if compares { classes().comparing_states() } else { classes() };
                assert_finds(&states, &model, &plain, workers);
            }
        }
    }
}

fn assert_finds(
    states: &[(usize, State)],
    model: &System,
    classes: &Classes<System>,
    workers: usize,
) {
    let options =
        Options { workers, keep_going: true, max_depth: Some(DEPTH), ..Options::default() };
    let outcome = check(Arc::new(model.clone()), classes, &options);
    let within = || states.iter().filter(|(_, state)| Model::within_boundary(model, state));
    assert_eq!(outcome.distinct, within().count() as u64);
    let steps: usize = within().map(|(_, state)| model.next_states(state).len()).sum();
    assert_eq!(outcome.generated, 1 + steps as u64);
    assert_eq!(outcome.properties.len(), model.properties.len());
    for (found, property) in outcome.properties.iter().zip(&model.properties) {
        let wanted = property.expectation == Expectation::Sometimes;
        let decides = |state| (property.condition)(model, state) == wanted;
        let first = states.iter().find(|(_, state)| decides(state));
        let steps = found.path.as_ref().map(|path| path.steps.len());
        assert_eq!(steps, first.map(|(steps, _)| *steps), "{}", property.name);
        if let Some(path) = &found.path {
            assert_replays(model, path);
            assert!(decides(path.last()));
        }
    }
}

pub(super) fn assert_replays<M: Model<State: PartialEq, Action: PartialEq>>(
    model: &M,
    path: &Path<M::State, M::Action>,
) {
    let mut at = &path.initial;
    assert!(model.init_states().contains(at));
    for step in &path.steps {
        assert!(model.next_steps(at).contains(step));
        at = &step.1;
    }
}
