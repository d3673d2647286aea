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

    /// Returns the file whose head lists the target's named tests, with their sources.
    pub(crate) fn file_of_tests(&self) -> String {
        format!("proofs/tests/properties/{}.rs", self.family)
    }

    /// Returns the command that runs the family's tests whose names contain `filter`.
    pub(crate) fn test_command(&self, filter: &str) -> String {
        format!("cargo test -p bisim-family -F {} {filter}", self.family)
    }
}
