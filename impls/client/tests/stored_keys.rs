//! Tests on the keys of a counter, a lock and a queue that a client of 0.1.0 left in etcd.

use std::time::Duration;

use bisim::counter::replicated_counter::Added;
use bisim::store::{Bytes, LeaseId, Operation, Put, Request};
use bisim_client::{Counter, Etcd, Lock, Queue, Status};
use serde_json::Value;
use tokio::time::timeout;

use crate::server::{Server, filled, read};

tests! {
    [ETCD]:
        a_stored_counter_knows_its_last_add,
        a_stored_holder_keeps_the_lock_until_its_lease_ends,
        a_stored_queue_keeps_results_claims_and_attempts;
}

const PATIENCE: Duration = Duration::from_secs(30);

/// Puts the stored keys in the order of their creation, with their versions. Returns the leases.
async fn restore(etcd: &Etcd) -> Vec<LeaseId> {
    let mut leases = Vec::new();
    for line in include_str!("9da70af.jsonl").lines() {
        let stored: Value = serde_json::from_str(line).unwrap();
        let [key, value] = ["key", "value"].map(|field| stored[field].as_str().unwrap());
        let lease = LeaseId(stored["lease"].as_u64().unwrap());
        if lease != LeaseId(0) {
            etcd.execute(&Request::LeaseGrant { id: lease, ttl: 600 }).await.unwrap().unwrap();
            leases.push(lease);
        }
        let put = Operation::Put(Put { key: key.into(), value: value.into(), lease }).into();
        for _ in 0..stored["version"].as_u64().unwrap() {
            etcd.execute(&put).await.unwrap().unwrap();
        }
    }
    leases
}

async fn revoke(etcd: &Etcd, leases: Vec<LeaseId>) {
    for lease in leases {
        etcd.execute(&Request::LeaseRevoke(lease)).await.unwrap().unwrap();
    }
}

async fn a_stored_counter_knows_its_last_add() {
    let (_server, etcd) = Server::start().await;
    restore(&etcd).await;
    let mut counter = Counter::with_client(&etcd, "orders", "till", 1);
    assert_eq!(counter.add_once(2, -8).await, Ok(Added { number: 2, value: 42 }));
    assert_eq!((counter.add(1).await, counter.value().await), (Ok(43), Ok(43)));
}

async fn a_stored_holder_keeps_the_lock_until_its_lease_ends() {
    let (_server, etcd) = Server::start().await;
    let leases = restore(&etcd).await;
    let lock = Lock::new(&etcd, "lock", 60);
    let mut waiter = tokio::spawn(async move { lock.acquire().await });
    assert!(timeout(Duration::from_millis(300), &mut waiter).await.is_err());
    revoke(&etcd, leases).await;
    let guard = timeout(PATIENCE, waiter).await.unwrap().unwrap().unwrap();
    guard.write(vec![filled("report", 1)]).await.unwrap();
    assert_eq!(read(&etcd, &Bytes::from("lock.fence")).await[0].version, 2);
    guard.release().await.unwrap();
}

async fn a_stored_queue_keeps_results_claims_and_attempts() {
    let (_server, etcd) = Server::start().await;
    let mut leases = restore(&etcd).await;
    let queue = Queue::new(&etcd, "jobs", 60, 2);
    assert_eq!(queue.submit("done", "").await, Ok(Status::Done("sent".into())));
    assert_eq!(queue.submit("dead", "").await, Ok(Status::Dead("no paper".into())));
    let mut worker = queue.worker();
    for expected in ["waiting d 1", "claimed c 2"] {
        let job = timeout(PATIENCE, worker.next()).await.unwrap().unwrap();
        assert_eq!(format!("{} {} {}", job.id, job.payload, job.attempt), expected);
        assert_eq!(job.complete("ok", Vec::new()).await, Ok(Status::Done("ok".into())));
        revoke(&etcd, std::mem::take(&mut leases)).await;
    }
    worker.stop().await.unwrap();
}
