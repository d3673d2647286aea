//! The small Raft with changes of members passes, with the README's recipe for changes.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use bisim_blackbox::{Outbox, Property, Server, Test, View};
use bisim_small::raft_membership::{Content, Durable, Entry, Message, Node, Output, Role};

/// The shortest election timeout, in ticks.
const TIMEOUT: u64 = 10;

/// Whether a leader has accepted an addition. That takes a committed removal, and catching up.
static HAS_ADDED: AtomicBool = AtomicBool::new(false);

struct Adapter {
    node: Node<u64>,
    random: fastrand::Rng,
    /// The ticks since the election timer was restarted, and those after which it fires.
    elapsed: u64,
    timeout: u64,
}

impl Adapter {
    fn perform(&mut self, output: Output<u64>, out: &mut Outbox<Message<u64>>) {
        if output.reset_timer {
            self.elapsed = 0;
            self.timeout = self.random.u64(TIMEOUT..2 * TIMEOUT);
        }
        output.messages.into_iter().for_each(|message| out.send(message.to, message));
    }
}

impl Server for Adapter {
    type Message = Message<u64>;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let node = Node::new(id, Durable::founder((0..servers).collect()));
        let mut random = fastrand::Rng::with_seed(seed);
        Self { node, elapsed: 0, timeout: random.u64(TIMEOUT..2 * TIMEOUT), random }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.elapsed += 1;
        if self.elapsed == TIMEOUT {
            self.node.miss_leader();
        }
        if self.elapsed == self.timeout {
            let output = self.node.timeout();
            self.perform(output, out);
        } else if self.elapsed % 3 == 1 {
            self.perform(self.node.heartbeat(), out);
        }
    }

    fn receive(&mut self, _: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        let output = self.node.receive(message);
        self.perform(output, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        let other = command as usize / 2 % self.node.durable.founders.len();
        let result = if command <= 3 || command.is_multiple_of(2) {
            self.node.propose(command)
        } else if self.node.voters().contains(&other) {
            self.node.remove_voter(other)
        } else {
            self.node.add_voter(other).inspect(|_| HAS_ADDED.store(true, Relaxed))
        };
        if let Ok(output) = result {
            self.perform(output, out);
        }
    }

    fn restart(&mut self, _: &mut Outbox<Self::Message>) {
        self.node = Node::new(self.node.id, self.node.durable.clone());
        self.elapsed = 0;
    }

    fn view(&self) -> View {
        let Durable { term, log, .. } = &self.node.durable;
        let leads = matches!(self.node.role, Role::Leader { .. });
        let show = |entry: &Entry<u64>| match entry.content {
            Content::Command(command) => (entry.term, command),
            Content::Voters(_) | Content::Blank => (entry.term, 0),
        };
        View::raft(*term, leads, log.iter().map(show), self.node.commit_index as u64)
    }
}

#[test]
#[ignore = "it makes 20,000 runs"]
fn deep_changes_of_members_pass_on_ten_seeds() {
    for seed in 0..10 {
        let test = Test::new().skip(Property::Progress).skip(Property::CandidateCompleteness);
        test.seed(seed).run::<Adapter>().unwrap_or_else(|failure| panic!("{failure}"));
        assert!(HAS_ADDED.swap(false, Relaxed), "the runs of seed {seed} add no server");
    }
}
