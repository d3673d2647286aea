//! The checks after a run with fault injection: the history is linearizable, each task has had its
//! effect exactly once, and etcd has accepted no write with a stale fencing token.

use std::fs::File;
use std::path::Path;
use std::time::Duration;

use bisim::store::{Bytes, Event, Keys, Revision};
use bisim_client::{Counter, Etcd};
use bisim_history::{Options, Outcome, check};
use serde_json::{Value, json};

use super::history::{self, History};
use crate::server::read;

/// Runs all checks, and returns a summary of the operation counts.
pub(super) async fn all(etcd: &Etcd, path: &Path, tasks: usize) -> String {
    let mut last = History::open(path, 1_000);
    last.begin("count", "read", json!(null));
    let count = Counter::new(etcd, "count").value().await;
    last.end(&count, |count| json!(count));
    linearizable(path);
    let effects = read(etcd, Keys::prefix(&"effect/".into())).await;
    assert_eq!(effects.len(), tasks, "each task has had its effect");
    let twice: Vec<_> = effects.iter().filter(|kv| kv.version != 1).collect();
    assert!(twice.is_empty(), "these effects have happened twice: {twice:?}");
    let writes = tokens(etcd).await;
    let stale = stale_writes(&history::read(path));
    assert!(stale > 0, "a holder that stood still has tried to write");
    let count = count.unwrap();
    format!("{count} adds, {tasks} tasks, {writes} writes accepted, {stale} tried too late")
}

/// Asserts that the history is linearizable, including the final read of the counter.
fn linearizable(path: &Path) {
    let mut options = Options::default();
    options.time = Duration::MAX;
    let report = check(File::open(path).unwrap(), &options).unwrap();
    assert_eq!(report.outcome(), Outcome::Linearizable, "{report}");
}

/// Asserts that the accepted fencing tokens never decrease, and returns the number of writes.
async fn tokens(etcd: &Etcd) -> usize {
    let key = Bytes::from("value");
    let last = read(etcd, &key).await[0].mod_revision;
    let mut changes = etcd.watch(&key, Revision(1)).await.unwrap();
    let mut tokens: Vec<u64> = Vec::new();
    loop {
        let Event::Put(kv) = changes.next().await.unwrap() else { panic!("nobody deletes it") };
        tokens.push(kv.value.to_string().parse().unwrap());
        if kv.mod_revision == last {
            assert!(tokens.is_sorted(), "{tokens:?}");
            return tokens.len();
        }
    }
}

/// Counts the writes that began after another client had acquired the lock with a greater token.
fn stale_writes(events: &[Value]) -> usize {
    let (mut last, mut stale) = (0, 0);
    for event in events {
        let token = event["value"].as_u64();
        match (event["f"].as_str().unwrap(), event["type"].as_str().unwrap(), token) {
            ("acquire", "ok", Some(token)) => last = last.max(token),
            ("write", "invoke", Some(token)) if token < last => stale += 1,
            _ => {}
        }
    }
    stale
}
