//! The library's Raft, Zab and Multi-Paxos pass the black-box tests, with compacted logs.

use std::collections::BTreeMap;

use bisim::consensus::{Managed, Members, Request, Timeout};
use bisim::protocol::{Effect, Effects, Event, NodeId};
use bisim::{paxos::multi_paxos, raft, zab};
use bisim_blackbox::{Outbox, Server, Test, View};
use fastrand::Rng;

/// A node with its disk and its timers.
struct Member<N: Managed> {
    node: N,
    id: NodeId,
    servers: u32,
    effects: Effects<N>,
    disk: N::Durable,
    /// The ticks until each armed timer fires.
    timers: BTreeMap<N::Timer, u32>,
    rng: Rng,
}

impl<N: Managed<Command = u64>> Member<N> {
    fn create(id: NodeId, servers: u32) -> N {
        N::create(id, Members::first(servers), 1 << 10)
    }

    fn handle(&mut self, event: Event<N>, out: &mut Outbox<N::Message>) {
        self.node.handle(event, &mut self.effects);
        if self.node.decided() > self.node.snapshot().0 + 1 && self.rng.u8(..20) == 0 {
            self.node.compact(self.node.decided(), Vec::new(), 1, &mut self.effects);
        }
        self.perform(out);
    }

    /// Performs the node's effects. Every write is durable at once.
    fn perform(&mut self, out: &mut Outbox<N::Message>) {
        let mut written = None;
        for effect in self.effects.drain() {
            match effect {
                Effect::Write { record, .. } => {
                    N::apply(&mut self.disk, &record);
                    written = Some(record);
                }
                Effect::Send { to, message, .. } => out.send(to.0 as usize, message),
                Effect::Disconnect(peer) => out.disconnect(peer.0 as usize),
                Effect::Arm(timer) => {
                    let ticks = match N::timers().find(|it| it.0 == timer).expect("it is listed").1
                    {
                        Timeout::Heartbeat => 3,
                        Timeout::Lease => 10,
                        _ => self.rng.u32(10..20),
                    };
                    self.timers.insert(timer, ticks);
                }
                Effect::Cancel(timer) => _ = self.timers.remove(&timer),
                Effect::Reply { .. } | Effect::Ignore(_) => {}
            }
        }
        if let Some(record) = written {
            self.handle(Event::Durable(record), out);
        }
    }
}

impl<N: Managed<Command = u64> + 'static> Server for Member<N> {
    type Message = N::Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let (id, servers, rng) = (NodeId(id as u32), servers as u32, Rng::with_seed(seed));
        let (mut node, mut effects) = (Self::create(id, servers), Effects::new());
        // The effects wait for the next call.
        node.handle(Event::Recover(N::Durable::default()), &mut effects);
        Self { node, id, servers, effects, disk: Default::default(), timers: BTreeMap::new(), rng }
    }

    fn tick(&mut self, out: &mut Outbox<N::Message>) {
        self.perform(out);
        self.timers.values_mut().for_each(|ticks| *ticks -= 1);
        while let Some(timer) = self.timers.iter().find(|it| *it.1 == 0).map(|it| it.0.clone()) {
            self.timers.remove(&timer);
            self.handle(Event::Fired(timer), out);
        }
    }

    fn receive(&mut self, from: usize, message: N::Message, out: &mut Outbox<N::Message>) {
        self.handle(Event::Message { from: NodeId(from as u32), message }, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<N::Message>) {
        self.handle(Event::Request(Request::Propose(command)), out);
    }

    fn restart(&mut self, out: &mut Outbox<N::Message>) {
        self.node = Self::create(self.id, self.servers);
        (self.effects, self.timers) = Default::default();
        self.handle(Event::Recover(self.disk.clone()), out);
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<N::Message>) {
        self.handle(Event::Disconnected(NodeId(peer as u32)), out);
    }

    fn view(&self) -> View {
        let (node, log) = (&self.node, &self.disk.log);
        if N::NAME == "raft" {
            let entries = log.entries().iter().map(|entry| (entry.term.0, entry.command));
            let last_term = log.term_at(log.discarded()).unwrap_or_default();
            let view = View::raft(node.promised().0, node.leads(), entries, node.decided());
            return view.after_snapshot(log.discarded().0, last_term.0);
        }
        let first = node.snapshot().0;
        let commands =
            (first + 1..=node.decided()).map(|index| *node.command(index).expect("it is kept"));
        View::new(node.leads(), commands).after_snapshot(first, 0)
    }
}

#[test]
fn raft_passes() {
    assert!(Test::new().run::<Member<raft::Node<u64>>>().unwrap().is_raft);
}

#[test]
fn multi_paxos_passes() {
    bisim_blackbox::check::<Member<multi_paxos::Node<u64>>>();
}

#[test]
fn zab_passes_on_ordered_links_only() {
    Test::new().ordered_links().check::<Member<zab::Node<u64>>>();
    assert!(Test::new().run::<Member<zab::Node<u64>>>().unwrap_err().property().is_some());
}
