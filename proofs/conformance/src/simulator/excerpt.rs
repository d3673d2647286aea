//! The events of a failed simulation that show its seeded bug.
//!
//! A run has thousands of events, so it is repeated twice: once to find those that the bug changes,
//! and once to describe the few that are shown.

use std::collections::BTreeSet;

use bisim::protocol::Event;

use super::Simulated;
use super::world::World;
use crate::cluster::{Trial, crash};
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
}

impl<S: Simulated> World<S> {
    /// Adds `event`, or a crash if it is `None`, to the excerpt of the run, if it has one.
    pub(super) fn note_in_excerpt(&mut self, node: usize, event: Option<&Event<S::Node>>) {
        let host = &self.hosts[node];
        let Some((excerpt, memory)) = self.excerpt.as_mut().zip(host.node.as_ref()) else { return };
        let trial = event.map(|event| Trial {
            // The disk already has the record of an `Event::Durable`.
            has_disk: false,
            is_writing: host.pending.iter().any(|write| !write.behind),
            duration: |timer| Some(*S::timer(timer).start()),
            ..Trial::new(memory, &host.disk, event)
        });
        let (trial, mutation) = (trial.as_ref(), self.mutation.as_ref());
        if excerpt.wanted.contains(&excerpt.all.len()) {
            let event = trial.map_or_else(crash, |trial| trial.described(mutation));
            excerpt.shown.push((node, NodeEvent { micros: Some(self.now), ..event }));
        }
        excerpt.all.push(Noted {
            node,
            is_crash_or_restart: matches!(event, None | Some(Event::Recover(_))),
            is_wrong: excerpt.wanted.is_empty()
                && trial.is_some_and(|it| it.is_changed_by(mutation)),
        });
    }
}
