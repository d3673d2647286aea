//! Random actor systems, beside a plain search that compares states by `==`.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use bisim_checker::{Classes, Options, Verdict, check, fingerprint};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use stateright::actor::{
    Actor, ActorModel, ActorModelState, Id, LossyNetwork, Network, Out, model_timeout,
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
    Set(u8),
    Cancel(u8),
    Choose,
    Save,
}

/// The effects of each event in each state: start, two messages, two timers, two choices.
#[derive(Clone, Debug)]
struct Table(Vec<Vec<Effect>>);

impl Table {
    fn react(&self, id: Id, event: u8, state: &mut Cow<'_, Forgetful>, out: &mut Out<Self>) {
        for &effect in &self.0[usize::from(2 * event + state.hashed)] {
            match effect {
                Effect::Flip => state.to_mut().hashed ^= 1,
                Effect::Forget => state.to_mut().forgotten ^= 1,
                Effect::Send(message) => out.send(Id::from(1 - usize::from(id)), message),
                Effect::Set(timer) => out.set_timer(timer, model_timeout()),
                Effect::Cancel(timer) => out.cancel_timer(timer),
                Effect::Choose => out.choose_random("coin", vec![0, 1]),
                Effect::Save => out.save(state.hashed),
            }
        }
    }
}

impl Actor for Table {
    type Msg = u8;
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

    fn on_msg(&self, id: Id, state: &mut Cow<'_, Forgetful>, _: Id, m: u8, out: &mut Out<Self>) {
        self.react(id, 1 + m, state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, Forgetful>, timer: &u8, out: &mut Out<Self>) {
        self.react(id, 3 + timer, state, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, Forgetful>, coin: &u8, out: &mut Out<Self>) {
        self.react(id, 5 + coin, state, out);
    }
}

type State = ActorModelState<Table>;

fn has_timer(state: &State, actor: usize) -> bool {
    state.timers_set[actor].iter().next().is_some()
}

fn system(tables: [Table; 2]) -> ActorModel<Table> {
    ActorModel::new((), ())
        .actors(tables)
        .property(Expectation::Always, "0 fires first", |_, s| !has_timer(s, 0) || has_timer(s, 1))
        .property(Expectation::Always, "quiet", |_, s| s.network.len() < 2)
        .property(Expectation::Sometimes, "forgets", |_, s| s.actor_states[0].forgotten == 1)
}

const DEPTH: u32 = 7;

/// The states down to that depth, each with the number of steps to it.
fn by_equality(model: &ActorModel<Table>) -> Vec<(usize, State)> {
    let mut seen: HashMap<u64, Vec<State>> = HashMap::new();
    let (mut all, mut level) = (Vec::new(), model.init_states());
    for steps in 0..DEPTH as usize {
        for state in std::mem::take(&mut level) {
            let bucket = seen.entry(fingerprint(&state)).or_default();
            if !bucket.contains(&state) {
                bucket.push(state.clone());
                level.extend(model.next_states(&state));
                all.push((steps, state));
            }
        }
    }
    all
}

#[test]
fn states_that_differ_in_the_owner_of_a_timer_stay_apart() {
    let model = Arc::new(system([(); 2].map(|()| Table(vec![Vec::new(); 14]))));
    for classes in [Classes::of_actors(&model), classes()] {
        let options = Options { keep_going: true, ..Options::default() };
        let outcome = check(Arc::clone(&model), &classes, &options);
        assert_eq!((outcome.verdict(), outcome.distinct), (Verdict::Violated, 4));
    }
}

fn tables() -> impl Strategy<Value = Table> {
    use Effect::{Cancel, Choose, Flip, Forget, Save, Send, Set};
    let effects = vec![Flip, Forget, Send(0), Send(1), Set(0), Set(1), Cancel(1), Choose, Save];
    let effects = prop::collection::vec(prop::sample::select(effects), 0..3);
    prop::collection::vec(effects, 14).prop_map(Table)
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(96)
    })]

    #[test]
    fn counts_and_verdicts_are_those_of_a_search_by_equality(
        mut tables in [tables(), tables()],
        (network, lossy, crashes) in (0..3usize, any::<bool>(), 0..3usize),
        (identity, workers) in (0..3usize, 1..3usize),
    ) {
        // Without `==`, a field that `Hash` leaves out is reported, not searched.
        for effects in tables.iter_mut().flat_map(|table| &mut table.0) {
            effects.retain(|effect| identity > 0 || !matches!(effect, Effect::Forget));
        }
        let networks = [
            Network::new_ordered([]),
            Network::new_unordered_duplicating([]),
            Network::new_unordered_nonduplicating([]),
        ];
        let model = system(tables)
            .init_network(networks[network].clone())
            .lossy_network(if lossy { LossyNetwork::Yes } else { LossyNetwork::No })
            .max_crashes(crashes);
        let all = [classes(), Classes::of_actors(&model), classes().comparing_states()];
        let options =
            Options { workers, keep_going: true, max_depth: Some(DEPTH), ..Options::default() };
        let outcome = check(Arc::new(model.clone()), &all[identity], &options);

        let states = by_equality(&model);
        prop_assert_eq!(outcome.distinct, states.len() as u64);
        prop_assert_eq!(outcome.properties.len(), model.properties.len());
        for (found, property) in outcome.properties.iter().zip(&model.properties) {
            let wanted = property.expectation == Expectation::Sometimes;
            let first = states.iter().find(|(_, it)| (property.condition)(&model, it) == wanted);
            let steps = found.path.as_ref().map(|path| path.steps.len());
            prop_assert_eq!(steps, first.map(|(steps, _)| *steps), "{}", property.name);
        }
    }
}
