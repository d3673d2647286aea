//! The numbering of a member's writes and messages, and the writes in flight.

use alloc::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::flow::Recent;
use super::{Member, Server};
use crate::consensus::{self, LogIndex};
use crate::protocol::{Event, NodeId, Out};
use crate::service::{Body, Change, Core, Machine, Message, Record, Ticket};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Outbox {
    /// The serial of the first record since the restart; 0 before the recovery.
    pub(super) incarnation: u64,
    /// The serial of the last record.
    pub(super) written: u64,
    /// The serial of the last durable record.
    pub(super) durable: u64,
    /// The log index up to which the member would recover after a crash.
    pub(super) stored: u64,
    /// The core's writes in flight: each record's serial, and the core's last log index after it.
    pub(super) of_core: VecDeque<(u64, LogIndex)>,
    #[serde(default)]
    pub(super) recent: Recent,
    tickets: u64,
}

impl Outbox {
    /// Creates a record with the next serial.
    #[inline]
    pub(super) fn record<H>(&mut self, decided: u64, change: Change<H>) -> Record<H> {
        self.written += 1;
        Record { serial: self.written, decided, change }
    }

    /// Returns the ticket that [`ticket`](Self::ticket) gives out next.
    pub(super) fn next_ticket(&self) -> Ticket {
        Ticket { incarnation: self.incarnation, number: self.tickets }
    }

    pub(super) fn ticket(&mut self) -> Ticket {
        let ticket = self.next_ticket();
        self.tickets += 1;
        ticket
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Writes a record for which no message waits, and returns its serial.
    pub(super) fn write_behind(
        &mut self,
        change: Change<C::Hard>,
        out: &mut impl Out<Member<C, M>>,
    ) -> u64 {
        out.write_behind(self.outbox.record(self.state.index, change));
        self.outbox.written
    }

    /// Sends a message that does not come from the consensus core. The message waits for the disk
    /// only if the first record since the restart, whose serial is the incarnation, is not durable
    /// yet.
    pub(super) fn send(
        &self,
        to: NodeId,
        body: Body<C::Message>,
        out: &mut impl Out<Member<C, M>>,
    ) {
        let incarnation = self.outbox.incarnation;
        let after = out.latest_write().filter(|_| self.outbox.durable < incarnation);
        out.send(after, to, Message { incarnation, index: self.state.index, body });
    }

    /// Sends a message to the other voters.
    pub(super) fn send_to_voters(&self, body: &Body<C::Message>, out: &mut impl Out<Member<C, M>>) {
        for voter in self.members().voters().filter(|id| *id != self.me) {
            self.send(voter, body.clone(), out);
        }
    }

    /// Handles a record that has become durable. If that completes any of the consensus core's
    /// writes, reports the latest of them to the core.
    pub(super) fn durable(&mut self, record: &Record<C::Hard>, out: &mut impl Out<Member<C, M>>) {
        self.election.candidacy.restart_wait();
        let outbox = &mut self.outbox;
        let had_started = outbox.stored >= self.state.base;
        (outbox.durable, outbox.stored) = (record.serial, record.stored());
        let mut last = None;
        while let Some(write) = outbox.of_core.pop_front_if(|write| write.0 <= record.serial) {
            last = Some(write);
        }
        if !had_started && outbox.stored >= self.state.base {
            self.announce(out);
        }
        if let Some((_, last_index)) = last {
            let record = consensus::Record { last_index, ..Default::default() };
            self.give_core(Event::Durable(record), out);
        }
    }
}
