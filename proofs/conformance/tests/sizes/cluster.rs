//! A scripted cluster with clients that retry and follow redirections.

use std::collections::BTreeMap;

use bisim::consensus::Term;
use bisim::protocol::NodeId;
use bisim::replica::Reply;
use bisim::service::Bytes;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::simulation::{Micros, SECOND, Script};

use super::blobs::write;
use super::node::{FOUNDERS, Node, Setup};

/// The interval of simulated time at which the clients send commands and read replies.
const STEP: Micros = 2_000;
/// The delay before a client retries a refused command. Without a reply, it retries after a second.
const BACKOFF: Micros = 10_000;
/// The maximum number of commands in flight.
const CLIENTS: usize = 512;

pub(super) type Outcome<T = ()> = Result<T, String>;

struct Call {
    command: Command<Bytes>,
    /// The node whose reply to this command is outstanding, if any.
    at: Option<NodeId>,
    retry: Micros,
}

pub(super) struct Cluster<N: Node> {
    pub(super) script: Script<Setup<N>>,
    /// The background load on 1,000 keys, as (writes per second, bytes per write).
    pub(super) load: (u64, usize),
    /// True if each command comes from a new client.
    pub(super) new_clients: bool,
    pub(super) answers: u64,
    /// The longest time during which commands were in flight and none of them completed.
    pub(super) pause: Micros,
    /// The replies to requests other than client commands, such as reconfigurations.
    pub(super) replies: Vec<N::Reply>,
    calls: BTreeMap<ClientId, Call>,
    idle: Vec<ClientId>,
    commands: u64,
    target: NodeId,
    progressed: Micros,
}

impl<N: Node> Cluster<N> {
    /// Starts a cluster, and waits until it has a leader.
    pub(super) fn start(setup: Setup<N>, seed: u64) -> Outcome<Self> {
        let mut script = Script::new(setup, 3, seed);
        script.run(5 * SECOND)?;
        Ok(Self {
            progressed: script.now(),
            target: leader(&script).ok_or("no first leader")?,
            script,
            load: (0, 0),
            new_clients: false,
            answers: 0,
            pause: 0,
            replies: Vec::new(),
            calls: BTreeMap::new(),
            idle: Vec::new(),
            commands: 0,
        })
    }

    pub(super) fn node(&self, id: NodeId) -> &N {
        self.script.node(id).expect("the node runs")
    }

    /// Returns the ids of the three initial members, with the leader first.
    pub(super) fn founders(&self) -> [NodeId; 3] {
        let mut ids = FOUNDERS;
        ids.rotate_left(leader(&self.script).expect("a founder leads").0 as usize);
        ids
    }

    /// Returns the leader and the highest term, which tests compare to detect an election.
    pub(super) fn reign(&self) -> (Option<NodeId>, Option<Term>) {
        (leader(&self.script), self.script.nodes().map(|(_, node)| node.term().0).max())
    }

    pub(super) fn sent_to(&self, id: NodeId) -> u64 {
        self.script.usage().sent_to[&id]
    }

    /// Submits the commands in `all` at `rate` commands per second, and waits until all complete.
    pub(super) fn call_all(&mut self, rate: u64, all: impl Iterator<Item = Bytes>) -> Outcome {
        let began = self.script.now();
        for (number, command) in (0..).zip(all) {
            let due = began + number * SECOND / rate;
            self.until("an answer", |it| it.script.now() >= due && it.calls.len() < CLIENTS)?;
            self.submit(command);
        }
        self.until("an answer", |it| it.calls.is_empty()).map(drop)
    }

    /// Writes a value of 10 kB to each key in `0..keys`, at 10 MB per second.
    pub(super) fn fill(&mut self, keys: u32) -> Outcome {
        self.call_all(1_000, (0..keys).map(|key| write(key, 10_000)))
    }

    /// Submits a write, and returns the simulated time until no command is in flight.
    pub(super) fn time_to_serve(&mut self) -> Outcome<Micros> {
        self.submit(write(0, 100));
        self.until("an answer", |it| it.calls.is_empty())
    }

    pub(super) fn run(&mut self, time: Micros) -> Outcome {
        (0..time / STEP).try_for_each(|_| self.step())
    }

    /// Runs until a condition holds, and returns the time that has passed.
    pub(super) fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) -> Outcome<Micros> {
        let began = self.script.now();
        while !holds(self) {
            if self.script.now() > began + 60 * SECOND {
                return Err(format!("a minute has passed without {what}"));
            }
            self.step()?;
        }
        Ok(self.script.now() - began)
    }

    /// Returns the number of applied entries by which the slowest running node trails the fastest.
    pub(super) fn lag(&self) -> u64 {
        let indices = || self.script.nodes().map(|(_, node)| node.index());
        indices().max().unwrap_or(0) - indices().min().unwrap_or(0)
    }

    /// Stops the load, and asserts that the running nodes converge, with at least `keys` keys.
    pub(super) fn settle(&mut self, keys: usize) -> Outcome {
        self.load.0 = 0;
        self.until("equal indices", |it| it.calls.is_empty() && it.lag() == 0)?;
        let states: Vec<_> = self.script.nodes().map(|(_, node)| node.blobs()).collect();
        for state in &states {
            assert!(state.values.len() >= keys, "{} of {keys} keys", state.values.len());
            assert!(state.sizes().eq(states[0].sizes()), "the states differ");
        }
        Ok(())
    }

    fn submit(&mut self, command: Bytes) {
        if self.calls.is_empty() {
            self.progressed = self.script.now();
        }
        self.commands += 1;
        let client = self.idle.pop().filter(|_| !self.new_clients);
        let client = client.unwrap_or(ClientId(self.commands));
        let command = Command { client, sequence: SequenceNumber(self.commands), command };
        self.calls.insert(client, Call { command, at: None, retry: 0 });
    }

    fn step(&mut self) -> Outcome {
        let (now, (rate, size)) = (self.script.now(), self.load);
        for number in now * rate / SECOND..(now + STEP) * rate / SECOND {
            if self.calls.len() < CLIENTS {
                self.submit(write(100_000 + number as u32 % 1_000, size));
            }
        }
        let is_silent = self.calls.values().any(|it| it.retry <= now && it.at == Some(self.target));
        if is_silent || self.script.node(self.target).is_none() {
            self.target = self.next_node();
        }
        for call in self.calls.values_mut().filter(|call| call.retry <= now) {
            (call.at, call.retry) = (Some(self.target), now + SECOND);
            self.script.request(self.target, N::call(call.command.clone()))?;
        }
        self.script.run(STEP)?;
        if !self.calls.is_empty() {
            self.pause = self.pause.max(self.script.now() - self.progressed);
        }
        for (from, reply) in self.script.workload().take() {
            match N::answer(&reply) {
                Some(answer) => self.take(from, answer),
                None => self.replies.push(reply),
            }
        }
        Ok(())
    }

    fn next_node(&self) -> NodeId {
        let ids = self.script.nodes().map(|(id, _)| id);
        ids.min_by_key(|id| (*id <= self.target, *id)).unwrap_or(self.target)
    }

    fn take(&mut self, from: NodeId, answer: Reply<Bytes>) {
        let (client, sequence) = match answer {
            Reply::Applied(ref applied) => (applied.client, applied.sequence),
            Reply::NotLeader { client, sequence, .. }
            | Reply::Busy { client, sequence }
            | Reply::Superseded { client, sequence }
            | Reply::Expired { client, sequence, .. } => (client, sequence),
        };
        let call = self.calls.get_mut(&client).filter(|call| call.command.sequence == sequence);
        let Some(call) = call else { return };
        (call.at, call.retry) = (None, self.script.now() + BACKOFF);
        match answer {
            Reply::Applied(_) => {
                self.calls.remove(&client);
                self.idle.push(client);
                (self.answers, self.progressed) = (self.answers + 1, self.script.now());
            }
            Reply::NotLeader { leader, .. } if from == self.target => {
                self.target = leader.unwrap_or_else(|| self.next_node());
            }
            _ => {}
        }
    }
}

pub(super) fn leader<N: Node>(script: &Script<Setup<N>>) -> Option<NodeId> {
    script.nodes().find(|(_, node)| node.term().1).map(|(id, _)| id)
}
