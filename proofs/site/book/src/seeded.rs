//! The seeded edits of the one-file implementations, each under the rule that it breaks.

use crate::edits::{Edit, FILES};

/// A seeded edit, and its file.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Seeded {
    /// The name of the file without `.rs`. The test program that checks it has the same name.
    pub(crate) name: &'static str,
    pub(crate) edit: &'static Edit,
}

impl Seeded {
    /// Returns the file, from the root of the repository.
    pub(crate) fn path(self) -> String {
        format!("impls/small/{}.rs", self.name)
    }
}

fn all() -> impl Iterator<Item = Seeded> {
    FILES.iter().flat_map(|file| file.edits.iter().map(|edit| Seeded { name: file.name, edit }))
}

/// Returns the edits of the file at `path` that break the rule with this title.
pub(crate) fn of_rule(path: Option<&str>, title: &str) -> Vec<Seeded> {
    all().filter(|seeded| path == Some(&seeded.path()) && seeded.edit.rule == title).collect()
}

/// Returns one line for each edit that is not among those `claimed` by a rule.
pub(crate) fn without_rule(claimed: Vec<Seeded>) -> impl Iterator<Item = String> {
    all().filter(move |seeded| !claimed.contains(seeded)).map(|seeded| {
        let (Edit { slug, rule, .. }, path) = (seeded.edit, seeded.path());
        format!("the seeded edit {slug}: no rules.toml has `small = {path:?}` and a rule {rule:?}")
    })
}
