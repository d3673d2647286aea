//! Collects the entries of the catalogue, and embeds the baselines, so that an installed command
//! compares them without a checkout. `bisim-family` runs this script too.
//!
//! The list comes from the `mod` lines of the families, because rustfmt does not follow a module
//! that a macro declares.

use std::path::Path;
use std::{env, fs, io};

/// The families, in reading order.
const FAMILIES: [&str; 11] = [
    "counter",
    "lock",
    "channel",
    "scheduler",
    "rpc",
    "paxos",
    "raft",
    "zab",
    "service",
    "hash_ring",
    "classics",
];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let is_whole = env!("CARGO_PKG_NAME") == "bisim-proofs";
    let proofs = Path::new(if is_whole { "." } else { "../.." });
    // In a clone without symbolic links, a link is a file that holds the path of its target.
    let ring = proofs.join("src/hash_ring/hash_ring/mapping/small_ring.rs");
    if fs::read_to_string(ring).is_ok_and(|text| text.starts_with("../")) {
        println!(
            "cargo::error=`small_ring.rs` must be a symbolic link: clone again with \
             `git clone -c core.symlinks=true` (on Windows, in Developer Mode)"
        );
    }
    let mut entries = Vec::new();
    for family in FAMILIES {
        if is_whole || env::var_os(format!("CARGO_FEATURE_{}", family.to_uppercase())).is_some() {
            let targets = targets(&proofs.join("src").join(family))?;
            entries
                .extend(targets.iter().map(|target| format!("crate::{family}::{target}::ENTRY")));
        }
    }
    let baselines = baselines(&proofs.join("baselines"))?;
    let out = env::var("OUT_DIR")?;
    fs::write(Path::new(&out).join("entries.rs"), format!("&[{}]", entries.join(", ")))?;
    Ok(fs::write(Path::new(&out).join("baselines.rs"), format!("&{baselines:?}"))?)
}

/// Returns the modules of a family that define an `ENTRY`, in the order of their declarations.
fn targets(family: &Path) -> io::Result<Vec<String>> {
    println!("cargo::rerun-if-changed={}", family.display());
    let declarations = fs::read_to_string(family.join("mod.rs"))?;
    let modules = declarations.lines().filter_map(|line| {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["mod", name, ..] | ["pub" | "pub(crate)", "mod", name, ..] => name.strip_suffix(';'),
            _ => None,
        }
    });
    let has_entry = |module: &&str| {
        let text = fs::read_to_string(family.join(module).join("mod.rs"));
        text.is_ok_and(|text| text.contains("const ENTRY:"))
    };
    Ok(modules.filter(has_entry).map(str::to_owned).collect())
}

/// Returns the name of each target with the text of its baseline, sorted by name.
fn baselines(folder: &Path) -> io::Result<Vec<(String, String)>> {
    println!("cargo::rerun-if-changed={}", folder.display());
    let mut baselines = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if let Some(target) = name.strip_suffix(".toml").filter(|name| !name.starts_with('.')) {
            baselines.push((target.to_owned(), fs::read_to_string(entry.path())?));
        }
    }
    baselines.sort();
    Ok(baselines)
}
