//! The rules of each target's `rules.toml`, and the chapter that shows them.

use serde::Deserialize;

/// The name of each target with the text of its `rules.toml`, as the build script has found them.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/rules.rs"));

#[derive(Deserialize)]
struct File {
    rule: Vec<Rule>,
}

#[derive(Deserialize)]
pub(super) struct Rule {
    title: String,
    says: String,
    /// The slugs of the bugs that break the rule.
    #[serde(default)]
    bugs: Vec<String>,
}

impl Rule {
    /// Returns the title and the wording as one paragraph, with each Markdown link as its text.
    pub(super) fn plain_text(&self) -> String {
        let mut text = format!("{}. {}", self.title, self.says.trim().replace('\n', " "));
        while let Some((left, right)) = text.split_once("](")
            && let Some((before, label)) = left.rsplit_once('[')
            && let Some((_, after)) = right.split_once(')')
        {
            text = [before, label, after].concat();
        }
        text
    }
}

/// Returns the rules of `target` that the bug named `slug` breaks, or else those of other targets.
pub(super) fn against(target: &str, slug: &str) -> impl Iterator<Item = Rule> {
    let quoted = format!("{slug:?}");
    let is_own = FILES.iter().any(|(name, text)| *name == target && text.contains(&quoted));
    let texts = FILES
        .iter()
        .filter(move |(name, text)| if is_own { *name == target } else { text.contains(&quoted) });
    let files = texts.filter_map(|(_, text)| toml::from_str::<File>(text).ok());
    files.flat_map(|file| file.rule).filter(move |rule| rule.bugs.iter().any(|it| it == slug))
}

/// Returns the path of the chapter that explains `target`.
pub(super) fn chapter(target: &str) -> String {
    let name = match target {
        "rendezvous" | "fifo" => "channel",
        "blocking-queue" => "condvar",
        "shared-counter" | "striped-counter" => "counter",
        "task-queue" | "sleep-protocol" | "fork-join" => "executor",
        "g-counter" | "pn-counter" | "escrow-counter" => "gossip-counters",
        "bounded-load" => "hash-ring",
        "abstract-lock" | "peterson" | "dijkstra-mutex" | "bakery" | "lamport-mutex"
        | "readers-writers" => "mutual-exclusion",
        "consensus" | "voting" => "paxos",
        "alternating-bit" => "rpc",
        "reconfiguration" | "read-index" | "journal" => "service",
        "timing-wheel" => "timers",
        _ => target,
    };
    format!("docs/algorithms/{name}.md")
}
