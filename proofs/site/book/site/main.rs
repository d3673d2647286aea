//! Builds the manual as a site that opens from disk: `cargo book [BINARY]`.
//!
//! BINARY is the command `bisim`. Without it, the release build of this clone is used.

mod html;
mod known_bugs;
mod pages;
mod panes;
mod source;
mod traces;

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use bisim_book::{Book, Chapter, playground};
use mdbook_driver::MDBook;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

fn main() -> ExitCode {
    match build() {
        Ok(front) => {
            println!("Open {}", front.display());
            ExitCode::SUCCESS
        }
        Err(why) => {
            eprintln!("error: {why}");
            ExitCode::FAILURE
        }
    }
}

/// Builds the site, and returns its front page.
fn build() -> Result<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").canonicalize()?;
    // This program is the file `site` in the folder of the profile `book`.
    let profile = env::current_exe()?.parent().ok_or("the program has no folder")?.to_owned();
    let (work, site) = (profile.join("work"), profile.join("html"));
    let bisim = command(&root, &profile)?;
    let list = Command::new(&bisim).args(["list", "--json"]).output();
    let list = list.map_err(|why| format!("{}: {why}", bisim.display()))?;
    let book = Book::read(&root, &String::from_utf8_lossy(&list.stdout))?;
    write(&work.join("catalogue.json"), &list.stdout)?;

    let bug_list = fs::read_to_string(root.join(known_bugs::PAGE))?;
    let of_rules = book.rules().flat_map(|rule| &rule.bugs).map(|bug| bug.slug.as_str());
    let bugs = of_rules.chain(bug_list.lines().filter_map(known_bugs::slug));
    let runs = traces::run(&bisim, &work.join("traces"), bugs)?;
    let mut chapters = book.chapters(&|rule| panes::below(rule, &runs))?;
    let has_playground = playground::can_build();
    let counterexamples = traces::pages(&runs, &chapters, (known_bugs::PAGE, has_playground))?;
    chapters.iter_mut().for_each(|chapter| traces::link_commands(chapter, &runs));
    let text = known_bugs::with_details(&bug_list, &runs);
    chapters.push(Chapter { path: known_bugs::PAGE.to_owned(), text, targets: Vec::new() });
    let markdown = work.join("src");
    if markdown.exists() {
        fs::remove_dir_all(&markdown)?;
    }
    let linked = pages::write(&root, chapters, &markdown, has_playground)?;
    write(&work.join("book.toml"), include_str!("book.toml"))?;
    write(&work.join("book.css"), include_str!("book.css"))?;
    write(&work.join("panes.js"), include_str!("panes.js"))?;
    write(&work.join("players.js"), include_str!("players.js"))?;
    write(&work.join("search.js"), include_str!("search.js"))?;
    MDBook::load(&work)?.build()?;

    source::write(&root, &linked, &site)?;
    counterexamples.iter().try_for_each(|(path, page)| write(&site.join(path), page))?;
    if has_playground {
        let target_folder = profile.parent().ok_or("the profile has no folder")?;
        write(&site.join(playground::PAGE), playground::build(&root, target_folder, true)?)?;
    } else {
        println!("The book is complete, but {}", playground::NO_TARGET);
    }
    Ok(site.join("index.html"))
}

/// Returns the command `bisim`, which it builds unless the user has named one.
fn command(root: &Path, profile: &Path) -> Result<PathBuf> {
    match &env::args_os().skip(1).map(PathBuf::from).collect::<Vec<_>>()[..] {
        [] => {
            let mut cargo = Command::new(env!("CARGO"));
            cargo.args(["build", "--release"]).current_dir(root).stdin(Stdio::null());
            if !cargo.status()?.success() {
                return Err("`cargo build --release` failed: see above".into());
            }
            Ok(profile.with_file_name("release").join(format!("bisim{}", env::consts::EXE_SUFFIX)))
        }
        [named] if named.is_file() => Ok(named.canonicalize()?),
        _ => {
            Err("usage: cargo book [BINARY], where BINARY is the file of the command bisim".into())
        }
    }
}

/// Writes a file, and the folders above it.
fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
    let written = folder.and_then(|()| fs::write(path, content));
    Ok(written.map_err(|why| format!("{}: {why}", path.display()))?)
}
