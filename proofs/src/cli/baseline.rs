//! Baselines: the recorded verdict, state count and depth that each search must reproduce.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::PathBuf;

use bisim_models::common::Preset;
use serde::{Deserialize, Serialize};

use crate::checker::Verdict;
use crate::evidence::CheckReport;
use crate::report::{count, write_whole};

/// Each target with the text of its file in `baselines`, at the time of the build.
const EMBEDDED: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/baselines.rs"));

/// The expected result of searching a model at one set of bounds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Known {
    /// The origin of these counts: a publication or another tool, or `own` if Bisim recorded them.
    pub source: String,
    /// The expected verdict of the search.
    pub verdict: Verdict,
    /// The expected number of distinct states.
    pub distinct: u64,
    /// The expected depth: the number of states on the shortest path to the farthest state.
    pub depth: u32,
}

/// The expected results of searching one target's model, by the name of a preset or a scope.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Baseline(BTreeMap<String, Known>);

impl Baseline {
    /// Returns the baseline of the named target, as embedded from `proofs/baselines` at build time.
    /// Returns `Ok(None)` if the target has no baseline.
    ///
    /// # Errors
    /// Returns a one-line message if the embedded TOML file is malformed.
    pub fn read(target: &str) -> Result<Option<Self>, String> {
        let embedded = EMBEDDED.iter().find(|(name, _)| *name == target);
        embedded.map(|(_, text)| Self::parse(target, text)).transpose()
    }

    fn parse(target: &str, text: &str) -> Result<Self, String> {
        toml::from_str(text)
            .map_err(|why| format!("proofs/baselines/{target}.toml: {}", why.message()))
    }

    /// Returns the expected result at `preset`, or `None` if none is recorded.
    pub fn known(&self, preset: Preset) -> Option<&Known> {
        self.named(preset.name())
    }

    /// Returns the expected result for the preset or scope `name`, or `None` if none is recorded.
    pub fn named(&self, name: &str) -> Option<&Known> {
        self.0.get(name)
    }

    /// Records `report` as the baseline for the preset or scope `name`, in the file that the next
    /// build embeds. An entry that already agrees with the report keeps its `source`.
    ///
    /// # Errors
    /// Returns a one-line message if there is no checkout, or the file cannot be read or written.
    pub(super) fn bless(&mut self, name: &str, report: &CheckReport) -> Result<(), String> {
        let path = folder()?.join(format!("{}.toml", report.target));
        // Reread the file, because it may have changed since the build embedded it.
        *self = match std::fs::read_to_string(&path) {
            Ok(text) => Self::parse(report.target, &text)?,
            Err(why) if why.kind() == ErrorKind::NotFound => Self::default(),
            Err(why) => return Err(format!("{}: {why}", path.display())),
        };
        let found = Known {
            source: "own".to_owned(),
            verdict: verdict(report),
            distinct: report.outcome.distinct,
            depth: report.outcome.depth,
        };
        let known = self.0.entry(name.to_owned()).or_insert_with(|| found.clone());
        if !agrees(known, report) {
            *known = found;
        }
        let text = toml::to_string(self).expect("a baseline is a table of tables");
        write_whole(&path, &text).map_err(|why| format!("{}: {why}", path.display()))
    }
}

/// Returns the folder of the baselines in the clone that holds the current folder. Outside any
/// clone, returns that of the checkout from which the program was built.
fn folder() -> Result<PathBuf, String> {
    let here = std::env::current_dir().unwrap_or_default();
    let mut packages = here.ancestors().map(|root| root.join("proofs"));
    let is_this_package = |package: &PathBuf| {
        let manifest = std::fs::read_to_string(package.join("Cargo.toml"));
        manifest.is_ok_and(|text| text.contains("name = \"bisim-proofs\""))
    };
    let package = packages.find(is_this_package);
    let folder = package.unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into()).join("baselines");
    // A `.cargo-ok` file marks sources in Cargo's cache, which must not be modified.
    let cached = folder.ancestors().any(|parent| parent.join(".cargo-ok").exists());
    if folder.is_dir() && !cached {
        return Ok(folder);
    }
    Err("--bless needs a checkout of bisim: run it there with `cargo run --release --`".to_owned())
}

/// Returns the verdict to record. It ignores liveness that the model's boundary leaves undecided,
/// so that the same baseline applies with and without `--safety`.
fn verdict(report: &CheckReport) -> Verdict {
    if report.holds_within_boundary() { Verdict::Holds } else { report.verdict }
}

/// Returns whether `report` matches `known`. Compares the depth only if the search computed it.
fn agrees(known: &Known, report: &CheckReport) -> bool {
    known.verdict == verdict(report)
        && known.distinct == report.outcome.distinct
        && report.depth().is_none_or(|depth| depth == known.depth)
}

/// The difference between a run and the known counts, if there is one.
pub(super) fn difference(known: &Known, report: &CheckReport) -> Option<String> {
    (!agrees(known, report)).then(|| {
        let (verdict, states, depth) = (known.verdict, count(known.distinct), known.depth);
        format!(
            "baseline changed: expected the verdict \"{verdict}\", {states} states and depth \
             {depth}; if the change is intended, record it with `bisim check --bless`"
        )
    })
}

/// Compares `report` with its target's baseline at `preset`. Returns a message if they differ or
/// the baseline is malformed, and `None` if they agree or no baseline is recorded.
pub fn change(preset: Preset, report: &CheckReport) -> Option<String> {
    match Baseline::read(report.target) {
        Ok(baseline) => difference(baseline?.known(preset)?, report),
        Err(why) => Some(why),
    }
}
