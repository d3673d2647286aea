//! An actor system of Stateright's, whose types know nothing of this crate.

use std::borrow::Cow;

use bisim_checker::{Check, Classes, Options, Verdict, report};
use stateright::actor::register::RegisterMsg::{Get, GetOk, Internal, Put, PutOk};
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
use stateright::semantics::register::Register;
use stateright::semantics::{ConsistencyTester as _, LinearizabilityTester};
use stateright::{Checker as _, Expectation, Model as _};

/// A server that hands each write to its disk, which is a message to itself. A hasty one answers
/// before the write is back, so a read can miss it.
#[derive(Clone)]
struct Server {
    is_hasty: bool,
}

impl Actor for Server {
    /// The disk's message has the client, its request and the value.
    type Msg = RegisterMsg<u64, char, (Id, u64, char)>;
    type State = Option<char>;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> Self::State {
        None
    }

    fn on_msg(
        &self,
        me: Id,
        stored: &mut Cow<'_, Self::State>,
        from: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        if let Get(request) = message {
            out.send(from, GetOk(request, stored.unwrap_or('-')));
        } else if let Put(request, value) = message {
            out.send(me, Internal((from, request, value)));
            if self.is_hasty {
                out.send(from, PutOk(request));
            }
        } else if let Internal((client, request, value)) = message {
            *stored = Cow::Owned(Some(value));
            if !self.is_hasty {
                out.send(client, PutOk(request));
            }
        }
    }
}

type System = ActorModel<RegisterActor<Server>, (), LinearizabilityTester<Id, Register<char>>>;

fn system(is_hasty: bool) -> System {
    let clients = vec![RegisterActor::Client { put_count: 1, server_count: 1 }; 2];
    ActorModel::new((), LinearizabilityTester::new(Register('-')))
        .record_msg_out(RegisterMsg::record_invocations)
        .record_msg_in(RegisterMsg::record_returns)
        .actor(RegisterActor::Server(Server { is_hasty }))
        .actors(clients)
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "linearizable", |_, it| it.history.is_consistent())
}

/// Returns the number of states that Stateright finds in the correct system.
fn states() -> u64 {
    system(false).checker().spawn_bfs().join().unique_state_count() as u64
}

#[test]
fn an_actor_model_is_checked_as_it_is() {
    let check = |model: System| {
        let classes = Classes::of_actors(&model);
        report("disk", model, classes, &Options::default())
    };
    let holds = check(system(false));
    assert_eq!((holds.verdict, holds.outcome.distinct), (Verdict::Holds, states()), "{holds}");

    let violated = check(system(true));
    assert_eq!(violated.verdict, Verdict::Violated);
    let text = violated.to_string();
    assert!(text.contains("linearizable · violated in 4 steps"), "{text}");
    assert!(text.contains("Deliver(src=Id(2) dst=Id(0) msg=Put(2,B))"), "{text}");
}

#[test]
fn a_trace_of_actors_has_the_messages_and_no_empty_field() {
    let networks = [
        Network::new_unordered_nonduplicating([]),
        Network::new_unordered_duplicating([]),
        Network::new_ordered([]),
    ];
    for network in networks {
        let report = Check::of_actors(system(true).init_network(network)).run();
        let text = report.counterexample().unwrap();
        assert!(text.lines().count() <= 14, "{text}");
        for shown in ["Put(1,A) from 1 to 0", "+PutOk(", "returns WriteOk"] {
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
    assert_eq!(Check::of_actors(system(false)).depth_first().run().outcome.distinct, states());
    let model = ActorModel::new((), ()).actors([Sleeper, Sleeper]);
    let model = model.within_boundary(|(), state| *state.actor_states[0] < 2);
    let model = model.property(Expectation::Always, "sleeps", |_, it| *it.actor_states[0] < 2);
    assert_eq!(Check::of_actors(model.clone()).run().verdict, Verdict::Violated);
    let report = Check::of_actors(model).within_boundary_only().run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 6));
}

/// This test only has to compile: `of_actors` needs neither `Send` nor `'static`.
#[test]
fn classes_need_neither_send_nor_static() {
    let local = std::rc::Rc::new(0);
    let model = ActorModel::new(&local, std::rc::Rc::new(&local)).actor(Server { is_hasty: false });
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
