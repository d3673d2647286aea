//! The book: the rules of each target, resolved against the source.
//!
//! [`Book::read`] takes the catalogue as `bisim list --json` prints it, and each target's
//! `rules.toml`. It finds the one item that each name means. [`Book::chapters`] returns the
//! chapters with their generated parts. The program in `site/` adds excerpts and counterexamples.
//!
//! Rules are TOML, so that a changed sentence compiles nothing. The catalogue comes from the
//! command, so that this crate need not link the targets.

#![forbid(unsafe_code)]

mod catalogue;
mod chapter;
mod edit;
// The data alone: a dependency on its crate would rebuild the book after each edit of a small file.
#[allow(dead_code, unreachable_pub)]
#[path = "../../../tests/small/src/edits/mod.rs"]
mod edits;
#[cfg(doctest)]
mod examples;
mod items;
mod markdown;
mod marks;
pub mod playground;
mod puzzles;
mod quote;
mod rules;
mod rules_file;
mod seeded;
mod sources;
mod specification;
mod steps;

use std::path::{Path, PathBuf};

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;

pub use chapter::{CHAPTERS, Chapter};
pub use edit::{Edit, NamedEdit, Program, edits};
pub use rules::{Bug, Rule, Test};
pub use sources::{Excerpt, files};

use catalogue::{Catalogue, Target};
use sources::Sources;

/// The targets with their rules.
pub struct Book {
    root: PathBuf,
    targets: Vec<(Target, Vec<Rule>)>,
}

impl Book {
    /// Reads and resolves the rules in a clone. `catalogue` is the output of `bisim list --json`.
    ///
    /// # Errors
    /// One line for each name that does not mean exactly one item, and for each action,
    /// transition or seeded edit without a rule.
    pub fn read(root: &Path, catalogue: &str) -> Result<Self, String> {
        let catalogue: Catalogue = serde_json::from_str(catalogue)
            .map_err(|why| format!("the output of `bisim list --json` is no catalogue: {why}"))?;
        let (mut sources, mut errors) = (Sources::new(root), Vec::new());
        let of_target = |target| rules::read(target, &catalogue, &mut sources, &mut errors);
        let rules: Vec<_> = catalogue.targets.iter().map(of_target).collect();
        if errors.is_empty() {
            let claimed = rules.iter().flatten().flat_map(|rule| rule.seeded.iter().copied());
            errors.extend(seeded::without_rule(claimed.collect()));
        }
        if !errors.is_empty() {
            return Err(errors.join("\n"));
        }
        let targets = catalogue.targets.into_iter().zip(rules).collect();
        Ok(Self { root: root.to_owned(), targets })
    }

    /// Returns the rules of all targets.
    pub fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.targets.iter().flat_map(|(_, rules)| rules)
    }
}
