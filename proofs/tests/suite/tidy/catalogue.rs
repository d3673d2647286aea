//! The catalogue is complete. Each test names what a new target still lacks.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use bisim_proofs::targets::{scoped, targets};
use bisim_proofs::theorems::theorems;

use super::{files, root, text};

#[test]
fn every_model_is_a_target() {
    let names: BTreeSet<_> = targets().iter().map(|target| target.name()).collect();
    for path in files("models/src", ".rs") {
        let text = text(&path);
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        let lines = code.lines().map(str::trim_start);
        for name in lines.filter_map(|line| line.strip_prefix("const NAME: &'static str = \"")) {
            let name = name.trim_end_matches("\";");
            let folder = name.replace('-', "_");
            assert!(
                names.contains(name),
                "{path}: {name} needs proofs/src/FAMILY/{folder}/mod.rs with an ENTRY"
            );
        }
    }
}

#[test]
fn every_folder_of_a_target_is_in_the_catalogue() {
    let listed: BTreeSet<_> = targets().iter().map(|target| target.proofs() + "/mod.rs").collect();
    for path in files("proofs/src", "mod.rs") {
        let text = text(&path);
        if text.contains("fn target() -> Target") || text.contains("const ENTRY:") {
            assert!(text.contains("const ENTRY:"), "{path}: add `pub(crate) const ENTRY: Entry`");
            assert!(
                listed.contains(&path),
                "{path}: add its ENTRY to ENTRIES in its family's mod.rs, and name the folder \
                 after its model; a new family goes into FAMILIES in proofs/src/lib.rs"
            );
        }
    }
}

#[test]
fn every_entry_has_its_theorem_and_its_scopes() {
    let theorems = theorems();
    for target in targets() {
        let (name, folder) = (target.name(), target.proofs());
        let is_specified = root().join(&folder).join("specification.pyv").exists();
        let is_listed = theorems.iter().any(|theorem| theorem.target() == name);
        assert_eq!(is_specified, is_listed, "{folder}: specification.pyv needs `with_theorem`");
        let scopes = format!("models/src/scope/{}", name.replace('-', "_"));
        let has_scopes = root().join(&scopes).exists();
        assert_eq!(has_scopes, scoped(&target).is_some(), "{folder}: {scopes} needs `with_scopes`");
    }
}

#[test]
fn every_family_has_a_feature_and_imports_no_other_family() {
    let (manifest, main) =
        (text("proofs/tests/family/Cargo.toml"), text("proofs/tests/family/main.rs"));
    for family in targets().iter().map(|target| target.folder) {
        assert!(
            manifest.contains(&format!("\n{family} = [")),
            "bisim-family lacks the feature {family}"
        );
        assert!(
            main.contains(&format!("\nmod {family};"))
                && main.contains(&format!(" {family}::ENTRIES,"))
                && main.contains(&format!(" {family}::FAMILY,")),
            "bisim-family lacks the module {family}, its ENTRIES or its FAMILY"
        );
        for path in files(&format!("proofs/src/{family}"), ".rs") {
            let text = text(&path);
            let used = text.split("crate::").skip(1).filter_map(|rest| rest.split("::").next());
            for other in used.filter(|used| *used != family) {
                let is_family = manifest.contains(&format!("\n{other} = ["));
                assert!(!is_family, "{path} uses the family {other}: move what they share");
            }
        }
    }
}

#[test]
fn every_target_is_whole() {
    let mut slugs = BTreeSet::new();
    let mut names = BTreeSet::new();
    for target in targets() {
        let name = target.name();
        assert!(names.insert(name), "{name} is listed twice");
        assert!(!target.bugs.is_empty(), "{name} has no seeded bug");
        assert!(!target.title.is_empty() && !target.papers.is_empty(), "{name} follows no paper");
        for file in target.files {
            assert!(root().join(file).is_file(), "{name}: there is no {file}");
        }
        for property in target.model.properties() {
            assert!(!property.source.is_empty(), "{name}: {} has no source", property.name);
        }
        for class in target.model.actions {
            assert!(!class.source.is_empty(), "{name}: {} has no source", class.name);
        }
        for bug in &target.bugs {
            assert!(slugs.insert(bug.slug), "{} is seeded twice", bug.slug);
            assert!(bug.slug.starts_with(&format!("{}/", target.folder)), "{}", bug.slug);
            assert!(!bug.source.is_empty(), "{} has no source", bug.slug);
            let record = text(bug.record.file());
            let line = record.lines().nth(bug.record.line() as usize - 1).unwrap_or_default();
            assert!(line.contains(bug.slug), "{} is not in {}", bug.slug, bug.record);
            let decided = !bug.mutants.is_empty() || !bug.note.is_empty();
            assert!(decided, "{} has neither a mutant nor a reason", bug.slug);
        }
    }
}

/// The files of a target, each a file or a folder of that name. Without an implementation there is
/// no scenario, and without a mapping the system has the model's own steps.
const FILES: [&str; 9] = [
    "mod",
    "mapping",
    "scenarios",
    "bugs",
    "one_step",
    "recovery",
    "theorem",
    "words",
    "specification.pyv",
];

#[test]
fn every_target_has_the_same_files() {
    for target in targets() {
        let folder = target.proofs();
        let entries = fs::read_dir(root().join(&folder));
        let entries = entries.unwrap_or_else(|why| panic!("{folder}: {why}"));
        let names = entries.map(|entry| entry.expect("the item can be read").file_name());
        let names = names.map(|name| name.to_string_lossy().trim_end_matches(".rs").to_owned());
        let mut names: BTreeSet<String> = names.collect();
        assert!(names.remove("rules.toml"), "{folder} has no rules.toml");
        assert!(names.contains("mod"), "{folder} has no mod.rs");
        for name in &names {
            assert!(FILES.contains(&name.as_str()), "{folder}: {name} is none of {FILES:?}");
        }
        assert!(names.contains("bugs"), "{folder} has no bugs.rs");
    }
}

#[test]
fn every_baseline_has_its_target() {
    let names: BTreeSet<_> = targets().iter().map(|target| target.name().to_owned()).collect();
    for path in files("proofs/baselines", ".toml") {
        let name = Path::new(&path).file_stem().and_then(|stem| stem.to_str()).expect("UTF-8");
        assert!(names.contains(name), "{path} is the baseline of no target");
    }
}
