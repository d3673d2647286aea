//! One simulated cluster, with the requests that wait for a reply.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use bisim::protocol::NodeId;
use bisim::replica::Reply::{Applied, Busy, Expired, NotLeader};
use bisim::service::{Member, Membership, Reply, Request, RequestId, Role};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_proofs::simulation::service::Table;
use bisim_proofs::simulation::{Micros, Rng, Script, Simulated as _};

use super::driver::{Controls, Drivers, TICK, TIMEOUT, Tested};

pub(super) type Outcome<T = ()> = Result<T, String>;

/// A request without its id. Writes and reads have a size in bytes.
#[derive(Clone, Debug)]
pub(super) enum Ask {
    Write(usize),
    Read(usize),
    Transfer(NodeId),
    Change(Membership),
}

pub(super) struct Run<C: Tested> {
    pub(super) script: Script<Drivers<C>>,
    pub(super) controls: Rc<RefCell<Controls>>,
    pub(super) rng: Rng,
    /// The founding voters, a learner, and two spare nodes. Random faults skip the last one.
    pub(super) nodes: Vec<NodeId>,
    pub(super) message_bytes: usize,
    /// Every request so far, with its latest reply. The index is its id, or its client's.
    /// Index 0 is unused.
    requests: Vec<(Ask, Option<Reply>)>,
    /// The ids of the requests without a reply, at each node since its restart.
    pending: BTreeMap<NodeId, BTreeSet<usize>>,
}

impl<C: Tested> Run<C> {
    pub(super) fn new(voters: u32, seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let drivers = Drivers::draw(&mut rng, voters);
        let (controls, message_bytes) = (drivers.controls.clone(), drivers.settings.message_bytes);
        let (script, nodes) = (Script::new(drivers, voters + 3, seed), (0..voters + 3).map(NodeId));
        let (requests, pending) = (vec![(Ask::Read(0), None)], BTreeMap::new());
        Self { script, controls, rng, nodes: nodes.collect(), message_bytes, requests, pending }
    }

    /// Returns the running node that has applied the most, and prefers a leader.
    pub(super) fn foremost(&self) -> &Member<C, Table> {
        let all = self.script.nodes().map(|(_, it)| it);
        all.max_by_key(|it| (it.applied(), it.role() == Role::Leader)).expect("a node runs")
    }

    pub(super) fn membership(&self) -> Membership {
        self.foremost().configuration().members.clone()
    }

    /// Returns the running voters and learners.
    pub(super) fn members(&self) -> Vec<NodeId> {
        let members = &self.foremost().configuration().members;
        self.script.nodes().map(|(id, _)| id).filter(|id| members.contains(*id)).collect()
    }

    pub(super) fn isolate(&mut self, node: NodeId) {
        for &other in &self.nodes {
            self.script.cut(node, other);
            self.script.cut(other, node);
        }
    }

    pub(super) fn crash(&mut self, node: NodeId) -> Outcome {
        self.pending.remove(&node);
        self.script.crash(node)
    }

    /// Sends a new request, and returns its id.
    pub(super) fn send(&mut self, node: NodeId, ask: Ask) -> Outcome<usize> {
        let id = self.requests.len();
        self.requests.push((ask, None));
        self.resend(node, id).map(|()| id)
    }

    fn resend(&mut self, node: NodeId, index: usize) -> Outcome {
        let Some(member) = self.script.node(node) else {
            return Ok(());
        };
        let (id, from) = (RequestId(index as u64), member.configuration().number);
        let request = match self.requests[index].0.clone() {
            Ask::Write(bytes) => {
                let command = vec![0; bytes].into();
                let call = Command { client: ClientId(id.0), sequence: SequenceNumber(1), command };
                if index % 2 == 1 { Request::Call(call) } else { Request::CallAll(vec![call]) }
            }
            Ask::Read(bytes) => Request::Read(id, vec![0; bytes].into()),
            Ask::Transfer(successor) => Request::Transfer(id, successor),
            Ask::Change(members) => Request::Reconfigure { id, from, members },
        };
        self.pending.entry(node).or_default().insert(index);
        self.script.request(node, request)
    }

    /// Lets time pass, and collects the replies.
    pub(super) fn pass(&mut self, time: Micros) -> Outcome {
        self.script.run(time)?;
        for (node, reply) in self.script.workload().take() {
            let (id, _) = id_and_success(&reply);
            self.pending.entry(node).or_default().remove(&id);
            if !self.has_succeeded(id) {
                self.requests[id].1 = Some(reply);
            }
        }
        Ok(())
    }

    fn has_succeeded(&self, id: usize) -> bool {
        self.requests[id].1.as_ref().is_some_and(|reply| id_and_success(reply).1)
    }

    /// Demands any reply to a request within `time`.
    pub(super) fn replies(&mut self, id: usize, time: Micros) -> Outcome {
        let end = self.script.now() + time;
        while self.requests[id].1.is_none() && self.script.now() < end {
            self.pass(TICK / 10)?;
        }
        let (ask, reply) = &self.requests[id];
        require(reply.is_some(), format!("{ask:?} has no reply after {} ms", time / 1_000))
    }

    /// Like [`replies`](Self::replies), but the client repeats its request to `node` in each tick.
    pub(super) fn replies_to_retries(&mut self, node: NodeId, id: usize, time: Micros) -> Outcome {
        let end = self.script.now() + time;
        while self.requests[id].1.is_none() && self.script.now() < end {
            self.resend(node, id)?;
            self.pass(TICK)?;
        }
        let (ask, reply) = &self.requests[id];
        require(reply.is_some(), format!("retries put off the reply to {ask:?}"))?;
        // A retry that has crossed the reply starts the request anew, and must time out too.
        self.pass(time)
    }

    /// Demands that a request succeeds within `time`, without a retry.
    pub(super) fn succeeds(&mut self, id: usize, time: Micros) -> Outcome {
        self.replies(id, time)?;
        require(self.has_succeeded(id), format!("a request fails: {:?}", self.requests[id]))
    }

    pub(super) fn demand(&mut self, node: NodeId, ask: Ask, time: Micros) -> Outcome {
        let id = self.send(node, ask)?;
        self.succeeds(id, time).map_err(|why| format!("at {node}, {why}"))
    }

    /// Demands that a write succeeds within `time`, if its client keeps trying all members.
    pub(super) fn serves(&mut self, time: Micros) -> Outcome {
        let (id, end) = (self.send(NodeId(0), Ask::Write(1))?, self.script.now() + time);
        while !self.has_succeeded(id) {
            require(self.script.now() < end, "a healthy majority serves no write")?;
            self.members().into_iter().try_for_each(|node| self.resend(node, id))?;
            self.pass(TICK)?;
        }
        Ok(())
    }

    /// Ends all faults, and demands that the cluster converges.
    pub(super) fn heal(&mut self) -> Outcome {
        self.script.heal();
        self.controls.take();
        for &node in &self.nodes {
            self.script.delay_writes(node, 0, 0);
            self.script.restart(node)?;
        }
        self.converges()
    }

    /// Demands that the cluster comes to rest for a whole timeout, without a further request.
    pub(super) fn converges(&mut self) -> Outcome {
        let (start, mut since) = (self.script.now(), self.script.now());
        while self.script.now() < since + TIMEOUT {
            self.pass(TICK)?;
            if let Err(why) = self.check_rest() {
                since = self.script.now();
                require(since < start + 20 * TIMEOUT, format!("in an idle cluster, {why}"))?;
            }
        }
        Ok(())
    }

    fn check_rest(&self) -> Outcome {
        let (leader, members) = (self.foremost(), self.members());
        require(leader.role() == Role::Leader, "no member leads")?;
        require(!leader.is_busy(self.message_bytes), "the leader stays busy")?;
        for (id, it) in self.script.nodes().filter(|(id, _)| members.contains(id)) {
            require(it.applied() == leader.applied(), format_args!("{id} stays behind"))?;
            require(it.leader() == Some(leader.id()), format_args!("{id} knows no leader"))?;
            require(it.footprint().is_some(), format_args!("{id} never ends its snapshot"))?;
            let is_level = id == leader.id() || leader.is_level_with(id);
            require(is_level, format_args!("the leader believes that {id} lags"))?;
        }
        match self.pending.iter().find_map(|(node, ids)| Some((node, ids.first()?))) {
            Some((node, id)) => Err(format!("{node} never replies to {:?}", self.requests[*id].0)),
            None => Ok(()),
        }
    }
}

fn id_and_success(reply: &Reply) -> (usize, bool) {
    match reply {
        Reply::Call(Applied(it)) => (it.client.0 as usize, true),
        Reply::Read(id, _) | Reply::Transferred(id) | Reply::Reconfigured(id, _) => {
            (id.0 as usize, true)
        }
        Reply::Call(NotLeader { client, .. } | Busy { client, .. } | Expired { client, .. }) => {
            (client.0 as usize, false)
        }
        Reply::Refused(id, _) => (id.0 as usize, false),
        other => panic!("no request calls for the reply {other:?}"),
    }
}

pub(super) fn require(holds: bool, violation: impl ToString) -> Outcome {
    if holds { Ok(()) } else { Err(violation.to_string()) }
}
