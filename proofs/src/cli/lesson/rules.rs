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
    /// Returns the title and the wording as one paragraph, without Markdown's links and emphasis.
    pub(super) fn plain_text(&self) -> String {
        let mut text = format!("{}. {}", self.title, self.says.trim().replace('\n', " "));
        while let Some((left, right)) = text.split_once("](")
            && let Some((before, label)) = left.rsplit_once('[')
            && let Some((_, after)) = right.split_once(')')
        {
            text = [before, label, after].concat();
        }
        text.replace('*', "")
    }
}

/// Returns the rules of `target` that the bug named `slug` breaks, or else those of other targets.
pub(super) fn against(target: &str, slug: &str) -> Vec<Rule> {
    let broken = |&(_, text): &(&str, &str)| {
        let rules = toml::from_str::<File>(text).into_iter().flat_map(|file| file.rule);
        Vec::from_iter(rules.filter(|rule| rule.bugs.iter().any(|it| it == slug)))
    };
    let own = Vec::from_iter(FILES.iter().filter(|(name, _)| *name == target).flat_map(broken));
    if own.is_empty() { FILES.iter().flat_map(broken).collect() } else { own }
}

/// Returns the path of the chapter that explains `target`.
pub(super) fn chapter(target: &str) -> String {
    let name = match target {
        "rendezvous" | "channel-futures" | "fifo" => "channel",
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
