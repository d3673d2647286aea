//! Nodes of raft-rs on a network that loses, doubles and reorders, with crashes.

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use raft::eraftpb::{Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};
use serde_json::{Value, json};

use super::lines::{self, Line, View};

/// A node with its disk.
struct Site {
    node: RawNode<MemStorage>,
    storage: MemStorage,
}

/// A message under way, with the message of the model that it stands for. Some have none: see
/// [`lines`].
#[derive(Clone)]
struct Letter {
    real: Message,
    model: Option<Value>,
}

/// A cluster with the log of its run.
pub(super) struct Cluster {
    rng: TestRng,
    config: Config,
    sites: Vec<Site>,
    network: Vec<Letter>,
    lines: Vec<Line>,
    values: u8,
}

impl Cluster {
    /// Three or five nodes, with randomly chosen features.
    pub(super) fn new(seed: u64) -> Self {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&seed.to_le_bytes());
        let mut rng = TestRng::from_seed(RngAlgorithm::ChaCha, &bytes);
        let nodes = if rng.random_ratio(7, 10) { 3 } else { 5 };
        let config = Config {
            max_size_per_msg: if rng.random_ratio(1, 2) { 1 } else { 1 << 20 },
            max_inflight_msgs: if rng.random_ratio(3, 10) { 1 } else { 256 },
            batch_append: rng.random_ratio(1, 2),
            ..Config::default()
        };
        let voters: Vec<u64> = (1..=nodes).collect();
        let site = |id: &u64| {
            let storage = MemStorage::new_with_conf_state((voters.clone(), vec![]));
            Site { node: start(&config, *id, &storage), storage }
        };
        let sites = voters.iter().map(site).collect();
        let lines = vec![lines::head(nodes)];
        Self { rng, config, sites, network: Vec::new(), lines, values: 0 }
    }

    /// Lets so many things happen, and returns the log.
    pub(super) fn run(mut self, events: usize) -> String {
        (0..events).for_each(|_| self.happens());
        self.lines.iter().map(|line| format!("{line}\n")).collect()
    }

    fn happens(&mut self) {
        let node = self.rng.random_range(0..self.sites.len() as u64) as usize;
        let letters = self.network.len() as u64;
        let letter = |rng: &mut TestRng| rng.random_range(0..letters) as usize;
        match self.rng.random_range(0..100) {
            0..6 => self.gives(node, None, None, |node| _ = node.campaign()),
            6..12 => self.gives(node, None, None, RawNode::ping),
            12..25 => {
                let leads = |site: &Site| site.node.raft.state == StateRole::Leader;
                let Some(leader) = self.sites.iter().rposition(leads) else { return };
                self.values = self.values % 99 + 1;
                let value = self.values;
                let step = lines::step(json!({ "ClientRequest": { "i": leader, "v": value } }));
                let propose = |node: &mut RawNode<_>| _ = node.propose(vec![], vec![value]);
                self.gives(leader, None, Some(step), propose);
            }
            25..28 => self.crashes(node),
            28..33 if letters > 0 => {
                let lost = letter(&mut self.rng);
                let lost = self.network.swap_remove(lost);
                self.lines.extend(lost.model.map(|m| lines::network("DropMessage", &m)));
            }
            33..36 if letters > 0 => {
                let twice = letter(&mut self.rng);
                let twice = self.network[twice].clone();
                self.lines
                    .extend(twice.model.iter().map(|m| lines::network("DuplicateMessage", m)));
                self.network.push(twice);
            }
            36.. if letters > 0 => {
                let next = letter(&mut self.rng);
                let next = self.network.swap_remove(next);
                let (to, message) = (next.real.to as usize - 1, next.real.clone());
                self.gives(to, Some(&next), None, |node| _ = node.step(message));
            }
            _ => {}
        }
    }

    /// A node handles an event: a message, the request of a client, or something of its own. Now
    /// and then it crashes before it has written anything.
    fn gives(
        &mut self,
        place: usize,
        letter: Option<&Letter>,
        request: Option<Line>,
        event: impl FnOnce(&mut RawNode<MemStorage>),
    ) {
        let before = self.view(place);
        event(&mut self.sites[place].node);
        if self.rng.random_ratio(1, 50) {
            let lost = letter.and_then(|letter| letter.model.as_ref());
            self.lines.extend(lost.map(|m| lines::network("DropMessage", m)));
            return self.crashes(place);
        }
        let sent = self.writes(place);
        let after = self.view(place);
        let received = letter.map(|letter| (&letter.real, letter.model.as_ref()));
        let (taken, answered) = lines::taken(place, &before, &after, received, &sent);
        let mut steps: Vec<_> = request.into_iter().chain(taken).collect();
        if let Some(last) = steps.last_mut() {
            lines::compare(last, place, &after);
        }
        self.lines.append(&mut steps);
        for mut real in sent {
            let raft = &self.sites[place].node.raft;
            let matched = raft.prs().get(real.to).map_or(0, |progress| progress.matched);
            let (sends, model) = lines::sends(&real, matched, &after.log);
            self.lines.extend(sends);
            let model = model.or_else(|| {
                let asked = received.and_then(|(_, model)| model).filter(|_| answered)?;
                lines::answer(&real, asked)
            });
            if matches!(
                real.get_msg_type(),
                MessageType::MsgRequestVote | MessageType::MsgRequestVoteResponse
            ) {
                // Messages of elections tell no commit index in the paper.
                (real.commit, real.commit_term) = (0, 0);
            }
            self.network.push(Letter { real, model });
        }
    }

    /// The node stops and starts again from its disk.
    fn crashes(&mut self, place: usize) {
        let site = &mut self.sites[place];
        site.node = start(&self.config, place as u64 + 1, &site.storage);
        self.lines.push(lines::step(json!({ "Restart": { "i": place } })));
        let after = self.view(place);
        lines::compare(self.lines.last_mut().expect("it was just put there"), place, &after);
    }

    /// Writes all that a node wants to have written, and returns its messages.
    fn writes(&mut self, place: usize) -> Vec<Message> {
        let Site { node, storage } = &mut self.sites[place];
        let mut sent = Vec::new();
        while node.has_ready() {
            let mut ready = node.ready();
            sent.extend(ready.take_messages());
            storage.wl().append(ready.entries()).expect("the entries follow the log");
            if let Some(hard_state) = ready.hs() {
                // The commit index is volatile in Figure 2 of the paper.
                let mut hard_state = hard_state.clone();
                hard_state.commit = 0;
                storage.wl().set_hardstate(hard_state);
            }
            sent.extend(ready.take_persisted_messages());
            sent.extend(node.advance(ready).take_messages());
            node.advance_apply();
        }
        sent
    }

    fn view(&self, place: usize) -> View {
        let raft = &self.sites[place].node.raft;
        let value = |entry: &Entry| (entry.term, entry.data.first().copied().unwrap_or(0));
        View {
            term: raft.term,
            vote: raft.vote,
            role: raft.state,
            leader: raft.leader_id,
            committed: raft.raft_log.committed,
            log: raft.raft_log.all_entries().iter().map(value).collect(),
        }
    }
}

fn start(config: &Config, id: u64, storage: &MemStorage) -> RawNode<MemStorage> {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let node = RawNode::new(&Config { id, ..config.clone() }, storage.clone(), &logger);
    node.expect("the configuration is sound")
}
