//! The search of a target's model.

use std::collections::HashSet;

use bisim_models::common::{Params, Preset};
use bisim_models::scope::{Method, Scope};
use bisim_proofs::checker::{
    Engine, Options, PropertyVerdict, Untyped, UntypedAction, UntypedModel, Verdict,
};
use bisim_proofs::cli::{Baseline, Known};
use bisim_proofs::evidence::{CheckReport, Target};
use bisim_proofs::targets::{DefaultChecks, scoped};
use libtest_mimic::Completion;
use stateright::Model as _;

use super::{Checked, Failure, Family};

/// The most states of a model in which its actions are tried.
const TRIED: usize = 1_000;

/// Every engine has the verdict and the counts of the quick baseline, and the other default
/// searches have those of theirs.
pub(super) fn quick(family: &Family, target: &Target) -> Checked {
    let search = |engine, workers| search(target, Preset::Quick, engine, workers);
    let (one, two) = (search(Engine::Bisim, 1), search(Engine::Bisim, 2));
    let figures = |report: &CheckReport| {
        let outcome = &report.outcome;
        (outcome.distinct, outcome.generated, outcome.depth, outcome.actions.clone())
    };
    let is_same = figures(&one) == figures(&two);
    is_the_baseline(target, Preset::Quick.name(), &two)?;
    if !is_same || one.outcome.cut.is_some() {
        return Err(format!(
            "the searches with one and with two workers have different counts:\n{}",
            one.findings()
        )
        .into());
    }
    for engine in [Engine::StaterightBfs, Engine::StaterightDfs] {
        let other = search(engine, 2);
        if (other.outcome.distinct, other.verdict) != (one.outcome.distinct, one.verdict) {
            return Err(
                format!("{engine:?} disagrees with the baseline:\n{}", other.findings()).into()
            );
        }
    }
    let checks = DefaultChecks::of(target);
    for &preset in &checks.presets[1..] {
        at_preset(target, preset)?;
    }
    checks.searched.iter().try_for_each(|scope| in_scope(target, scope))?;
    (family.further_search)(target.name(), Preset::Quick)?;
    offers_every_enabled_action(target)
}

/// The standard preset has the counts of its baseline. A scope that lacks its baseline is searched
/// too, so that the failure has the lines to record.
pub(super) fn long(target: &Target) -> Checked {
    at_preset(target, Preset::Standard)?;
    let baseline = Baseline::read(target.name())?.unwrap_or_default();
    for scope in scoped(target).into_iter().flat_map(|model| model.scopes) {
        if scope.method == Method::Search && baseline.named(scope.name).is_none() {
            in_scope(target, scope)?;
        }
    }
    Ok(Completion::Completed)
}

/// The search of a scope reaches the scope's situations, and matches its baseline.
fn in_scope(target: &Target, scope: &Scope) -> Result<(), Failure> {
    let model = scoped(target).expect("the target has a scope");
    let params = scope.params(target.model.parameters);
    let instance = model.at(&params, None).expect("a scope makes a model");
    let symmetry = instance.prepared().knows_equal_processes();
    let mut report = instance.run(&params, None, &Options { symmetry, ..Options::default() });
    let situations = model.take_situations(&mut report);
    let missed = situations.iter().find(|situation| {
        scope.reaches.contains(&situation.info.name)
            && situation.verdict != PropertyVerdict::Reached
    });
    if let Some(situation) = missed.filter(|_| report.holds_within_boundary()) {
        let name = situation.info.name;
        return Err(format!("the scope {} never reaches \"{name}\"", scope.name).into());
    }
    is_the_baseline(target, scope.name, &report)
}

fn at_preset(target: &Target, preset: Preset) -> Result<(), Failure> {
    is_the_baseline(target, preset.name(), &search(target, preset, Engine::Bisim, 2))
}

pub(super) fn search(
    target: &Target,
    preset: Preset,
    engine: Engine,
    workers: usize,
) -> CheckReport {
    let params = Params::preset(target.model.parameters, preset);
    let model = target.model.at(&params).expect("a preset makes a model");
    model.run(&params, None, &Options { engine, workers, ..Options::default() })
}

fn is_the_baseline(target: &Target, bounds: &str, report: &CheckReport) -> Result<(), Failure> {
    compare(bounds, report, Baseline::read(target.name())?.unwrap_or_default().named(bounds))
}

/// The model holds at the preset or scope `bounds`, and has the `known` counts.
pub(super) fn compare(
    bounds: &str,
    report: &CheckReport,
    known: Option<&Known>,
) -> Result<(), Failure> {
    if !report.holds_within_boundary() {
        let undecided = || format!("the search {bounds} does not pass\n{}", report.conclusion());
        return Err(Failure::of_model(report).unwrap_or_else(|| undecided().into()));
    }
    let (distinct, depth) = (report.outcome.distinct, report.outcome.depth);
    let path = format!("proofs/baselines/{}.toml", report.target);
    let found = (Verdict::Holds, distinct, depth);
    let recorded = known.map_or("is missing".to_owned(), |known| {
        format!("has {} states and depth {} ({})", known.distinct, known.depth, known.verdict)
    });
    let why = match known {
        Some(known) if (known.verdict, known.distinct, known.depth) == found => return Ok(()),
        Some(known) if known.source != "own" => format!(
            "the model has {distinct} states and depth {depth}, but [{bounds}] in {path} \
             {recorded}\n\
             those counts are published ({}), so correct the model",
            known.source
        ),
        _ => format!(
            "the model holds, but its baseline {recorded}\n\
             if the model is as intended, set this table in {path}:\n\
             [{bounds}]\nsource = \"own\"\nverdict = \"holds\"\n\
             distinct = {distinct}\ndepth = {depth}"
        ),
    };
    Err(why.into())
}

/// A model says twice which actions are enabled: it offers candidates, and `step` refuses some of
/// them. So `step` must refuse every action that is not offered.
fn offers_every_enabled_action(target: &Target) -> Checked {
    let params = Params::preset(target.model.parameters, Preset::Quick);
    let instance = target.model.at(&params).expect("a preset makes a model");
    let model = &instance.prepared().model;
    let (states, actions) = first_states(model);
    for state in &states {
        let mut offered = Vec::new();
        model.actions(state, &mut offered);
        for action in actions.iter().filter(|action| !offered.contains(action)) {
            if model.next_state(state, action.clone()).is_some() {
                return Err(
                    format!("{action:?} is enabled, but `actions` omits it in {state:?}").into()
                );
            }
        }
    }
    Ok(Completion::Completed)
}

/// The states of a model that are found first, and every action that is offered in one of them.
fn first_states(model: &UntypedModel) -> (Vec<Untyped>, HashSet<UntypedAction>) {
    let mut states = model.init_states();
    let mut seen: HashSet<_> = states.iter().cloned().collect();
    let (mut actions, mut at) = (HashSet::new(), 0);
    while let Some(state) = states.get(at).cloned() {
        at += 1;
        let mut offered = Vec::new();
        model.actions(&state, &mut offered);
        for action in offered {
            let next = model.next_state(&state, action.clone());
            let next = next.filter(|next| model.within_boundary(next) && states.len() < TRIED);
            states.extend(next.filter(|next| seen.insert(next.clone())));
            actions.insert(action);
        }
    }
    (states, actions)
}
