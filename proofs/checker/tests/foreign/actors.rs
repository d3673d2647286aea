//! An actor system of Stateright's, whose types know nothing of this crate.

use std::borrow::Cow;

use bisim_checker::{Check, Classes, Options, Verdict, report};
use stateright::Expectation;
use stateright::actor::register::RegisterMsg::{Get, GetOk, Put, PutOk};
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

/// A server that keeps one copy of the register.
#[derive(Clone)]
struct Server;

impl Actor for Server {
    type Msg = RegisterMsg<u64, char, ()>;
    type State = char;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> char {
        char::default()
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<'_, char>,
        from: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        match message {
            Put(request, value) => {
                *state.to_mut() = value;
                out.send(from, PutOk(request));
            }
            Get(request) => out.send(from, GetOk(request, **state)),
            _ => {}
        }
    }
}

type System = ActorModel<RegisterActor<Server>, (), LinearizabilityTester<Id, Register<char>>>;

fn system(servers: usize) -> System {
    let client = RegisterActor::Client { put_count: 1, server_count: servers };
    ActorModel::new((), LinearizabilityTester::new(Register(char::default())))
        .actors(vec![RegisterActor::Server(Server); servers])
        .actors([client.clone(), client])
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "linearizable", |_, state| {
            state.history.serialized_history().is_some()
        })
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
}

#[test]
fn an_actor_model_is_checked_as_it_is() {
    let one = system(1);
    let classes = Classes::of_actors(&one);
    let holds = report("one copy", one, classes, &Options::default());
    // Stateright's own test of this system also counts 93 states.
    assert_eq!((holds.verdict, holds.outcome.distinct), (Verdict::Holds, 93), "{holds}");

    let two = system(2);
    let classes = Classes::of_actors(&two);
    let violated = report("two copies", two, classes, &Options::default());
    assert_eq!(violated.verdict, Verdict::Violated);
    let text = violated.to_string();
    assert!(text.contains("linearizable · violated in 4 steps"), "{text}");
    assert!(text.contains("Deliver(src=Id(2) dst=Id(0) msg=Put(2,A))"), "{text}");
}

#[test]
fn a_trace_of_actors_has_the_messages_and_no_empty_field() {
    let networks = [
        Network::new_unordered_nonduplicating([]),
        Network::new_unordered_duplicating([]),
        Network::new_ordered([]),
    ];
    for network in networks {
        let report = Check::of_actors(system(2).init_network(network)).run();
        let text = report.counterexample().unwrap();
        assert!(text.lines().count() <= 14, "{text}");
        for shown in ["Put(2,A) from 2 to 0", "network +PutOk(", "returns WriteOk"] {
            assert!(text.contains(shown), "{text}");
        }
        for noise in ["timers", "random", "crashed", "storages", "Unordered", "Envelope", "Tester"]
        {
            assert!(!text.contains(noise), "{text}");
        }
    }
    let model = ActorModel::new((), ()).actor(Sleeper);
    let model = model.property(Expectation::Always, "sleeps", |_, it| *it.actor_states[0] < 2);
    let text = Check::of_actors(model).run().to_string();
    assert!(text.contains("actor_states: [1]→[2], timers_set.0 -[]"), "{text}");
}

#[test]
fn actors_are_searched_depth_first_and_within_their_boundary() {
    assert_eq!(Check::of_actors(system(1)).depth_first().run().outcome.distinct, 93);
    let model = ActorModel::new((), ()).actors([Sleeper, Sleeper]);
    let model = model.within_boundary(|(), state| *state.actor_states[0] < 2);
    let model = model.property(Expectation::Always, "sleeps", |_, it| *it.actor_states[0] < 2);
    assert_eq!(Check::of_actors(model.clone()).run().verdict, Verdict::Violated);
    let report = Check::of_actors(model).within_boundary_only().run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 6));
}

/// This test only has to compile: `of_actors` was released without `Send` or `'static` bounds.
#[test]
fn classes_need_neither_send_nor_static() {
    let local = std::rc::Rc::new(0);
    let model = ActorModel::new(&local, std::rc::Rc::new(&local)).actor(Server);
    let classes = Classes::of_actors(&model);
    drop(classes.with_lanes(Vec::new(), |_, _| None));
}

/// An actor that counts its time-outs, and stops after the second one.
#[derive(Clone)]
struct Sleeper;

impl Actor for Sleeper {
    type Msg = ();
    type State = usize;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> usize {
        out.set_timer((), model_timeout());
        0
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, usize>, (): &(), out: &mut Out<Self>) {
        *state.to_mut() += 1;
        if **state < 2 {
            out.set_timer((), model_timeout());
        }
    }
}

#[test]
fn symmetry_merges_permutations_of_equal_actors() {
    let model = ActorModel::new((), ()).actors([Sleeper, Sleeper, Sleeper]);
    let model = model.property(Expectation::Sometimes, "all wake", |_, state| {
        state.actor_states.iter().all(|count| **count == 2)
    });
    assert_eq!(Check::of_actors(model.clone()).run().outcome.distinct, 27);
    let report = Check::of_actors(model).symmetry().run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 10), "{report}");
}
