//! raft-rs, driven as its documentation says.

use raft::eraftpb::{Entry, Message, MessageType, Snapshot};
use raft::{Config, GetEntriesContext, RaftState, RawNode, Storage};

use super::{CarriedOut, Cluster, Mail, NODES};

/// Storage in a vector, like that of our nodes. raft-rs's own `MemStorage` is slower, because it
/// takes a lock for each call, and copies each entry that it stores.
#[derive(Default)]
struct Memory {
    state: RaftState,
    /// The log from index 1 on. It only grows, because the leader never changes.
    entries: Vec<Entry>,
}

impl Storage for Memory {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(self.state.clone())
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_bytes: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let mut entries = self.entries[low as usize - 1..high as usize - 1].to_vec();
        raft::util::limit_size(&mut entries, max_bytes.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        Ok(index.checked_sub(1).map_or(0, |position| self.entries[position as usize].term))
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.entries.len() as u64)
    }

    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        unreachable!("the benchmark takes no snapshots")
    }
}

struct Site {
    node: RawNode<Memory>,
    machine: CarriedOut,
}

/// Three nodes of raft-rs.
pub(crate) struct RaftRs {
    sites: Vec<Site>,
    mail: Mail<Message>,
    inbox: Vec<Message>,
}

impl RaftRs {
    /// Three nodes with pre-vote, check-quorum and large windows; the first leads.
    pub(crate) fn new() -> Self {
        let sites = (1..=NODES as u64).map(Self::site).collect();
        let mut cluster = Self { sites, mail: Mail::new(), inbox: Vec::new() };
        cluster.sites[0].node.campaign().expect("the first node may campaign");
        cluster.drain(0);
        cluster.deliver();
        assert!(cluster.sites[0].node.status().ss.raft_state == raft::StateRole::Leader);
        cluster
    }

    fn site(id: u64) -> Site {
        // `skip_bcast_commit` stays off. It would save messages, but the followers would then apply
        // a batch only with the next one, whereas ours apply it at once.
        let config = Config {
            id,
            check_quorum: true,
            pre_vote: true,
            max_inflight_msgs: 1024,
            max_size_per_msg: 1 << 20,
            batch_append: true,
            ..Config::default()
        };
        let mut storage = Memory::default();
        storage.state.conf_state.voters = (1..=NODES as u64).collect();
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = RawNode::new(&config, storage, &logger);
        Site { node: node.expect("the configuration is sound"), machine: CarriedOut::default() }
    }

    /// Carries out the effects of a node until there are none.
    fn drain(&mut self, place: usize) {
        let Self { sites, mail, .. } = self;
        let Site { node, machine } = &mut sites[place];
        let mut post = |messages: Vec<Message>| {
            messages.into_iter().for_each(|message| mail.post(message.to as usize - 1, message));
        };
        let mut carry_out = |entries: Vec<Entry>| {
            // The entry with which a term begins is empty.
            entries
                .iter()
                .filter(|entry| !entry.data.is_empty())
                .for_each(|e| machine.add(&e.data));
        };
        while node.has_ready() {
            let mut ready = node.ready();
            post(ready.take_messages());
            carry_out(ready.take_committed_entries());
            node.mut_store().entries.extend(ready.take_entries());
            if let Some(hard_state) = ready.hs() {
                node.mut_store().state.hard_state = hard_state.clone();
            }
            post(ready.take_persisted_messages());
            let mut light = node.advance(ready);
            if let Some(commit) = light.commit_index() {
                node.mut_store().state.hard_state.commit = commit;
            }
            post(light.take_messages());
            carry_out(light.take_committed_entries());
            node.advance_apply();
        }
    }

    fn deliver(&mut self) {
        while !self.mail.is_empty() {
            for node in 0..NODES {
                let mut inbox = std::mem::take(&mut self.inbox);
                self.mail.collect(node, &mut inbox);
                for message in inbox.drain(..) {
                    self.sites[node].node.step(message).expect("a message of a node is valid");
                }
                self.inbox = inbox;
                self.drain(node);
            }
        }
    }
}

impl Cluster for RaftRs {
    fn commit(&mut self, payloads: &[&[u8]]) {
        // One message proposes the whole batch. `propose` would send one for each entry.
        let entry = |payload: &&[u8]| Entry { data: payload.to_vec().into(), ..Entry::default() };
        let proposal = Message {
            msg_type: MessageType::MsgPropose,
            from: 1,
            entries: payloads.iter().map(entry).collect(),
            ..Message::default()
        };
        self.sites[0].node.step(proposal).expect("the first node leads");
        self.drain(0);
        self.deliver();
    }

    fn messages(&self) -> u64 {
        self.mail.delivered()
    }

    fn log(&self, node: usize) -> Vec<Vec<u8>> {
        let entries = &self.sites[node].node.store().entries;
        let payloads = entries.iter().map(|entry| entry.data.to_vec());
        payloads.filter(|payload| !payload.is_empty()).collect()
    }

    fn carried_out(&self, node: usize) -> CarriedOut {
        self.sites[node].machine
    }
}
