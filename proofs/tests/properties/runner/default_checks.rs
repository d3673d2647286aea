//! The bounds of a plain `bisim check` are large enough for every seeded bug of a model, and those
//! of the tests `explored` and `walked` for every one of a consensus model. The test `mutants` does
//! not show this, because it picks bounds for each bug.

use bisim_models::common::{Params, Preset};
use bisim_models::scope::{Method, Scope};
use bisim_proofs::checker::Options;
use bisim_proofs::evidence::{Mutant, Target};
use bisim_proofs::targets::DefaultChecks;
use libtest_mimic::Completion;

use super::{Checked, Family, walked};

/// The number of seeds on which the walks of a scope are tried.
const SEEDS: u64 = 5;
/// The walks count only if they find the bug on this many seeds, including the default one.
const REQUIRED_SEEDS: usize = 4;

/// Each bug of the model fails a property in a default check, which the error output names.
pub(super) fn find_every_bug(family: &Family, target: &Target) -> Checked {
    let mut missed = Vec::new();
    for bug in &target.bugs {
        let Some(mutant) = bug.mutants.iter().find(|it| it.system.model().is_some()) else {
            continue;
        };
        match finding(family, target, mutant) {
            Some(check) => eprintln!("{}: {check}", bug.slug),
            None => missed.push(bug.slug),
        }
    }
    if missed.is_empty() {
        return Ok(Completion::Completed);
    }
    let missed = missed.join(", ");
    let path = "proofs/src/catalogue/default_checks.rs";
    Err(format!("no default check finds {missed}: add bounds that do to {path}").into())
}

/// Describes a default check in which the mutant fails a property.
fn finding(family: &Family, target: &Target, mutant: &Mutant) -> Option<String> {
    let (model, parameters) = (mutant.system.model()?, target.model.parameters);
    let search = |name: &str, params: Params| {
        let report = model.at(&params).run(&params, None, &Options::default());
        let property = report.violated().map_or("an unreachable state", |it| it.info.name);
        let is_found = report.fault().is_none() && model.shows_in(&report);
        is_found.then(|| format!("{property}, in the search {name}"))
    };
    let at_preset = |&preset: &Preset| search(preset.name(), Params::preset(parameters, preset));
    // The command and the tests of consensus share their scopes, but not their presets.
    let is_tested = || {
        !family.tests_find_every_bug
            || DefaultChecks::of(target).presets.iter().any(|it| at_preset(it).is_some())
    };
    // A mutant is searched without symmetry reduction, which is slow. So the walks come before the
    // searched scopes, starting with those that are meant for it.
    let mut further = DefaultChecks::after_standard(target);
    // The tests of consensus must find the bug too, and they lack the command's largest search.
    let tested = DefaultChecks::of(target);
    let names: Vec<_> = tested.searched.iter().chain(&tested.walked).map(|it| it.name).collect();
    further.retain(|(scope, _)| scope.is_none_or(|it| names.contains(&it.name)));
    let own = model.scope().map(|scope| scope.name);
    further.sort_by_key(|(scope, _)| {
        scope.map(|it| (it.method == Method::Search, own != Some(it.name)))
    });
    let in_further = |(scope, params): (Option<&Scope>, Params)| match scope {
        Some(scope) if scope.method != Method::Search => finding_of_walks(target, scope, mutant),
        _ => search(scope.map_or("at further bounds", |scope| scope.name), params),
    };
    let found = is_tested().then(|| at_preset(&Preset::Standard)).flatten();
    found.or_else(|| further.into_iter().find_map(in_further))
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
