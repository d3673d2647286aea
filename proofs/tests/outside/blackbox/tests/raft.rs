//! TiKV's `raft`. Its ids count from 1.

use bisim_blackbox::{Outbox, Server, View, check};
use raft::{Config, RawNode, StateRole, eraftpb::Message, storage::MemStorage};

struct Adapter<const PRE_VOTE: bool, const CHECK_QUORUM: bool> {
    node: RawNode<MemStorage>,
    random: fastrand::Rng,
}

impl<const PRE_VOTE: bool, const CHECK_QUORUM: bool> Adapter<PRE_VOTE, CHECK_QUORUM> {
    fn start(id: u64, disk: MemStorage) -> RawNode<MemStorage> {
        let mut config = Config { id, election_tick: 10, heartbeat_tick: 3, ..Config::default() };
        (config.pre_vote, config.check_quorum) = (PRE_VOTE, CHECK_QUORUM);
        RawNode::new(&config, disk, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
    }

    /// Saves the node's new state, and sends its messages.
    fn flush(&mut self, out: &mut Outbox<Message>) {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            self.node.store().wl().append(ready.entries()).unwrap();
            if let Some(state) = ready.hs() {
                self.node.store().wl().set_hardstate(state.clone());
            }
            let messages = ready.take_messages().into_iter().chain(ready.take_persisted_messages());
            for message in messages.chain(self.node.advance(ready).take_messages()) {
                out.send(message.to as usize - 1, message);
            }
            self.node.advance_apply();
        }
    }
}

impl<const PRE_VOTE: bool, const CHECK_QUORUM: bool> Server for Adapter<PRE_VOTE, CHECK_QUORUM> {
    type Message = Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let disk = MemStorage::new_with_conf_state((1..=servers as u64, []));
        Self { node: Self::start(id as u64 + 1, disk), random: fastrand::Rng::with_seed(seed) }
    }

    fn tick(&mut self, out: &mut Outbox<Message>) {
        // The node's own choice of a timeout cannot be seeded.
        self.node.raft.set_randomized_election_timeout(self.random.usize(10..20));
        self.node.tick();
        self.flush(out);
    }

    fn receive(&mut self, _: usize, message: Message, out: &mut Outbox<Message>) {
        self.node.step(message).unwrap();
        self.flush(out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message>) {
        self.node.propose(Vec::new(), command.to_le_bytes().to_vec()).unwrap();
        self.flush(out);
    }

    fn restart(&mut self, _: &mut Outbox<Message>) {
        self.node = Self::start(self.node.raft.id, self.node.store().clone());
    }

    fn view(&self) -> View {
        let raft = &self.node.raft;
        let entries = raft.raft_log.all_entries();
        let log = entries.iter().map(|entry| (entry.term, crate::command(&entry.data)));
        View::raft(raft.term, raft.state == StateRole::Leader, log, raft.raft_log.committed)
    }
}

#[test]
fn passes() {
    check::<Adapter<false, false>>();
}

#[test]
fn passes_with_pre_vote() {
    check::<Adapter<true, false>>();
}

#[test]
fn passes_with_pre_vote_and_check_quorum() {
    check::<Adapter<true, true>>();
}
