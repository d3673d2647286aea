//! Linearizable reads without a log entry or a clock (Ongaro's dissertation, section 6.4).
//!
//! The reader asks the leader for a read index. The leader records its decided index and begins a
//! round, in which a majority confirms that it has promised no later term. So when the round began,
//! no other leader had decided anything later, and no later configuration existed. The reader
//! replies once it has applied the entries up to that index.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use core::mem::{replace, take};

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::consensus::Term;
use crate::protocol::{NodeId, Out};
use crate::service::settings::PATIENCE_TICKS;
use crate::service::{
    Body, Core, ELECTION_TICKS, Entry, Ignored, Machine, Refusal, Reply, RequestId, Step, Ticket,
    Work,
};

/// The maximum number of pending reads at one member.
const MAX_READS: usize = 4096;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Reads {
    /// The pending reads of this member, oldest first. Those that have a read index come first.
    waiting: VecDeque<Read>,
    /// The total size of the queries in `waiting`.
    bytes: u64,
    /// The leader from which this member awaits a read index. Each tick clears it to force a retry.
    asked: Option<NodeId>,
    /// True if a read was answered or a large message made progress since the last tick.
    #[serde(default)]
    pub(super) has_progressed: bool,
    /// The applied index at the last tick.
    #[serde(default)]
    applied: u64,
    /// At the leader, each member's latest request for a read index. The next round serves them.
    questions: BTreeMap<NodeId, Ticket>,
    round: Option<Round>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Read {
    id: RequestId,
    query: Bytes,
    /// The next unused ticket when the read began. Only a read-index request with this ticket or a
    /// later one can serve the read.
    ticket: Ticket,
    index: Option<u64>,
    /// The ticks for which this read has waited without progress. `tick_reads` times it out.
    ticks: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Round {
    ticket: Ticket,
    configuration: u64,
    term: Term,
    index: u64,
    /// The read-index requests that arrived before the round began. It serves only these.
    questions: BTreeMap<NodeId, Ticket>,
    confirmed: BTreeSet<NodeId>,
}

impl Reads {
    pub(super) fn note_question(&mut self, reader: NodeId, ticket: Ticket) {
        let latest = self.questions.entry(reader).or_default();
        *latest = ticket.max(*latest);
    }

    pub(super) fn count(&mut self, voter: NodeId, ticket: Ticket) {
        if let Some(round) = self.round.as_mut().filter(|round| round.ticket == ticket) {
            round.confirmed.insert(voter);
        }
    }

    fn pop_if(&mut self, condition: impl FnOnce(&mut Read) -> bool) -> Option<Read> {
        self.waiting.pop_front_if(condition).inspect(|read| self.bytes -= read.query.len() as u64)
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Queues a read, or refuses it.
    pub(super) fn read(&mut self, id: RequestId, query: Bytes, out: &mut impl Out<Member<C, M>>) {
        let bytes = self.reads.bytes + query.len() as u64;
        let refusal = if query.len() > self.settings.message_bytes {
            Refusal::TooLarge
        } else if self.leader().is_none() || !self.members().contains(self.me) {
            Refusal::NotLeader(self.leader())
        } else if self.reads.waiting.len() >= MAX_READS || bytes > self.settings.step_bytes() {
            Refusal::Busy
        } else {
            let ticket = self.outbox.next_ticket();
            out.step(None, || Step::Read(id, ticket));
            self.reads.bytes = bytes;
            return self.reads.waiting.push_back(Read { id, query, ticket, index: None, ticks: 0 });
        };
        out.reply(None, Reply::Refused(id, refusal));
    }

    /// Requests a read index for new reads. At the leader, also advances the confirmation rounds.
    #[inline]
    pub(super) fn advance_reads(&mut self, out: &mut impl Out<Member<C, M>>) {
        let Reads { waiting, questions, round, .. } = &self.reads;
        if waiting.is_empty() && questions.is_empty() && round.is_none() {
            return;
        }
        self.end_round(out);
        self.ask_leader(out);
        self.begin_round(out);
        // If the leader is the only voter, a round that has just begun already has its majority.
        self.end_round(out);
    }

    #[inline]
    pub(super) fn has_ready_read(&self) -> bool {
        let index = self.reads.waiting.front().and_then(|read| read.index);
        index.is_some_and(|index| index <= self.state.index)
    }

    /// Replies to each read whose index the member has applied.
    #[inline]
    pub(super) fn answer_reads(
        &mut self,
        out: &mut impl Out<Member<C, M>>,
        may: &mut impl FnMut(Work) -> bool,
    ) {
        while self.has_ready_read()
            && let Some(read) = self.reads.pop_if(|_| may(Work::Query))
        {
            self.reads.has_progressed = true;
            out.step(None, || Step::Answer(read.id, self.state.index));
            out.reply(None, Reply::Read(read.id, self.state.machine.0.query(&read.query)));
        }
    }

    /// Sends the leader one read-index request for all reads that have no index yet, unless a
    /// request to that leader from the current tick is still pending.
    fn ask_leader(&mut self, out: &mut impl Out<Member<C, M>>) {
        if self.reads.waiting.back().is_some_and(|read| read.index.is_none())
            && let Some(leader) = self.leader()
            && self.reads.asked.replace(leader) != Some(leader)
        {
            let ticket = self.outbox.ticket();
            out.step(None, || Step::Ask(leader, ticket));
            if leader == self.me {
                self.reads.note_question(leader, ticket);
            } else {
                self.send(leader, Body::AskIndex(ticket), out);
            }
        }
    }

    /// Begins a round that confirms leadership for the waiting read-index requests, if this member
    /// leads and knows all decisions of earlier leaders. The read index is the last index that it
    /// has decided or applied. No round begins while a decided stop entry is unapplied, because the
    /// next configuration may already have decided more.
    fn begin_round(&mut self, out: &mut impl Out<Member<C, M>>) {
        // One round runs at a time. `questions` holds the read-index requests for the next one.
        if self.reads.round.is_none()
            && !self.reads.questions.is_empty()
            && let Some(core) = self.core.as_ref().filter(|core| core.is_ready())
            // This `let` always matches. It names the core's decided but unapplied indices.
            && let mut unapplied = (self.state.index - self.state.base + 1..=core.decided())
            && !unapplied.any(|index| matches!(core.command(index), Some(Entry::Stop(_))))
        {
            let (configuration, term) = (self.number(), core.promised());
            let index = self.state.index.max(self.state.base + core.decided());
            let ticket = self.outbox.ticket();
            out.step(None, || Step::BeginRound { round: ticket, configuration, term, index });

            let requests = take(&mut self.reads.questions);
            let confirmed = BTreeSet::from([self.me]);
            self.reads.round =
                Some(Round { ticket, configuration, term, index, questions: requests, confirmed });
            self.send_to_voters(&Body::Confirm(configuration, term, ticket), out);
        }
    }

    /// Confirms a leader's round, unless this voter has promised a later term.
    pub(super) fn confirm(
        &self,
        leader: NodeId,
        term: Term,
        round: Ticket,
        out: &mut impl Out<Member<C, M>>,
    ) {
        if self.core.as_ref().is_some_and(|core| core.promised() <= term) {
            out.step(None, || Step::Confirm(leader, round));
            self.send(leader, Body::Confirmed(round), out);
        } else {
            out.ignore(Ignored::Stale);
        }
    }

    /// Ends the round if a majority has confirmed it, or if the leader's term is over.
    fn end_round(&mut self, out: &mut impl Out<Member<C, M>>) {
        let Some(round) = self.reads.round.take() else { return };
        let term = self.leading().map(C::promised);
        if round.configuration != self.number() || term != Some(round.term) {
            round.questions.into_iter().for_each(|(id, it)| self.reads.note_question(id, it));
        } else if self.members().has_majority(|id| round.confirmed.contains(&id)) {
            out.step(None, || Step::EndRound(round.ticket));
            for (reader, ticket) in round.questions {
                if reader == self.me {
                    self.take_read_index(ticket, round.index);
                } else {
                    self.send(reader, Body::ReadIndex(ticket, round.index), out);
                }
            }
        } else {
            self.reads.round = Some(round);
        }
    }

    /// Assigns `index` to the reads that began before the request with this `ticket` was sent.
    pub(super) fn take_read_index(&mut self, ticket: Ticket, index: u64) {
        // Ignore a response to another incarnation. A copy of this member's disk may have run
        // elsewhere with a greater incarnation, whose tickets would wrongly cover every waiting
        // read.
        if ticket.incarnation != self.outbox.incarnation {
            return;
        }
        let covered = self.reads.waiting.iter_mut().take_while(|read| read.ticket <= ticket);
        for read in covered.filter(|read| read.index.is_none()) {
            read.index = Some(index);
            self.reads.asked = None;
        }
    }

    /// Retries unanswered read-index requests and confirmations. Refuses the reads that have made
    /// no progress for one election timeout, or for five while the leader is reachable.
    pub(super) fn tick_reads(&mut self, out: &mut impl Out<Member<C, M>>) {
        self.reads.asked = None;
        if let Some(Round { configuration, term, ticket, .. }) = self.reads.round {
            self.send_to_voters(&Body::Confirm(configuration, term, ticket), out);
        } else if self.leading().is_none() {
            self.reads.questions.clear();
        }
        let leader = self.leader().and_then(|id| self.peers.get(&id));
        let is_led =
            self.leading().is_some() || leader.is_some_and(|it| it.is_connected() && it.leads());
        let applies = replace(&mut self.reads.applied, self.state.index) != self.state.index;
        let moves = take(&mut self.reads.has_progressed) || applies;
        for read in &mut self.reads.waiting {
            read.ticks = if moves && (is_led || read.index.is_some()) { 0 } else { read.ticks + 1 };
        }
        let limit = if is_led { PATIENCE_TICKS } else { ELECTION_TICKS };
        while let Some(read) = self.reads.pop_if(|read| read.ticks > limit) {
            let leader = self.leader().filter(|leader| *leader != self.me);
            out.reply(None, Reply::Refused(read.id, Refusal::NotLeader(leader)));
        }
    }
}
