//! The time for a snapshot. A member stands still while it encodes its state, so the members take
//! turns, and a leader that expects a long pause first hands over.
//!
//! They need no message for that: each waits by its rank, and sees another's pause as silence.

use std::collections::BTreeSet;
use std::time::Duration;

use bisim::protocol::NodeId;
use bisim::service::{Core, ELECTION_TICKS, Footprint, Machine, Member, RequestId, Role};

/// The driver's own request for a transfer of leadership.
pub(super) const HANDOVER: RequestId = RequestId(u64::MAX);

/// The silence of a peer that pauses.
const PAUSE_TICKS: u32 = 3;
/// The length from which a pause is worth a transfer of leadership.
const SLOW_TICKS: u32 = ELECTION_TICKS / 2;
/// The silence of a peer that is not waited for.
const GONE_TICKS: u32 = 10 * ELECTION_TICKS;
/// A member waits for the others until its entries fill so many intervals.
const MOST_INTERVALS: u64 = 3;

/// The ticks without an entry after which a member is idle.
const IDLE_TICKS: u32 = 2 * ELECTION_TICKS;
/// An early snapshot follows the last one after so many times its cost. The factor doubles with
/// each early one in a row, and three times more unless the member is idle.
const THRIFT: u32 = 10;
const MOST_DOUBLINGS: u32 = 7;
/// The cost of writing a byte of a snapshot.
const NANOS_PER_BYTE: u64 = 4;

pub(super) enum Decision {
    Wait,
    /// Transfer the leadership to this voter, under the id [`HANDOVER`].
    HandOver(NodeId),
    Take,
}

#[derive(Clone, Default)]
pub(super) struct Schedule {
    tick: Duration,
    /// The length of the last encoding or restoring, and its end.
    last: (Duration, Duration),
    /// The number of early snapshots in a row.
    early: u32,
    /// The applied index, and the time when it changed.
    applied: (u64, Duration),
    /// The peers whose connections have closed. They are down, and do not pause.
    pub(super) closed: BTreeSet<NodeId>,
    /// The wait for a snapshot that is due.
    turn: Option<Turn>,
}

#[derive(Clone, Default)]
struct Turn {
    /// The last time at which a peer paused or was catching up, or else the beginning.
    since: Duration,
    /// The last voter that was seen in a long pause.
    pauser: Option<NodeId>,
    /// True if it has come back. So this member's pause will be long too.
    is_slow: bool,
    handover: Handover,
    /// The time until which clients are redirected after a handover.
    not_before: Duration,
}

/// A turn has at most one handover, whether it succeeds or not.
#[derive(Clone, Copy, Default, PartialEq)]
enum Handover {
    #[default]
    Untried,
    Pending,
    Over,
}

/// The other members, as one sees them.
#[derive(Default)]
struct Others {
    /// The voters that answer, and could take this member's place.
    ready: Vec<NodeId>,
    /// The number of voters that answer.
    present: usize,
    /// The voter with the longest pause, after the ticks of that.
    pause: Option<(u32, NodeId)>,
    /// True if a peer is catching up. Its donor should not pause.
    lags: bool,
}

impl Schedule {
    pub(super) fn new(tick: Duration) -> Self {
        Self { tick, ..Self::default() }
    }

    pub(super) fn note_cost(&mut self, length: Duration, end: Duration) {
        self.last = (length, end);
    }

    /// Notes the reply to [`HANDOVER`].
    pub(super) fn note_reply(&mut self) {
        self.turn.iter_mut().for_each(|turn| turn.handover = Handover::Over);
    }

    pub(super) fn decide<C: Core, M: Machine>(
        &mut self,
        member: &Member<C, M>,
        now: Duration,
    ) -> Decision {
        if self.applied.0 != member.applied() {
            self.applied = (member.applied(), now);
        }
        let is_due = |size: &_| self.turn.is_some() || self.is_due(size, now);
        let Some(size) = member.footprint().filter(is_due) else {
            self.turn = None;
            return Decision::Wait;
        };
        let mut turn = self.turn.take().unwrap_or(Turn { since: now, ..Turn::default() });
        turn.is_slow |= self.last.0 >= self.tick * SLOW_TICKS;
        let decision = turn.decide(member, size, &self.others(member), (now, self.tick));
        match decision {
            Decision::Take if size.entries >= size.interval => self.early = 0,
            Decision::Take => self.early = MOST_DOUBLINGS.min(self.early + 1),
            _ => self.turn = Some(turn),
        }
        decision
    }

    /// A snapshot is due after an interval of entries. It is due early if the journal is larger
    /// than a small state needs: only encoding the state shows whether that has shrunk.
    fn is_due(&self, size: &Footprint, now: Duration) -> bool {
        if size.entries >= size.interval.max(1) {
            return true;
        }
        if !size.has_commands || size.snapshot + size.entries < size.interval {
            return false;
        }
        let (length, end) = self.last;
        let cost = self.tick / 10 + length + Duration::from_nanos(size.snapshot * NANOS_PER_BYTE);
        let is_idle = now >= self.applied.1 + self.tick * IDLE_TICKS;
        let doublings = self.early + if is_idle { 0 } else { 3 };
        now >= end + cost * (THRIFT << doublings.min(MOST_DOUBLINGS))
    }

    fn others<C: Core, M: Machine>(&self, member: &Member<C, M>) -> Others {
        let mut others = Others::default();
        for (id, _, silence) in member.peers().filter(|(id, ..)| !self.closed.contains(id)) {
            let votes = member.configuration().members.is_voter(id);
            if silence < PAUSE_TICKS {
                others.present += usize::from(votes);
                others.lags |= !member.is_level_with(id);
                others.ready.extend((votes && member.is_level_with(id)).then_some(id));
            } else if votes && silence < GONE_TICKS {
                others.pause = others.pause.max(Some((silence, id)));
            }
        }
        others
    }
}

impl Turn {
    fn decide<C: Core, M: Machine>(
        &mut self,
        member: &Member<C, M>,
        size: Footprint,
        others: &Others,
        (now, tick): (Duration, Duration),
    ) -> Decision {
        if others.pause.is_some() || others.lags {
            self.since = now;
        }
        if let Some((SLOW_TICKS.., id)) = others.pause {
            self.pauser = Some(id);
        }
        let returned = self.pauser.filter(|id| others.ready.contains(id));
        self.is_slow |= returned.is_some();
        if self.handover == Handover::Pending {
            self.not_before = now + tick;
        }
        let (voters, rank) = rank(member);
        let is_spare = others.ready.len() > voters / 2;
        // An early snapshot is not worth a long outage, where the cluster can avoid one.
        let is_untimely = size.entries < size.interval && self.is_slow && !is_spare && voters > 2;
        if now < self.not_before || is_untimely {
            return Decision::Wait;
        }
        // While nothing shows that pauses are long, a turn is worth little memory.
        let share = size.interval / (2 * voters.max(1)) as u64 * rank as u64;
        let limit = match self.is_slow || self.pauser.is_some() || others.pause.is_some() {
            true => size.interval.saturating_mul(MOST_INTERVALS),
            false => size.interval.saturating_add(share),
        };
        // While no majority answers, nothing commits anyway.
        let is_free = others.present < voters / 2;
        // A peer that has just caught up counts for a majority only once its core has rejoined the
        // leader. So before a long pause, even the first member leaves it time for that.
        let places = rank as u32 + u32::from(self.is_slow);
        let is_turn = now > self.since + tick * (PAUSE_TICKS + 1) * places;
        if !is_turn && !is_free && size.entries < limit {
            return Decision::Wait;
        }
        let hands_over =
            member.role() == Role::Leader && self.is_slow && self.handover == Handover::Untried;
        match returned.or(others.ready.first().copied()).filter(|_| hands_over && is_spare) {
            Some(successor) => {
                self.handover = Handover::Pending;
                Decision::HandOver(successor)
            }
            None => Decision::Take,
        }
    }
}

/// Returns the number of voters, and how many of them come before this member. The leader is last.
fn rank<C: Core, M: Machine>(member: &Member<C, M>) -> (usize, usize) {
    let members = &member.configuration().members;
    let place = |id| (Some(id) == member.leader(), id);
    let before = members.voters().filter(|id| place(*id) < place(member.id()));
    (members.voters().count(), before.count())
}
