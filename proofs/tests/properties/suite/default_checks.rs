//! The bounds of the tests `explored` and `walked` are large enough for every seeded bug of a
//! consensus model. The test `mutants` does not show this, because it picks bounds for each bug.

use bisim_models::common::{Params, Preset};
use bisim_models::scope::Scope;
use bisim_proofs::checker::Options;
use bisim_proofs::evidence::{Mutant, Target};
use bisim_proofs::targets::DefaultChecks;
use libtest_mimic::Completion;

use super::{Checked, walked};

/// The families that have this test. None of their bugs is exempt.
pub(super) const FAMILIES: [&str; 3] = ["paxos", "raft", "zab"];

/// The number of seeds on which the walks of a scope are tried.
const SEEDS: u64 = 5;
/// The walks count only if they find the bug on this many seeds, including the default one.
const REQUIRED_SEEDS: usize = 4;

/// Each bug of the model fails a property in a default check, which the error output names.
pub(super) fn find_every_bug(target: &Target) -> Checked {
    let mut missed = Vec::new();
    for bug in &target.bugs {
        let Some(mutant) = bug.mutants.iter().find(|it| it.system.model().is_some()) else {
            continue;
        };
        match finding(target, mutant) {
            Some(check) => eprintln!("{}: {check}", bug.slug),
            None => missed.push(bug.slug),
        }
    }
    if missed.is_empty() {
        return Ok(Completion::Completed);
    }
    let missed = missed.join(", ");
    Err(format!("no default check finds {missed}: add a scope that does to DefaultChecks").into())
}

/// Describes a default check in which the mutant fails a property.
fn finding(target: &Target, mutant: &Mutant) -> Option<String> {
    let (model, parameters) = (mutant.system.model()?, target.model.parameters);
    let search = |name: &str, params: Params| {
        let report = model.at(&params).run(&params, None, &Options::default());
        let property = report.violated().map_or("an unreachable state", |it| it.info.name);
        let is_found = report.fault().is_none() && model.shows_in(&report);
        is_found.then(|| format!("{property}, in the search {name}"))
    };
    let at_preset = |&preset: &Preset| search(preset.name(), Params::preset(parameters, preset));
    let checks = DefaultChecks::of(target);
    // A mutant is searched without symmetry reduction, which is slow. So the walks come before the
    // searched scopes, starting with those that are meant for it.
    let mut walked = checks.walked;
    walked.sort_by_key(|scope| model.scope().is_none_or(|own| own.name != scope.name));
    let found = checks.presets.iter().find_map(at_preset);
    found
        .or_else(|| walked.iter().find_map(|scope| finding_of_walks(target, scope, mutant)))
        .or_else(|| checks.searched.iter().find_map(|it| search(it.name, it.params(parameters))))
}

/// Describes the violation that the walks of a scope find, if enough seeds find one.
fn finding_of_walks(target: &Target, scope: &Scope, mutant: &Mutant) -> Option<String> {
    let mut runs = (walked::SEED..walked::SEED + SEEDS).map(|seed| {
        let report = walked::walk(target, scope, Some(mutant), seed);
        report.violated().map(|property| (property.info.name, report.walks))
    });
    let (property, first) = runs.next().flatten()?;
    let walks: Vec<_> = [first].into_iter().chain(runs.flatten().map(|(_, walk)| walk)).collect();
    let (name, seeds) = (scope.name, walks.len());
    (seeds >= REQUIRED_SEEDS).then(|| {
        format!("{property}, in the scope {name} on {seeds} of {SEEDS} seeds, by walks {walks:?}")
    })
}
