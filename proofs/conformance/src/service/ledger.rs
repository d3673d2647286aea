//! The reference log of a simulated service, against which each member's steps are checked.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use bisim::consensus::{Size, Term};
use bisim::protocol::NodeId;
use bisim::service::{Configuration, Entry, Membership, RequestId, Ticket};

use crate::simulator::count_of;

/// The reference log, shared by the checks, which write it, and the operator, which reads it.
pub(super) type SharedLedger = Rc<RefCell<Ledger>>;

// The names of the coverage goals that span several events.
const ALL_REPLACED: &str = "one change replaces all members";
const LEADER_REMOVED: &str = "a change removes the leader";
const RETURNS: &str = "a removed member returns as a voter";
const OUTLIVES_LEADER: &str = "a state transfer outlives its leader";
const OTHER_DONOR: &str = "another donor continues a state transfer";
const OTHER_ORDER: &str = "another donor has the same snapshot in another order";

// The names of the coverage goals that the modules `damage`, `limits` and `restarts` report.
pub(super) const BAD_CHUNK: &str = "a chunk arrives with a flipped bit";
pub(super) const FOREIGN_CHUNK: &str = "a snapshot ends with a chunk of another";
pub(super) const BAD_SNAPSHOT: &str = "a member restarts with a damaged snapshot";
pub(super) const LOST_RECORD: &str = "a member restarts without one of its records";
pub(super) const LOST_DISK: &str = "a member restarts with an empty disk";
pub(super) const EXCESS: &str = "a member is asked for more than its limits allow";
pub(super) const ACROSS: &str =
    "a voter restarts from a snapshot that it installed across configurations";

#[derive(Default)]
pub(super) struct Ledger {
    log: Vec<Entry>,
    /// Each configuration, with the index of the stop entry that began it.
    configurations: Vec<(u64, Arc<Configuration>)>,
    /// The last configuration that a member has reported as begun.
    reported: u64,
    /// The fingerprint of the replicated state at each applied index at which a member was checked.
    states: BTreeMap<u64, u64>,
    leaders: BTreeMap<(u64, Term), NodeId>,
    /// The length of the log when each read began.
    reads: BTreeMap<RequestId, u64>,
    /// The highest index that any member has decided. A slow state machine applies it much later.
    decided: u64,
    /// Each leader's latest read round, its read index, and the value of `decided` at its start.
    rounds: BTreeMap<NodeId, (Ticket, u64, u64)>,
    /// The snapshot that each member is receiving, and the length of `leaders` at its first chunk.
    transfers: BTreeMap<NodeId, (Transfer, usize)>,
    installed: u64,
    reached: BTreeSet<&'static str>,
}

/// A snapshot on its way to a member.
#[derive(Clone, Copy)]
pub(super) struct Transfer {
    pub(super) donor: NodeId,
    pub(super) index: u64,
    pub(super) digest: u64,
}

impl Ledger {
    pub(super) fn last_index(&self) -> u64 {
        self.log.len() as u64
    }

    pub(super) fn latest(&self) -> Arc<Configuration> {
        self.configurations.last().map(|(_, latest)| Arc::clone(latest)).unwrap_or_default()
    }

    /// Returns the members of each configuration that an operator must still keep running.
    pub(super) fn needed(&self) -> impl Iterator<Item = &Membership> {
        let first = self.reported.max(self.latest().number.saturating_sub(1));
        self.configurations.iter().filter(move |it| it.1.number >= first).map(|it| &it.1.members)
    }

    /// Returns the size in bytes of the entries with the indices `after + 1..=last`.
    pub(super) fn bytes(&self, after: u64, last: u64) -> usize {
        self.log.iter().take(last as usize).skip(after as usize).map(Size::size).sum()
    }

    pub(super) fn reach(&mut self, situation: &'static str, holds: bool) {
        self.reached.extend(holds.then_some(situation));
    }

    pub(super) fn has_reached(&self, situation: &str) -> bool {
        self.reached.contains(situation)
    }

    /// Checks an entry that a member applies in configuration `number`, and appends it if new.
    pub(super) fn apply(&mut self, number: u64, index: u64, entry: &Entry) -> Result<(), String> {
        let owner = self.configurations.partition_point(|(base, _)| *base < index) as u64;
        if number != owner {
            return Err(format!(
                "the member applies index {index} in configuration {number} instead of {owner}"
            ));
        }
        if index == self.last_index() + 1 {
            self.append(entry);
        }
        match self.log.get((index as usize).wrapping_sub(1)) {
            Some(first) if first == entry => Ok(()),
            first => Err(format!(
                "Agreement: the member applies {entry:?} at index {index}, but the log has \
                 {first:?}"
            )),
        }
    }

    fn append(&mut self, entry: &Entry) {
        self.log.push(entry.clone());
        let Entry::Stop(next) = entry else { return };
        if let Some(&leader) = self.leaders.values().next_back() {
            let leaves = |id| !next.members.contains(id);
            self.reach(LEADER_REMOVED, leaves(leader));
            self.reach(ALL_REPLACED, self.latest().members.iter().all(|(id, _)| leaves(id)));
        }
        self.configurations.push((self.last_index(), Arc::clone(next)));
    }

    /// Checks that all members have the same state fingerprint after applying `index`.
    pub(super) fn compare(&mut self, index: u64, state: u64) -> Result<(), String> {
        match index <= self.last_index() && *self.states.entry(index).or_insert(state) == state {
            true => Ok(()),
            false => {
                Err(format!("the member's state at index {index} differs from another member's"))
            }
        }
    }

    pub(super) fn lead(&mut self, id: NodeId, number: u64, term: Term) -> Result<(), String> {
        match *self.leaders.entry((number, term)).or_insert(id) {
            first if first == id => Ok(()),
            first => Err(format!("Election Safety: {first} was already leader in the same term")),
        }
    }

    /// Notes that a core has decided the entries up to an index.
    pub(super) fn decide(&mut self, index: u64) {
        self.decided = self.decided.max(index);
    }

    pub(super) fn begin_round(&mut self, leader: NodeId, round: Ticket, index: u64) {
        self.rounds.insert(leader, (round, index, self.decided));
    }

    /// Checks that a confirmed round's read index covers every entry decided before it began.
    pub(super) fn end_round(&self, leader: NodeId, round: Ticket) -> Result<(), String> {
        match self.rounds.get(&leader) {
            Some(&(begun, index, decided)) if begun == round && index < decided => Err(format!(
                "stale read index {index}: index {decided} was decided before the leader \
                     began to confirm its leadership"
            )),
            _ => Ok(()),
        }
    }

    pub(super) fn begin_read(&mut self, read: RequestId) {
        self.reads.entry(read).or_insert(self.log.len() as u64);
    }

    pub(super) fn answer(&self, read: RequestId, index: u64) -> Result<(), String> {
        match self.reads.get(&read).filter(|applied| index < **applied) {
            Some(applied) => Err(format!(
                "stale read at index {index}: index {applied} was applied before the read began"
            )),
            None => Ok(()),
        }
    }

    /// Checks that a majority of its voters stores the start of configuration `number`, which a
    /// member reports as begun. `stored` holds the last index on each node's disk.
    pub(super) fn report(&mut self, number: u64, stored: &[u64]) -> Result<(), String> {
        self.reported = self.reported.max(number);
        let has_begun = self.configurations.iter().any(|(base, it)| {
            let ready = it.members.voters().filter(|id| stored[id.0 as usize] >= *base);
            it.number == number && ready.count() > it.members.voters().count() / 2
        });
        match has_begun {
            true => Ok(()),
            false => Err(format!(
                "the member reports configuration {number} before a majority of its voters \
                 stores it"
            )),
        }
    }

    pub(super) fn recover(&mut self, id: NodeId, votes: bool) {
        self.transfers.remove(&id);
        self.reach(RETURNS, votes && self.latest().removed.contains(&id));
    }

    /// Records that member `id` accepts chunk `number` of a snapshot, for the coverage goals.
    pub(super) fn take_chunk(&mut self, id: NodeId, of: Transfer, number: u64) {
        if let Some(&(first, leaders)) = self.transfers.get(&id) {
            let continues = number > 0 && first.digest == of.digest;
            self.reach(OUTLIVES_LEADER, continues && leaders < self.leaders.len());
            self.reach(OTHER_DONOR, continues && first.donor != of.donor);
            self.reach(OTHER_ORDER, first.index == of.index && first.digest != of.digest);
        }
        if number == 0 {
            self.transfers.insert(id, (of, self.leaders.len()));
        }
    }

    pub(super) fn install(&mut self) {
        self.installed += 1;
    }

    /// Returns the run's counters. `of_core` is an extra coverage goal of the consensus algorithm.
    pub(super) fn counts(&self, of_core: Option<&'static str>) -> Vec<(&'static str, u64)> {
        let situations =
            [ALL_REPLACED, LEADER_REMOVED, RETURNS, OUTLIVES_LEADER, OTHER_DONOR, OTHER_ORDER];
        let situations = situations
            .into_iter()
            .chain([BAD_CHUNK, FOREIGN_CHUNK, BAD_SNAPSHOT, LOST_RECORD, LOST_DISK])
            .chain([EXCESS, ACROSS])
            .chain(of_core);
        let mut counts = vec![
            ("commands decided", self.last_index()),
            ("changes of members", self.latest().number.saturating_sub(1)),
            ("leaders", self.leaders.len() as u64),
            ("reads", self.reads.len() as u64),
            ("snapshots installed", self.installed),
        ];
        counts.extend(situations.map(|it| (count_of(it), self.reached.contains(it).into())));
        counts
    }
}
