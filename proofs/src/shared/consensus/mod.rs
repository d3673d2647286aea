//! The checks that Raft, Zab and Multi-Paxos share.
//!
//! Each exception to the coverage of the consensus targets has a condition on the state. For
//! example, Raft's model may take `SetNextIndex` at any time. The code must take it with each
//! answer that calls for pipelining or fast backtracking, and is excused otherwise.
//!
//! The models of Zab and Multi-Paxos have no snapshots, so a wrapper adds that step. A second
//! sample runs against the wrapper: any node compacts any decided prefix, and its peers install the
//! result. Under Multi-Paxos it also shortens batches of proposals, as large commands would.
//!
//! Each sampled case draws its own mix of faults. Half of the simulator's seeds aim at frequent
//! changes of leader: they mute leaders at critical moments, and let up to two nodes lag.
//!
//! A mutant changes events, effects or records between a node and its driver.

mod answers;
mod decisions;
mod ledger;
mod observer;
pub(crate) mod one_step;
pub(crate) mod recovery;
pub(crate) mod situations;
pub(crate) mod snapshots;
mod timers;

use bisim::consensus::{Consensus, Log, LogIndex, Term};
use bisim::protocol::{Effects, Event, NodeId, Protocol, Taken};
use bisim::replica::Replica;
use bisim::state_machine::{LoggedOf, Snapshot};

use crate::refinement::Mismatch;

pub(crate) use observer::observer;

pub(crate) const THREE_NODES: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

/// The parts of a consensus core that the shared checks read. A term is also a ballot or an epoch.
pub(crate) trait Core: Consensus + 'static {
    /// Returns the latest term that the node has promised, and its log in memory.
    fn memory(&self) -> Option<(Term, &Log<Self::Command>)>;

    /// Returns the promised term and the log that `disk` holds.
    fn stored(disk: &Self::Durable) -> (Term, &Log<Self::Command>);

    /// Returns the last index of the snapshot that a record writes.
    fn written_snapshot(record: &Self::Record) -> Option<LogIndex>;

    /// Returns the last index that this node, as the leader, believes `peer` has acknowledged.
    fn acknowledged(&self, peer: NodeId) -> LogIndex;

    /// Returns whether `disk` holds all state that must be durable before `message` is sent.
    fn backs(&self, disk: &Self::Durable, message: &Self::Message) -> bool;

    /// Returns whether a reason to ignore a message says that its sender is faulty.
    fn blames_peer(why: &Self::Ignored) -> bool;

    /// Returns whether the node stops leading when it hears from no majority.
    fn steps_down(&self) -> bool {
        true
    }

    /// Returns whether a leader must step down at this timer, unless a majority has answered since
    /// it last fired. By default only the end of a simulation checks that a leader steps down.
    fn checks_quorum(_timer: &Self::Timer) -> bool {
        false
    }

    /// Returns whether the node has just ignored a message to which it must reply for liveness.
    fn has_neglected(&self, _message: &Self::Message) -> bool {
        false
    }

    /// Returns the timers that must be armed in the node's current state.
    fn needed_timers(&self) -> Vec<Self::Timer>;

    /// Returns whether the node may re-arm the timer in response to a message that it has just
    /// handled. It is called only if the node was not the leader before that message.
    fn may_arm(&self, _timer: &Self::Timer, _from: NodeId, _message: &Self::Message) -> bool {
        true
    }

    /// Returns whether the message is a response that counts for the leader's quorum check.
    fn is_answer(_message: &Self::Message) -> bool {
        false
    }

    /// Returns whether the node could cause a needless election by sending this response.
    fn disrupts(&self, _message: &Self::Message, _answer: &Self::Message) -> bool {
        false
    }

    /// Returns whether a leader decides an entry of its term as soon as a majority stores it.
    fn decides(&self, _index: LogIndex) -> bool {
        true
    }

    /// Returns whether `disk`, the disk of `peer`, holds all that this leader counts as
    /// acknowledged by it. A peer in a later term is exempt, because it may have changed its log.
    fn counts_truly(&self, peer: NodeId, disk: &Self::Durable) -> bool {
        let Some((term, log)) = self.memory().filter(|_| self.leads()) else { return true };
        let (index, (promised, stored)) = (self.acknowledged(peer), Self::stored(disk));
        // A Multi-Paxos peer may store an already decided slot under the leader's newer ballot.
        let has_entry = log.term_at(index).is_none_or(|of| stored.contains(index, of))
            || stored.contains(index, term);
        index == LogIndex(0)
            || promised > term
            || (promised == term && index <= stored.last_index() && has_entry)
    }
}

/// A node that is a consensus core, or holds one.
pub(crate) trait Host<C: Core>:
    Protocol<Message = C::Message, Durable = C::Durable, Record = C::Record, Timer = C::Timer>
{
    fn core(&self) -> &C;
}

impl<C: Core> Host<C> for C {
    fn core(&self) -> &C {
        self
    }
}

impl<C: Core<Command = LoggedOf<M>>, M: Snapshot> Host<C> for Replica<C, M> {
    fn core(&self) -> &C {
        Self::core(self)
    }
}

/// Returns a node as it would be after an event.
pub(crate) fn after<P: Protocol>(node: &P, event: &Event<P>) -> P {
    let mut next = node.clone();
    next.handle(event.clone(), &mut Effects::<P, Vec<Taken<P::Step>>>::new());
    next
}

/// Checks that `why`, a node's reason to ignore a message, does not call a correct peer faulty.
pub(crate) fn trusts_peer<C: Core>(why: &C::Ignored) -> Result<(), Mismatch> {
    Mismatch::unless(!C::blames_peer(why), "a peer's message is possible", || {
        format!("the node rejects a correct peer's message as {why:?}")
    })
}
