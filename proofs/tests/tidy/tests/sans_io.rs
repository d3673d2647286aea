//! The protocols touch no clock, randomness or I/O.

use super::{files, text};

/// The modules for threads. Every other module of the library is checked, new ones too.
const THREADS: [&str; 6] = ["channel/", "counter/", "lock/", "scheduler/", "sync", "task/"];
/// The protocols within those modules.
const WITHIN: [&str; 4] = ["/gossip/", "/replicated_counter/", "/lease_lock/", "/lease_queue/"];
const FORBIDDEN: [&str; 7] =
    ["std::", "Instant", "SystemTime", "rand", "HashMap", "HashSet", "println"];

/// Returns the lines of formatted source, without comments and top-level items for tests.
fn shipped(source: &str) -> Vec<&str> {
    let mut lines =
        source.lines().map(|line| line.split("//").next().unwrap_or_default().trim_end());
    let mut shipped = Vec::new();
    while let Some(line) = lines.next() {
        if line == "#[cfg(test)]" {
            lines.find(|line| !line.starts_with(' ') && line.ends_with([';', '}']));
        } else {
            shipped.push(line);
        }
    }
    shipped
}

#[test]
fn code_after_a_test_item_is_read() {
    let source = "#[cfg(test)]\nmod a;\none\n#[cfg(test)]\nmod b {\n    use c;\n}\ntwo // three";
    assert_eq!(shipped(source), ["one", "two"]);
}

#[test]
fn protocols_touch_no_clock_randomness_or_io() {
    for path in files("impls/src", ".rs") {
        let source = text(&path);
        let for_threads = THREADS.iter().any(|name| path.starts_with(&format!("impls/src/{name}")));
        if ["/tests.rs", "/tests/", "/testing.rs"].iter().any(|name| path.contains(name)) {
            continue;
        }
        if for_threads && !WITHIN.iter().any(|name| path.contains(name)) {
            assert!(!source.contains("Protocol for"), "{path} is a protocol: add it to WITHIN");
            continue;
        }
        for line in shipped(&source) {
            for word in FORBIDDEN {
                // This map is read in the order of the clients.
                let ordered = word == "HashMap" && path == "impls/src/session/clients.rs";
                assert!(ordered || !line.contains(word), "{path} uses {word}: {line}");
            }
        }
    }
}
