//! Random walks through a target's model, at bounds that no search exhausts.

use bisim_models::scope::Scope;
use bisim_proofs::checker::walk::{Finding, WalkOptions, WalkReport, WalkVerdict};
use bisim_proofs::evidence::{Mutant, MutatedModel, Target};
use bisim_proofs::targets::{DefaultChecks, scoped};
use libtest_mimic::Completion;

use super::{Checked, Failure, Sampling};

/// The default seed, which is also that of `bisim check`.
pub(super) const SEED: u64 = 0;

/// No walk violates a property, and the walks of each scope reach its situations.
pub(super) fn all_scopes(target: &Target, sampling: Sampling) -> Checked {
    let seed = sampling.seed.unwrap_or(SEED);
    let mut missed = Vec::new();
    for scope in DefaultChecks::of(target).walked {
        let report = walk(target, scope, None, seed);
        if report.verdict != WalkVerdict::Sampled {
            return Err(Failure::of_walks(&report, scope.name));
        }
        let unreached = report.properties.iter().filter(|it| it.verdict != Finding::Reached);
        let required = unreached.map(|it| it.info.name).filter(|name| scope.reaches.contains(name));
        missed.extend(required.map(|name| format!("\"{name}\" in the scope {}", scope.name)));
    }
    if missed.is_empty() {
        return Ok(Completion::Completed);
    }
    // The default seed must reach everything. Another one may not, and that is no fault.
    let why = format!("no violation, but no walk reaches {}", missed.join(", "));
    if seed == SEED { Err(why.into()) } else { Ok(Completion::ignored_with(why)) }
}

/// Takes all walks of a scope through the model, or through a `mutant` of it. For a mutant, only
/// the property that is meant to kill it counts: the way in which a bug is seeded can disturb the
/// history variables that other properties read.
pub(super) fn walk(
    target: &Target,
    scope: &Scope,
    mutant: Option<&Mutant>,
    seed: u64,
) -> WalkReport {
    let model = scoped(target).expect("the target has a scope");
    let params = scope.params(target.model.parameters);
    let mutated = mutant.and_then(|mutant| mutant.system.model());
    let instance = model.at(&params, mutated.map(MutatedModel::mutation));
    let mut options = WalkOptions::of_scope(scope).expect("the scope has walks");
    (options.seed, options.only) = (seed, mutant.map(|mutant| mutant.check));
    model.walk(&instance.expect("a scope makes a model"), &params, None, &options)
}
