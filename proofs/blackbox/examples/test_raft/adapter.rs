//! The one-file Raft as a [`Server`]. The adapter supplies its timers and its disk.

use bisim_blackbox::{Outbox, Server, View};

use super::raft::{Durable, Message, Node, Output, Role};

pub(crate) struct Adapter {
    node: Node<u64>,
    random: u64,
    /// The ticks until the election timer fires.
    timer: u64,
}

impl Adapter {
    fn reset_timer(&mut self) {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        self.timer = 10 + (self.random >> 33) % 10;
    }

    fn perform(&mut self, output: Output<u64>, out: &mut Outbox<Message<u64>>) {
        if output.reset_timer {
            self.reset_timer();
        }
        output.messages.into_iter().for_each(|message| out.send(message.to, message));
    }
}

impl Server for Adapter {
    type Message = Message<u64>;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        Self {
            node: Node::new(id, servers, Durable::default()),
            random: seed,
            timer: 10 + seed % 10,
        }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.timer = self.timer.saturating_sub(1);
        let output = match self.timer {
            0 => self.node.timeout(),
            ticks if ticks % 3 == 1 => self.node.heartbeat(),
            _ => return,
        };
        self.perform(output, out);
    }

    fn receive(&mut self, _: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        let output = self.node.receive(message);
        self.perform(output, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        let output = self.node.propose(command).expect("a leader takes commands");
        self.perform(output, out);
    }

    fn restart(&mut self, _: &mut Outbox<Self::Message>) {
        self.node = Node::new(self.node.id, self.node.servers, self.node.durable.clone());
        self.reset_timer();
    }

    fn view(&self) -> View {
        let Durable { term, log, .. } = &self.node.durable;
        let leads = matches!(self.node.role, Role::Leader { .. });
        let log = log.iter().map(|entry| (entry.term, entry.command));
        View::raft(*term, leads, log, self.node.committed().len() as u64)
    }
}
