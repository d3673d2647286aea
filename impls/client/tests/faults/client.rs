//! The work of a client: it adds, writes under the lock, and does tasks, all at the same time.

use std::collections::BTreeMap;
use std::io::{Read, stdin};
use std::path::Path;
use std::time::{Duration, Instant};

use bisim::store::{Bytes, Put};
use bisim_client::{Counter, Error, Etcd, Lock, Queue, Status};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::sleep;

use super::history::History;

/// The time to live of the lock's and the workers' leases, in seconds: etcd's default minimum.
const TTL: u32 = 2;

/// Runs the counter, lock and queue workloads until standard input closes.
pub(super) async fn run(endpoints: impl Iterator<Item = &str>, history: &Path, number: usize) {
    let (ended, end) = watch::channel(false);
    tokio::task::spawn_blocking(move || {
        let _read = stdin().read_to_end(&mut Vec::new());
        ended.send_replace(true);
    });
    let etcd = Etcd::connect(endpoints).await.unwrap();
    let history = |part| History::open(history, 3 * number + part);
    tokio::join!(
        add(&etcd, history(0), end.clone()),
        write(&etcd, history(1), end.clone()),
        work(&etcd, history(2), end.clone()),
    );
}

async fn add(etcd: &Etcd, mut history: History, end: watch::Receiver<bool>) {
    let mut counter = Counter::new(etcd, "count");
    while !*end.borrow() {
        history.begin("count", "add-and-get", json!(1));
        let added = counter.add(1).await;
        history.end(&added, |count| json!(count));
        assert!(matches!(added, Ok(_) | Err(Error::Unanswered(_) | Error::Busy)), "{added:?}");
        sleep(Duration::from_millis(10)).await;
    }
}

async fn write(etcd: &Etcd, mut history: History, end: watch::Receiver<bool>) {
    let lock = Lock::new(etcd, "lock", TTL);
    while !*end.borrow() {
        history.begin("lock", "acquire", json!(null));
        let guard = lock.acquire().await;
        history.end(&guard, |guard| json!(guard.token().0.0));
        let Ok(guard) = guard else { continue };
        for _ in 0..10 {
            sleep(Duration::from_millis(100)).await;
            let token = guard.token().0.0;
            history.begin("value", "write", json!(token));
            let put = Put::new(&"value".into(), &*token.to_string());
            let written = guard.write(vec![put.into()]).await;
            history.end(&written, |()| json!(token));
            assert!(matches!(written, Ok(()) | Err(Error::Lost)), "{written:?}");
        }
        history.begin("lock", "release", json!(null));
        history.end(&guard.release().await, |()| json!(null));
    }
}

async fn work(etcd: &Etcd, mut history: History, mut end: watch::Receiver<bool>) {
    let mut worker = queue(etcd).worker();
    loop {
        let job = tokio::select! {
            job = worker.next() => job,
            _ = end.wait_for(|end| *end) => return,
        };
        // The claim can fail, for example while the cluster has no leader.
        let Ok(job) = job else { continue };
        sleep(Duration::from_millis(50)).await;
        // The history models a task's result as a register, and its completion as a write.
        let id = job.id.clone();
        history.begin(&format!("jobs/{id}"), "write", json!(id.to_string()));
        let effect = Put::new(&[b"effect/", &id[..]].concat().into(), "");
        let done = job.complete(id, vec![effect.into()]).await;
        match done {
            Ok(Status::Waiting) => history.fail(),
            _ => history.end(&done, result),
        }
        assert!(matches!(done, Ok(_) | Err(Error::Lost)), "{done:?}");
    }
}

fn queue(etcd: &Etcd) -> Queue {
    Queue::new(etcd, "jobs", TTL, 1_000)
}

/// Returns a task's result as JSON, or null if it has none yet.
fn result(status: &Status) -> Value {
    match status {
        Status::Waiting => Value::Null,
        Status::Done(result) | Status::Dead(result) => json!(result.to_string()),
    }
}

/// Submits tasks. Returns their number.
pub(super) async fn submit(etcd: &Etcd, mut history: History, until: Instant) -> usize {
    let (queue, mut tasks) = (queue(etcd), 0);
    while Instant::now() < until {
        let id = tasks.to_string();
        history.begin(&format!("jobs/{id}"), "read", json!(null));
        let submitted = queue.submit(&id, "").await;
        history.end(&submitted, result);
        // If the submission has failed, the next iteration submits the same id again.
        tasks += usize::from(submitted.is_ok());
        sleep(Duration::from_millis(50)).await;
    }
    tasks
}

/// Waits for the results of all tasks.
pub(super) async fn results(etcd: &Etcd, tasks: usize) {
    let queue = queue(etcd);
    let ended = queue.results(None, u32::MAX).await.unwrap();
    let ended = BTreeMap::from_iter(ended.into_iter().map(|task| (task.id, task.status)));
    for id in (0..tasks).map(|task| task.to_string()) {
        let status = match ended.get(&Bytes::from(&*id)) {
            Some(status) => status.clone(),
            None => queue.run(&id, "").await.unwrap(),
        };
        assert_eq!(status, Status::Done((&*id).into()));
    }
}
