//! The parts of a Zab node that the checks of its output read.

use bisim::consensus::Opaque;
use bisim::protocol::NodeId;
use bisim::zab::{Durable, Epoch, Ignored, Log, LogIndex, Message, Node, Phase, Role, Timer};

use crate::shared::consensus::Core;

impl<C: Opaque + 'static> Core for Node<C> {
    fn memory(&self) -> Option<(Epoch, &Log<C>)> {
        self.server().map(|server| (server.epochs().accepted, server.history()))
    }

    fn stored(disk: &Durable<C>) -> (Epoch, &Log<C>) {
        (disk.hard.accepted, &disk.log)
    }

    fn written_snapshot(record: &Self::Record) -> Option<LogIndex> {
        Some(record.compaction.as_ref()?.snapshot.last_included_index)
    }

    fn acknowledged(&self, peer: NodeId) -> LogIndex {
        self.server().map_or(LogIndex(0), |server| server.learners()[peer.0 as usize].acked)
    }

    fn backs(&self, disk: &Durable<C>, message: &Message<C>) -> bool {
        let has_epochs = || self.server().is_some_and(|server| server.epochs() == disk.hard);
        match message {
            Message::NewEpoch(epoch) => *epoch <= disk.hard.accepted,
            Message::NewLeader(new) => new.epoch <= disk.hard.current,
            Message::AckEpoch(..) => has_epochs(),
            Message::AckLeader(last) | Message::Ack(last) => {
                has_epochs() && disk.log.contains(last.counter, last.epoch)
            }
            _ => true,
        }
    }

    fn needed_timers(&self) -> Vec<Timer> {
        match self.server().map(|server| (server.role(), server.phase())) {
            Some((Role::Looking, _)) => vec![Timer::Election],
            Some((Role::Leading, Phase::Discovery)) => vec![Timer::Election, Timer::Invite],
            Some((Role::Leading, _)) => vec![Timer::Invite],
            Some((Role::Following(_), _)) | None => Vec::new(),
        }
    }

    fn blames_peer(why: &Ignored) -> bool {
        matches!(why, Ignored::Impossible | Ignored::NotAPeer)
    }
}
