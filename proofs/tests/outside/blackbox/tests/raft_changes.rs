//! TiKV's `raft` with changes of members, which take effect there when they are applied.
//!
//! A leader that has applied its own removal goes on leading. If it then commits a later entry,
//! `maybe_commit` in `src/raft.rs` looks for the leader's own progress, and panics. An application
//! avoids that if it stops such a leader, or makes it a follower.

use bisim_blackbox::{Outbox, Property, Server, View};
use raft::eraftpb::{ConfChange, ConfChangeType, Entry, EntryType, Message};
use raft::{Config, Error, RawNode, StateRole, storage::MemStorage};

/// With `DEPOSES`, the adapter makes a removed leader a follower.
struct Adapter<const DEPOSES: bool> {
    node: RawNode<MemStorage>,
    servers: u64,
    random: fastrand::Rng,
}

/// Starts a node whose stored configuration results from the entries up to `applied`.
fn start(id: u64, disk: MemStorage, applied: u64) -> RawNode<MemStorage> {
    let config = Config { id, applied, election_tick: 10, heartbeat_tick: 3, ..Config::default() };
    RawNode::new(&config, disk, &slog::Logger::root(slog::Discard, slog::o!())).unwrap()
}

impl<const DEPOSES: bool> Adapter<DEPOSES> {
    /// Applies the changes among some committed entries.
    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries.iter().filter(|it| it.entry_type == EntryType::EntryConfChange) {
            let mut change = ConfChange::default();
            protobuf::Message::merge_from_bytes(&mut change, &entry.data).unwrap();
            // Every node refuses alike to remove the last voter.
            if let Ok(state) = self.node.apply_conf_change(&change) {
                self.node.store().wl().set_conf_state(state);
            }
            let raft = &mut self.node.raft;
            if DEPOSES && raft.state == StateRole::Leader && !raft.promotable() {
                raft.become_follower(raft.term, raft::INVALID_ID);
            }
        }
    }

    /// Saves the node's new state, applies its committed entries, and sends its messages.
    fn flush(&mut self, out: &mut Outbox<Message>) {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            self.node.store().wl().append(ready.entries()).unwrap();
            if let Some(state) = ready.hs() {
                self.node.store().wl().set_hardstate(state.clone());
            }
            self.apply(ready.take_committed_entries());
            let messages = ready.take_messages().into_iter().chain(ready.take_persisted_messages());
            let mut rest = self.node.advance(ready);
            if let Some(commit) = rest.commit_index() {
                self.node.store().wl().mut_hard_state().commit = commit;
            }
            self.apply(rest.take_committed_entries());
            for message in messages.chain(rest.take_messages()) {
                out.send(message.to as usize - 1, message);
            }
            self.node.advance_apply();
        }
    }
}

impl<const DEPOSES: bool> Server for Adapter<DEPOSES> {
    type Message = Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let (servers, random) = (servers as u64, fastrand::Rng::with_seed(seed));
        let disk = MemStorage::new_with_conf_state((1..=servers, []));
        Self { node: start(id as u64 + 1, disk, 0), servers, random }
    }

    fn tick(&mut self, out: &mut Outbox<Message>) {
        // The node's own choice of a timeout cannot be seeded.
        self.node.raft.set_randomized_election_timeout(self.random.usize(10..20));
        self.node.tick();
        self.flush(out);
    }

    fn receive(&mut self, _: usize, message: Message, out: &mut Outbox<Message>) {
        // A node refuses the response of a removed one.
        assert!(matches!(self.node.step(message), Ok(()) | Err(Error::StepPeerNotFound)));
        self.flush(out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message>) {
        let result = match crate::toggled_voter(command, self.servers) {
            Some(index) => {
                let mut change = ConfChange { node_id: index + 1, ..ConfChange::default() };
                if self.node.raft.prs().conf().voters().contains(change.node_id) {
                    change.change_type = ConfChangeType::RemoveNode;
                }
                self.node.propose_conf_change(Vec::new(), change)
            }
            None => self.node.propose(Vec::new(), command.to_le_bytes().to_vec()),
        };
        // A removed leader that still leads drops proposals.
        assert!(matches!(result, Ok(()) | Err(Error::ProposalDropped)));
        self.flush(out);
    }

    fn restart(&mut self, _: &mut Outbox<Message>) {
        let raft = &self.node.raft;
        self.node = start(raft.id, self.node.store().clone(), raft.raft_log.applied);
    }

    fn view(&self) -> View {
        let raft = &self.node.raft;
        let entries = raft.raft_log.all_entries();
        // The data of a change is shorter than a command, and so is shown as 0.
        let log = entries.iter().map(|entry| (entry.term, crate::command(&entry.data)));
        View::raft(raft.term, raft.state == StateRole::Leader, log, raft.raft_log.committed)
    }
}

#[test]
fn a_removed_leader_panics() {
    crate::breaks::<Adapter<false>>(&crate::with_changes(0), Property::NoPanic);
}

#[test]
fn passes_if_a_removed_leader_is_deposed() {
    for seed in 0..5 {
        crate::with_changes(seed).check::<Adapter<true>>();
    }
}
