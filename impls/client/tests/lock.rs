//! The lock on a real etcd, alone and beside `etcdctl lock`.

use std::io;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::server::{Server, filled, read, soon, until, write};
use bisim::store::{Bytes, KeyValue, Keys, Operation, Put, Request};
use bisim_client::{Error, Etcd, Lock};
use bisim_test_support::Process;
use tokio::time::{sleep, timeout};

tests! {
    [ETCD]:
        one_client_at_a_time_holds_the_lock,
        a_holder_that_was_overtaken_changes_nothing,
        a_cancelled_waiter_leaves_the_queue,
        the_holder_learns_that_etcd_is_gone,
        a_write_that_is_too_large_does_not_lose_the_lock,
        a_write_has_the_documented_limits,
        locks_with_nested_names_are_independent,
        the_holder_learns_that_its_key_was_deleted;
    [ETCD, ETCDCTL]:
        the_lock_and_that_of_etcdctl_exclude_each_other;
}

const PATIENCE: Duration = Duration::from_secs(30);

/// Returns the keys of the lock's holder and waiters.
async fn queue(etcd: &Etcd) -> Vec<KeyValue> {
    read(etcd, Keys::prefix(&"lock/".into())).await
}

async fn until_queue_has(etcd: &Etcd, length: usize) {
    let wait = async {
        while queue(etcd).await.len() != length {
            sleep(Duration::from_millis(10)).await;
        }
    };
    let result = timeout(PATIENCE, wait).await;
    assert!(result.is_ok(), "{length} clients: {:?}", queue(etcd).await);
}

fn put(key: &str, value: &str) -> Vec<Operation> {
    vec![Put::new(&key.into(), value).into()]
}

async fn one_client_at_a_time_holds_the_lock() {
    const ROUNDS: usize = 10;
    let (_server, etcd) = Server::start().await;
    let count = Bytes::from("count");
    let add = async |etcd: Etcd| {
        for _ in 0..ROUNDS {
            let guard = Lock::new(&etcd, "lock", 10).acquire().await.unwrap();
            // Without the lock, another client could change `count` between the read and the write.
            let before = read(&etcd, &Bytes::from("count")).await;
            let before = before.first().map_or(0, |kv| kv.value.len());
            guard.write(put("count", &"x".repeat(before + 1))).await.unwrap();
            guard.release().await.unwrap();
        }
    };
    let add = || add(etcd.clone());
    timeout(PATIENCE, async { tokio::join!(add(), add(), add(), add()) }).await.unwrap();
    assert_eq!(read(&etcd, &count).await[0].value.len(), 4 * ROUNDS);
    assert_eq!(queue(&etcd).await, []);
}

async fn the_lock_and_that_of_etcdctl_exclude_each_other() {
    let (server, etcd) = Server::start().await;
    let etcdctl = |arguments: &[&str]| {
        let mut command = Command::new("etcdctl");
        command.env("ETCDCTL_API", "3").env("ETCDCTL_ENDPOINTS", &server.endpoint);
        Process::spawn(command.args(arguments).stdout(Stdio::piped()))
    };
    // etcdctl holds the lock until the key `end` exists.
    let wait = "while end=$(etcdctl get end) && [ -z \"$end\" ]; do sleep 0.05; done";
    let mut other = etcdctl(&["lock", "lock", "--", "sh", "-c", wait]);
    until_queue_has(&etcd, 1).await;
    let (lock, connection) = (Lock::new(&etcd, "lock", 10), etcd.clone());
    let acquired = tokio::spawn(async move {
        let guard = lock.acquire().await.unwrap();
        (guard, queue(&connection).await)
    });
    until_queue_has(&etcd, 2).await;
    etcd.execute(&put("end", "")[0].clone().into()).await.unwrap().unwrap();
    let (guard, keys) = timeout(PATIENCE, acquired).await.unwrap().unwrap();
    assert_eq!(keys.len(), 1, "the key of etcdctl is gone when the lock is held: {keys:?}");
    assert_eq!(keys[0].create_revision, guard.token().0);
    assert!(other.wait().unwrap().success());

    // Now etcdctl waits for this client's lock. Once it holds the lock, it prints the keys under
    // `lock/`, and only its own key must be left.
    let show = ["etcdctl", "get", "--prefix", "--keys-only", "lock/"];
    let mut other = etcdctl(&[&["lock", "lock", "--"], &show[..]].concat());
    until_queue_has(&etcd, 2).await;
    guard.release().await.unwrap();
    let output = other.stdout.take().unwrap();
    let output = tokio::task::spawn_blocking(|| io::read_to_string(output)).await;
    let output = output.unwrap().unwrap();
    assert_eq!(output.matches("lock/").count(), 1, "{output}");
}

async fn a_holder_that_was_overtaken_changes_nothing() {
    let (_server, etcd) = Server::start().await;
    let old = Lock::new(&etcd, "lock", 3_000).acquire().await.unwrap();
    old.write(put("value", "old")).await.unwrap();
    let lease = queue(&etcd).await[0].lease;
    etcd.execute(&Request::LeaseRevoke(lease)).await.unwrap().unwrap();
    let new = Lock::new(&etcd, "lock", 10).acquire().await.unwrap();
    assert!(new.token() > old.token());
    new.write(put("value", "new")).await.unwrap();
    assert_eq!(old.write(put("value", "old")).await, Err(Error::Lost));
    assert_eq!(*read(&etcd, &Bytes::from("value")).await[0].value, *b"new");
    assert_eq!(old.release().await, Err(Error::Lost));
}

async fn a_cancelled_waiter_leaves_the_queue() {
    let (_server, etcd) = Server::start().await;
    let lock = Lock::new(&etcd, "lock", 3_000);
    let guard = lock.acquire().await.unwrap();
    let waiting = tokio::spawn({
        let lock = lock.clone();
        async move { lock.acquire().await }
    });
    until_queue_has(&etcd, 2).await;
    waiting.abort();
    until_queue_has(&etcd, 1).await;
    drop(guard);
    until_queue_has(&etcd, 0).await;
}

async fn the_holder_learns_that_etcd_is_gone() {
    let (server, etcd) = Server::start().await;
    let guard = Lock::new(&etcd, "lock", 5).acquire().await.unwrap();
    // The guard outlasts the 5-second time to live only if the client renews the lease.
    let lost = timeout(Duration::from_secs(6), guard.lost()).await;
    assert!(lost.is_err(), "the lease is renewed");
    drop(server);
    timeout(PATIENCE, guard.lost()).await.unwrap();
    assert_eq!(guard.write(vec![]).await, Err(Error::Lost));
}

async fn a_write_that_is_too_large_does_not_lose_the_lock() {
    let (_server, etcd) = Server::start().await;
    let guard = Lock::new(&etcd, "lock", 10).acquire().await.unwrap();
    for length in [1_400_000, 3_000_000] {
        let refused = guard.write(put("value", &"x".repeat(length))).await;
        assert_eq!(refused, Err(Error::Refused("request is too large".into())));
    }
    guard.write(put("value", "x")).await.unwrap();
    guard.release().await.unwrap();
}

async fn a_write_has_the_documented_limits() {
    let (_server, etcd) = Server::start().await;
    let guard = Lock::new(&etcd, "lock", 600).acquire().await.unwrap();
    let puts = |count, length| (0..count).map(|n| filled(&format!("{n:02}"), length)).collect();
    guard.write(puts(63, 780_000 / 63)).await.unwrap();
    for beyond in [puts(64, 1), puts(1, 800_000)] {
        assert!(matches!(guard.write(beyond).await, Err(Error::Refused(_))));
    }
    guard.release().await.unwrap();
}

async fn locks_with_nested_names_are_independent() {
    let (server, etcd) = Server::start().await;
    let inner = Lock::new(&etcd, "lock/users", 600).acquire().await.unwrap();
    inner.write(put("value", "")).await.unwrap();
    let lock = Lock::new(&etcd, "lock", 600);
    let outer = soon(lock.acquire()).await.unwrap();
    for number in 0..40 {
        write(&etcd, filled(&format!("lock/{number}.fence"), 1)).await;
    }
    let waiter = tokio::spawn(async move { lock.acquire().await });
    let watches = || server.metric("etcd_debugging_mvcc_watcher_total");
    until(async || watches() == 3.0).await;
    assert!(!waiter.is_finished());
    outer.release().await.unwrap();
    soon(waiter).await.unwrap().unwrap().release().await.unwrap();
    inner.release().await.unwrap();
    soon(Lock::new(&etcd, "lock", 600).acquire()).await.unwrap().release().await.unwrap();
    until(async || watches() == 0.0).await;
}

async fn the_holder_learns_that_its_key_was_deleted() {
    let (server, etcd) = Server::start().await;
    for is_watching in [true, false] {
        let guard = Lock::new(&etcd, "lock", 3_000).acquire().await.unwrap();
        if is_watching {
            until(async || server.metric("etcd_debugging_mvcc_watcher_total") == 1.0).await;
        }
        write(&etcd, Operation::DeleteRange(Keys::prefix(&"lock/".into()))).await;
        timeout(PATIENCE, guard.lost()).await.unwrap();
        assert_eq!(guard.release().await, Err(Error::Lost));
    }
}
