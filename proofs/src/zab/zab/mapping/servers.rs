//! Maps Zab nodes and their links to the model's servers and channels.

use bisim::protocol::NodeId;
use bisim::zab::{Entry, Epoch, Learner, Link, Log, LogIndex, Message, Phase, Role, Server, Zxid};
use bisim_models::common::SmallSet;
use bisim_models::zab::{self as model, Txn};

use super::ZabNodes;
use crate::cluster::{OnLink, StateOf, small};
use crate::shared::consensus::snapshots::{included, whole};

pub(super) fn running(state: &StateOf<ZabNodes>, id: NodeId) -> Option<&Server<u64>> {
    state.sites[id.0 as usize].node.as_ref()?.server()
}

pub(super) fn value(command: u64) -> u16 {
    small(command.saturating_sub(1)).into()
}

fn epoch(epoch: Epoch) -> model::Epoch {
    small(epoch.0).into()
}

fn zxid(Zxid { epoch: of, counter }: Zxid) -> model::Zxid {
    model::Zxid { epoch: epoch(of), counter: small(counter.0).into() }
}

/// Returns the model's zxid for the transaction at index `counter` of `history`.
fn zxid_at(history: &Log<u64>, counter: LogIndex) -> model::Zxid {
    zxid(Zxid { epoch: history.term_at(counter).unwrap_or_default(), counter })
}

/// Maps the first `length` transactions. `ack_sid` gives the servers that acknowledged each.
fn history(of: &Log<u64>, length: usize, ack_sid: impl Fn(LogIndex) -> SmallSet) -> model::History {
    let txns = (1..).map(LogIndex).zip(of.entries()).take(length);
    let txn = |(place, entry): (LogIndex, &Entry<u64>)| Txn {
        zxid: zxid_at(of, place),
        value: value(entry.command),
        ack_sid: ack_sid(place),
    };
    txns.map(txn).collect()
}

fn committed(history: &Log<u64>, last: LogIndex) -> model::Committed {
    model::Committed { index: small(last.0).into(), zxid: zxid_at(history, last) }
}

fn past(current: Epoch, last: Zxid) -> model::Past {
    let last = (last != Zxid::default()).then(|| Txn { zxid: zxid(last), ..Txn::default() });
    model::Past { current_epoch: epoch(current), history: last.into_iter().collect() }
}

pub(crate) fn server(state: &StateOf<ZabNodes>, id: NodeId) -> model::Server {
    let disk = &state.sites[id.0 as usize].disk;
    let Some(server) = running(state, id) else {
        let log = &whole(&disk.log);
        return model::Server {
            accepted_epoch: epoch(disk.hard.accepted),
            current_epoch: epoch(disk.hard.current),
            history: history(log, usize::MAX, |_| SmallSet::EMPTY),
            last_committed: committed(log, included(&disk.log)),
            ..model::Server::default()
        };
    };
    let (epochs, log) = (server.epochs(), &whole(server.history()));
    let looks = server.role() == Role::Looking;
    let image = model::Server {
        state: match server.role() {
            Role::Looking => model::Role::Looking,
            Role::Following(_) => model::Role::Following,
            Role::Leading => model::Role::Leading,
        },
        zab_state: match server.phase() {
            _ if looks => model::Phase::Election,
            Phase::Discovery => model::Phase::Discovery,
            Phase::Synchronization => model::Phase::Synchronization,
            Phase::Broadcast => model::Phase::Broadcast,
        },
        accepted_epoch: epoch(epochs.accepted),
        current_epoch: epoch(epochs.current),
        history: history(log, usize::MAX, |_| SmallSet::EMPTY),
        last_committed: committed(log, server.committed()),
        connect_info: match server.role() {
            Role::Following(leader) => Some(small(leader.0)),
            _ => None,
        },
        ..model::Server::default()
    };
    if server.role() == Role::Leading { leader(server, id, image) } else { image }
}

/// Adds a leader's records of its followers to `image`, its otherwise mapped state.
fn leader(server: &Server<u64>, id: NodeId, image: model::Server) -> model::Server {
    let learners = || (0..).zip(server.learners());
    let members = |is: &dyn Fn(&Learner) -> bool| -> SmallSet {
        learners().filter(|(_, learner)| is(learner)).map(|(place, _)| place).collect()
    };
    let log = &whole(server.history());
    let history = history(log, usize::MAX, |place| match server.phase() {
        Phase::Discovery => SmallSet::EMPTY,
        _ => members(&|learner| learner.acked >= place).with(id.0 as usize),
    });
    let small_id = |place: usize| small(place);
    let of_epoch = log.entries().iter().filter(|entry| entry.term == server.epochs().current);
    model::Server {
        learners: members(&|learner| learner.link > Link::Broken),
        cepoch_recv: learners()
            .filter_map(|(place, learner)| {
                let connected = learner.link >= Link::Connected;
                Some((small_id(place), (connected, epoch(learner.last_epoch?))))
            })
            .collect(),
        acke_recv: learners()
            .filter_map(|(place, learner)| {
                let (current, last) = learner.accepted?;
                let connected = learner.link >= Link::Accepted;
                Some((small_id(place), (connected, past(current, last))))
            })
            .collect(),
        ackld_recv: learners()
            .filter(|(_, learner)| learner.synchronized)
            .map(|(place, learner)| (small_id(place), (learner.link >= Link::Synchronized, ())))
            .collect(),
        send_counter: match server.is_established() {
            true => small(of_epoch.count()).into(),
            false => 0,
        },
        history,
        ..image
    }
}

/// Maps the messages in flight on the link from `from` to `to`.
pub(crate) fn channel(state: &StateOf<ZabNodes>, from: NodeId, to: NodeId) -> Vec<model::Message> {
    let (mut messages, receiver) = (Vec::new(), running(state, to));
    // `Ack` and `Commit` are cumulative. Expand them from the last index that the receiver knows.
    let learner = receiver.and_then(|server| server.learners().get(from.0 as usize));
    let mut acked = learner.map_or(LogIndex(0), |learner| learner.acked);
    let mut committed = receiver.map_or(LogIndex(0), Server::committed);
    let queue = state.network.queue(from, to);
    let sender = running(state, from).filter(|_| !queue.is_empty()).map(|of| whole(of.history()));
    for next in queue {
        let (OnLink::Message(message), Some(log)) = (next, &sender) else {
            messages.push(model::Message::Broken);
            continue;
        };
        let each = |known: LogIndex, last: LogIndex| (known.0 + 1..=last.0).map(LogIndex);
        match message {
            Message::Invite(..) => {}
            Message::CEpoch(last) => {
                messages.push(model::Message::CEPOCH { mepoch: epoch(*last) });
            }
            Message::NewEpoch(new) => {
                messages.push(model::Message::NEWEPOCH { mepoch: epoch(*new) });
            }
            Message::AckEpoch(current, last) => {
                messages.push(model::Message::ACKEPOCH(past(*current, *last)));
            }
            Message::NewLeader(new) => {
                let length = new.after.counter.0 as usize + new.entries.len();
                let mhistory = history(log, length, |_| SmallSet::EMPTY);
                messages.push(model::Message::NEWLEADER { mepoch: epoch(new.epoch), mhistory });
            }
            Message::AckLeader(last) => {
                acked = last.counter;
                messages.push(model::Message::ACKLD { mzxid: zxid(*last) });
            }
            Message::CommitLeader(last) => {
                committed = last.counter;
                messages.push(model::Message::COMMITLD { mzxid: zxid(*last) });
            }
            Message::Propose(after, entries) => {
                let places = (after.counter.0 + 1..).map(LogIndex).zip(entries.iter());
                messages.extend(places.map(|(place, entry)| model::Message::PROPOSE {
                    mzxid: zxid_at(log, place),
                    mdata: value(entry.command),
                }));
            }
            Message::Ack(last) => {
                let each = each(acked, last.counter);
                messages.extend(each.map(|of| model::Message::ACK { mzxid: zxid_at(log, of) }));
                acked = last.counter;
            }
            Message::Commit(last) => {
                let each = each(committed, last.counter);
                messages.extend(each.map(|of| model::Message::COMMIT { mzxid: zxid_at(log, of) }));
                committed = last.counter;
            }
        }
    }
    messages
}
