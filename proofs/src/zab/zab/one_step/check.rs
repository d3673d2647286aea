//! Follows one step of a server through the refinement mapping, the model and the specification.
//!
//! The model's leader has its transactions on disk at once. While the real one still writes them,
//! the model may have committed more. The local invariant then says how much the real one commits.
//! A restart is that of the model, followed by the loss of the unwritten transactions.

use bisim::protocol::{Event, NodeId};
use bisim::zab::{self as shipped, Durable, Learner, Members, Message, Node, Phase, Role, Zxid};
use bisim_conformance::one_step::{Input, Outcome, Stage};
use bisim_models::common::Spec as _;
use bisim_models::zab::{self as model, Action, Committed, Constants, Zab, last_zxid};

use super::{Context, LIMITS, SPECIFIED, Server, ZabNodes, shadow, stored};
use crate::cluster::{ClusterState, Envelope, Links, Network as _, Shared, Site, StateOf, small};
use crate::shared::consensus::one_step::{Run, convert, require, same};
use crate::shared::consensus::snapshots::{Extended, Extension, WithSnapshots, included, whole};
use crate::shared::ties::{Checked, elements};
use crate::zab::zab::mapping::{self, servers};

type Step = Outcome<Node<u64>>;

pub(super) fn step(context: &Context, outcome: &Step) -> Result<Vec<&'static str>, String> {
    let (nodes, me) = (context.setting.nodes, outcome.before.node.id());
    let before = Server::of(&outcome.before.node)?;
    let lags = outcome.before.disk.log.last_index() < before.durable.log.last_index();
    let restarts = outcome.input == Input::Restart;
    let model = WithSnapshots(model(nodes));
    let peer = peer(context, &before, me);
    let start = start(&model, &peer, outcome);
    let mut run = SPECIFIED.run(model, nodes, start)?;
    shadow::assume(&run.state, small(me.0), &mut run.shadow)?;

    if restarts {
        run.take(&Extension::Step(Action::Restart { i: small(me.0) }))?;
        lose_unsynced(&mut run, &before, outcome)?;
    }
    outcome.stages.iter().try_for_each(|stage| take(&mut run, me, stage))?;
    let server = outcome.after.node.server().ok_or("the node has not recovered from its disk")?;
    for (to, message) in outcome.sent() {
        let is_true = is_true(server, *to, message);
        require(is_true, || format!("{message:?} to {to} does not fit the sender's history"))?;
    }
    let mut end = run.state.base.clone();
    let mut image = after(&peer, outcome, &end);
    if lags && !restarts {
        let (ahead, own) = (end.server(small(me.0)).last_committed, image.server_mut(small(me.0)));
        if own.state != model::Role::Leading && own.last_committed.index <= ahead.index {
            own.last_committed = ahead;
        }
        [&mut end, &mut image].into_iter().for_each(|state| forget_commits(state, small(me.0)));
    }
    same(&end, &image)?;
    outcome.later.iter().try_for_each(|stage| take(&mut run, me, stage))?;
    shadow::check(&run.state.base, small(me.0), &run.shadow)?;
    run.fired()
}

/// Returns a model with room for the one epoch and the two transactions that a step can add.
fn model(nodes: u32) -> Zab {
    let constants = Constants {
        servers: small(nodes),
        max_timeouts: 0,
        max_transactions: LIMITS.length[1] as u16 + 2,
        max_epoch: LIMITS.terms[1] as u16 + 1,
        max_restarts: 0,
        links: true,
    };
    Zab { constants }
}

/// Removes the transactions that a restarted server had not written, in the model and in the
/// specification. The specification refuses if the server had counted itself for one of them.
fn lose_unsynced(run: &mut Run<WithSnapshots<Zab>>, before: &Server, outcome: &Step) -> Checked {
    let me = small(outcome.before.node.id().0);
    let (stored, counted) = (small(outcome.before.disk.log.last_index().0), small(before.synced.0));
    let history = &mut run.state.base.server_mut(me).history;
    // The model's leader has acknowledged its whole history, and the real one only the synced part.
    for model::Txn { zxid, .. } in history.iter().skip(counted.into()) {
        run.shadow.assume("acked", elements![me, zxid.epoch, zxid.counter, zxid.epoch], 0)?;
    }
    *history = history.iter().take(stored.into()).cloned().collect();
    let lost = run.shadow.fire("lose_unsynced", elements![me, stored]);
    lost.map_err(|why| format!("the specification refuses to lose the unsynced tail: {why}"))
}

/// Takes the model's steps for one write. A snapshot, for which nodes record no step, goes last.
fn take(run: &mut Run<WithSnapshots<Zab>>, me: NodeId, stage: &Stage<Node<u64>>) -> Checked {
    for step in &stage.released.steps {
        run.take(&Extension::Step(mapping::action(me, step)))?;
    }
    let (node, length) = (small(me.0), small(included(&stage.disk.log).0));
    if length == run.state.snapshots[me.0 as usize] {
        return Ok(());
    }
    run.take(&Extension::Snapshot { node, length })
}

/// Returns a stand-in for the other end of each link, which the mapping of channels reads. It has
/// the sender's history, and has received all earlier acknowledgments and commits of `server`.
fn peer(context: &Context, server: &Server, me: NodeId) -> Node<u64> {
    let mut learners = vec![Learner::default(); server.learners.len()];
    learners[me.0 as usize].acked = server.durable.log.last_index();
    let durable = Durable { log: context.theirs.iter().cloned().collect(), ..Durable::default() };
    let (role, phase) = (Role::Looking, Phase::Discovery);
    let peer = Server { durable, role, phase, learners, ..*server };
    convert(&(me, Members::first(context.setting.nodes), Some(peer)))
}

/// Maps `node` and its links, and stores the result in the model's state `image`.
fn map(node: &Node<u64>, peer: &Node<u64>, network: Links<Message<u64>>, image: &mut model::State) {
    let site = |node: &Node<u64>| {
        let (disk, pending, armed) = Default::default();
        Shared::new(Site { node: Some(node.clone()), disk, pending, armed })
    };
    let (me, i, mut sites) = (node.id(), small(node.id().0), vec![site(peer); image.servers.len()]);
    sites[me.0 as usize] = site(node);
    let (replies, taken) = Default::default();
    let state: StateOf<ZabNodes> =
        ClusterState { sites, network, crashes_left: 0, counted: 0, replies, taken };
    for j in 0..small(image.servers.len()) {
        *image.channel_mut(i, j) = servers::channel(&state, me, NodeId(j.into()));
        *image.channel_mut(j, i) = servers::channel(&state, NodeId(j.into()), me);
    }
    let own = image.server_mut(i);
    *own = servers::server(&state, me);
    if let Some(server) = node.server().filter(|server| server.is_established()) {
        let index = small(stored(server.learners(), me, server.history().last_index()).0);
        let zxid = last_zxid(&own.history[..index.into()]);
        own.last_committed = Committed { index: index.into(), zxid };
    }
}

fn start(model: &WithSnapshots<Zab>, peer: &Node<u64>, outcome: &Step) -> Extended<Zab> {
    let (me, mut network) = (outcome.before.node.id(), Links::default());
    match outcome.input.clone() {
        Input::Event(Event::Message { from, message }) => {
            network.send(Envelope { from, to: me, message });
        }
        Input::Event(Event::Disconnected(from)) => network.end_link(from, me),
        _ => {}
    }
    let mut state = model.initial().remove(0);
    map(&outcome.before.node, peer, network, &mut state.base);
    state.snapshots[me.0 as usize] = small(included(&outcome.before.disk.log).0);
    // The sender of a snapshot still leads, and has delivered the snapshot's transactions.
    if let Some((from, Message::NewLeader(new))) = outcome.input.arrival()
        && new.snapshot.is_some()
        && let [model::Message::NEWLEADER { mepoch, mhistory }] =
            state.base.channel(small(from.0), small(me.0))
    {
        let length = small(new.after.counter.0);
        let zxid = last_zxid(&mhistory[..length.into()]);
        *state.base.server_mut(small(from.0)) = model::Server {
            state: model::Role::Leading,
            zab_state: model::Phase::Broadcast,
            accepted_epoch: *mepoch,
            current_epoch: *mepoch,
            history: mhistory.clone(),
            last_committed: Committed { index: length.into(), zxid },
            ..model::Server::default()
        };
        state.snapshots[from.0 as usize] = length;
    }
    state
}

/// Maps the node and its links after the step. The other servers are copied from `end`.
fn after(peer: &Node<u64>, outcome: &Step, end: &model::State) -> model::State {
    let (me, mut network) = (outcome.after.node.id(), Links::default());
    let crashes = outcome.input == Input::Restart;
    for other in (0..end.servers.len() as u32).map(NodeId).filter(|other| *other != me) {
        if crashes || outcome.disconnected.contains(&other) {
            network.end_link(me, other);
        }
    }
    for (to, message) in outcome.sent().cloned() {
        network.send(Envelope { from: me, to, message });
    }
    let mut image = end.clone();
    map(&outcome.after.node, peer, network, &mut image);
    image
}

/// Erases the commit positions from `leader`'s outgoing messages, so that they are not compared.
fn forget_commits(state: &mut model::State, leader: u8) {
    for follower in 0..small(state.servers.len()) {
        state.channel_mut(leader, follower).retain_mut(|message| {
            if let model::Message::COMMITLD { mzxid } = message {
                *mzxid = model::Zxid::default();
            }
            !matches!(message, model::Message::COMMIT { .. })
        });
    }
}

/// Checks the parts of a message that the mapping takes from its sender's history.
fn is_true(sender: &shipped::Server<u64>, to: NodeId, message: &Message<u64>) -> bool {
    let log = whole(sender.history());
    let has = |zxid: &Zxid| log.term_at(zxid.counter) == Some(zxid.epoch);
    let is_rest =
        |after: &Zxid, rest: &[_]| has(after) && log.entries_from(after.counter.next()) == rest;
    match message {
        Message::NewLeader(new) => {
            // The follower has `new.after` if neither part of its last zxid is lower.
            let is_shared = sender.learners()[to.0 as usize].accepted.is_some_and(|(_, last)| {
                new.after.epoch <= last.epoch && new.after.counter <= last.counter
            });
            let has_beginning = new.snapshot.as_ref().map_or(is_shared, |snapshot| {
                Some(snapshot) == sender.history().snapshot()
                    && snapshot.last_included_index == new.after.counter
            });
            has_beginning && is_rest(&new.after, &new.entries)
        }
        Message::Propose(after, entries) => is_rest(after, entries),
        Message::Ack(last) => has(last),
        Message::CommitLeader(last) | Message::Commit(last) => {
            has(last) && last.counter <= sender.committed()
        }
        _ => true,
    }
}
