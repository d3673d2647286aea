//! The replies to clients, checked against the committed log.
//!
//! A view may lag behind a reply, and a snapshot may hide entries. So a reply stays undecided until
//! the views confirm or contradict it.

use std::collections::BTreeSet;
use std::mem;

use crate::property::{Rule, Stop};
use crate::safety::History;
use crate::server::Reply;
use crate::tally::Tally;
use crate::{Property, Test};

/// A reply that the views have yet to confirm.
struct Claim {
    server: usize,
    reply: Reply,
    /// The number of commands that were proposed before the reply.
    proposed: u64,
}

/// The requests and replies of one run.
#[derive(Default)]
pub(crate) struct Clients {
    /// The distinct commands that were acknowledged or read, in the order of those replies.
    reported: Vec<u64>,
    /// The length of `reported` when each read began. The first read has the number 1.
    reads: Vec<usize>,
    retried: BTreeSet<u64>,
    claims: Vec<Claim>,
    /// The replies that have left `claims`.
    confirmed: Tally,
}

impl Clients {
    /// Returns the number of a new read.
    pub(crate) fn begin_read(&mut self) -> u64 {
        self.reads.push(self.reported.len());
        self.reads.len() as u64
    }

    /// Records a retry. It may succeed although another attempt was refused.
    pub(crate) fn retry(&mut self, command: u64) {
        self.retried.insert(command);
        self.claims.retain(|claim| !matches!(claim.reply, Reply::Refuse(it) if it == command));
    }

    /// Records a reply of `server`, for the next [`check`](Self::check).
    pub(crate) fn receive(&mut self, server: usize, reply: Reply, proposed: u64) {
        match reply {
            Reply::Acknowledge(0) | Reply::Refuse(0) => return,
            Reply::Refuse(command) if self.retried.contains(&command) => return,
            Reply::Acknowledge(command) | Reply::Answer { command, .. }
                if command != 0 && !self.reported.contains(&command) =>
            {
                self.reported.push(command);
            }
            _ => {}
        }
        self.claims.push(Claim { server, reply, proposed });
    }

    /// Checks the undecided replies against the committed log.
    pub(crate) fn check(&mut self, log: &History<'_>, test: &Test) -> Result<(), Stop> {
        for claim in mem::take(&mut self.claims) {
            let (property, verdict) = match claim.reply {
                Reply::Acknowledge(command) => (Property::Replies, claim.committed(command, log)),
                Reply::Refuse(command) => (Property::Replies, refused(command, log)),
                Reply::Answer { read, command } => {
                    let committed = claim.committed(command, log);
                    let verdict =
                        committed.and_then(|it| Ok(self.fresh(read, command, log)? && it));
                    (Property::Reads, verdict)
                }
            };
            match (verdict, claim.reply) {
                _ if !test.checks(property) => {}
                (Err(contradiction), reply) => {
                    let harm = format!("server {} {reply}, but {contradiction}", claim.server);
                    return Err(Stop::broken(property, Rule::COMMIT, harm));
                }
                (Ok(false), _) => self.claims.push(claim),
                // A read of the initial state is no evidence that reads work.
                (Ok(true), Reply::Answer { command: 0, .. }) => {}
                (Ok(true), Reply::Answer { .. }) => self.confirmed.reads.add(true),
                (Ok(true), _) => self.confirmed.acknowledgements.add(true),
            }
        }
        Ok(())
    }

    /// Decides whether a read that returned `command` includes all that was reported before it.
    fn fresh(&self, read: u64, command: u64, log: &History<'_>) -> Verdict {
        let position = usize::try_from(read).ok().and_then(|read| read.checked_sub(1));
        let length =
            position.and_then(|it| self.reads.get(it)).ok_or("no client began that read")?;
        // A log may repeat a command. The read gets the benefit of the doubt.
        let shown = if command == 0 { Some(0) } else { log.indices(command).map(|it| it.1) };
        let hidden = log.gaps_for(command).map(|gap| *gap.end()).max();
        let latest = shown.map_or(u64::MAX, |index| index.max(hidden.unwrap_or(0)));
        let mut is_confirmed = true;
        for &earlier in self.reported[..*length].iter().rev() {
            if latest < log.earliest_index(earlier) {
                return Err(format!(
                    "that misses c{earlier}, which was acknowledged or read before this read began"
                ));
            }
            is_confirmed &= match log.indices(earlier) {
                Some((first, _)) => Some(first) <= shown,
                None => log.gaps_for(earlier).last().is_some_and(|gap| Some(*gap.end()) < shown),
            };
        }
        Ok(is_confirmed)
    }

    /// Counts the checks at the end of a run.
    pub(crate) fn tally(&self, log: &History<'_>, test: &Test) -> Tally {
        let is_visible = |command| log.gaps_for(command).next().is_none();
        let mut tally = self.confirmed.clone();
        for claim in &self.claims {
            match claim.reply {
                Reply::Acknowledge(_) => tally.acknowledgements.add(false),
                Reply::Refuse(command) => tally.refusals.add(is_visible(command)),
                Reply::Answer { .. } => tally.reads.add(false),
            }
        }
        if test.checks(Property::AtMostOnce) {
            let is_raft = log.views.iter().any(|view| view.term.is_some());
            self.retried.iter().for_each(|&it| tally.retries.add(!is_raft && is_visible(it)));
        }
        tally
    }
}

/// Whether the views confirm a reply yet, or the fact that contradicts it.
type Verdict = Result<bool, String>;

impl Claim {
    /// Decides whether `command` is committed ahead of all that were proposed after the reply.
    fn committed(&self, command: u64, log: &History<'_>) -> Verdict {
        if command == 0 {
            return Ok(true);
        }
        if command > self.proposed {
            return Err("no client proposed it".to_owned());
        }
        match log.first_commit_above(self.proposed) {
            Some((index, later)) if index < log.earliest_index(command) => Err(format!(
                "c{command} is not committed: c{later}, which was proposed after that reply, is \
                 committed at index {index} without it"
            )),
            _ => Ok(log.indices(command).is_some()),
        }
    }
}

/// Decides whether `command` stays uncommitted, which only the end of the run can confirm.
fn refused(command: u64, log: &History<'_>) -> Verdict {
    match log.indices(command) {
        Some((index, _)) => Err(format!("it is committed at index {index}")),
        None => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::Reply::Acknowledge;
    use super::*;
    use crate::View;

    /// Shows a view after three proposals, and begins a read before each reply. Returns the report.
    fn report(view: &View, replies: &[Reply]) -> String {
        let test = Test::new();
        let (mut log, mut clients) = (History::new(&test, 1), Clients::default());
        log.proposed = 3;
        log.observe(0, view.clone()).unwrap();
        for &reply in replies {
            clients.begin_read();
            clients.receive(0, reply, log.proposed);
        }
        if let Err(Stop::Broken(violation)) = clients.check(&log, &test) {
            return violation.harm;
        }
        let tally = clients.tally(&log, &test);
        tally.vacuity(&test).unwrap_or(tally.to_string())
    }

    #[test]
    fn a_reply_fails_only_if_no_log_behind_the_view_explains_it() {
        let answer = |read, command| Reply::Answer { read, command };
        let (plain, repeated) = (View::new(true, [1, 2]), View::new(true, [1, 2, 1]));
        let hidden = View::new(true, []).after_snapshot(u64::MAX, 0);
        for (view, replies, part) in [
            (&plain, &[answer(1, 1)][..], "reads: 1 checked"),
            (&plain, &[Acknowledge(2), answer(1, 1)], "reads: 1 checked"),
            (&plain, &[Acknowledge(2), answer(2, 1)], "misses c2"),
            (&plain, &[answer(1, 2), answer(2, 1)], "misses c2"),
            (&plain, &[Acknowledge(3), answer(2, 2)], "misses c3"),
            (&repeated, &[Acknowledge(2), answer(2, 1)], "reads: 1 checked"),
            (&repeated, &[Acknowledge(1), answer(2, 2)], "reads: 1 checked"),
            (&hidden, &[Acknowledge(2)], "vacuous: the check of `replies`"),
            (&hidden, &[answer(1, 2), answer(2, 1)], "vacuous: the check of `reads`"),
            (&hidden, &[Acknowledge(2), answer(2, 0)], "misses c2"),
            (&plain, &[Acknowledge(u64::MAX)], "no client proposed it"),
            (&plain, &[answer(0, 1)], "no client began that read"),
            (&plain, &[answer(u64::MAX, 1)], "no client began that read"),
        ] {
            let report = report(view, replies);
            assert!(report.contains(part), "{replies:?}: {report}");
        }
    }
}
