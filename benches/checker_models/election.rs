//! An election by terms and majorities, as in Raft: actors with timers, on a network that reorders.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stateright::Expectation;
use stateright::actor::{
    Actor, ActorModel, Id, Network, Out, majority, model_peers, model_timeout,
};

pub(crate) struct Server {
    peers: Vec<Id>,
    last_term: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct State {
    term: u32,
    voted_for: Option<Id>,
    votes: BTreeSet<Id>,
    leader: Option<Id>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Message {
    RequestVote,
    Vote,
    Heartbeat,
}

impl Actor for Server {
    type Msg = (u32, Message);
    type State = State;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        out.set_timer((), model_timeout());
        State::default()
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, (): &(), out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
        if state.term < self.last_term && state.leader != Some(id) {
            let term = state.term + 1;
            *state =
                Cow::Owned(State { term, voted_for: Some(id), votes: [id].into(), leader: None });
            out.broadcast(&self.peers, &(term, Message::RequestVote));
        }
    }

    fn on_msg(
        &self,
        id: Id,
        state: &mut Cow<'_, State>,
        src: Id,
        (term, message): Self::Msg,
        out: &mut Out<Self>,
    ) {
        if term > state.term {
            *state = Cow::Owned(State { term, ..State::default() });
        }
        match message {
            _ if term < state.term => {}
            Message::RequestVote if state.voted_for.is_none() => {
                state.to_mut().voted_for = Some(src);
                out.send(src, (term, Message::Vote));
            }
            Message::RequestVote => {}
            Message::Vote => {
                state.to_mut().votes.insert(src);
                if state.votes.len() == majority(self.peers.len() + 1) {
                    state.to_mut().leader = Some(id);
                    out.broadcast(&self.peers, &(term, Message::Heartbeat));
                }
            }
            Message::Heartbeat => state.to_mut().leader = Some(src),
        }
    }
}

pub(crate) fn model(servers: usize, last_term: u32) -> ActorModel<Server> {
    ActorModel::new((), ())
        .actors((0..servers).map(|index| Server { peers: model_peers(index, servers), last_term }))
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "a term has one leader", |_, state| {
            let led = || state.actor_states.iter().filter(|server| server.leader.is_some());
            led().all(|a| led().all(|b| a.term != b.term || a.leader == b.leader))
        })
        .property(Expectation::Sometimes, "all know a leader", |_, state| {
            state.actor_states.iter().all(|server| server.leader.is_some())
        })
}
