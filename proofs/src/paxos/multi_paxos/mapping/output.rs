//! The decisions of a Multi-Paxos node, checked against the values that the model has chosen.

use bisim::consensus::{Consensus as _, Opaque, quorum};
use bisim::paxos::multi_paxos::{
    Accept, Ballot, Durable, Ignored, Log, LogIndex, Message, Node, Step, Timer,
};
use bisim::protocol::NodeId;

use crate::cluster::{ClusterState, Output};
use crate::refinement::Mismatch;
use crate::shared::consensus::snapshots::whole;
use crate::shared::consensus::{Core, trusts_peer};

/// Checks each decision that is new or has changed, and the votes that a leader counts.
pub(super) fn observe<N>(
    before: &ClusterState<Node<u64>, N>,
    output: &Output<Node<u64>>,
    after: &ClusterState<Node<u64>, N>,
) -> Result<(), Mismatch> {
    output.ignored.iter().try_for_each(trusts_peer::<Node<u64>>)?;
    let (id, index) = (output.node, output.node.0 as usize);
    let Some(node) = &after.sites[index].node else { return Ok(()) };
    let earlier = before.sites[index].node.as_ref();
    let known = earlier.map_or(0, Node::decided);
    Mismatch::unless(known <= node.decided(), "a decision is final", || {
        format!("the number of decided slots of {id} fell from {known} to {}", node.decided())
    })?;
    let logs = [earlier, Some(node)].map(|node| Some(whole(node?.memory()?.1)));
    let promised = node.memory().map(|(ballot, _)| ballot).unwrap_or_default();
    for slot in 1..=node.decided() {
        let [old, value] =
            logs.each_ref().map(|log| Some(&log.as_ref()?.get(LogIndex(slot))?.command));
        let is_old = slot <= known && old == value;
        let chosen = || chosen_in(after, LogIndex(slot), *value?);
        Mismatch::unless(is_old || chosen().is_some(), "a decided value is chosen", || {
            format!("{id} decides {value:?} in slot {slot}; no ballot has a majority for it")
        })?;
        let is_promised = is_old || chosen() <= Some(promised);
        Mismatch::unless(is_promised, "a node promises the ballot of a decision", || {
            format!("{id} decides slot {slot}, which was chosen only in a ballot above its promise")
        })?;
    }
    let mut peers = (0..).map(NodeId).zip(&after.sites);
    peers.try_for_each(|(peer, site)| {
        Mismatch::unless(node.counts_truly(peer, &site.disk), "a counted vote was cast", || {
            let slot = node.acknowledged(peer).0;
            format!("{id} counts a vote in slot {slot} that {peer} has not cast in its ballot")
        })
    })
}

/// Returns the first ballot in which the model's 2b messages hold a majority for a value.
fn chosen_in<N>(state: &ClusterState<Node<u64>, N>, slot: LogIndex, value: u64) -> Option<Ballot> {
    let ballots = state.taken.iter().filter_map(|step| match *step {
        Step::Phase2b(_, ballot, at, voted) if (at, voted) == (slot, value) => Some(ballot),
        _ => None,
    });
    let mut ballots: Vec<_> = ballots.collect();
    ballots.sort_unstable();
    let is_majority = |votes: &&[Ballot]| quorum::is_majority(votes.len(), state.sites.len());
    ballots.chunk_by(Ballot::eq).find(is_majority).map(|votes| votes[0])
}

impl<C: Opaque + 'static> Core for Node<C> {
    fn memory(&self) -> Option<(Ballot, &Log<C>)> {
        self.server().map(|server| (server.promised(), server.log()))
    }

    fn stored(disk: &Durable<C>) -> (Ballot, &Log<C>) {
        (disk.hard, &disk.log)
    }

    fn written_snapshot(record: &Self::Record) -> Option<LogIndex> {
        Some(record.compaction.as_ref()?.snapshot.last_included_index)
    }

    fn acknowledged(&self, peer: NodeId) -> LogIndex {
        self.server().map_or(LogIndex(0), |server| server.peers()[peer.0 as usize].accepted())
    }

    fn backs(&self, disk: &Durable<C>, message: &Message<C>) -> bool {
        match *message {
            Message::Prepare(ballot, _) | Message::Promise(ballot, _) => ballot <= disk.hard,
            Message::Accepted(ballot, last) => {
                ballot < disk.hard || (ballot == disk.hard && disk.log.contains(last, ballot))
            }
            _ => true,
        }
    }

    /// An acceptor may ignore only a candidate that has decided less than it has.
    fn has_neglected(&self, message: &Message<C>) -> bool {
        matches!((self.server(), message), (Some(server), Message::Prepare(ballot, decided))
            if server.promised() < *ballot && server.decided() <= *decided)
    }

    fn checks_quorum(timer: &Timer) -> bool {
        *timer == Timer::Election
    }

    fn needed_timers(&self) -> Vec<Timer> {
        [Timer::Election].into_iter().chain(self.leads().then_some(Timer::Heartbeat)).collect()
    }

    /// A request in a ballot below the node's promise must not reset the node's timer.
    fn may_arm(&self, _timer: &Timer, _from: NodeId, message: &Message<C>) -> bool {
        match *message {
            Message::Prepare(ballot, _) | Message::Accept(Accept { ballot, .. }) => {
                self.server().is_some_and(|server| ballot >= server.promised())
            }
            Message::Promise(..) => self.leads(),
            Message::Refused(_) => true,
            _ => false,
        }
    }

    fn is_answer(message: &Message<C>) -> bool {
        matches!(message, Message::Accepted(..) | Message::Behind(..))
    }

    /// A leader decides the slots before its opening no-op only together with that no-op.
    fn decides(&self, slot: LogIndex) -> bool {
        self.is_own(slot.0 + 1)
    }

    fn blames_peer(why: &Ignored) -> bool {
        matches!(why, Ignored::Impossible | Ignored::NotAPeer)
    }
}
