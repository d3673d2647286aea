//! A register with a primary and backups: actors with a history, which Stateright's tester checks
//! for linearizability in every state.

use std::borrow::Cow;
use std::collections::{BTreeSet, VecDeque};

use stateright::Expectation;
use stateright::actor::register::RegisterMsg::{Get, GetOk, Internal, Put, PutOk};
use stateright::actor::register::{RegisterActor, RegisterMsg};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, majority, model_peers};
use stateright::semantics::LinearizabilityTester;
use stateright::semantics::register::Register;

pub(crate) struct Server {
    peers: Vec<Id>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct State {
    version: u32,
    value: char,
    /// The primary's open writes: client, request and value. It replicates the first.
    writes: VecDeque<(Id, u64, char)>,
    acks: BTreeSet<Id>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Message {
    Replicate(u32, char),
    Ack(u32),
}

impl Server {
    fn replicate(&self, state: &State, out: &mut Out<Self>) {
        if let Some(&(_, _, value)) = state.writes.front() {
            out.broadcast(&self.peers, &Internal(Message::Replicate(state.version + 1, value)));
        }
    }
}

impl Actor for Server {
    type Msg = RegisterMsg<u64, char, Message>;
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> State {
        State::default()
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<'_, State>,
        src: Id,
        message: Self::Msg,
        out: &mut Out<Self>,
    ) {
        match message {
            Get(request) => out.send(src, GetOk(request, state.value)),
            Put(request, value) => {
                state.to_mut().writes.push_back((src, request, value));
                if state.writes.len() == 1 {
                    self.replicate(state, out);
                }
            }
            Internal(Message::Replicate(version, value)) if version > state.version => {
                *state = Cow::Owned(State { version, value, ..State::default() });
                out.send(src, Internal(Message::Ack(version)));
            }
            Internal(Message::Ack(version)) if version > state.version => {
                let state = state.to_mut();
                state.acks.insert(src);
                if state.acks.len() + 1 == majority(self.peers.len() + 1)
                    && let Some((client, request, value)) = state.writes.pop_front()
                {
                    (state.version, state.value) = (version, value);
                    state.acks.clear();
                    out.send(client, PutOk(request));
                    self.replicate(state, out);
                }
            }
            _ => {}
        }
    }
}

type History = LinearizabilityTester<Id, Register<char>>;

pub(crate) fn model(
    servers: usize,
    clients: usize,
) -> ActorModel<RegisterActor<Server>, (), History> {
    let server = |index| RegisterActor::Server(Server { peers: model_peers(index, servers) });
    ActorModel::new((), History::new(Register(char::default())))
        .actors((0..servers).map(server))
        .actors((0..clients).map(|_| RegisterActor::Client { put_count: 1, server_count: 1 }))
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "linearizable", |_, state| {
            state.history.serialized_history().is_some()
        })
        .record_msg_in(RegisterMsg::record_returns)
        .record_msg_out(RegisterMsg::record_invocations)
}
