//! The seeded edits of the one-file implementations, each under the rule that it breaks.

use crate::Rule;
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
        format!("impls/small/src/{}.rs", self.name)
    }
}

fn all() -> impl Iterator<Item = Seeded> {
    FILES.iter().flat_map(|file| file.edits.iter().map(|edit| Seeded { name: file.name, edit }))
}

/// Returns the edits of the file at `path` that break the rule with this title.
pub(crate) fn of_rule(path: Option<&str>, title: &str) -> Vec<Seeded> {
    all().filter(|seeded| path == Some(&seeded.path()) && seeded.edit.rule == title).collect()
}

/// Returns one line for each edit that no rule of any target has claimed.
pub(crate) fn without_rule(targets: &[Vec<Rule>]) -> impl Iterator<Item = String> {
    let is_claimed = |it: &Seeded| targets.iter().flatten().any(|rule| rule.seeded.contains(it));
    all().filter(move |seeded| !is_claimed(seeded)).map(|seeded| {
        let (Edit { slug, rule, .. }, path) = (seeded.edit, seeded.path());
        format!("the seeded edit {slug}: no rules.toml has `small = {path:?}` and a rule {rule:?}")
    })
}
