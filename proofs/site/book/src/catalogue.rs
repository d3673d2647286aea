//! The part of `bisim list --json` that the book reads.

use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct Catalogue {
    pub(crate) targets: Vec<Target>,
}

#[derive(Deserialize)]
pub(crate) struct Target {
    #[serde(rename = "target")]
    pub(crate) name: String,
    #[serde(rename = "folder")]
    pub(crate) family: String,
    /// The folder of its entry, from the root of the repository.
    pub(crate) proofs: String,
    pub(crate) actions: Vec<Named>,
    pub(crate) properties: Vec<Named>,
    pub(crate) bugs: Vec<Known>,
    pub(crate) proved: bool,
    /// The names of its tests, such as `mutex::sampled`.
    pub(crate) tests: Vec<String>,
}

#[derive(Deserialize)]
pub(crate) struct Named {
    pub(crate) name: String,
}

#[derive(Deserialize)]
pub(crate) struct Known {
    pub(crate) slug: String,
    pub(crate) title: String,
}

impl Target {
    pub(crate) fn specification(&self) -> Option<String> {
        self.proved.then(|| format!("{}/specification.pyv", self.proofs))
    }

    /// Returns the files that may say what a named test tries, the most specific one first. If none
    /// exists, the target's entry names the shared scenarios, or the model.
    pub(crate) fn files_of_test(&self, test: &str) -> Vec<String> {
        let modules: &[_] = match test.split_once("::").unwrap_or_default() {
            (_, "progresses") => {
                return vec!["proofs/tests/properties/service/progress/scenarios.rs".to_owned()];
            }
            (subject, _) if subject.ends_with("_service") => {
                return vec!["proofs/src/shared/simulation/services.rs".to_owned()];
            }
            (_, "chunks") => return vec!["proofs/tests/properties/raft/chunks.rs".to_owned()],
            (_, kind @ ("chooses" | "retires_ids")) => {
                return vec![format!("proofs/tests/properties/{}/{kind}.rs", self.family)];
            }
            (_, "explored") => &[],
            (_, "tied") => &["theorem"],
            (_, "mutants") => &["bugs"],
            (_, "one_step") => &["one_step"],
            (_, "recovers") => &["recovery"],
            (_, "simulated") => &["scenarios/simulation", "scenarios"],
            _ => &["scenarios"],
        };
        let files = |module| [".rs", "/mod.rs"].map(|end| format!("{}/{module}{end}", self.proofs));
        modules.iter().flat_map(files).collect()
    }

    /// Returns the command that runs the family's tests whose names contain `filter`.
    pub(crate) fn test_command(&self, filter: &str) -> String {
        format!("cargo test -p bisim-family -F {} {filter}", self.family)
    }
}
