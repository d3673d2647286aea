//! The inputs with which proptest plays the leaders, the donors, the driver and the disk of one
//! member. A whole cluster rarely reaches a race between a snapshot and the log.

pub(super) mod peers;

use std::sync::Arc;

use bisim::consensus::{self, LogIndex, Term};
use bisim::protocol::{Effect, Event, NodeId, Protocol as _};
use bisim::raft::{AppendEntries, InstallSnapshot, Message, RequestVote};
use bisim::service::{ELECTION_TICKS, Entry, Status, Ticket, Timer, Work};
use bisim_models::service::journal::{Journal, State};
use proptest::prelude::*;
use serde::{Deserialize, Serialize};

use super::mapping::{Checked, ENABLED, Lockstep, MEMBER, REPORT, RESTART, RecordBug};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};
use peers::{Body, LAST, Node, Output, PEERS, Snapshot, command};

const PROGRESS: &str = "a member catches up";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Input {
    /// A leader sends decided entries, which replace any conflicting ones.
    Append {
        entries: u8,
    },
    /// A leader sends entries that are never decided, and is deposed.
    Conflict {
        entries: u8,
    },
    /// A candidate of a new term asks for a vote.
    Vote,
    /// A leader tells the core to install a prefix that ends `ahead` of the applied entries.
    Prefix {
        ahead: u8,
    },
    /// A donor sends `known` entries that the member has applied, and `new` further ones.
    Entries {
        known: u8,
        new: u8,
    },
    /// A donor sends its next chunks. If it has none left, it begins a snapshot that is `ahead` of
    /// the member. The two donors' chunks thus arrive mixed.
    Chunks {
        donor: u8,
        ahead: u8,
        chunks: u8,
    },
    /// The driver permits some entries, and perhaps a restore.
    Work {
        entries: u8,
        restores: bool,
    },
    TakeSnapshot,
    Tick,
    /// Records become durable.
    Sync {
        records: u8,
    },
    /// The member crashes, and `kept` of its unsynced records survive.
    Crash {
        kept: u8,
    },
    /// A peer that is `behind` the member, and has begun another donor's snapshot, asks for state.
    Serve {
        behind: u8,
    },
    /// The faults pause, and the member must fetch and install a snapshot that is `ahead` of it.
    CatchUp {
        ahead: u8,
    },
}

/// One case of the test.
pub(super) struct Scenario {
    lockstep: Lockstep,
    /// The term of the present leader. It is above the terms of all entries.
    term: u64,
    /// The snapshot that each donor is sending, with the number of its next chunk.
    transfers: [Option<(&'static Snapshot, usize)>; 2],
}

impl Sequential for Scenario {
    type Model = Journal;
    type Operation = Input;
    type Bug = RecordBug;

    const SAMPLED: &'static str = "one member of Raft, with leaders, two donors and crashes";
    const CHECKS: &'static [&'static str] = &[ENABLED, RESTART, MEMBER, REPORT, PROGRESS];

    fn bounds() -> impl Strategy<Value = Bounds> {
        (0..=1_u32).prop_map(|is_manual| bounds([("manual_snapshots", is_manual)]))
    }

    fn operations() -> impl Strategy<Value = Input> {
        // One tuple for all inputs compiles much faster than a strategy for each.
        (0..61, 0..8_u8, 1..4_u8, 0..2_u8).prop_map(|(kind, count, few, bit)| match kind {
            0..10 => Input::Append { entries: count },
            10..24 => Input::Work { entries: count, restores: few == 3 },
            24..36 => Input::Sync { records: count + 1 },
            36..44 => Input::Chunks { donor: bit, ahead: few, chunks: 1 + count / 2 },
            44..48 => Input::Entries { known: bit, new: few },
            48..50 => Input::Conflict { entries: few },
            50..52 => Input::Prefix { ahead: bit },
            52..54 => Input::TakeSnapshot,
            54..56 => Input::Tick,
            56..58 => Input::Crash { kept: few - 1 },
            58 => Input::Vote,
            59 => Input::Serve { behind: count + 1 },
            _ => Input::CatchUp { ahead: few },
        })
    }

    /// Each check relies on the earlier ones, so all of them always run.
    fn begin(bounds: &Bounds, bug: Option<RecordBug>, _: Option<&'static str>) -> Option<Self> {
        let [is_manual] = values(bounds, [("manual_snapshots", 0..=1)])?;
        let lockstep = Lockstep::new(is_manual == 1, bug)?;
        Some(Self { lockstep, term: 2 * LAST, transfers: [None; 2] })
    }

    fn state(&self) -> &State {
        &self.lockstep.state
    }

    fn sentence(&self, input: &Input) -> Option<String> {
        Some(match *input {
            Input::Append { entries } => {
                format!("a leader sends decided entries, {entries} in all")
            }
            Input::Entries { known, new } => {
                format!(
                    "a donor sends entries: {known} that the member has applied, and {new} more"
                )
            }
            Input::Chunks { donor, .. } => format!("donor {donor} sends chunks of a snapshot"),
            Input::Work { entries, .. } => {
                format!("the member may apply entries, {entries} at most")
            }
            Input::Sync { records } => format!("written records become durable, {records} at most"),
            Input::CatchUp { .. } => "the member fetches a snapshot that is ahead of it".to_owned(),
            Input::Conflict { .. } => "a leader sends entries that are never decided".to_owned(),
            Input::Vote => "a candidate asks for a vote".to_owned(),
            Input::Prefix { .. } => "a leader tells the member to install a prefix".to_owned(),
            Input::TakeSnapshot => "the member takes a snapshot".to_owned(),
            Input::Tick => "the member's periodic timer fires".to_owned(),
            Input::Crash { .. } => "the member crashes, and restarts".to_owned(),
            Input::Serve { .. } => "a peer that is behind asks for state".to_owned(),
        })
    }

    fn take(&mut self, input: &Input) -> Result<Vec<usize>, Failed> {
        if self.applied() == 0 {
            self.play(Input::Crash { kept: 0 })?;
        }
        self.play(*input)?;
        Ok(std::mem::take(&mut self.lockstep.taken))
    }
}

impl Scenario {
    fn applied(&self) -> u64 {
        self.lockstep.member.applied()
    }

    fn play(&mut self, input: Input) -> Checked {
        match input {
            Input::Append { entries } => self.append(entries, true),
            Input::Conflict { entries } => self.append(entries, false),
            Input::Vote => {
                self.term += 1;
                self.send_to_core(Message::RequestVote(RequestVote {
                    term: Term(self.term),
                    last_log_index: LogIndex(LAST),
                    last_log_term: Term(2 * LAST),
                }))
            }
            Input::Prefix { ahead } => {
                let index = self.applied() - self.lockstep.member.base() + u64::from(ahead);
                self.send_to_core(Message::InstallSnapshot(Box::new(InstallSnapshot {
                    term: Term(self.term),
                    last_included_index: LogIndex(index),
                    last_included_term: Term(2 * index),
                    offset: 0,
                    data: Vec::new(),
                    done: true,
                })))
            }
            Input::Entries { known, new } => {
                let after = self.applied().saturating_sub(known.into()).max(1);
                let entries = PEERS.entries_after(after).take(known.saturating_add(new).into());
                let (ticket, _) = self.lockstep.request.take().unwrap_or_default();
                self.send(Body::Entries(ticket, after, entries.collect()))
            }
            Input::Chunks { donor, ahead, chunks } => {
                let donor = usize::from(donor % 2);
                let new = (PEERS.snapshot(donor, self.applied() + u64::from(ahead)), 0);
                let (snapshot, next) = self.transfers[donor].unwrap_or(new);
                let end = snapshot.1.len().min(next + usize::from(chunks));
                self.transfers[donor] = (end < snapshot.1.len()).then_some((snapshot, end));
                self.send_status()?;
                (next..end).try_for_each(|number| self.send_chunk(snapshot, number))
            }
            Input::Work { entries, restores } => self.lockstep.call(|member, out| {
                let mut permits = 0..entries;
                member.work(out, |work| match work {
                    Work::Restore => restores,
                    _ => permits.next().is_some(),
                });
            }),
            Input::TakeSnapshot => self.lockstep.call(|member, out| member.take_snapshot(out)),
            Input::Tick => self.lockstep.give(Event::Fired(Timer::Tick)),
            Input::Sync { records } => self.lockstep.sync(records.into()),
            Input::Crash { kept } => {
                self.lockstep.crash(kept.into())?;
                self.send_status()
            }
            Input::Serve { behind } => self.serve(self.applied().saturating_sub(behind.into())),
            Input::CatchUp { ahead } => {
                self.catch_up(PEERS.snapshot(1, self.applied() + u64::from(ahead)))
            }
        }
    }

    /// Sends entries that follow the decided ones in the core's log. The decided entry at the
    /// core's index `i` has the term `2 * i`, so a deposed leader's term fits between any two.
    fn append(&mut self, count: u8, are_decided: bool) -> Checked {
        let previous = self.state().memory.core.matching as u64;
        let decided = PEERS.entries_after(self.lockstep.member.base() + previous);
        let entries = (previous + 1..).zip(decided).map(|(index, entry)| match are_decided {
            true => consensus::Entry { term: Term(2 * index), command: entry },
            false => consensus::Entry { term: Term(2 * previous + 1), command: command(LAST + 1) },
        });
        let request = AppendEntries {
            term: Term(self.term + u64::from(!are_decided)),
            prev_log_index: LogIndex(previous),
            prev_log_term: Term(2 * previous),
            entries: entries.take(count.into()).collect(),
            leader_commit: LogIndex(if are_decided { LAST } else { 0 }),
        };
        self.term = request.term.0 + u64::from(!are_decided);
        self.send_to_core(Message::AppendEntries(request))
    }

    /// Answers each request of the member as a donor with `snapshot` does.
    fn catch_up(&mut self, snapshot: &Snapshot) -> Checked {
        let manifest = &snapshot.0;
        for _ in 0..2 * ELECTION_TICKS {
            if self.applied() >= manifest.index {
                return Ok(());
            }
            self.play(Input::Tick)?;
            self.send_status()?;
            if let Some((_, resume)) = self.lockstep.request {
                let resume = resume.filter(|(digest, _)| *digest == manifest.digest);
                self.send_chunk(snapshot, resume.map_or(0, |(_, number)| number as usize))?;
            }
            self.play(Input::Work { entries: u8::MAX, restores: true })?;
            self.play(Input::Sync { records: u8::MAX })?;
        }
        let why = format!("it stays at index {} instead of {}", self.applied(), manifest.index);
        Err(Failed { check: PROGRESS, why })
    }

    /// Requires a response that a peer at `index` can use. A copy of the member gives it, so that
    /// the member keeps no entries for that peer.
    fn serve(&self, index: u64) -> Checked {
        let (mut copy, mut out) = (self.lockstep.member.clone(), Output::new());
        let request = Body::Fetch(Ticket::default(), Some((0, 1)));
        copy.handle(PEERS.send_from(NodeId(2), index, request), &mut out);
        let lacking = PEERS.member_at(LAST).entries_after(index).unwrap_or_default();
        let is_useful = |body: &Body| match body {
            Body::Entries(_, after, entries) => {
                *after == index && !entries.is_empty() && lacking.starts_with(entries)
            }
            Body::Chunk(_, manifest, chunk) => manifest.index > index && chunk.number == 0,
            _ => false,
        };
        let helps = |effect: Effect<Node>| match effect {
            Effect::Send { message, .. } => is_useful(&message.body),
            _ => false,
        };
        if index >= self.applied() || out.drain().any(helps) {
            return Ok(());
        }
        let why = format!("a peer at index {index} gets neither its next entry nor a first chunk");
        Err(Failed { check: PROGRESS, why })
    }

    /// Sends a chunk as the response to the member's latest request, if there is one.
    fn send_chunk(&mut self, (manifest, chunks): &Snapshot, number: usize) -> Checked {
        let (ticket, _) = self.lockstep.request.take().unwrap_or_default();
        let Some(chunk) = chunks.get(number) else { return Ok(()) };
        self.send(Body::Chunk(ticket, Arc::clone(manifest), chunk.clone()))
    }

    /// Tells the member that it is far behind, so that it asks for state.
    fn send_status(&mut self) -> Checked {
        let mut status = Status::default();
        (status.floor, status.hears) = (LAST, true);
        self.send(Body::Status(status))
    }

    fn send_to_core(&mut self, message: Message<Entry>) -> Checked {
        self.send(Body::Core(self.lockstep.member.configuration().number, message))
    }

    fn send(&mut self, body: Body) -> Checked {
        self.lockstep.give(PEERS.send(body))
    }
}
