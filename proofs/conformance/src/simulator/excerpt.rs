//! The events of a failed simulation that show its seeded bug.
//!
//! A run has thousands of events, so it is repeated twice: once to find those that the bug changes,
//! and once to describe the few that are shown.

use std::collections::BTreeSet;

use bisim::protocol::Event;

use super::host::Host;
use super::{Micros, Simulated};
use crate::cluster::{NodeMutation, Trial, crash};
use crate::report::NodeEvent;

/// The numbers of events that an excerpt shows of the faulty node: before its wrong step, after
/// it, and of its later crashes and restarts.
const BEFORE: usize = 5;
const AFTER: usize = 6;
const CRASHES: usize = 4;
/// The number of events of all nodes that an excerpt shows before a violation.
const LAST: usize = 10;

/// One event of a run.
pub(super) struct Noted {
    pub(super) node: usize,
    is_crash_or_restart: bool,
    is_wrong: bool,
}

/// The record of a run's events.
#[derive(Default)]
pub(super) struct Excerpt {
    pub(super) all: Vec<Noted>,
    /// The indices in `all` of the events to describe. If there are none, the run looks for those
    /// that the bug changes.
    wanted: BTreeSet<usize>,
    pub(super) shown: Vec<(usize, NodeEvent)>,
}

impl Excerpt {
    /// Chooses the events around the last wrong step of a node that `is_suspect` accepts, or else
    /// of any node. With `shows_end`, it also chooses the last events of the run. Returns the
    /// record for the next run, and the position of that step among the chosen events.
    pub(super) fn around(
        &self,
        is_suspect: impl Fn(usize) -> bool,
        shows_end: bool,
    ) -> (Self, usize) {
        let all = &self.all;
        let wrong = all.iter().rposition(|it| it.is_wrong && is_suspect(it.node));
        let wrong =
            wrong.or(all.iter().rposition(|it| it.is_wrong)).unwrap_or(all.len().saturating_sub(1));
        let is_own = |&index: &usize| all[index].node == all[wrong].node;
        let later = (wrong..all.len()).filter(is_own);

        let mut wanted: BTreeSet<_> = (0..wrong).rev().filter(is_own).take(BEFORE).collect();
        wanted.extend(later.clone().take(1 + AFTER));
        wanted.extend(later.filter(|&index| all[index].is_crash_or_restart).take(CRASHES));
        wanted.extend((0..all.len()).rev().take(if shows_end { LAST } else { 0 }));
        let position = wanted.range(..wrong).count();
        (Self { wanted, ..Self::default() }, position)
    }

    /// Adds an `event` of `node` at the time `now`, or its crash if that is `None`.
    pub(super) fn note<S: Simulated>(
        &mut self,
        (node, host): (usize, &Host<S::Node>),
        (now, event): (Micros, Option<&Event<S::Node>>),
        mutation: Option<&NodeMutation<S::Node>>,
    ) {
        let Some(memory) = &host.node else { return };
        let trial = event.map(|event| Trial {
            // The disk already has the record of an `Event::Durable`.
            has_disk: false,
            is_writing: host.pending.iter().any(|write| !write.behind),
            duration: |timer| Some(*S::timer(timer).start()),
            ..Trial::new(memory, &host.disk, event)
        });
        let trial = trial.as_ref();
        if self.wanted.contains(&self.all.len()) {
            let event = trial.map_or_else(crash, |trial| trial.described(mutation));
            self.shown.push((node, NodeEvent { micros: Some(now), ..event }));
        }
        self.all.push(Noted {
            node,
            is_crash_or_restart: matches!(event, None | Some(Event::Recover(_))),
            is_wrong: self.wanted.is_empty() && trial.is_some_and(|it| it.is_changed_by(mutation)),
        });
    }
}
