//! The playground as one HTML file: the crate `bisim-play` as WebAssembly, its script and its text.
//!
//! The file holds everything, because a page that is opened from disk cannot fetch a module.

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Stdio};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use crate::items::Kind;
use crate::puzzles::{self, ALGORITHMS};
use crate::sources::Sources;
use crate::{CHAPTERS, rules_file};

/// The name of the page, at the root of the site.
pub const PAGE: &str = "playground.html";

/// The reason why [`can_build`] returns false, and the cure.
pub const NO_TARGET: &str =
    "the playground needs a WebAssembly target: run `rustup target add wasm32-unknown-unknown`";

const TARGET: &str = "wasm32-unknown-unknown";
const SCRIPTS: [&str; 6] = ["dom", "cluster", "pictures", "panels", "puzzles", "main"];

/// Returns whether the playground has an algorithm of this name.
pub fn has(algorithm: &str) -> bool {
    ALGORITHMS.iter().any(|(name, ..)| *name == algorithm)
}

/// Returns the compiler of the module. `PLAYGROUND_RUSTC` can name one that has the target.
fn rustc() -> OsString {
    env::var_os("PLAYGROUND_RUSTC").or_else(|| env::var_os("RUSTC")).unwrap_or("rustc".into())
}

/// Returns whether the WebAssembly target is installed.
pub fn can_build() -> bool {
    let asked =
        Command::new(rustc()).args(["--print", "target-libdir", "--target", TARGET]).output();
    asked.is_ok_and(|it| Path::new(String::from_utf8_lossy(&it.stdout).trim()).is_dir())
}

/// Builds the module in Cargo's target folder, and returns the page. If the page is part of the
/// book, it links to the chapters.
///
/// # Errors
/// If the module does not compile, or a rule or a puzzle names code that does not exist.
pub fn build(root: &Path, target_folder: &Path, is_in_book: bool) -> Result<String, String> {
    let mut sources = Sources::new(root);
    let content = content(&mut sources, is_in_book)?;
    let module = module(root, target_folder)?;

    let read = |name: &str| sources.read(&format!("proofs/site/play/page/{name}"));
    let scripts: Result<String, _> =
        SCRIPTS.iter().map(|name| read(&format!("{name}.js"))).collect();
    Ok(read("index.html")?
        .replacen("@STYLE@", &read("style.css")?, 1)
        .replacen("@SCRIPT@", &scripts?, 1)
        .replacen("@MODULE@", &BASE64_STANDARD.encode(module), 1)
        // An excerpt must not be able to end the element that holds it.
        .replacen("@CONTENT@", &content.to_string().replace('<', "\\u003c"), 1))
}

fn module(root: &Path, target_folder: &Path) -> Result<Vec<u8>, String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "-p", "bisim-play", "--profile", "play", "--target", TARGET]);
    // `PLAYGROUND_RUSTC` may be older than the compiler that has built this program.
    cargo.arg("--ignore-rust-version");
    cargo.arg("--target-dir").arg(target_folder).current_dir(root).stdin(Stdio::null());
    // `RUSTFLAGS` would replace the target's flags in .cargo/config.toml.
    cargo.env("RUSTC", rustc()).env_remove("RUSTFLAGS");
    if !cargo.status().is_ok_and(|status| status.success()) {
        return Err("the playground's module does not compile: see above".to_owned());
    }
    let path = target_folder.join(TARGET).join("play/bisim_play.wasm");
    std::fs::read(&path).map_err(|why| format!("{}: {why}", path.display()))
}

/// Returns each algorithm's rules and puzzles, with their lines of code.
fn content(sources: &mut Sources, is_in_book: bool) -> Result<Value, String> {
    let mut content = json!({});
    for (name, folder, chapter) in ALGORITHMS {
        let folder = format!("proofs/src/{folder}");
        let file: rules_file::File = sources.toml(&format!("{folder}/rules.toml"))?;
        let small = file.small.as_ref();
        let small = small.ok_or_else(|| format!("{folder}/rules.toml needs `small`"))?;
        let mut rules = Vec::new();
        for rule in file.rule.iter().filter(|rule| !rule.small.is_empty()) {
            let mut find = |names: &[String], within: &[String]| {
                let found = names.iter().map(|name| sources.find(Kind::Shipped, name, within));
                found.collect::<Result<Vec<_>, _>>()
            };
            rules.push(json!({
                "title": rule.title,
                "says": rule.says,
                "paper": rule.paper,
                "actions": rule.actions,
                "small": find(&rule.small, std::slice::from_ref(small))?,
                "model": find(&rule.model, &file.model)?,
            }));
        }
        let puzzles = puzzles::of_target(sources, &folder, &file)?;
        let puzzles =
            puzzles.iter().filter_map(|it| it.content(sources, &folder, small).transpose());
        content[name] = json!({
            "file": small,
            "chapter": is_in_book.then(|| format!("{CHAPTERS}/{chapter}.html")),
            "rules": rules,
            "puzzles": puzzles.collect::<Result<Vec<_>, _>>()?,
        });
    }
    Ok(content)
}
