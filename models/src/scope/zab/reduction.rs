//! Zab's view and symmetry.

use crate::common::{SmallSet, Symmetry};
use crate::scope::renaming::{least, new_name};
use crate::zab::{
    Answers, History, Message, Past, Phase, Proposal, Recorder, Role, Server, State, Txn,
};

pub(super) fn of(servers: usize) -> Symmetry<State> {
    Symmetry::with_representative(servers, rename, |state| {
        let viewed = |order: &[usize]| {
            let mut renamed = rename(state, order);
            forget(&mut renamed);
            renamed
        };
        least(state.servers.iter().map(facts), viewed, |a, b| named(a).cmp(&named(b)))
    })
}

/// Facts about a server that depend neither on names nor on forgotten variables.
fn facts(server: &Server) -> impl Ord {
    let role = (server.state, server.zab_state, server.connect_info.is_some());
    (role, server.accepted_epoch, server.current_epoch, server.history.len(), server.last_committed)
}

/// The variables that hold names.
fn named(state: &State) -> impl Ord {
    let State { servers, leader_oracle, msgs, epoch_leader, proposal_msgs_log, .. } = state;
    (servers, leader_oracle, msgs, epoch_leader, proposal_msgs_log)
}

/// The view. `SwitchToLeader` resets a leader's variables before it reads them. At the end of
/// discovery the leader resets the acknowledgments of its history, and from then on it reads only
/// which servers have answered.
fn forget(state: &mut State) {
    let forget_acks = |history: &mut History| change_acks(history, |_| SmallSet::EMPTY);
    for server in state.servers.change() {
        if server.state != Role::Leading {
            (server.cepoch_recv, server.acke_recv, server.ackld_recv) = Default::default();
            server.send_counter = 0;
        }
        let pasts = server.acke_recv.values_mut().map(|(_, past)| past);
        if server.state == Role::Leading && server.zab_state != Phase::Discovery {
            pasts.for_each(|past| *past = Past { current_epoch: 0, history: History::new() });
            server.cepoch_recv.values_mut().for_each(|(_, epoch)| *epoch = 0);
        } else {
            pasts.for_each(|past| forget_acks(&mut past.history));
            forget_acks(&mut server.history);
        }
    }
    histories_in_flight(state).for_each(forget_acks);
}

/// Renames the servers, and forgets the recorder's last action, which nothing reads.
fn rename(state: &State, order: &[usize]) -> State {
    let name = |old| new_name(order, old);
    let channels = |&from: &usize| order.iter().map(|&to| state.msgs[from][to].clone()).collect();
    let proposal = |sent: &Proposal| Proposal { source: name(sent.source), ..*sent };
    let mut renamed = State {
        servers: order.iter().map(|&old| rename_server(&state.servers[old], order)).collect(),
        leader_oracle: state.leader_oracle.map(name),
        msgs: order.iter().map(channels).collect(),
        epoch_leader: state.epoch_leader.iter().map(|&(epoch, i)| (epoch, name(i))).collect(),
        proposal_msgs_log: state.proposal_msgs_log.iter().map(proposal).collect(),
        violated: state.violated.clone(),
        recorder: Recorder { pc: None, ..state.recorder },
    };
    histories_in_flight(&mut renamed).for_each(|sent| change_acks(sent, |by| by.renamed(order)));
    renamed
}

fn rename_server(server: &Server, order: &[usize]) -> Server {
    let mut renamed = Server {
        history: server.history.clone(),
        learners: server.learners.renamed(order),
        cepoch_recv: rename_answers(&server.cepoch_recv, order),
        acke_recv: rename_answers(&server.acke_recv, order),
        ackld_recv: rename_answers(&server.ackld_recv, order),
        connect_info: server.connect_info.map(|leader| new_name(order, leader)),
        ..*server
    };
    let pasts = renamed.acke_recv.values_mut().map(|(_, past)| &mut past.history);
    for history in pasts.chain([&mut renamed.history]) {
        change_acks(history, |by| by.renamed(order));
    }
    renamed
}

fn rename_answers<T: Clone>(answers: &Answers<T>, order: &[usize]) -> Answers<T> {
    let mut renamed = Answers::new();
    renamed.extend(answers.iter().map(|(&i, answer)| (new_name(order, i), answer.clone())));
    renamed
}

fn histories_in_flight(state: &mut State) -> impl Iterator<Item = &mut History> {
    state.msgs.change().iter_mut().flatten().flatten().filter_map(|m| match m {
        Message::ACKEPOCH(past) => Some(&mut past.history),
        Message::NEWLEADER { mhistory, .. } => Some(mhistory),
        _ => None,
    })
}

fn change_acks(history: &mut History, change: impl Fn(SmallSet) -> SmallSet) {
    for index in 0..history.len() {
        let txn = history[index];
        history.set(index, Txn { ack_sid: change(txn.ack_sid), ..txn });
    }
}
