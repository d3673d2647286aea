//! Evaluates a model's properties in the states that a check visits.

use std::collections::{BTreeMap, BTreeSet};

use bisim_models::common::derived::is_derived;
use stateright::{Expectation, Model};

use super::Report;

/// The side that declares a property: the model, or the cluster of nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    Model,
    Cluster,
}

/// A `sometimes` or an `eventually` property.
struct Goal {
    name: &'static str,
    is_eventually: bool,
    /// Whether the property has held in some state of any run.
    is_reached: bool,
    /// Whether the property has held in some state of the current run.
    has_held: bool,
}

/// The record of which `sometimes` and `eventually` properties a check has reached.
#[derive(Default)]
pub(super) struct Goals {
    /// The properties, keyed by owner and index in `Model::properties`, since names may repeat.
    all: BTreeMap<(Owner, usize), Goal>,
    /// True if a strategy replaces `Model::actions`, which may then be too long to list. The
    /// properties that `spec_model!` derives would list it in every state, so they are skipped.
    pub(super) has_strategy: bool,
    /// The names of the skipped properties.
    skipped: BTreeSet<&'static str>,
}

impl Goals {
    pub(super) fn begin_run(&mut self) {
        self.all.values_mut().for_each(|goal| goal.has_held = false);
    }

    /// Records the properties that `state` reaches. Returns the first violated invariant's name.
    pub(super) fn evaluate<M: Model>(
        &mut self,
        owner: Owner,
        model: &M,
        state: &M::State,
    ) -> Option<&'static str> {
        for (position, property) in model.properties().into_iter().enumerate() {
            if self.has_strategy && is_derived(property.name) {
                self.skipped.insert(property.name);
                continue;
            }
            let (name, holds) = (property.name, (property.condition)(model, state));
            let is_eventually = match property.expectation {
                Expectation::Always if holds => continue,
                Expectation::Always => return Some(name),
                Expectation::Sometimes => false,
                Expectation::Eventually => true,
            };
            let new = Goal { name, is_eventually, is_reached: false, has_held: false };
            let goal = self.all.entry((owner, position)).or_insert(new);
            goal.is_reached |= holds;
            goal.has_held |= holds;
        }
        None
    }

    /// Returns the first `eventually` property that has not held in the current run.
    pub(super) fn pending(&self) -> Option<&'static str> {
        self.all.values().find(|goal| goal.is_eventually && !goal.has_held).map(|goal| goal.name)
    }

    /// Completes the report of a check that found no failure. The check is vacuous if a property
    /// was never reached, or if `missed` lists another reason.
    pub(super) fn conclude(&self, mut report: Report, mut missed: Vec<String>) -> Report {
        for Goal { name, is_eventually, is_reached, .. } in self.all.values() {
            let unreached = format!("\"{name}\" is not reached");
            if !is_reached && !missed.contains(&unreached) {
                missed.push(unreached);
            } else if *is_reached && *is_eventually {
                report.notes.push(format!(
                    "not decided: eventually \"{name}\" holds in some runs; use `checker::Check` \
                     to check that it holds in all"
                ));
            }
        }
        if !self.skipped.is_empty() {
            report.notes.push(format!(
                "not checked, because a strategy replaces the model's actions: {:?}; use \
                 `checker::Check::of_spec` to check them",
                self.skipped
            ));
        }
        report.unless_vacuous(missed)
    }
}

/// Returns the error message for a violation of `invariant`.
pub(super) fn violation_of(invariant: &str) -> String {
    format!("the invariant \"{invariant}\" is violated")
}
