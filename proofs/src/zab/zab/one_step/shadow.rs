//! The facts of the specification that a state of the model stands for.

use bisim_models::zab::{Message, Phase, Role, Server, ServerId, State, Txn, Zab, last_zxid};
use bisim_prover::Shadow;

use crate::shared::consensus::snapshots::Extended;
use crate::shared::ties::{Checked, elements};

/// Returns the index and the epoch of the first `length` transactions, after a sentinel `(0, 0)`.
fn prefix(history: &[Txn], length: usize) -> impl Iterator<Item = (u16, u16)> {
    let txns = history.iter().take(length).map(|txn| (txn.zxid.counter, txn.zxid.epoch));
    [(0, 0)].into_iter().chain(txns)
}

fn discovers(server: &Server, servers: usize) -> bool {
    server.state == Role::Leading
        && server.zab_state == Phase::Discovery
        && 2 * server.cepoch_recv.len() > servers
}

/// Returns the facts that leader `n`'s records of responses imply. `Tie::compare` skips them.
fn claims(state: &State, n: ServerId) -> Vec<(&'static str, Vec<usize>)> {
    let (server, mut claims) = (state.server(n), Vec::new());
    let (e, history) = (server.accepted_epoch, &server.history);
    if discovers(server, state.servers.len()) {
        claims.extend(server.acke_recv.keys().map(|m| ("counted", elements![n, *m].to_vec())));
    }
    if server.state == Role::Leading && server.zab_state != Phase::Discovery {
        for &m in server.ackld_recv.keys() {
            let length = history.iter().take_while(|txn| txn.ack_sid.contains(m.into())).count();
            let acked = prefix(history, length).map(|(i, u)| elements![m, e, i, u].to_vec());
            claims.extend(acked.map(|tuple| ("acked", tuple)));
        }
    }
    if (server.state, server.zab_state) == (Role::Leading, Phase::Broadcast) {
        let committed = prefix(history, server.last_committed.index.into());
        claims.extend(committed.map(|(i, u)| ("committed", elements![e, i, u].to_vec())));
    }
    claims
}

/// Checks that the specification's state has the facts that [`assume`] would add for server `n`.
pub(super) fn check(state: &State, n: ServerId, shadow: &Shadow<'_>) -> Checked {
    let discovers = discovers(state.server(n), state.servers.len());
    shadow.equals("discovering", elements![n], discovers.into())?;
    claims(state, n).iter().try_for_each(|(name, tuple)| shadow.has(name, tuple))
}

/// Adds to an initial state of the specification the servers of `state`, the claims of server `n`,
/// and the facts that the messages to `n` imply. The ghost epoch of each delivery is 0.
pub(super) fn assume(state: &Extended<Zab>, n: ServerId, shadow: &mut Shadow<'_>) -> Checked {
    let base = &state.base;
    for (m, server) in (0..).zip(base.servers.iter()).filter(|(_, of)| **of != Server::default()) {
        for (name, e) in [("accepted", server.accepted_epoch), ("current", server.current_epoch)] {
            shadow.assume(name, &[m, 0], 0)?;
            shadow.assume(name, elements![m, e], 1)?;
        }
        let leads = server.state == Role::Leading && server.zab_state != Phase::Discovery;
        shadow.assume("leading", &[m], leads.into())?;
        shadow.assume("discovering", &[m], discovers(server, base.servers.len()).into())?;
        for txn in server.history.iter() {
            let (i, u) = (txn.zxid.counter, txn.zxid.epoch);
            let tuple = elements![m, i, u, 0_u8];
            shadow.assume("history", &tuple[..3], 1)?;
            shadow.assume("command", &tuple[..2], txn.value.into())?;
            shadow.assume("delivered", tuple, (i <= server.last_committed.index).into())?;
            shadow.assume("snapshot", tuple, (i <= u16::from(state.snapshots[m])).into())?;
        }
    }
    claims(base, n).iter().try_for_each(|(name, tuple)| shadow.assume(name, tuple, 1))?;
    for m in 0..base.servers.len() as u8 {
        base.channel(m, n)
            .iter()
            .try_for_each(|sent| message(base.server(n), (m, n), sent, shadow))?;
    }
    Ok(())
}

/// Adds the facts that a message from `m` to `n` implies. Its epoch defaults to the receiver's.
fn message(
    server: &Server,
    (m, n): (ServerId, ServerId),
    message: &Message,
    shadow: &mut Shadow<'_>,
) -> Checked {
    let e = server.accepted_epoch;
    match message {
        Message::ACKEPOCH(past) => {
            let (c, last) = past.summary();
            let is_new = server.cepoch_recv.get(&m).is_some_and(|(_, before)| *before < e);
            shadow.assume("promised", elements![m, e, n], is_new.into())?;
            shadow.assume("reported", elements![m, e, c, last.counter, last.epoch], 1)
        }
        Message::NEWLEADER { mepoch: e, mhistory } => {
            shadow.assume("offered", elements![*e, 0_u8, 0_u8], 1)?;
            for Txn { zxid, value, .. } in mhistory.iter() {
                shadow.assume("offered", elements![*e, zxid.counter, zxid.epoch], 1)?;
                shadow.assume("offered_command", elements![*e, zxid.counter], (*value).into())?;
            }
            let last = last_zxid(mhistory);
            shadow.assume("new_leader", elements![n, *e, last.counter, last.epoch], 1)
        }
        Message::PROPOSE { mzxid, mdata } => {
            shadow.assume("offered", elements![e, mzxid.counter, mzxid.epoch], 1)?;
            shadow.assume("offered_command", elements![e, mzxid.counter], (*mdata).into())
        }
        Message::ACKLD { mzxid } | Message::ACK { mzxid } => {
            let mut acked = prefix(&server.history, mzxid.counter.into());
            acked.try_for_each(|(i, u)| shadow.assume("acked", elements![m, e, i, u], 1))
        }
        Message::COMMITLD { mzxid } | Message::COMMIT { mzxid } => {
            shadow.assume("committed", elements![e, mzxid.counter, mzxid.epoch], 1)
        }
        Message::CEPOCH { .. } | Message::NEWEPOCH { .. } | Message::Broken => Ok(()),
    }
}
