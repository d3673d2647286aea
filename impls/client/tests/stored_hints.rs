//! Tests on the keys that a client of release 0.1.1 left in etcd when its process was killed.
//!
//! The client had submitted the tasks `t00` to `t39` with two attempts each. `t00` is done, `t01`
//! has failed once, `t02` is claimed, and no user saw the claim of `t03`. A worker held the lock
//! `idle/.turn`, which lets one worker at a time list the queue `idle`.

use bisim::store::{Bytes, Keys, LeaseId, Put, Request};
use bisim_client::{Counter, Etcd, Lock, Queue, Status};
use serde_json::Value;

use crate::crowd::TTL;
use crate::server::{Server, read, soon, write};

tests! {
    [ETCD]:
        a_stored_batch_goes_on_with_its_next_ticket,
        stored_turns_and_locks_end_with_their_leases;
}

/// Puts the keys in the order of their last changes, with their versions.
async fn restore(etcd: &Etcd) {
    for line in include_str!("dadb819.jsonl").lines() {
        let stored: Value = serde_json::from_str(line).unwrap();
        let value: Bytes = match stored["value"].as_str() {
            Some(text) => text.into(),
            None => serde_json::from_value::<Vec<u8>>(stored["value"].clone()).unwrap().into(),
        };
        let lease = LeaseId(stored["lease"].as_u64().unwrap());
        if lease != LeaseId(0) {
            etcd.execute(&Request::LeaseGrant { id: lease, ttl: TTL }).await.unwrap().unwrap();
        }
        let put = Put { key: stored["key"].as_str().unwrap().into(), value, lease };
        for _ in 0..stored["version"].as_u64().unwrap() {
            write(etcd, put.clone().into()).await;
        }
    }
}

async fn a_stored_batch_goes_on_with_its_next_ticket() {
    let (_server, etcd) = Server::start().await;
    restore(&etcd).await;
    let queue = Queue::new(&etcd, "jobs", TTL, 2);
    assert_eq!(queue.submit("t00", "").await, Ok(Status::Done("sent".into())));
    let claim = read(&etcd, &"jobs/claim/t02".into()).await[0].lease;
    let rest = (4..40).map(|task| (task, 1)).chain([(1, 2), (3, 1), (2, 2)]);
    let mut worker = queue.worker();
    for (task, attempt) in rest {
        if task == 2 {
            etcd.execute(&Request::LeaseRevoke(claim)).await.unwrap().unwrap();
        }
        let job = soon(worker.next()).await.unwrap();
        let found = format!("{} {} {}", job.id, job.payload, job.attempt);
        assert_eq!(found, format!("t{task:02} p{task} {attempt}"));
        assert_eq!(job.complete("", Vec::new()).await, Ok(Status::Done("".into())));
        if task == 39 {
            assert_eq!(read(&etcd, &"jobs/.batch/tickets".into()).await[0].version, 40);
        }
    }
    assert_eq!(read(&etcd, Keys::prefix(&"jobs/.batch/".into())).await, []);
}

async fn stored_turns_and_locks_end_with_their_leases() {
    let (_server, etcd) = Server::start().await;
    restore(&etcd).await;
    let queue = Queue::new(&etcd, "idle", TTL, 2);
    queue.submit("a", "").await.unwrap();
    let ends = async {
        for prefix in ["idle/.turn/", "lock/"] {
            let keys = read(&etcd, Keys::prefix(&prefix.into())).await;
            let oldest = keys.iter().min_by_key(|kv| kv.create_revision).unwrap();
            etcd.execute(&Request::LeaseRevoke(oldest.lease)).await.unwrap().unwrap();
        }
    };
    let (mut worker, lock) = (queue.worker(), Lock::new(&etcd, "lock", TTL));
    let (job, guard, ()) = soon(async { tokio::join!(worker.next(), lock.acquire(), ends) }).await;
    assert_eq!(*job.unwrap().id, *b"a");
    guard.unwrap().release().await.unwrap();
    assert_eq!(Counter::with_client(&etcd, "orders", "till", 1).add(1).await, Ok(43));
}
