//! A cluster with its users, and the expansion of each schedule action into single events.

use bisim::consensus::Timeout;
use bisim::protocol::NodeId;
use bisim::service::{Bytes, Membership, Request, RequestId, Timer};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_models::common::SmallSet;
use bisim_models::service::groups;

use super::action::Action;
use super::bounds::STEPS;
use super::network::Wires;
use super::users::Users;
use super::{Bounds, Node, Of, READERS, Turn, WRITERS};
use crate::cluster::{Cluster, ClusterAction, ClusterState, Move, Shared, Site, Transition};

/// The most exchanges in one [`Action::Settle`].
const EXCHANGES: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct World {
    pub(super) cluster: ClusterState<Node, Wires>,
    pub(super) users: Users,
    pub(super) partition: SmallSet,
    /// The nodes whose machines have stalled. A restart also ends a stall.
    pub(super) stalled: SmallSet,
}

impl World {
    fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.cluster.sites.len() as u32).map(NodeId)
    }

    fn node(&self, id: NodeId) -> Option<&Node> {
        self.cluster.sites[id.0 as usize].node.as_ref()
    }

    fn is_open(&self, from: NodeId, to: NodeId) -> bool {
        self.partition.contains(from.0 as usize) == self.partition.contains(to.0 as usize)
    }

    /// Sets the number of steps that the machine of a running node takes in one event.
    fn limit_machine(&mut self, id: NodeId, steps: u32) {
        let mut site = Site::clone(&self.cluster.sites[id.0 as usize]);
        site.node = site.node.map(|node| node.with_steps_per_event(steps));
        self.cluster.sites[id.0 as usize] = Shared::new(site);
    }

    /// Appends the possible user requests and multi-event actions to `actions`.
    pub(super) fn offer(&self, bounds: &Bounds, actions: &mut Vec<Action>) {
        let groups = || groups(bounds.nodes as usize);
        actions.extend([Action::Exchange, Action::Settle, Action::Tick, Action::Heal]);
        actions.extend([Action::Copy, Action::Release, Action::Resume]);
        let minorities = groups().filter(|side| !side.is_majority_of(bounds.nodes as usize));
        actions.extend(minorities.map(Action::Partition));
        for (id, node) in self.ids().filter_map(|id| Some((id, self.node(id)?))) {
            let readers = (0..READERS).map(|reader| RequestId((id.0 * READERS + reader).into()));
            actions.extend(readers.filter(|reader| !self.users.waits(*reader)).map(|reader| {
                let request = Request::Read(reader, Bytes::new());
                Action::Event(ClusterAction::Request { node: id, request })
            }));
            actions.push(Action::Stall(id));
            if !node.leads() {
                actions.extend([Action::Suspect(id), Action::Depose(id), Action::Call(id, 1)]);
                continue;
            }
            actions.extend((1..=WRITERS).map(|writer| Action::Call(id, writer)));
            actions.extend(self.ids().map(|successor| Action::Transfer(id, successor)));
            for voters in groups().filter(|_| node.configuration().number <= bounds.changes.into())
            {
                let change = |removes| Action::Reconfigure { node: id, voters, removes };
                actions.extend([false, true].map(change));
            }
        }
    }

    /// Returns whether `action` is enabled. Shrinking replays actions in states where some are not.
    pub(super) fn allows(&self, bounds: &Bounds, action: &Action) -> bool {
        let mut offered = Vec::new();
        match action {
            Action::Event(ClusterAction::Request { request: Request::Read(id, _), .. }) => {
                !self.users.waits(*id)
            }
            Action::Event(_) | Action::Exchange | Action::Settle | Action::Tick => true,
            _ => {
                self.offer(bounds, &mut offered);
                offered.contains(action)
            }
        }
    }

    /// Returns the request that `action` sends. Its id counts down, to avoid the ids of reads.
    fn request(&self, action: &Action) -> Option<Request> {
        let id = RequestId(u64::MAX - self.users.requests);
        Some(match *action {
            Action::Call(_, writer) => {
                let (client, sequence) = (ClientId(writer.into()), SequenceNumber(1));
                Request::Call(Command { client, sequence, command: vec![writer].into() })
            }
            Action::Reconfigure { node, voters, removes } => {
                let old = self.node(node)?.configuration();
                let voters = Membership::of(voters.iter().map(|voter| NodeId(voter as u32)));
                let learns =
                    |id: &_| !(removes || voters.contains(*id) || old.removed.contains(id));
                let learners = self.ids().filter(learns);
                let members = learners.fold(voters.clone(), |all, id| all.with_learner(id, ""));
                Request::Reconfigure { id, from: old.number, members }
            }
            Action::Transfer(_, successor) => Request::Transfer(id, successor),
            _ => return None,
        })
    }
}

/// The executor of one action, which checks each event. Its methods return `None` if a check fails.
pub(super) struct Run<'a> {
    pub(super) driver: &'a Cluster<Node, Wires>,
    pub(super) world: &'a mut World,
    pub(super) check: &'a mut dyn FnMut(&Turn<'_>, &mut Users) -> Option<()>,
}

impl Run<'_> {
    pub(super) fn take(&mut self, action: &Action) -> Option<()> {
        match *action {
            Action::Event(ref event) => _ = self.event(event)?,
            Action::Exchange => _ = self.exchange()?,
            Action::Settle => self.settle()?,
            Action::Tick => {
                self.settle()?;
                for node in self.world.ids() {
                    self.fire(node, Timer::Tick)?;
                    self.fire(node, Timer::Core(Timeout::Heartbeat))?;
                }
            }
            Action::Suspect(node) => self.suspect(node)?,
            Action::Partition(side) => self.world.partition = side,
            Action::Depose(node) => {
                let leaders =
                    self.world.ids().filter(|id| self.world.node(*id).is_some_and(Node::leads));
                self.world.partition = leaders.map(|id| id.0 as usize).collect();
                self.suspect(node)?;
            }
            Action::Copy => self.world.cluster.network.copy(),
            Action::Release => self.world.cluster.network.release(),
            Action::Heal => self.world.partition = SmallSet::EMPTY,
            Action::Stall(node) => {
                self.world.stalled = self.world.stalled.with(node.0 as usize);
                self.world.limit_machine(node, 0);
            }
            Action::Resume => {
                let stalled = std::mem::replace(&mut self.world.stalled, SmallSet::EMPTY);
                for node in stalled.iter().map(|id| NodeId(id as u32)) {
                    self.world.limit_machine(node, STEPS);
                    self.fire(node, Timer::Tick)?;
                }
            }
            Action::Call(node, _)
            | Action::Reconfigure { node, .. }
            | Action::Transfer(node, _) => {
                let request = self.world.request(action)?;
                self.event(&ClusterAction::Request { node, request })?;
            }
        }
        Some(())
    }

    /// Runs and checks one event. Returns whether it was possible.
    fn event(&mut self, event: &ClusterAction<Node>) -> Option<bool> {
        let World { cluster, users, .. } = &mut *self.world;
        let Some(Transition { state, steps, .. }) = self.driver.run(cluster, event) else {
            return Some(false);
        };
        let before = std::mem::replace(cluster, state);
        let replies = std::mem::take(&mut cluster.replies);
        if let Some(id) = event.node().map(|id| id.0 as usize) {
            let (before, after) = (&*before.sites[id], &*cluster.sites[id]);
            let node = after.node.as_ref();
            (self.check)(
                &Turn { id, event, before, after, node, steps: &steps, replies: &replies },
                users,
            )?;
        }
        Some(true)
    }

    fn fire(&mut self, node: NodeId, timer: Timer) -> Option<bool> {
        self.event(&ClusterAction::Fire { node, timer })
    }

    /// Completes each node's oldest write and delivers the next messages. Returns `false` if idle.
    fn exchange(&mut self) -> Option<bool> {
        let mut is_busy = false;
        for node in self.world.ids() {
            if !self.world.cluster.sites[node.0 as usize].pending.is_empty() {
                is_busy |= self.event(&ClusterAction::Durable { node })?;
            }
        }
        let is_open = |from, to| self.world.is_open(from, to) && self.world.node(to).is_some();
        for arrival in self.world.cluster.network.arrivals(is_open) {
            is_busy |= self.event(&ClusterAction::Network(arrival))?;
        }
        Some(is_busy)
    }

    fn settle(&mut self) -> Option<()> {
        for _ in 0..EXCHANGES {
            if !self.exchange()? {
                break;
            }
        }
        Some(())
    }

    fn suspect(&mut self, candidate: NodeId) -> Option<()> {
        let (near, far): (Vec<_>, Vec<_>) =
            self.world.ids().partition(|id| self.world.is_open(*id, candidate));
        for node in near {
            for &peer in &far {
                self.world.cluster.network.cut(node, peer);
                self.event(&ClusterAction::Network(Move::Tell { node, peer }))?;
            }
            // Make followers drop their leader: by a timer, or for Zab by the broken link above.
            match self.world.node(node).filter(|it| node != candidate && !it.leads()) {
                Some(Of::Raft(_)) => self.fire(node, Timer::Core(Timeout::Lease))?,
                Some(Of::MultiPaxos(_)) => self.fire(node, Timer::Core(Timeout::Election))?,
                _ => false,
            };
        }
        self.fire(candidate, Timer::Core(Timeout::Election)).map(drop)
    }
}
