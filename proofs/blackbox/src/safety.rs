//! The safety properties, checked on all views that the servers have shown in a run.

use std::collections::BTreeMap;
use std::mem;
use std::ops::RangeInclusive;

use crate::property::{Rule, Stop};
use crate::view::Entry;
use crate::{Property, Test, View};

/// The facts that the views of one run have established.
pub(crate) struct History<'a> {
    test: &'a Test,
    /// The latest view of each server.
    pub(crate) views: Vec<View>,
    /// The commands 1 to this number have been proposed.
    pub(crate) proposed: u64,
    /// The number of times that a server has begun to lead.
    pub(crate) elections: u64,
    /// The first leader of each term, with its view when it won.
    leaders: BTreeMap<u64, (usize, View)>,
    /// The command and the preceding term of every entry that a log has held, by index and term.
    entries: BTreeMap<(u64, u64), (u64, u64)>,
    /// The first commit of each index. An index that was only seen inside snapshots is missing.
    committed: BTreeMap<u64, Commit>,
    /// The first and the last index of each command in `committed`, except for the no-op.
    indices: BTreeMap<u64, (u64, u64)>,
    /// The ascending ranges that were committed inside a snapshot, each with `proposed` at that
    /// time. Each range has an index that is missing in `committed`.
    gaps: Vec<(RangeInclusive<u64>, u64)>,
    /// A server with peers that has led two terms without a view between them.
    never_stepped_down: Option<usize>,
}

#[derive(Clone, Copy)]
struct Commit {
    entry: Entry,
    /// The server that committed the entry first.
    by: usize,
    /// The term of that server at the time.
    term: u64,
}

impl<'a> History<'a> {
    pub(crate) fn new(test: &'a Test, servers: usize) -> Self {
        let (leaders, entries, committed, indices, gaps) = Default::default();
        let views = vec![View::default(); servers];
        Self {
            test,
            views,
            proposed: 0,
            elections: 0,
            leaders,
            entries,
            committed,
            indices,
            gaps,
            never_stepped_down: None,
        }
    }

    /// Returns the number of commands that have been committed.
    pub(crate) fn commands(&self) -> usize {
        self.committed.values().filter(|commit| commit.entry.command != 0).count()
    }

    /// Returns the first index after `after` at which a command from `first` on is committed, or
    /// may be, because only a snapshot has shown that index.
    pub(crate) fn index_of_new(&self, after: u64, first: u64) -> Option<u64> {
        (after + 1..=self.highest_commit())
            .find(|index| self.committed.get(index).is_none_or(|it| it.entry.command >= first))
    }

    /// Returns the highest index that is known to be committed.
    pub(crate) fn highest_commit(&self) -> u64 {
        let seen = self.committed.last_key_value().map(|(&index, _)| index);
        self.views.iter().map(View::commit).chain(seen).max().unwrap_or(0)
    }

    /// Returns the first and the last index at which a view has shown `command` as committed.
    pub(crate) fn indices(&self, command: u64) -> Option<(u64, u64)> {
        self.indices.get(&command).copied()
    }

    /// Returns the ranges of indices in which a snapshot may hide `command`.
    pub(crate) fn gaps_for(&self, command: u64) -> impl Iterator<Item = &RangeInclusive<u64>> {
        let gaps = self.gaps.iter().filter(move |(_, proposed)| (1..=*proposed).contains(&command));
        gaps.map(|(gap, _)| gap)
    }

    /// Returns the first committed index that may hold `command`, or `u64::MAX` if none may.
    pub(crate) fn earliest_index(&self, command: u64) -> u64 {
        let shown = self.indices(command).map_or(u64::MAX, |(first, _)| first);
        self.gaps_for(command).next().map_or(shown, |gap| shown.min(*gap.start()))
    }

    /// Returns the index and the command of the first commit of a command greater than `command`.
    pub(crate) fn first_commit_above(&self, command: u64) -> Option<(u64, u64)> {
        self.indices.range(command + 1..).map(|(&later, &(first, _))| (first, later)).min()
    }

    /// Records a changed view of the server `id`, and checks the properties.
    pub(crate) fn observe(&mut self, id: usize, new: View) -> Result<(), Stop> {
        if self.views.len() > 1 && self.views[id].leads && new.has_won_since(&self.views[id]) {
            self.never_stepped_down = Some(id);
        }
        let known = self.highest_commit().max(self.gaps.last().map_or(0, |(gap, _)| *gap.end()));
        if new.snapshot.0 > known {
            self.gaps.push((known + 1..=new.snapshot.0, self.proposed));
        }
        let mut result = self.check_view(id, new);
        self.gaps.retain(|(gap, _)| gap.clone().any(|index| !self.committed.contains_key(&index)));
        if let (Err(Stop::Broken(violation)), Some(id)) = (&mut result, self.never_stepped_down) {
            violation.harm += &format!(
                "\nhint: `leads` stayed true when server {id} entered a new term; check that a \
                 former leader reports it as false"
            );
        }
        result
    }

    fn check_view(&mut self, id: usize, new: View) -> Result<(), Stop> {
        let old = mem::replace(&mut self.views[id], new);
        let new = &self.views[id];
        let has_won = new.has_won_since(&old);
        self.elections += u64::from(has_won);

        // The entries up to this index have been checked before.
        let mut checked = new.snapshot.0;
        if old.snapshot == new.snapshot {
            checked += old.log.iter().zip(&new.log).take_while(|(a, b)| a == b).count() as u64;
        }
        let (is_raft, commits) = (new.term.is_some(), self.committed.len());
        if is_raft {
            self.check_leader(id, &old, has_won)?;
            self.check_log(id, checked)?;
            if old.snapshot != self.views[id].snapshot {
                self.check_snapshot(id)?;
            }
        }
        let first = checked.min(old.commit()).max(self.views[id].snapshot.0) + 1;
        for index in first..=self.views[id].commit() {
            self.commit(id, index, self.views[id].get(index).expect("the index is in the log"))?;
        }
        let has_committed = self.committed.len() > commits;
        if is_raft && (has_won || has_committed) {
            self.check_leaders(if has_won { Rule::UP_TO_DATE } else { Rule::COMMIT })?;
        }
        if is_raft {
            self.check_candidates(if has_committed { Rule::COMMIT } else { Rule::TRUNCATE })?;
        }
        Ok(())
    }

    fn check_leader(&mut self, id: usize, old: &View, has_won: bool) -> Result<(), Stop> {
        let new = &self.views[id];
        let term = new.term.unwrap_or(0);
        if has_won {
            let (first, _) = *self.leaders.entry(term).or_insert_with(|| (id, new.clone()));
            if first != id {
                let harm = format!("term {term} has two leaders, the servers {first} and {id}");
                self.test.fail(Property::ElectionSafety, Rule::VOTE_ONCE, harm)?;
            }
        } else if new.leads
            && let Some(index) = new.first_removed(old)
        {
            let harm = format!("the leader {id} has removed its own entry at index {index}");
            self.test.fail(Property::LeaderAppendOnly, Rule::APPEND, harm)?;
        }
        Ok(())
    }

    /// Log Matching follows by induction if an index and a term determine the command, and the
    /// term of the preceding entry.
    fn check_log(&mut self, id: usize, checked: u64) -> Result<(), Stop> {
        let view = &self.views[id];
        for index in checked + 1..=view.last().1 {
            let Entry { term, command } = view.get(index).expect("the index is in the log");
            let facts = (command, view.get(index - 1).map_or(view.snapshot.1, |it| it.term));
            if *self.entries.entry((index, term)).or_insert(facts) != facts {
                let harm = format!(
                    "the log of server {id} and an earlier log both have term {term} at index \
                     {index}, but they differ at or before that index"
                );
                self.test.fail(Property::LogMatching, Rule::CHECK_PREVIOUS, harm)?;
            }
        }
        Ok(())
    }

    /// Commits the entries that a snapshot replaces. Its last index and term identify them all.
    fn check_snapshot(&mut self, id: usize) -> Result<(), Stop> {
        let (mut index, mut term) = self.views[id].snapshot;
        if let Some(Commit { entry, by, .. }) = self.committed.get(&index)
            && entry.term != term
        {
            let harm = format!(
                "the snapshot of server {id} ends with term {term} at index {index}, where server \
                 {by} has committed {entry}"
            );
            self.test.fail(Property::Agreement, Rule::SNAPSHOT, harm)?;
        }
        while let Some(&(command, previous)) = self.entries.get(&(index, term)) {
            let is_known = self.committed.contains_key(&index);
            self.commit(id, index, Entry { term, command })?;
            if is_known {
                break;
            }
            (index, term) = (index - 1, previous);
        }
        Ok(())
    }

    fn commit(&mut self, id: usize, index: u64, entry: Entry) -> Result<(), Stop> {
        let view = &self.views[id];
        if entry.command > self.proposed {
            let harm =
                format!("server {id} commits {entry} at index {index}, but no client proposed it");
            self.test.fail(Property::Validity, Rule::APPEND, harm)?;
        }
        let commit = Commit { entry, by: id, term: view.term.unwrap_or(0) };
        let Commit { entry: first, by, .. } = *self.committed.entry(index).or_insert(commit);
        if first != entry {
            let harm = format!(
                "server {id} commits {entry} at index {index}, where server {by} has committed \
                 {first}"
            );
            let rule = if view.leads { Rule::COMMIT } else { Rule::LEARN };
            self.test.fail(Property::Agreement, rule, harm)?;
        } else if entry.command != 0 {
            let (first, last) = self.indices.entry(entry.command).or_insert((index, index));
            (*first, *last) = (index.min(*first), index.max(*last));
            if first != last && self.test.retries && view.term.is_none() {
                let harm = format!("{entry} is applied twice, at the indices {first} and {last}");
                self.test.fail(Property::AtMostOnce, Rule::APPEND, harm)?;
            }
        }
        Ok(())
    }

    /// By Log Matching, a log that has the last of some committed entries has them all.
    fn check_leaders(&self, rule: Rule) -> Result<(), Stop> {
        for (&term, (id, view)) in &self.leaders {
            let last = self.committed.iter().rfind(|(_, commit)| commit.term < term);
            if let Some((&index, &Commit { entry, by, .. })) = last
                && !view.has(index, entry)
            {
                let harm = format!(
                    "server {id} became leader of term {term} without the entry {entry}, which \
                     server {by} has committed at index {index}"
                );
                self.test.fail(Property::LeaderCompleteness, rule, harm)?;
            }
        }
        Ok(())
    }

    fn check_candidates(&self, rule: Rule) -> Result<(), Stop> {
        let Some((&index, &Commit { entry, by, .. })) = self.committed.last_key_value() else {
            return Ok(());
        };
        for (id, view) in self.views.iter().enumerate().filter(|(_, it)| !it.has(index, entry)) {
            let voters = (0..self.views.len()).filter(|&it| view.last() >= self.views[it].last());
            if voters.clone().count() > self.views.len() / 2 {
                let harm = format!(
                    "server {by} has committed {entry} at index {index}, but server {id} lacks it \
                     and can win an election with the votes of the servers {:?}",
                    voters.collect::<Vec<_>>()
                );
                self.test.fail(Property::CandidateCompleteness, rule, harm)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the view of a Raft server whose entries have these terms, and as commands too.
    fn raft(term: u64, leads: bool, log: &[u64], commit: u64) -> View {
        View::raft(term, leads, log.iter().map(|&term| (term, term)), commit)
    }

    /// Shows views of three servers, and returns the property that the last one breaks.
    fn broken(test: &Test, views: &[(usize, View)]) -> Option<Property> {
        let mut history = History { proposed: 9, ..History::new(test, 3) };
        let ((id, last), earlier) = views.split_last().unwrap();
        earlier.iter().for_each(|(id, view)| history.observe(*id, view.clone()).unwrap());
        match history.observe(*id, last.clone()) {
            Err(Stop::Broken(violation)) => Some(violation.property),
            _ => None,
        }
    }

    #[test]
    fn each_property_is_checked_over_the_whole_run_unless_it_is_skipped() {
        let follower = |term, log: &[u64]| raft(term, false, log, 0);
        let leader = |term, log: &[u64]| raft(term, true, log, 0);
        let stored = [(1, follower(1, &[1])), (0, raft(1, true, &[1], 1))];
        let compacted = |index, term| follower(2, &[]).after_snapshot(index, term);
        let late_commit = [(2, leader(2, &[])), (2, follower(3, &[]))];
        for (property, views) in [
            (
                Property::ElectionSafety,
                vec![(0, leader(1, &[])), (0, follower(2, &[])), (1, leader(1, &[]))],
            ),
            (Property::LeaderAppendOnly, vec![(0, leader(1, &[1])), (0, leader(1, &[]))]),
            (Property::LogMatching, vec![(0, follower(3, &[1, 3])), (0, follower(3, &[2, 3]))]),
            (Property::LeaderCompleteness, [&stored[..], &[(2, leader(2, &[]))]].concat()),
            (Property::LeaderCompleteness, [&late_commit[..], &stored].concat()),
            (Property::CandidateCompleteness, [&stored[..], &[(1, follower(1, &[]))]].concat()),
            (Property::Agreement, [&stored[..], &[(2, compacted(1, 2))]].concat()),
            (
                Property::Agreement,
                vec![
                    (0, View::new(true, [1])),
                    (0, View::new(true, [])),
                    (1, View::new(true, [2])),
                ],
            ),
            (
                Property::Agreement,
                vec![(0, View::new(true, [1, 2])), (1, View::new(true, [1]).after_snapshot(1, 0))],
            ),
            (Property::Validity, vec![(0, View::new(true, [0, 9, 10]))]),
        ] {
            assert_eq!(broken(&Test::new(), &views), Some(property), "{views:?}");
            assert_eq!(broken(&Test::new().skip(property), &views), None, "{views:?}");
        }
    }

    #[test]
    fn an_entry_counts_as_committed_if_only_a_snapshot_shows_that() {
        let test = Test::new().skip(Property::CandidateCompleteness);
        let snapshot = raft(1, true, &[], 2).after_snapshot(2, 1);
        let views = [(0, raft(1, true, &[1, 1], 0)), (0, snapshot), (1, raft(2, false, &[2], 1))];
        assert_eq!(broken(&test, &views), Some(Property::Agreement));
    }
}
