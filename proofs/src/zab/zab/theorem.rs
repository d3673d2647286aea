//! The steps of the model `zab` as transitions of its specification.
//!
//! The breadth-first search has only two servers. So the tie adds complete searches with three
//! servers and snapshots.
//!
//! Their model lets each server notice a broken link by itself (`links`). The search bounds the
//! number of faults in a run. Each of these counts as one: a server restarts, a link breaks, a
//! leader gives up, a second leader appears, or a server follows one that does not lead.
//!
//! The preset `standard` allows two epochs, one transaction and one fault. `deep` also searches two
//! transactions without a fault.

use bisim_models::scope::Scopes as _;
use bisim_models::zab::{
    Action, Constants, Phase, Role, Server, ServerId, State, Zab, Zxid, last_zxid,
};
use bisim_prover::{Shadow, Specification, Universe};

use super::ZabNodes;
use crate::shared::consensus::snapshots::{Compacting, WithSnapshots};
use crate::shared::ties::{Checked, Exhausted, Quorums, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<WithSnapshots<Zab>>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Compacting<ZabNodes>>,
    )
    .extending::<Zab>()
}

impl Tie for Zab {
    const EXPLORED: Settings = &[("links", 1)];
    const REFINED: &'static [Exhausted] = &[
        Exhausted { settings: &three(2, 1), faults: 1 },
        Exhausted { settings: &three(1, 2), faults: 0 },
    ];
    const WALKED: &'static [Settings] = &[
        &[("links", 1), ("servers", 3), ("max_epoch", 6), ("max_transactions", 4)],
        &[("links", 1), ("servers", 5), ("max_epoch", 5), ("max_transactions", 3)],
    ];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        if !self.constants.links {
            return Err("the specification covers only the model with links".into());
        }
        let quorums = Quorums::majorities(state.servers.len());
        let indices = usize::from(self.constants.max_transactions) + 1;
        let sizes = [
            ("node", state.servers.len()),
            ("epoch", usize::from(self.constants.max_epoch) + 1),
            ("index", indices),
            ("value", indices),
            ("quorum", quorums.count()),
        ];
        let universe = Universe::new(spec, &sizes)?.order("ele")?.order("ile")?;
        universe.define("member", |[n, q]| quorums.has(n, q))?.start()
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        let (i, _) = action.servers();
        let (old, new) = (state.server(i), next.server(i));
        let Zxid { epoch: u, counter: end } = last_zxid(&old.history);
        let (a, c, e) = (old.accepted_epoch, old.current_epoch, new.accepted_epoch);
        let delivers = new.last_committed != old.last_committed;
        if old.state == Role::Leading && new.state != Role::Leading {
            shadow.fire("give_up", elements![i])?;
        }
        match *action {
            // The model's leader writes at once, so its restart loses nothing.
            Action::Restart { .. } => {
                shadow.fire("forget_delivered", elements![i])?;
                shadow.fire("lose_unsynced", elements![i, end])
            }
            Action::LeaderProcessCEPOCH { .. } if e != a => {
                shadow.fire("promise", elements![i, i, a, e, c, end, u])?;
                shadow.fire("count", elements![i, e, c, end, u, i, c, end, u])
            }
            Action::FollowerProcessNEWEPOCH { j, .. } if e != a => {
                shadow.fire("promise", elements![i, j, a, e, c, end, u])
            }
            Action::LeaderProcessACKEPOCH { j, .. } => ack_epoch(state, (i, j), next, shadow),
            Action::FollowerProcessNEWLEADER { .. } if new.state == Role::Following => {
                let last = last_zxid(&new.history);
                shadow.fire("take_history", elements![i, e, last.counter, last.epoch])?;
                shadow.fire("acknowledge", elements![i, e, last.counter])
            }
            Action::LeaderProcessRequest { v, .. } => {
                shadow.fire("request", elements![i, e, end, u, end + 1, v])?;
                shadow.fire("acknowledge", elements![i, e, end + 1])
            }
            Action::FollowerProcessPROPOSE { .. } if new.history != old.history => {
                shadow.fire("append", elements![i, e, end, u, end + 1])?;
                shadow.fire("acknowledge", elements![i, e, end + 1])
            }
            Action::LeaderProcessACKLD { .. } if new.zab_state != old.zab_state => {
                commit(next, i, &|j| new.ackld_recv.contains_key(&(j as u8)), shadow)
            }
            Action::LeaderProcessACKLD { .. } | Action::LeaderProcessACK { .. } if delivers => {
                let last = new.history.iter().find(|txn| txn.zxid == new.last_committed.zxid);
                commit(next, i, &|j| last.is_some_and(|txn| txn.ack_sid.contains(j)), shadow)
            }
            Action::FollowerProcessCOMMITLD { .. } | Action::FollowerProcessCOMMIT { .. }
                if delivers =>
            {
                let last = new.last_committed;
                shadow.fire("deliver", elements![i, e, last.index, last.zxid.epoch])
            }
            _ => Ok(()),
        }
    }

    /// Compares only the servers. The specification's guards check each message when it arrives.
    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let servers = &state.servers;
        shadow.agrees("accepted", |[n, e]| usize::from(servers[n].accepted_epoch) == e)?;
        shadow.agrees("current", |[n, e]| usize::from(servers[n].current_epoch) == e)?;
        shadow.agrees("leading", |[n]| {
            servers[n].state == Role::Leading && servers[n].zab_state != Phase::Discovery
        })?;
        shadow.agrees("history", |[n, i, u]| match i {
            0 => u == 0,
            _ => servers[n].history.get(i - 1).is_some_and(|txn| usize::from(txn.zxid.epoch) == u),
        })?;
        for (n, server) in servers.iter().enumerate() {
            for (i, txn) in (1..).zip(server.history.iter()) {
                shadow.equals("command", &[n, i], txn.value.into())?;
            }
            let (last, [found, ..]) =
                (server.last_committed.index, shadow.find("delivered", &[n]).unwrap_or([0; 3]));
            if found != usize::from(last) {
                return Err(format!("server {n} has delivered {last} transactions, not {found}"));
            }
            (1..last).try_for_each(|i| shadow.find::<2>("delivered", elements![n, i]).map(drop))?;
        }
        Ok(())
    }

    /// Faults are rare, and servers mostly follow a leader, so that epochs reach the broadcast.
    fn weight(state: &State, action: &Action) -> u64 {
        let has_leader = || state.servers.iter().any(|server| server.state == Role::Leading);
        match *action {
            Action::Restart { .. } | Action::Timeout { .. } => 2,
            Action::ConnectAndFollowerSendCEPOCH { i, .. }
                if state.server(i).state != Role::Leading =>
            {
                3
            }
            Action::GiveUp { .. } | Action::LeaderProcessRequest { .. } => 8,
            Action::UpdateLeader { .. } if has_leader() => 15,
            _ => 200,
        }
    }

    /// Selects the faults that a search limits. Without a limit three servers have too many states.
    fn is_fault(state: &State, action: &Action) -> bool {
        let leads = |server: &Server| server.state == Role::Leading;
        match *action {
            Action::Restart { .. } | Action::Timeout { .. } | Action::GiveUp { .. } => true,
            Action::UpdateLeader { .. } => state.servers.iter().any(leads),
            Action::ConnectAndFollowerSendCEPOCH { i, .. } => !leads(state.server(i)),
            _ => false,
        }
    }

    fn representative(&self, state: &State) -> State {
        self.reduction().representative(state)
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let servers = || run.iter().flat_map(|state| state.servers.iter());
        let max_epoch = servers().map(|server| server.accepted_epoch).max().unwrap_or(0);
        let txns = servers().flat_map(|server| server.history.iter());
        let max_transactions = txns.map(|txn| txn.zxid.counter.max(txn.value)).max().unwrap_or(0);
        Self { constants: Constants { max_epoch, max_transactions, ..self.constants } }
            .start(spec, &run[0])
    }
}

/// Returns the model's settings for three servers with `links`.
const fn three(epochs: u32, transactions: u32) -> [(&'static str, u32); 4] {
    [("links", 1), ("servers", 3), ("max_epoch", epochs), ("max_transactions", transactions)]
}

/// Fires the transitions for ACKEPOCH: leader `i` counts follower `j` and, once it has a quorum,
/// establishes its epoch and sends its history.
fn ack_epoch(
    state: &State,
    (i, j): (ServerId, ServerId),
    next: &State,
    shadow: &mut Shadow<'_>,
) -> Checked {
    let (old, new) = (state.server(i), next.server(i));
    let (e, c, Zxid { epoch: u, counter: end }) =
        (old.accepted_epoch, old.current_epoch, last_zxid(&old.history));
    if old.zab_state == Phase::Discovery
        && !old.acke_recv.contains_key(&j)
        && let Some((_, past)) = new.acke_recv.get(&j)
    {
        let (current, last) = past.summary();
        shadow.fire("count", elements![i, e, c, end, u, j, current, last.counter, last.epoch])?;
    }
    if new.zab_state != old.zab_state {
        let quorums = Quorums::majorities(state.servers.len());
        let quorum = quorums.of(&|n| new.acke_recv.contains_key(&(n as u8)))?;
        shadow.fire("establish", elements![i, e, quorum])?;
        shadow.fire("acknowledge", elements![i, e, end])?;
    }
    let is_sent = |to: &u8| next.channel(i, *to).len() > state.channel(i, *to).len();
    let mut followers = (0..state.servers.len() as u8).filter(is_sent);
    followers.try_for_each(|to| shadow.fire("send_history", elements![i, e, to, end, u]))
}

/// Fires `commit` and `deliver` for leader `i`, with a quorum of the servers that satisfy `acked`.
fn commit(
    next: &State,
    i: ServerId,
    acked: &dyn Fn(usize) -> bool,
    shadow: &mut Shadow<'_>,
) -> Checked {
    let (e, last) = (next.server(i).accepted_epoch, next.server(i).last_committed);
    let quorum = Quorums::majorities(next.servers.len()).of(acked)?;
    shadow.fire("commit", elements![i, e, last.index, last.zxid.epoch, quorum])?;
    shadow.fire("deliver", elements![i, e, last.index, last.zxid.epoch])
}
