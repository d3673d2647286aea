//! The steps of the model `raft` as transitions of its specification.
//!
//! The breadth-first search takes the model as published, without the extensions that the code
//! needs. So the tie adds complete searches with three servers and snapshots.
//!
//! They have one message in flight, and two extensions. A stale message never lowers `matchIndex`
//! or `commitIndex` (`hardened`), and a leader may send entries before they are on its disk
//! (`sync`). Only the random walks also let a leader step down within its term (`step_down`), or
//! choose `nextIndex` freely (`free_next`).
//!
//! The preset `standard` allows one election and one entry. `deep` also searches the scopes
//! `refined` and `refined-8e`.

use bisim_models::raft::{
    Action, Constants, Entry, Message, Raft, Role, ServerId, Start, State, last_term,
};
use bisim_models::scope::Scopes as _;
use bisim_prover::{Shadow, Specification, Universe};

use super::Implementation;
use crate::shared::ties::{Checked, Exhausted, Quorums, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<Raft>(include_str!("specification.pyv"), runs::of_nodes::<Implementation>)
}

impl Tie for Raft {
    /// Two searches of one election from the initial state, and one that starts in Figure 8 (e).
    const REFINED: &'static [Exhausted] = &[
        Exhausted { settings: &refined(0, 2, 1, 2), faults: 0 },
        Exhausted { settings: &refined(0, 2, 2, 2), faults: 0 },
        Exhausted { settings: &refined(2, 4, 2, 1), faults: 0 },
    ];
    const WALKED: &'static [Settings] = &[
        &[
            ("servers", 3),
            ("values", 2),
            ("max_term", 6),
            ("max_log", 3),
            ("max_msgs", 8),
            ("max_dup", 2),
        ],
        &extended(3),
        &extended(5),
        &[("servers", 3), ("max_term", 6), ("max_msgs", 6), ("snapshots", 1), ("start", 1)],
    ];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let (servers, Constants { values, max_term, max_log, .. }) =
            (state.servers.len(), &self.constants);
        let quorums = Quorums::majorities(servers);
        let sizes = [
            ("node", servers),
            ("term", usize::from(*max_term) + 1),
            ("index", max_log + 1),
            ("value", (*values).into()),
            ("quorum", quorums.count()),
        ];
        let universe = Universe::new(spec, &sizes)?.order("tle")?.order("ile")?;
        let mut shadow = universe.define("member", |[n, q]| quorums.has(n, q))?.start()?;
        (0..servers).try_for_each(|i| shadow.fire("update_term", &[i, 0, 1]))?;
        if self.constants.start != Start::Init {
            figure_8(&self.constants, &mut shadow)?;
        }
        Ok(shadow)
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        let Some(i) = action.server() else { return Ok(()) };
        let (durable, volatile) = (&state.server(i).durable, &state.server(i).volatile);
        let (t, end, u) = (durable.current_term, durable.log.len(), last_term(&durable.log));
        let quorums = || Quorums::majorities(state.servers.len());
        // `c` is the commit index. Ghosts justify it: the leader of term `s` committed index `k`.
        let [c, s, k] = shadow.find("commit_index", elements![i])?;
        match *action {
            Action::Restart { .. } => shadow.fire("restart", elements![i]),
            Action::Timeout { .. } => shadow.fire("timeout", elements![i, t, t + 1]),
            Action::RequestVote { .. } => shadow.fire("request_vote", elements![i, t, end, u]),
            Action::BecomeLeader { .. } => {
                let quorum = quorums().of(&|j| volatile.votes_granted.contains(j))?;
                shadow.fire("become_leader", elements![i, t, quorum])
            }
            Action::ClientRequest { v, .. } => {
                shadow.fire("client_request", elements![i, t, end, u, end + 1, v])?;
                if self.constants.sync {
                    Ok(())
                } else {
                    shadow.fire("sync", elements![i, end + 1])
                }
            }
            Action::AdvanceCommitIndex { .. } => advance_commit(self, state, i, next, shadow),
            Action::AppendEntries { j, entries, .. } => {
                let previous = volatile.next_index[usize::from(j)].saturating_sub(1);
                let last = usize::from(previous + entries);
                shadow.fire("send_entries", elements![i, t, j, previous, last])?;
                shadow.fire("send_commit", elements![i, t, c.min(last), c, s, k])
            }
            Action::InstallSnapshot { j, last, .. } => {
                let term = term_at(&durable.log, last.into()).ok_or("the log is too short")?;
                shadow.fire("send_entries", elements![i, t, j, 0_u8, last])?;
                shadow.fire("send_commit", elements![i, t, last, c, s, k])?;
                shadow.fire("send_snapshot", elements![i, t, last, term])
            }
            Action::StepDown { .. } => shadow.fire("step_down", elements![i]),
            Action::Sync { .. } => shadow.fire("sync", elements![i, next.server(i).durable.synced]),
            Action::TakeSnapshot { last, .. } => {
                shadow.fire("take_snapshot", elements![i, last, c, s, k])
            }
            Action::Receive { ref m } if m.mterm() > t => {
                shadow.fire("update_term", elements![i, t, m.mterm()])
            }
            Action::Receive { ref m } if m.mterm() == t => receive(state, m, next, shadow),
            // Stale messages and changes of `nextIndex` are stutter steps of the specification.
            _ => Ok(()),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let (durable, volatile) =
            (|n: usize| &state.servers[n].durable, |n: usize| &state.servers[n].volatile);
        shadow.agrees("current", |[n, t]| usize::from(durable(n).current_term) == t)?;
        shadow.agrees("voted_for", |[n, m]| durable(n).voted_for == Some(m as u8))?;
        shadow.agrees("candidate", |[n]| volatile(n).state == Role::Candidate)?;
        shadow.agrees("leader", |[n]| volatile(n).state == Role::Leader)?;
        shadow.agrees("granted", |[n, m]| volatile(n).votes_granted.contains(m))?;
        shadow.agrees("log", |[n, i, u]| term_at(&durable(n).log, i) == Some(u))?;
        shadow.agrees("unsynced", |[n, i]| {
            self.constants.sync && usize::from(durable(n).synced) < i && i <= durable(n).log.len()
        })?;
        for n in 0..state.servers.len() {
            shadow.find::<2>("commit_index", elements![n, volatile(n).commit_index])?;
            shadow.find::<2>("snapshot", elements![n, durable(n).snapshot])?;
            // Only a leader reads its matchIndex.
            let matched =
                if volatile(n).state == Role::Leader { &*volatile(n).match_index } else { &[] };
            for (i, entry) in (1_u16..).zip(durable(n).log.iter()) {
                shadow.equals("command", elements![n, i], entry.value.into())?;
                for (m, last) in matched.iter().enumerate() {
                    shadow.equals(
                        "matched",
                        elements![n, m, i, entry.term],
                        (i <= *last).into(),
                    )?;
                }
            }
        }
        state.messages.iter().try_for_each(|(message, _)| was_sent(message, shadow))
    }

    /// Faults are rare, so that leaders last long enough to replicate and to commit.
    fn weight(state: &State, action: &Action) -> u64 {
        let idle = || state.servers.iter().all(|server| server.volatile.state == Role::Follower);
        match action {
            Action::Restart { .. } | Action::StepDown { .. } => 2,
            Action::Timeout { .. } if !idle() => 4,
            Action::DuplicateMessage { .. }
            | Action::SetNextIndex { .. }
            | Action::InstallSnapshot { .. }
            | Action::ClientRequest { .. } => 10,
            Action::RequestVote { .. } | Action::AdvanceCommitIndex { .. } => 70,
            Action::Receive { .. } | Action::BecomeLeader { .. } => 200,
            _ => 25,
        }
    }

    fn representative(&self, state: &State) -> State {
        self.reduction().representative(state)
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let disks = || run.iter().flat_map(|state| state.servers.iter()).map(|s| &s.durable);
        let max_term = disks().map(|disk| disk.current_term).max().unwrap_or(1);
        let max_log = disks().map(|disk| disk.log.len()).max().unwrap_or(0);
        Self { constants: Constants { max_term, max_log, ..self.constants } }.start(spec, &run[0])
    }
}

/// Returns settings for three servers, with snapshots and the extensions that the code always has.
const fn refined(start: u32, terms: u32, log: u32, entries: u32) -> [(&'static str, u32); 9] {
    [
        ("servers", 3),
        ("start", start),
        ("max_term", terms),
        ("max_log", log),
        ("max_msgs", 1),
        ("max_entries", entries),
        ("hardened", 1),
        ("sync", 1),
        ("snapshots", 1),
    ]
}

/// Returns settings for `servers` servers, with all extensions of the model enabled.
const fn extended(servers: u32) -> [(&'static str, u32); 11] {
    [
        ("servers", servers),
        ("values", 2),
        ("max_term", 6),
        ("max_log", 4),
        ("max_msgs", 12),
        ("max_entries", 2),
        ("hardened", 1),
        ("step_down", 1),
        ("free_next", 1),
        ("sync", 1),
        ("snapshots", 1),
    ]
}

/// Returns the term at the 1-based `index` of `log`. Index 0 is a sentinel with term 0.
fn term_at(log: &[Entry], index: usize) -> Option<usize> {
    if index == 0 { Some(0) } else { log.get(index - 1).map(|entry| entry.term.into()) }
}

fn advance_commit(
    model: &Raft,
    state: &State,
    i: ServerId,
    next: &State,
    shadow: &mut Shadow<'_>,
) -> Checked {
    let (leader, index) = (state.server(i), next.server(i).volatile.commit_index);
    if index == leader.volatile.commit_index {
        return Ok(());
    }
    let quorum = Quorums::majorities(state.servers.len()).of(&|j| match j == usize::from(i) {
        true => !model.constants.sync || leader.durable.synced >= index,
        false => leader.volatile.match_index[j] >= index,
    })?;
    let term = term_at(&leader.durable.log, index.into()).ok_or("the log is too short")?;
    shadow.fire("advance_commit", elements![i, leader.durable.current_term, index, term, quorum])
}

/// Fires the transitions for receiving `m` in the receiver's own term. A rejection fires none.
fn receive(state: &State, m: &Message, next: &State, shadow: &mut Shadow<'_>) -> Checked {
    let (i, j, t) = (m.mdest(), m.msource(), m.mterm());
    let (old, new) = (state.server(i), next.server(i));
    let (log, end, u) = (&old.durable.log, old.durable.log.len(), last_term(&old.durable.log));
    let acknowledge = |last: usize, term: u16, shadow: &mut Shadow<'_>| {
        let commit = new.volatile.commit_index;
        if commit != old.volatile.commit_index {
            let [s, k] = shadow.find("sent_commit", elements![t, commit])?;
            shadow.fire("learn_commit", elements![i, t, last, term, commit, s, k])?;
            if matches!(m, Message::InstallSnapshotRequest { .. }) {
                shadow.fire("take_snapshot", elements![i, last, commit, s, k])?;
            }
        }
        shadow.fire("acknowledge", elements![i, t, last, term])
    };
    match *m {
        Message::RequestVoteRequest { mlast_log_index: index, mlast_log_term: term, .. }
            if votes(next) > votes(state) =>
        {
            shadow.fire("grant_vote", elements![i, t, j, index, term, end, u])
        }
        Message::RequestVoteResponse { mvote_granted: true, .. } => {
            shadow.fire("count_vote", elements![i, t, j])
        }
        Message::AppendEntriesResponse { msuccess: true, mmatch_index: last, .. }
            if new.volatile.match_index[usize::from(j)] == last =>
        {
            let [term] = shadow.find("acked", elements![j, t, last])?;
            shadow.fire("count_ack", elements![i, t, j, last, term])
        }
        Message::AppendEntriesRequest { .. } | Message::InstallSnapshotRequest { .. }
            if old.volatile.state == Role::Candidate =>
        {
            shadow.fire("step_down", elements![i])
        }
        Message::AppendEntriesRequest { mprev_log_index, mprev_log_term, ref mentries, .. } => {
            let previous = usize::from(mprev_log_index);
            if new.durable.log.len() < end {
                let mut pairs = (1_usize..).zip(log.iter()).skip(previous).zip(mentries.iter());
                let conflict = pairs.find(|((_, ours), theirs)| ours.term != theirs.term);
                let ((index, ours), theirs) = conflict.ok_or("a truncation without a conflict")?;
                shadow.fire("truncate", elements![i, t, index, ours.term, theirs.term, end])
            } else if let Some(entry) = new.durable.log.get(end) {
                shadow.fire("append", elements![i, t, end, u, end + 1, entry.term])
            } else if term_at(log, previous) == Some(mprev_log_term.into()) {
                let term = mentries.last().map_or(mprev_log_term, |entry| entry.term);
                acknowledge(previous + mentries.len(), term, shadow)
            } else {
                Ok(())
            }
        }
        Message::InstallSnapshotRequest { ref msnapshot, .. } => {
            if new.durable.log != *log {
                shadow
                    .fire("replace_log", elements![i, t, msnapshot.len(), last_term(msnapshot)])?;
            }
            acknowledge(msnapshot.len(), last_term(msnapshot), shadow)
        }
        _ => Ok(()),
    }
}

/// The number of granted votes in flight.
fn votes(state: &State) -> u32 {
    state.messages.iter().filter(|(m, _)| m.vote().is_some()).map(|(_, copies)| copies).sum()
}

/// Checks that the specification's state has every fact that `message` implies.
fn was_sent(message: &Message, shadow: &Shadow<'_>) -> Checked {
    let (t, from, to) = (message.mterm(), message.msource(), message.mdest());
    let entries = |previous: u16, entries: &[Entry]| {
        for (index, entry) in (previous + 1..).zip(entries) {
            shadow.has("sent", elements![t, index, entry.term])?;
            shadow.equals("sent_command", elements![t, index], entry.value.into())?;
        }
        shadow.has("sent_to", elements![t, to])
    };
    match *message {
        Message::RequestVoteRequest { mlast_log_index, mlast_log_term, .. } => {
            shadow.has("vote_request", elements![from, t, mlast_log_index, mlast_log_term])
        }
        Message::RequestVoteResponse { mvote_granted: true, .. } => {
            shadow.has("vote", elements![from, t, to])
        }
        Message::AppendEntriesResponse { msuccess: true, mmatch_index, .. } => {
            shadow.find::<1>("acked", elements![from, t, mmatch_index]).map(drop)
        }
        Message::AppendEntriesRequest {
            mprev_log_index,
            mprev_log_term,
            ref mentries,
            mcommit_index,
            ..
        } => {
            shadow.has("sent", elements![t, mprev_log_index, mprev_log_term])?;
            shadow.find::<2>("sent_commit", elements![t, mcommit_index])?;
            entries(mprev_log_index, mentries)
        }
        Message::InstallSnapshotRequest { ref msnapshot, .. } => {
            shadow.has("sent_snapshot", elements![t, msnapshot.len(), last_term(msnapshot)])?;
            entries(0, msnapshot)
        }
        Message::RequestVoteResponse { .. } | Message::AppendEntriesResponse { .. } => Ok(()),
    }
}

/// Steps the specification from its initial state to the model's start state in Figure 8.
fn figure_8(constants: &Constants, shadow: &mut Shadow<'_>) -> Checked {
    for (leader, term, value) in [(0, 2, 0), (2, 3, usize::from(constants.values) - 1)] {
        campaign(leader, term, &[leader, 1], shadow)?;
        shadow.fire("client_request", &[leader, term, 0, 0, 1, value])?;
        shadow.fire("sync", &[leader, 1])?;
    }
    if constants.start == Start::Figure8C {
        campaign(0, 4, &[0, 1], shadow)?;
        return campaign(2, 5, &[2], shadow);
    }
    shadow.fire("send_entries", &[2, 3, 1, 0, 1])?;
    shadow.fire("append", &[1, 3, 0, 0, 1, 3])?;
    campaign(0, 4, &[0], shadow)
}

/// Fires an election of server `i` by `voters` in term `t`. It wins with two of the three votes.
fn campaign(i: usize, t: usize, voters: &[usize], shadow: &mut Shadow<'_>) -> Checked {
    let ([before], [end, u]) = (shadow.find("current", &[i])?, shadow.find("log", &[i])?);
    shadow.fire("step_down", &[i])?;
    shadow.fire("timeout", &[i, before, t])?;
    shadow.fire("request_vote", &[i, t, end, u])?;
    for &j in voters {
        let ([before], [index, term]) = (shadow.find("current", &[j])?, shadow.find("log", &[j])?);
        if before < t {
            shadow.fire("update_term", &[j, before, t])?;
        }
        shadow.fire("grant_vote", &[j, t, i, end, u, index, term])?;
        shadow.fire("count_vote", &[i, t, j])?;
    }
    let quorum = Quorums::majorities(3).of(&|j| voters.contains(&j));
    quorum.map_or(Ok(()), |quorum| shadow.fire("become_leader", &[i, t, quorum]))
}
