//! Generates a node's log for a single-step case: on disk, in background writes, and in memory.

use std::sync::Arc;

use bisim::consensus::{
    Compaction, Durable, Entries, Entry, Log, LogIndex, Record, Snapshot, Term,
};
use bisim::protocol::{Event, Out, Protocol};
use bisim_conformance::one_step::{Choices, Input, State};

use super::Setting;
use crate::cluster::Checked;
use crate::shared::consensus::Core;
use crate::shared::consensus::snapshots::included;

/// A type of command that a generated log can hold.
pub(crate) trait Command: Clone {
    /// Creates the command that `number` identifies.
    fn of(number: u64) -> Self;

    /// Returns the state of a snapshot of these entries.
    fn state(entries: &[Entry<Self>]) -> Vec<Self>;
}

/// Snapshots list each term and command, for [`whole`](crate::shared::consensus::snapshots::whole).
impl Command for u64 {
    fn of(number: u64) -> Self {
        number
    }

    fn state(entries: &[Entry<Self>]) -> Vec<Self> {
        entries.iter().flat_map(|entry| [entry.term.0, entry.command]).collect()
    }
}

/// The description of a log to generate. It includes discarded entries, and has no bases added.
pub(crate) struct Plan<'a> {
    pub(crate) entries: &'a [Entry<u64>],
    /// The last entry that a snapshot may include.
    pub(crate) committed: u64,
    /// The length of the prefix of `entries` that is on the disk.
    pub(crate) stored: u64,
    /// Outdated entries after the stored prefix on disk. The first background write replaces them.
    pub(crate) stale: &'a [Entry<u64>],
    /// The lowest index at which the first background write may end.
    pub(crate) reaches: u64,
}

/// A node's disk, its pending background writes, and the state in memory, which includes them.
pub(crate) struct Storage<C, H> {
    disk: Durable<C, H>,
    records: Vec<Record<C, H>>,
    pub(crate) memory: Durable<C, H>,
}

impl<C: Command, H: Copy> Storage<C, H> {
    /// Chooses a snapshot on the disk, up to two writes of entries, and perhaps a later snapshot.
    pub(crate) fn draw(
        choices: &mut Choices,
        setting: &Setting,
        hard: H,
        &Plan { entries, committed, stored, stale, reaches }: &Plan<'_>,
    ) -> Option<Self> {
        let (least, length) = (setting.least(), entries.len() as u64);
        let most = Some(committed.min(stored)).filter(|most| *most >= least)?;
        let snapshot = choices.mostly(least, least..=most);
        let discarded = choices.mostly(snapshot, least..=snapshot);
        let on_disk = [&entries[..stored as usize], stale].concat();
        let disk = Durable { hard, log: setting.log(&on_disk, snapshot, discarded) };
        let mut storage = Self { memory: disk.clone(), disk, records: Vec::new() };
        let first_end = choices.mostly(length, reaches.max(stored + 1).min(length)..=length);
        for (after, last) in [(stored, first_end), (first_end, length)] {
            if after < last {
                let append = setting.entries(&entries[after as usize..last as usize]);
                storage.add(Record {
                    append,
                    last_index: setting.index(last),
                    ..Record::default()
                });
            }
        }
        if snapshot < committed && choices.seldom() {
            let last = choices.within(snapshot + 1..=committed);
            let state = C::state(&setting.entries(&entries[..last as usize]));
            let (log, kept) = (&storage.memory.log, choices.detail(0..=2));
            storage.add(Record::compacting(log, setting.index(last), state, kept)?);
        }
        Some(storage)
    }

    fn add(&mut self, record: Record<C, H>) {
        record.apply(&mut self.memory);
        self.records.push(record);
    }

    /// Builds the state of `node` on this storage. `steps` gives the steps that wait for a record.
    pub(crate) fn state<P>(
        self,
        node: P,
        waits: bool,
        steps: impl Fn(&Record<C, H>) -> Vec<P::Step>,
    ) -> State<P>
    where
        P: Checked + Protocol<Durable = Durable<C, H>, Record = Record<C, H>>,
    {
        let mut state = State::new(node, self.disk);
        state.waits = waits;
        for record in self.records {
            let steps = steps(&record);
            state.write_behind(record, steps);
        }
        state
    }
}

impl Setting {
    /// Converts generated entries to the node's form: adds the term base and builds the commands.
    pub(crate) fn entries<C: Command>(&self, small: &[Entry<u64>]) -> Entries<C> {
        let real =
            |of: &Entry<u64>| Entry { term: self.term(of.term.0), command: C::of(of.command) };
        small.iter().map(real).collect()
    }

    /// Returns a snapshot of the first `last` entries of `small`.
    pub(crate) fn snapshot<C: Command>(&self, small: &[Entry<u64>], last: u64) -> Arc<Snapshot<C>> {
        Arc::new(Snapshot {
            last_included_index: self.index(last),
            last_included_term: self.term_at(small, last),
            state: C::state(&self.entries(&small[..last as usize])),
        })
    }

    /// Builds a log with a snapshot up to `snapshot` (0 for none), compacted up to `discarded`.
    pub(crate) fn log<C: Command>(
        &self,
        small: &[Entry<u64>],
        snapshot: u64,
        discarded: u64,
    ) -> Log<C> {
        let (mut log, discard_to) = (Log::default(), self.index(discarded));
        if discarded > 0 {
            log.compact(&Compaction { snapshot: self.snapshot(small, discarded), discard_to });
        }
        log.append(&self.entries(&small[discarded as usize..]));
        if snapshot > discarded {
            log.compact(&Compaction { snapshot: self.snapshot(small, snapshot), discard_to });
        }
        log
    }

    /// Chooses a restart or the completion of a write as the input. If the write precedes the last
    /// foreground write, its last index is at most `earlier`, before the base is added.
    pub(crate) fn disk_input<P, C, H>(
        &self,
        choices: &mut Choices,
        state: &State<P>,
        earlier: u64,
    ) -> Input<P>
    where
        P: Checked + Protocol<Durable = Durable<C, H>, Record = Record<C, H>>,
    {
        let record = |last_index| Record { last_index, ..Record::default() };
        match (state.waits, choices.flag()) {
            (false, false) => Input::Restart,
            (false, true) => Input::WrittenBehind,
            (true, false) => Input::Written(record(state.disk.log.last_index())),
            (true, true) => {
                let last_index = self.index(choices.within(0..=earlier));
                Input::Event(Event::Durable(record(last_index)))
            }
        }
    }

    /// Chooses a snapshot of decided entries that is later than the core's own.
    pub(crate) fn compaction<C: Core + Checked>(
        &self,
        choices: &mut Choices,
        core: &C,
    ) -> Option<Input<C>> {
        let (own, decided) = (core.snapshot().0, core.decided());
        let last = (own < decided).then(|| choices.within(own + 1..=decided))?;
        Some(Input::Compact { last, kept: choices.detail(0..=2) })
    }
}

/// Compacts the log of `core` up to `last`, with a snapshot in the format of [`Command::state`].
pub(crate) fn compact<C: Core<Command = u64>>(
    core: &mut C,
    last: u64,
    kept: u64,
    out: &mut impl Out<C>,
) {
    let Some((_, log)) = core.memory() else { return };
    let (own, state) = core.snapshot();
    let added = &log.entries_from(LogIndex(own + 1))[..(last - own) as usize];
    let state = [state, &u64::state(added)].concat();
    core.compact(last, state, kept, out);
}

/// Returns whether the terms in `log` never decrease, and all lie in `1..=last`.
pub(crate) fn is_sorted_up_to<C>(log: &Log<C>, last: Term) -> bool {
    let discarded = log.term_at(log.discarded()).filter(|_| log.discarded() > LogIndex(0));
    let mut terms = discarded.into_iter().chain(log.entries().iter().map(|entry| entry.term));
    terms.clone().is_sorted() && terms.all(|term| Term(0) < term && term <= last)
}

/// Returns whether discarded ≤ snapshot ≤ committed ≤ last, and the snapshot has its entry's term.
pub(crate) fn is_compacted_within<C>(log: &Log<C>, committed: LogIndex) -> bool {
    let term = log.snapshot().map_or(Term(0), |snapshot| snapshot.last_included_term);
    [log.discarded(), included(log), committed, log.last_index()].is_sorted()
        && log.term_at(included(log)) == Some(term)
}
