//! Decides when a member takes a snapshot. A member pauses while it encodes its state, so the
//! members take turns, and a leader that expects a long pause first transfers leadership.
//!
//! This needs no extra messages. Each member waits for a time that depends on its position in a
//! fixed order (see `rank`), and detects a peer's pause from that peer's silence.

use std::collections::BTreeSet;
use std::time::Duration;

use bisim::protocol::NodeId;
use bisim::service::{Core, ELECTION_TICKS, Footprint, Machine, Member, RequestId, Role};

/// The request id that the driver uses to transfer leadership before a snapshot.
pub(super) const HANDOVER: RequestId = RequestId(u64::MAX);

/// The ticks of silence after which a peer is assumed to have paused to take a snapshot.
const PAUSE_TICKS: u32 = 3;
/// The length in ticks from which a snapshot pause counts as long. A leader that expects a long
/// pause tries to transfer leadership first.
const SLOW_TICKS: u32 = ELECTION_TICKS / 2;
/// The ticks of silence after which a peer is assumed to be down, and delays no snapshot.
const GONE_TICKS: u32 = 10 * ELECTION_TICKS;
/// The log size at which a member stops waiting for its turn to take a snapshot, as a multiple of
/// the normal size between snapshots. A lower limit applies unless a peer is pausing or pauses have
/// been long.
const MOST_INTERVALS: u64 = 3;

/// The ticks without an applied entry after which a member counts as idle.
const IDLE_TICKS: u32 = 2 * ELECTION_TICKS;
/// The minimum time from the last snapshot to an early one (taken before the log has reached its
/// normal size), as a multiple of a snapshot's estimated duration. The factor doubles with each
/// consecutive early snapshot, and three more times unless the member is idle, but at most
/// `MOST_DOUBLINGS` times in all.
const THRIFT: u32 = 10;
const MOST_DOUBLINGS: u32 = 7;
/// The estimated time in nanoseconds to write one byte of a snapshot.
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
    /// The duration and the end time of the last encoding or restoring of a snapshot.
    last: (Duration, Duration),
    /// The number of consecutive snapshots taken before the log had grown by `Footprint::interval`
    /// bytes. Saturates at `MOST_DOUBLINGS`.
    early: u32,
    /// The applied index, and the time when it changed.
    applied: (u64, Duration),
    /// The peers whose connections have closed. They count as down, not as pausing.
    pub(super) closed: BTreeSet<NodeId>,
    /// The state of this member's wait for its turn to take a snapshot, or `None` if none is due.
    turn: Option<Turn>,
}

#[derive(Clone, Default)]
struct Turn {
    /// The time from which this member's wait for its snapshot turn is measured. It restarts
    /// whenever a voter is pausing or a peer is catching up.
    since: Duration,
    /// The last voter that was silent for at least `SLOW_TICKS`, presumably for a snapshot.
    pauser: Option<NodeId>,
    /// True if this member expects a long pause: either its own last snapshot was slow, or `pauser`
    /// has recovered from a long pause.
    is_slow: bool,
    handover: Handover,
    /// The earliest time for the snapshot. After a leadership transfer, the member waits one tick,
    /// so that it can redirect its clients before it pauses.
    not_before: Duration,
}

/// The progress of the leadership transfer that a leader attempts at most once per snapshot.
#[derive(Clone, Copy, Default, PartialEq)]
enum Handover {
    #[default]
    Untried,
    Pending,
    Over,
}

/// A summary of the other members' liveness and progress, as this member sees them.
#[derive(Default)]
struct Others {
    /// The voters that are responsive and caught up, and so could take over as leader.
    ready: Vec<NodeId>,
    /// The number of other voters that are responsive.
    present: usize,
    /// The ticks of silence and the id of the voter that has been pausing the longest.
    pause: Option<(u32, NodeId)>,
    /// True if a responsive peer is catching up. This member may be sending it entries, so it
    /// postpones its snapshot.
    lags: bool,
}

impl Schedule {
    pub(super) fn new(tick: Duration) -> Self {
        Self { tick, ..Self::default() }
    }

    pub(super) fn note_cost(&mut self, length: Duration, end: Duration) {
        self.last = (length, end);
    }

    /// Notes that the leadership transfer with the id [`HANDOVER`] has succeeded or failed.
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

    /// Returns whether a snapshot is due, normally because the log has grown by `size.interval`
    /// bytes.
    ///
    /// An early snapshot is due if the last snapshot and the log together reach that size, the log
    /// has a command, and the delay based on `THRIFT` has passed. The commands may have shrunk the
    /// state, and only encoding it can show that.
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
        // A snapshot is early if the log is still below `size.interval`. Postpone an early snapshot
        // if it would be slow and the other voters could not form a majority meanwhile. With at
        // most two voters, a majority needs every voter, so waiting would not help.
        let is_untimely = size.entries < size.interval && self.is_slow && !is_spare && voters > 2;
        if now < self.not_before || is_untimely {
            return Decision::Wait;
        }
        // `limit` is the log size at which this member stops waiting for its turn. A longer log
        // costs memory, so the limit stays low unless there is evidence that pauses are long.
        let share = size.interval / (2 * voters.max(1)) as u64 * rank as u64;
        let limit = match self.is_slow || self.pauser.is_some() || others.pause.is_some() {
            true => size.interval.saturating_mul(MOST_INTERVALS),
            false => size.interval.saturating_add(share),
        };
        // If no majority is responsive, nothing can commit anyway, so this member may take its
        // snapshot without waiting for its turn.
        let is_free = others.present < voters / 2;
        // A member that expects a slow snapshot waits one extra turn, even if it is first in line.
        // This gives a peer that has just caught up time to rejoin the leader, which it must do
        // before it counts toward a majority.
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

/// Returns the number of voters and this member's rank, which is the number of voters that take
/// their snapshots before it. Members go in the order of their ids, but the leader goes last.
fn rank<C: Core, M: Machine>(member: &Member<C, M>) -> (usize, usize) {
    let members = &member.configuration().members;
    let place = |id| (Some(id) == member.leader(), id);
    let before = members.voters().filter(|id| place(*id) < place(member.id()));
    (members.voters().count(), before.count())
}
