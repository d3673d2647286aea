//! The bounds at which `bisim` without arguments, a plain `bisim check` and the named tests check
//! each model.
//!
//! The quick presets of consensus are too small for the rules that make it safe, so these models
//! have further checks. `.ci/deep defaults` tests that they find every seeded bug of these models,
//! and that a plain `bisim check` finds those of all models.

use bisim_models::common::{Params, Preset};
use bisim_models::scope::{Method, Scope};

use super::targets::scoped;
use crate::evidence::Target;

/// The searches and the random walks that check a model by default.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DefaultChecks {
    /// The presets that are searched. The first is the quick one.
    pub presets: &'static [Preset],
    /// The parameters in which a further search of `bisim` differs from the quick preset. It has no
    /// baseline, and does not run if this is empty.
    pub variation: &'static [(&'static str, u32)],
    /// The scopes that are searched.
    pub searched: Vec<&'static Scope>,
    /// The scopes that use random walks. The tests run all the walks, and `bisim` a fraction.
    pub walked: Vec<&'static Scope>,
}

impl DefaultChecks {
    /// Returns the default checks of a target's model. `cli/screen.rs` describes their bounds.
    pub fn of(target: &Target) -> Self {
        let (presets, searched): (&[_], &[_]) = match target.name() {
            // Only in a third ballot can a proposer learn of two different votes.
            "paxos" => (&[Preset::Quick, Preset::Standard], &[]),
            "multi-paxos" => {
                (&[Preset::Quick], &["small-phase-1", "small-phase-2", "new-leader", "three"])
            }
            "raft" => (&[Preset::Quick], &["figure-8", "duplicates", "shipped-8e"]),
            "raft-elections" => {
                (&[Preset::Quick], &["far-terms", "faults", "four-two-way", "star"])
            }
            "zab" => (&[Preset::Quick], &["new-leader"]),
            _ => (&[Preset::Quick], &[]),
        };
        let variation: &[_] = match target.name() {
            // Only a third thread can serve a queue of two. With endless calls that takes seconds.
            "channel-futures" => &[("threads", 3), ("endless", 0)],
            _ => &[],
        };
        let scopes = scoped(target).map_or(&[][..], |model| model.scopes);
        let named = |name: &&str| {
            scopes.iter().find(|scope| scope.name == *name).expect("the model has this scope")
        };
        Self {
            presets,
            variation,
            searched: searched.iter().map(named).collect(),
            walked: scopes.iter().filter(|scope| scope.method != Method::Search).collect(),
        }
    }

    /// Returns the bounds that a plain `bisim check` runs after the standard preset, each with its
    /// scope if it has one. Bounds without a scope are searched.
    pub fn after_standard(target: &Target) -> Vec<(Option<&'static Scope>, Params)> {
        let changes: &[_] = match target.name() {
            // A thread must wait again while an earlier notification is pending.
            "condvar" => &[("threads", 2), ("rounds", 3)],
            // Two of the three threads must wait at once.
            "semaphore" => &[("permits", 1)],
            // Only a buffer of two values has an order.
            "channel" => &[("threads", 2), ("capacity", 2)],
            // A second worker would rescue a task that the first starves.
            "async-tasks" => &[("workers", 1)],
            // The fourth node is a learner.
            "read-index" => &[("nodes", 4), ("max_entries", 1), ("max_stops", 0), ("crashes", 0)],
            // Without spare capacity, a ball passes two full bins.
            "bounded-load" => &[("percent", 100)],
            _ => &[],
        };
        let (checks, parameters) = (Self::of(target), target.model.parameters);
        let standard = Params::preset(parameters, Preset::Standard);
        let changed = changes.iter().fold(standard, |all, &(name, value)| all.with(name, value));
        // Raft's other searches of three servers begin with prepared logs. This one is too slow for
        // the main job and the tests. It comes last, so that the entries of JSON keep their places.
        let of_raft = scoped(target).filter(|_| target.name() == "raft").map(|model| model.scopes);
        let three = of_raft.into_iter().flatten().filter(|scope| scope.name == "three");
        let scopes = checks.searched.into_iter().chain(checks.walked).chain(three);
        let scopes = scopes.map(|scope| (Some(scope), scope.params(parameters)));
        scopes.chain((!changes.is_empty()).then_some((None, changed))).collect()
    }
}
