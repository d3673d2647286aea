//! Generates the head of each family's file in `proofs/tests/properties`, from the catalogue.

use bisim_proofs::evidence::{ConformOptions, Evidence, Target};
use bisim_proofs::targets::targets;
use serde_json::Value;

use super::book::LIST;
use super::tables::is_fresh;
use super::{root, text};

const MAX_COLUMNS: usize = 100;

/// A function that draws cases, runs the code and compares it with the model.
struct Property {
    function: &'static str,
    file: &'static str,
    /// A sentence that follows the description of the cases, and names their source.
    draws: &'static str,
}

const THREADS: Property = Property {
    function: "sampled",
    file: "proofs/conformance/src/threads/sample.rs",
    draws: "proptest draws these and shuttle's schedule.",
};
const CLUSTER: Property = Property {
    function: "sample_for",
    file: "proofs/conformance/src/sampling/run.rs",
    draws: "proptest draws a cluster and a seed. Our sampler draws the events and the \
            faults, or extends an earlier run.",
};
const SEQUENCE: Property = Property {
    function: "sample",
    file: "proofs/conformance/src/sequences/run.rs",
    draws: "proptest draws the bounds and the operations.",
};
const ELECTIONS: Property = Property {
    function: "conform",
    file: "proofs/src/raft/raft_elections/scenarios.rs",
    draws: "Our sampler draws the cluster, the events and the faults. proptest draws nothing.",
};

/// Each target with code, the property of its first sampled system, and the function and the file
/// of that system's generator.
const SAMPLED_TARGETS: &[(&str, Property, &str, &str)] = &[
    ("counter", THREADS, "sampled", "proofs/src/counter/counter/mapping.rs"),
    ("shared-counter", THREADS, "sampled", "proofs/src/counter/shared_counter/scenarios/mod.rs"),
    ("striped-counter", THREADS, "sampled", "proofs/src/counter/striped_counter/scenarios.rs"),
    ("g-counter", CLUSTER, "scopes", "proofs/src/counter/gossip.rs"),
    ("pn-counter", CLUSTER, "scopes", "proofs/src/counter/gossip.rs"),
    ("escrow-counter", CLUSTER, "scopes", "proofs/src/counter/gossip.rs"),
    ("replicated-counter", CLUSTER, "scopes", "proofs/src/counter/replicated_counter/mapping.rs"),
    ("mutex", THREADS, "sampled", "proofs/conformance/src/threads/algorithm.rs"),
    ("condvar", THREADS, "sampled", "proofs/src/lock/condvar/scenarios/mod.rs"),
    ("rw-lock", THREADS, "sampled", "proofs/src/lock/rw_lock/scenarios.rs"),
    ("ticket-lock", THREADS, "sampled", "proofs/conformance/src/threads/algorithm.rs"),
    ("semaphore", THREADS, "sampled", "proofs/src/lock/semaphore/scenarios.rs"),
    ("permits", THREADS, "sampled", "proofs/src/lock/permits/scenarios.rs"),
    ("wait-group", THREADS, "sampled", "proofs/src/lock/wait_group/scenarios.rs"),
    ("actor-lock", THREADS, "sampled", "proofs/src/lock/actor_lock/scenarios.rs"),
    ("lease-lock", CLUSTER, "scopes", "proofs/src/lock/lease_lock/mapping.rs"),
    ("channel", THREADS, "sampled", "proofs/src/channel/channel/scenarios/mod.rs"),
    ("rendezvous", THREADS, "sampled", "proofs/src/channel/channel/scenarios/mod.rs"),
    ("channel-futures", THREADS, "sampled", "proofs/src/channel/channel_futures/scenarios/mod.rs"),
    ("select", THREADS, "sampled", "proofs/src/channel/select/scenarios/mod.rs"),
    ("blocking-queue", THREADS, "sampled", "proofs/src/channel/blocking_queue/scenarios.rs"),
    ("task-queue", THREADS, "sampled", "proofs/src/scheduler/task_queue/scenarios.rs"),
    ("work-stealing", THREADS, "sampled", "proofs/src/scheduler/work_stealing/scenarios.rs"),
    ("sleep-protocol", THREADS, "sampled", "proofs/src/scheduler/sleep_protocol/scenarios.rs"),
    ("executor", THREADS, "sampled", "proofs/src/scheduler/executor/scenarios.rs"),
    ("fork-join", THREADS, "sampled", "proofs/src/scheduler/fork_join/scenarios/mod.rs"),
    ("async-tasks", THREADS, "sampled", "proofs/src/scheduler/async_tasks/scenarios.rs"),
    ("timing-wheel", SEQUENCE, "operations", "proofs/src/scheduler/timing_wheel/scenarios.rs"),
    ("timers", THREADS, "sampled", "proofs/src/scheduler/timers/scenarios/mod.rs"),
    ("lease-queue", CLUSTER, "scopes", "proofs/src/scheduler/lease_queue/mapping.rs"),
    ("rpc", CLUSTER, "scopes", "proofs/src/rpc/rpc/mapping.rs"),
    ("paxos", CLUSTER, "scopes", "proofs/src/paxos/paxos/scenarios/mod.rs"),
    ("multi-paxos", CLUSTER, "scopes", "proofs/src/paxos/multi_paxos/mapping/mod.rs"),
    ("raft", CLUSTER, "scopes", "proofs/src/raft/raft/scenarios/mod.rs"),
    ("raft-elections", ELECTIONS, "random", "proofs/src/raft/raft_elections/scenarios.rs"),
    ("zab", CLUSTER, "scopes", "proofs/src/zab/zab/mapping/mod.rs"),
    ("reconfiguration", CLUSTER, "any", "proofs/src/service/sampled/bounds.rs"),
    ("read-index", CLUSTER, "any", "proofs/src/service/sampled/bounds.rs"),
    ("journal", SEQUENCE, "operations", "proofs/src/service/journal/scenarios/mod.rs"),
    ("hash-ring", SEQUENCE, "sampled_operations", "proofs/src/hash_ring/hash_ring/scenarios.rs"),
    ("bounded-load", SEQUENCE, "operations", "proofs/src/hash_ring/bounded_load/scenarios.rs"),
];

/// Returns an item of a list in a module's documentation, on as many lines as it needs.
fn item(label: &str, text: &str) -> String {
    let mut lines = vec![format!("//! - {label}:")];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("the label is the first line");
        if line.chars().count() + 1 + word.chars().count() <= MAX_COLUMNS {
            *line += &format!(" {word}");
        } else {
            lines.push(format!("//!   {word}"));
        }
    }
    lines.join("\n") + "\n"
}

fn quoted<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("`{}`", name.as_ref()))).join(", ")
}

/// Returns the description that the target's first sampled system gives of its cases.
fn cases(target: &Target) -> Option<String> {
    let system = target.systems.iter().find(|it| it.evidence().contains(&Evidence::Sampled))?;
    let options = ConformOptions { cases: 1, quick: true, ..ConformOptions::default() };
    let reports = system.conform_by(Evidence::Sampled, &options);
    let mut scope = reports[0].scope.trim_start_matches("shuttle: ");
    for ending in ["; random schedules", ", schedules of up to ", ", seed "] {
        scope = scope.split(ending).next()?;
    }
    Some(if reports.len() > 1 { format!("{scope}; and others") } else { scope.to_owned() })
}

/// Returns the files of the target's code. If its entry names only a page, its rules name them.
fn code(target: &Target) -> String {
    let is_code = |path: &&&str| path.starts_with("impls/") && path.ends_with(".rs");
    let listed = quoted(target.files.iter().filter(is_code));
    if !listed.is_empty() {
        return listed;
    }
    let rules = text(&format!("{}/rules.toml", target.proofs()));
    let rules: toml::Table = rules.parse().expect("the rules are TOML");
    let listed = rules["code"].as_array().expect("the rules list the code");
    quoted(listed.iter().filter_map(toml::Value::as_str))
}

/// Returns the file or the folder of the target's mapping, which some targets share.
fn mapping(target: &Target) -> String {
    let module = match target.name() {
        "g-counter" | "pn-counter" | "escrow-counter" => "proofs/src/counter/gossip".to_owned(),
        "rendezvous" => "proofs/src/channel/channel/mapping".to_owned(),
        _ => format!("{}/mapping", target.proofs()),
    };
    let paths = [format!("{module}.rs"), module.clone()];
    let path = paths.into_iter().find(|it| root().join(it).exists());
    path.unwrap_or_else(|| panic!("write {module}.rs, or correct `mapping` in {}", file!()))
}

/// Returns the name of a function with its file. Panics if the file lacks that function.
fn located(function: &str, file: &str) -> String {
    let source = text(file);
    let is_defined = ['(', '<'].iter().any(|next| source.contains(&format!("fn {function}{next}")));
    assert!(is_defined, "{file} has no function `{function}`: correct the name in {}", file!());
    format!("`{function}` in `{file}`")
}

fn section(target: &Target, tests: &[&str]) -> String {
    let mut text = format!("//!\n//! # {}\n//!\n{}", target.name(), item("Tests", &quoted(tests)));
    let models = target.files.iter().filter(|path| path.starts_with("models/"));
    text += &item("Model", &quoted(models));
    if let Some(cases) = cases(target) {
        let name = target.name();
        let row = SAMPLED_TARGETS.iter().find(|(listed, ..)| *listed == name);
        let Some((_, property, generator, file)) = row else {
            panic!(
                "add a row for \"{name}\" to `SAMPLED_TARGETS` in {}, with its property (such as \
                 `THREADS`), the function that generates its cases, and that function's file",
                file!()
            );
        };
        text += &item("Code", &code(target));
        text += &item("Property", &located(property.function, property.file));
        text += &item("Generator", &located(generator, file));
        text += &item("Cases", &format!("{cases}. {}", property.draws));
        text += &item("Mapping", &quoted([mapping(target)]));
    }
    text
}

fn head(family: &[Target], list: &Value) -> String {
    let name = family[0].folder;
    let mut head = format!(
        "//! The named tests of the family `{name}`, at full size. This head is generated.\n\
         //!\n\
         //! `cargo test -p bisim-family -F {name}` runs them. `docs/property-tests.md` has more.\n"
    );
    if family.iter().any(|target| target.evidence().contains(&Evidence::Sampled)) {
        head += "\
            //! Each test `sampled` calls the function under \"Property\", which draws the cases,\n\
            //! runs the code and compares each step with the model. A target's `mod.rs` may add\n\
            //! further checks to that test. Those need not use proptest or the model.\n";
    }
    let mut others = Vec::new();
    for target in family {
        let mut entries = list["targets"].as_array().into_iter().flatten();
        let entry = entries.find(|it| it["target"] == target.name()).expect("it is listed");
        let tests = entry["tests"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let prefix = format!("{}::", target.name().replace('-', "_"));
        let (own, shared): (Vec<_>, Vec<_>) = tests.partition(|test| test.starts_with(&prefix));
        head += &section(target, &own);
        others.extend(shared);
    }
    others.sort_unstable();
    others.dedup();
    if !others.is_empty() {
        head += &format!("//!\n//! # The whole family\n//!\n{}", item("Tests", &quoted(others)));
    }
    head
}

#[test]
fn each_familys_file_begins_with_its_tests_and_their_sources() {
    let list = serde_json::from_str(&LIST).unwrap();
    for family in targets().chunk_by(|one, next| one.folder == next.folder) {
        let path = format!("proofs/tests/properties/{}.rs", family[0].folder);
        let old = text(&path);
        let (_, rest) = old.split_once("\n\n").expect("a blank line ends the head");
        is_fresh(&path, &format!("{}\n{rest}", head(family, &list)));
    }
}
