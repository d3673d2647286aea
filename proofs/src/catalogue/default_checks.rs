//! The bounds at which `bisim` without arguments, and the named tests, check each model.
//!
//! The quick presets of consensus are too small for the rules that make it safe, so these models
//! have further checks. `.ci/deep defaults` tests that they find every seeded bug of these models.

use bisim_models::common::Preset;
use bisim_models::scope::{Method, Scope};

use super::targets::scoped;
use crate::evidence::Target;

/// The searches and the random walks that check a model by default.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DefaultChecks {
    /// The presets that are searched. The first is the quick one.
    pub presets: &'static [Preset],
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
        let scopes = scoped(target).map_or(&[][..], |model| model.scopes);
        let named = |name: &&str| {
            scopes.iter().find(|scope| scope.name == *name).expect("the model has this scope")
        };
        Self {
            presets,
            searched: searched.iter().map(named).collect(),
            walked: scopes.iter().filter(|scope| scope.method != Method::Search).collect(),
        }
    }
}
