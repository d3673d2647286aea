//! A program written against the releases 9da70af and dadb819, on the keys that the first one left
//! in etcd. It must compile and pass unchanged.

use std::time::Duration;

use bisim::counter::replicated_counter::Added;
use bisim::store::{Bytes, Event, LeaseId, Operation, Put, Request, Revision};
use bisim_client::{
    Counter, DeadLetter, Ended, Error, Etcd, Guard, Lock, Options, Queue, Status, Task, Watch,
    Worker,
};
use serde_json::Value;
use tokio::time::timeout;

use crate::server::{Server, read};

tests! {
    []:
        errors_have_their_variants;
    [ETCD]:
        a_stored_counter_knows_its_last_add,
        a_stored_holder_keeps_the_lock_until_its_lease_ends,
        a_stored_queue_keeps_results_claims_and_attempts,
        ended_tasks_are_listed_and_removed;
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
    let report = Bytes::from("report");
    let mut watch = etcd.watch(&report, Revision(0)).await.unwrap();
    guard.write(vec![Put::new(&report, "new").into()]).await.unwrap();
    match timeout(PATIENCE, watch.next()).await.unwrap().unwrap() {
        Event::Put(stored) => assert_eq!(*stored.value, *b"new"),
        Event::Delete { key, mod_revision: _ } => panic!("{key} is deleted"),
    }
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
        let Task { id, payload, attempt, token: _ } = &*job;
        assert_eq!(format!("{id} {payload} {attempt}"), expected);
        match job.complete("ok", Vec::new()).await.unwrap() {
            Status::Done(result) => assert_eq!(*result, *b"ok"),
            Status::Waiting | Status::Dead(_) => panic!("{expected} is not done"),
        }
        revoke(&etcd, std::mem::take(&mut leases)).await;
    }
    worker.stop().await.unwrap();
}

async fn errors_have_their_variants() {
    fn is_send<T: Send>() {}
    is_send::<(Counter, Error, Etcd, Guard, Lock, Queue, Watch, Worker)>();
    match Etcd::connect(["not an address"]).await.err().unwrap() {
        Error::Address(found) => assert!(found.contains("not an address")),
        other @ (Error::Refused(_) | Error::Unanswered(_) | Error::Busy | Error::Lost) => {
            panic!("{other}")
        }
    }
}

async fn ended_tasks_are_listed_and_removed() {
    let (server, _) = Server::start().await;
    let options = Options::new().with_ca("").with_identity("", "").with_user("name", "password");
    assert!(Etcd::connect_with(["not an address"], options).await.is_err());
    let etcd = Etcd::connect_with([&server.endpoint], Options::new()).await.unwrap();
    let _: Option<Error> = etcd.last_failure();

    let queue = Queue::new(&etcd, "jobs", 600, 1);
    queue.submit("a", "").await.unwrap();
    let mut worker = queue.worker();
    worker.next().await.unwrap().complete("done", Vec::new()).await.unwrap();
    let Ended { id, status, .. } = queue.results(None, 10).await.unwrap().remove(0);
    assert_eq!((&id, status), (&Bytes::from("a"), Status::Done("done".into())));
    let letters: Vec<DeadLetter> = queue.dead_letters(None, 10).await.unwrap();
    assert_eq!((letters, queue.remove(id).await), (Vec::new(), Ok(true)));
    worker.stop().await.unwrap();
}
