//! The chapters, and their generated parts.
//!
//! A part begins with `<!-- generated: rules TARGET -->` or `<!-- generated: checks TARGET... -->`,
//! and ends with `<!-- end -->`.

use std::collections::BTreeSet;
use std::fs;

use crate::catalogue::Target;
use crate::{Book, Rule, files, markdown};

/// The folder of the chapters, from the root of the repository.
pub const CHAPTERS: &str = "docs/algorithms";

const BEGIN: &str = "<!-- generated: ";
const END: &str = "<!-- end -->";

/// A chapter whose generated parts are fresh.
pub struct Chapter {
    /// Its file, from the root of the repository.
    pub path: String,
    /// Its Markdown.
    pub text: String,
    /// The targets whose rules it shows.
    pub targets: Vec<String>,
}

impl Book {
    /// Returns the chapters. `below` gives the HTML that follows a rule's text on the site. It is
    /// empty for the Markdown in the repository.
    ///
    /// # Errors
    /// When a generated part is malformed, a target's rules do not stand in exactly one chapter,
    /// or a chapter does not show one or two of its edits.
    pub fn chapters(&self, below: &dyn Fn(&Rule) -> String) -> Result<Vec<Chapter>, String> {
        let paths = files(&self.root, CHAPTERS).into_iter().filter(|path| path.ends_with(".md"));
        let fresh =
            |path: String| self.chapter(&path, below).map_err(|why| format!("{path}: {why}"));
        let chapters: Vec<_> = paths.map(fresh).collect::<Result<_, _>>()?;
        for (Target { name, .. }, _) in &self.targets {
            let shown = chapters.iter().flat_map(|chapter| &chapter.targets);
            if shown.filter(|shown| *shown == name).count() != 1 {
                let part = format!("`{BEGIN}rules {name} -->` and `{END}`");
                return Err(format!("one chapter in {CHAPTERS} must have the lines {part}"));
            }
        }
        Ok(chapters)
    }

    fn chapter(&self, path: &str, below: &dyn Fn(&Rule) -> String) -> Result<Chapter, String> {
        let written = fs::read_to_string(self.root.join(path)).map_err(|why| why.to_string())?;
        let mut parts = written.split(BEGIN);
        let mut text = parts.next().unwrap_or_default().to_owned();
        let (mut targets, mut titles) = (Vec::new(), BTreeSet::new());
        let mut edits = Vec::new();
        for part in parts {
            let (marker, rest) = part.split_once(" -->").ok_or("a marker lacks its ` -->`")?;
            let (_, rest) = rest.split_once(END).ok_or(format!("{marker} lacks its `{END}`"))?;
            let (kind, names) = marker.split_once(' ').unwrap_or((marker, ""));
            let named = names.split(' ').map(|name| {
                let found = self.targets.iter().find(|(target, _)| target.name == name);
                found.ok_or_else(|| format!("there is no target \"{name}\""))
            });
            let named: Vec<_> = named.collect::<Result<_, _>>()?;
            let generated = match (kind, &named[..]) {
                ("rules", [(target, rules)]) => {
                    if let Some(twice) = rules.iter().find(|rule| !titles.insert(&rule.title)) {
                        return Err(format!("two rules have the title \"{}\"", twice.title));
                    }
                    targets.push(target.name.clone());
                    edits.extend(rules.iter().flat_map(|rule| &rule.edit));
                    rules.iter().map(|rule| markdown::rule(rule, &below(rule))).collect()
                }
                ("checks", _) => markdown::checks(named.iter().map(|(target, _)| target)),
                _ => return Err(format!("{marker}: write `rules TARGET` or `checks TARGET...`")),
            };
            text += &format!("{BEGIN}{marker} -->\n{generated}\n{END}{rest}");
        }
        let shown = edits.iter().filter(|edit| edit.shown).count();
        if !edits.is_empty() && !(1..=2).contains(&shown) {
            return Err(format!("{shown} edits of its rules have `shown = true`: mark one or two"));
        }
        Ok(Chapter { path: path.to_owned(), text, targets })
    }
}
