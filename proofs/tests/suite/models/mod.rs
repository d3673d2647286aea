//! The models at other constants than the presets': their counts, and the properties that they
//! have.

mod counts;
mod ghosts;
mod hash_ring;
mod paxos;
mod plain;
mod raft;
mod raft_elections;
pub(crate) mod sentences;
mod temporal;

use bisim_models::common::{Params, Preset};
use bisim_proofs::checker::{Options, Verdict};
use bisim_proofs::cli::{Baseline, baseline_change};
use bisim_proofs::evidence::{CheckReport, Target};
use bisim_proofs::targets::targets;

fn target(name: &str) -> Target {
    let found = targets().into_iter().find(|target| target.name() == name);
    found.unwrap_or_else(|| panic!("there is no target {name}"))
}

/// The quick preset with other values for some constants.
fn params(target: &Target, constants: &[(&str, u32)]) -> Params {
    let quick = Params::preset(target.model.parameters, Preset::Quick);
    constants.iter().fold(quick, |params, &(name, value)| params.with(name, value))
}

/// The number of distinct states in a target's baseline.
pub(crate) fn recorded_states(target: &Target, preset: Preset) -> u64 {
    let (name, table) = (target.name(), preset.name());
    let baseline = Baseline::read(name).expect("baselines can be read").unwrap_or_default();
    let cure = format!("add [{table}] to proofs/baselines/{name}.toml: see docs/contributing.md");
    baseline.known(preset).expect(&cure).distinct
}

fn check(target: &Target, params: &Params, options: &Options) -> CheckReport {
    let model = target.model.at(params).expect("these constants make a model");
    model.run(params, None, options)
}

/// The distinct states and the depth of a complete run without a violation.
fn counts(name: &str, constants: &[(&str, u32)]) -> (u64, u32) {
    let target = target(name);
    let report = check(&target, &params(&target, constants), &Options::default());
    assert_eq!(report.verdict, Verdict::Holds, "{name} {constants:?}");
    (report.outcome.distinct, report.outcome.depth)
}

/// The mappings compare the code with these variants, whose steps no preset has.
#[test]
fn the_variants_that_mappings_use_hold() {
    assert_eq!(counts("shared-counter", &[("wraps", 1)]), (1_015, 11));
    assert_eq!(counts("read-index", &[("rotation", 0), ("crashes", 1)]), (37_195, 18));
    assert_eq!(counts("zab", &[("links", 1)]), (4_470, 26));
}

#[test]
fn another_count_is_a_change_of_the_baseline() {
    let target = target("semaphore");
    let mut report = check(&target, &params(&target, &[]), &Options::default());
    assert_eq!(baseline_change(Preset::Quick, &report), None);
    report.outcome.distinct += 1;
    assert!(baseline_change(Preset::Quick, &report).unwrap().starts_with("baseline changed"));
}
