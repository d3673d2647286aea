//! The files of the repository, and the one item in them that a name means.

use std::collections::BTreeMap;
use std::fs;
use std::ops::RangeInclusive;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use walkdir::{DirEntry, WalkDir};

use crate::items::{self, Item, Kind};

/// A piece of a file.
#[derive(Clone, Debug, Serialize)]
pub struct Excerpt {
    /// The name of the item, with its type if the rule gives one.
    pub name: String,
    /// The file, from the root of the repository.
    pub file: String,
    /// The number of its first line.
    pub line: usize,
    /// Its lines, without their common indentation.
    pub text: String,
    /// The lines of `text` that carry a rule, counted from 0.
    #[serde(skip)]
    pub marked_offsets: Vec<usize>,
}

impl Excerpt {
    pub(crate) fn cut(name: &str, file: &str, text: &str, lines: &RangeInclusive<usize>) -> Self {
        let cut: Vec<_> = text.lines().take(*lines.end()).skip(lines.start() - 1).collect();
        let filled = cut.iter().filter(|line| !line.is_empty());
        let indent = filled.map(|line| line.len() - line.trim_start_matches(' ').len()).min();
        let cut = cut.iter().map(|line| line.get(indent.unwrap_or(0)..).unwrap_or_default());
        let text = cut.collect::<Vec<_>>().join("\n");
        let (name, file) = (name.to_owned(), file.to_owned());
        Self { name, file, line: *lines.start(), text, marked_offsets: Vec::new() }
    }
}

/// Returns the files at or below a path, as sorted paths from the root. It leaves out symbolic
/// links, hidden files and the folders `target` of builds.
pub fn files(root: &Path, path: &str) -> Vec<String> {
    let is_left_out = |name: &str| name.starts_with('.') || name == "target";
    let entries = WalkDir::new(root.join(path)).into_iter().filter_entry(|entry| {
        entry.depth() == 0 || !entry.file_name().to_str().is_none_or(is_left_out)
    });
    let relative = |entry: DirEntry| {
        Some(entry.path().strip_prefix(root).ok()?.to_str()?.replace(MAIN_SEPARATOR, "/"))
    };
    let files = entries.flatten().filter(|entry| entry.file_type().is_file());
    let mut found: Vec<_> = files.filter_map(relative).collect();
    found.sort();
    found
}

struct Source {
    text: String,
    /// The file's items, once a name that occurs in its text was looked up.
    items: Option<Vec<Item>>,
}

pub(crate) struct Sources {
    root: PathBuf,
    /// Every Rust file of the crates, by its path from the root.
    rust: BTreeMap<String, Source>,
}

impl Sources {
    pub(crate) fn new(root: &Path) -> Self {
        let folders = ["models", "impls", "proofs", "benches/tests"];
        let paths = folders.into_iter().flat_map(|path| files(root, path));
        let read = |path: String| {
            let text = fs::read_to_string(root.join(&path)).ok()?;
            Some((path, Source { text, items: None }))
        };
        let rust = paths.filter(|path| path.ends_with(".rs")).filter_map(read).collect();
        Self { root: root.to_owned(), rust }
    }

    pub(crate) fn read(&self, path: &str) -> Result<String, String> {
        fs::read_to_string(self.root.join(path)).map_err(|why| format!("{path}: {why}"))
    }

    pub(crate) fn toml<T: DeserializeOwned>(&self, path: &str) -> Result<T, String> {
        toml::from_str(&self.read(path)?)
            .map_err(|why| format!("{path}: {}", why.to_string().trim()))
    }

    /// Returns the first file below a folder that contains the text.
    pub(crate) fn file_with(&self, folder: &str, text: &str) -> Option<&str> {
        let mut below = self.rust.iter().filter(|(path, _)| is_within(path, folder));
        below.find(|(_, source)| source.text.contains(text)).map(|(path, _)| path.as_str())
    }

    /// Returns the number of the first line of a Rust file that contains the text.
    pub(crate) fn line_with(&self, path: &str, text: &str) -> Option<usize> {
        Some(1 + self.rust.get(path)?.text.lines().position(|line| line.contains(text))?)
    }

    /// Returns the one item of a kind that `[file.rs: ][Type::]name` means in these files and
    /// folders.
    pub(crate) fn find(
        &mut self,
        kind: Kind,
        written: &str,
        within: &[String],
    ) -> Result<Excerpt, String> {
        let (file, qualified) = match written.split_once(".rs: ") {
            Some((file, rest)) => (format!("/{file}.rs"), rest),
            None => (String::new(), written),
        };
        let (owner, name) = qualified.rsplit_once("::").unzip();
        let name = name.unwrap_or(qualified);
        let mut found = Vec::new();
        for (path, Source { text, items }) in &mut self.rust {
            let is_chosen = within.iter().any(|place| is_within(path, place))
                && path.ends_with(&file)
                && (kind == Kind::Test || !is_of_tests(path));
            if !is_chosen || !text.contains(name) {
                continue;
            }
            if items.is_none() {
                *items = Some(items::of(text).map_err(|why| format!("{path}: {why}"))?);
            }
            let named = items.iter().flatten().filter(|it| it.kind == kind && it.name == name);
            for item in named.filter(|item| owner.is_none_or(|owner| owner == item.owner)) {
                let shown = qualified.trim_start_matches("self::");
                found.push((Excerpt::cut(shown, path, text, &item.lines), item.owner.clone()));
            }
        }
        if found.len() > 1 {
            let places = found.iter().map(|(it, owner)| format!("{}: {owner}::{name}", it.file));
            let places = places.collect::<Vec<_>>().join("; ");
            return Err(format!(
                "`{written}` means several items: name its file or type ({places})"
            ));
        }
        let missing = || format!("there is no `{written}` in {}", within.join(", "));
        found.pop().map(|(excerpt, _)| excerpt).ok_or_else(missing)
    }
}

fn is_within(path: &str, place: &str) -> bool {
    Path::new(path).starts_with(place)
}

fn is_of_tests(path: &str) -> bool {
    ["/tests/", "/tests.rs", "/testing.rs"].iter().any(|part| path.contains(part))
}
