//! The counterexamples of the seeded bugs, as the command `bisim` finds and draws them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::{fs, thread};

use bisim_book::{Chapter, playground};
use serde::Deserialize;

use crate::html::{THEME, anchor, escape, to_root};
use crate::{Result, write};

/// The run of each bug, by its slug.
pub(crate) type Runs = BTreeMap<String, Run>;

/// One result of `bisim bugs --json`.
#[derive(Deserialize)]
pub(crate) struct Run {
    /// The bug's code in the catalogue, or `own` if it has none.
    pub(crate) row: String,
    pub(crate) title: String,
    pub(crate) note: String,
    /// The place of the bug's record, as `FILE:LINE:COLUMN`.
    pub(crate) record: String,
    pub(crate) model_only: bool,
    pub(crate) mutants: Vec<Mutant>,
    /// The page that plays its counterexample.
    #[serde(skip)]
    player: PathBuf,
}

#[derive(Deserialize)]
pub(crate) struct Mutant {
    /// The property or the check that fails.
    pub(crate) check: String,
    /// The length of the counterexample, if there is one.
    pub(crate) steps: Option<usize>,
    killed: bool,
}

#[derive(Deserialize)]
struct Output {
    results: [Run; 1],
}

/// Returns the page of a bug's counterexamples, from the root of the site.
pub(crate) fn page(slug: &str) -> String {
    format!("counterexamples/{slug}.html")
}

/// Runs the named bugs on all cores. `folder` keeps the results until the command changes.
pub(crate) fn run<'a>(
    bisim: &Path,
    folder: &Path,
    bugs: impl Iterator<Item = &'a str>,
) -> Result<Runs> {
    let slugs: BTreeSet<_> = bugs.collect();
    let (count, queue) = (slugs.len(), Mutex::new(slugs.into_iter().enumerate()));
    let next = || queue.lock().expect("no thread panics with the queue").next();
    let work = || {
        let one = |(at, slug): (usize, &str)| {
            let run = run_one(bisim, &folder.join(slug), slug, (at + 1, count));
            Ok((slug.to_owned(), run.map_err(|why| format!("{slug}: {why}"))?))
        };
        std::iter::from_fn(next).map(one).collect::<Result<Runs>>()
    };
    thread::scope(|scope| {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_fold(Runs::new(), |mut runs, worker| {
            runs.extend(worker.join().map_err(|_| "a thread has panicked")??);
            Ok(runs)
        })
    })
}

fn run_one(bisim: &Path, folder: &Path, slug: &str, (at, count): (usize, usize)) -> Result<Run> {
    let (result, player) = (folder.join("result.json"), folder.join("player.html"));
    let modified = |path: &Path| path.metadata().and_then(|file| file.modified()).ok();
    let read = || fs::read(&result).ok().and_then(|json| parse(&json).ok());
    let mut run = read().filter(|_| modified(&result) > modified(bisim));
    // The smaller bounds are quicker, and often give the shorter counterexample.
    for preset in ["quick", "standard"] {
        if run.as_ref().is_some_and(Run::is_killed) {
            break;
        }
        eprintln!("{at} of {count}: bisim bugs {slug} --preset {preset}");
        fs::create_dir_all(folder)?;
        let mut command = Command::new(bisim);
        command.args(["bugs", slug, "--json", "--preset", preset, "--html"]).arg(&player);
        let output = command.current_dir(folder).stdin(Stdio::null()).output()?;
        let said = |_| String::from_utf8_lossy(&output.stderr).into_owned();
        run = Some(parse(&output.stdout).map_err(said)?);
        write(&result, &output.stdout)?;
    }
    let run = run.filter(Run::is_killed).ok_or("a mutant survives")?;
    Ok(Run { player, ..run })
}

fn parse(json: &[u8]) -> Result<Run> {
    let Output { results: [run] } = serde_json::from_slice(json)?;
    Ok(run)
}

impl Run {
    fn is_killed(&self) -> bool {
        self.mutants.iter().all(|mutant| mutant.killed)
    }
}

/// Returns the path and the text of each bug's page. It links to its chapter, to the puzzle of its
/// name, to the rules that show it with their puzzles, and to its entry in the page `list`.
pub(crate) fn pages(
    runs: &Runs,
    chapters: &[Chapter],
    (list, has_playground): (&str, bool),
) -> Result<Vec<(String, String)>> {
    let page_of = |(slug, run): (&String, &Run)| {
        let (path, name, mut links) = (page(slug), slug.split('/').nth(1), String::new());
        let mut link = |markdown: &str, anchor: &str, text: &str| {
            let address =
                format!("{}{}#{anchor}", to_root(&path), markdown.replace(".md", ".html"));
            links += &format!(r#"<a href="{address}" target="_top">{}</a> &emsp;"#, escape(text));
        };
        let mut player = fs::read_to_string(&run.player)?;
        for chapter in chapters {
            // A page on its own can only name its chapter.
            let named = format!(",\"Chapter: {}\"", chapter.path);
            if player.contains(&named) {
                player = player.replace(&named, "");
                link(&chapter.path, "", "← Chapter");
            }
            let puzzles = |text| str::lines(text).filter_map(puzzle).filter(|_| has_playground);
            // The rule that lists a bug need not be the one that its puzzle breaks.
            let is_own = |(_, anchor): &(_, &str)| anchor.split([':', '/']).nth(1) == name;
            for section in chapter.text.split("\n### ").filter(|section| section.contains(&path)) {
                let title = section.lines().next().unwrap_or_default();
                link(&chapter.path, &anchor(title), &format!("← {}", title.replace('`', "")));
                let own = puzzles(&chapter.text).filter(is_own).map(|it| ("Puzzle", it));
                let others = puzzles(section).filter(|it| !is_own(it));
                let others = others.map(|it| ("Puzzle of the same rule", it));
                for (kind, (goal, anchor)) in own.chain(others) {
                    link(playground::PAGE, anchor, &format!("{kind}: {goal}"));
                }
            }
        }
        link(list, slug, "← Known bugs");
        let header = format!("{THEME}<header><p id=\"links\">{links}</p>");
        Ok((path, player.replacen("<header>", &header, 1)))
    };
    runs.iter().map(page_of).collect()
}

/// Adds a link to a bug's page below each block of `chapter` whose last command seeds that bug.
pub(crate) fn link_commands(chapter: &mut Chapter, runs: &Runs) {
    for slug in runs.keys() {
        let end = format!("--bug {slug}\n```\n");
        let address = to_root(&chapter.path) + &page(slug);
        let link = format!("{end}\n<p><a href=\"{address}\">▶ Step through this run</a></p>\n");
        chapter.text = chapter.text.replace(&end, &link);
    }
}

/// Returns the goal and the anchor of the puzzle that a line of a chapter links to, if it does.
fn puzzle(line: &str) -> Option<(&str, &str)> {
    let (goal, rest) = line.strip_prefix("- Puzzle: [")?.split_once("](../playground.md#")?;
    Some((goal, rest.split_once(')')?.0))
}
