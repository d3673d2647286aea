//! The clients behind relays: other versions of etcd, compactions, and slow links.

use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use bisim::store::{Bytes, Keys};
use bisim_client::{Counter, Error, Lock, Queue, Status};
use tokio::time::{sleep, timeout};

use crate::crowd::{TTL, fill, work};
use crate::deployment::use_everything;
use crate::relay::{Quirk, relay, slow_link};
use crate::server::{Server, filled, read, soon, until, write};

tests! {
    [ETCD]:
        a_waiter_is_idle_and_acquires_if_keys_only_omits_leases,
        a_queue_works_if_keys_only_omits_leases,
        deep_a_change_of_leader_is_noticed_if_the_status_needs_root,
        ended_tasks_are_listed_while_etcd_compacts,
        a_full_database_that_accepts_deletes_removes_tasks_and_refuses_the_rest,
        long_a_holder_learns_in_time_that_its_keep_alives_renew_nothing,
        long_a_lease_that_is_shorter_than_requested_is_renewed_and_lost_in_time,
        deep_a_slow_request_is_sent_once;
}

async fn a_waiter_is_idle_and_acquires_if_keys_only_omits_leases() {
    let (server, _) = Server::start().await;
    let etcd = relay(&server, Quirk::OmitsLeases).await;
    // The oldest key under the lock's prefix belongs to no holder or waiter.
    write(&etcd, filled("lock/inner.fence", 1)).await;
    let lock = Lock::new(&etcd, "lock", TTL);
    let holder = soon(lock.acquire()).await.unwrap();
    let waiter = tokio::spawn(async move { lock.acquire().await });
    // The holder and the waiter both watch the holder's key.
    until(async || server.metric("etcd_debugging_mvcc_watcher_total") == 2.0).await;
    let before = server.metric("grpc_server_started_total");
    sleep(Duration::from_millis(300)).await;
    // The holder and the waiter may each still read the holder's key once, but must not poll.
    assert!(server.metric("grpc_server_started_total") <= before + 2.0);
    assert!(!waiter.is_finished());
    holder.release().await.unwrap();
    soon(waiter).await.unwrap().unwrap().release().await.unwrap();
}

async fn a_queue_works_if_keys_only_omits_leases() {
    let (server, _) = Server::start().await;
    let etcd = relay(&server, Quirk::OmitsLeases).await;
    use_everything(&etcd).await;
    fill(&etcd, 40).await;
    let cost = work(&server, &vec![etcd; 3], 40).await;
    assert!(cost.requests < 6.0, "{cost:?}");
}

async fn deep_a_change_of_leader_is_noticed_if_the_status_needs_root() {
    let (mut servers, _) = Server::cluster(3).await;
    servers.sort_by_key(|server| server.metric("etcd_server_is_leader") == 1.0);
    let etcd = relay(&servers[0], Quirk::StatusNeedsRoot).await;
    let mut counter = Counter::new(&etcd, "count");
    assert_eq!(counter.add(1).await, Ok(1));
    servers[2].kill();
    let began = Instant::now();
    assert_eq!(counter.add(1).await, Ok(2));
    println!("the add took {:.1?}", began.elapsed());
    // The client must have retried because it noticed the election, not because of a timeout.
    let why = etcd.last_failure();
    let is_election = |why: &str| why.contains("leader") && !why.contains("timed out");
    assert!(matches!(&why, Some(Error::Unanswered(why)) if is_election(why)), "{why:?}");
}

async fn ended_tasks_are_listed_while_etcd_compacts() {
    let (server, direct) = Server::start().await;
    let queue = Queue::new(&direct, "jobs", TTL, 1);
    let mut worker = queue.worker();
    for id in ["a", "b", "c"] {
        queue.submit(id, "data").await.unwrap();
        let job = soon(worker.next()).await.unwrap();
        if id == "b" { job.complete(id, Vec::new()).await } else { job.fail(id).await }.unwrap();
    }
    let queue = Queue::new(&relay(&server, Quirk::Compacts).await, "jobs", TTL, 1);
    let letters = queue.dead_letters(None, 10).await.unwrap().into_iter();
    let letters = letters.map(|task| format!("{} {} {}", task.id, task.payload, task.reason));
    assert_eq!(Vec::from_iter(letters), ["a data a", "c data c"]);
    let results = queue.results(None, 10).await.unwrap().into_iter().map(|task| task.status);
    let [a, b, c] = ["a", "b", "c"].map(Bytes::from);
    assert_eq!(Vec::from_iter(results), [Status::Dead(a), Status::Done(b), Status::Dead(c)]);
}

async fn a_full_database_that_accepts_deletes_removes_tasks_and_refuses_the_rest() {
    let (server, direct) = Server::start().await;
    let queue = Queue::new(&direct, "jobs", TTL, 1);
    queue.submit("a", "").await.unwrap();
    soon(queue.worker().next()).await.unwrap().complete("sent", Vec::new()).await.unwrap();
    Counter::with_client(&direct, "count", "till", 1).add_once(1, 5).await.unwrap();

    let full = relay(&server, Quirk::IsFull).await;
    let is_full = |error| matches!(error, Error::Refused(why) if why.contains("space exceeded"));
    let queue = Queue::new(&full, "jobs", TTL, 1);
    let mut counter = Counter::with_client(&full, "count", "till", 2);
    // Task `a` and add number 1 were applied before the database was full. The relay refuses their
    // repetitions, so the client must find the original results by reading.
    assert_eq!(queue.submit("a", "").await, Ok(Status::Done("sent".into())));
    assert_eq!(counter.add_once(1, 5).await.map(|added| added.value), Ok(5));
    assert!(is_full(queue.submit("b", "").await.unwrap_err()));
    assert!(is_full(counter.add_once(2, 1).await.unwrap_err()));
    assert!(is_full(soon(queue.worker().next()).await.unwrap_err()));
    assert_eq!(queue.remove("a").await, Ok(true));
    assert_eq!(counter.value().await, Ok(5));
    let left = read(&direct, Keys::prefix(&"jobs/".into())).await;
    assert!(left.iter().all(|kv| !kv.key.ends_with(b"/a") && !kv.key.ends_with(b"/b")), "{left:?}");
}

async fn long_a_holder_learns_in_time_that_its_keep_alives_renew_nothing() {
    const SECONDS: u32 = 30;
    let (server, _) = Server::start().await;
    let etcd = relay(&server, Quirk::AnswersRemainingTime).await;
    let etcd = etcd.with_deadline(Duration::from_secs(15));
    let queue = Queue::new(&etcd, "jobs", SECONDS, 1);
    queue.submit("a", "").await.unwrap();
    // The lock's and the worker's leases start after `began`, and last at least `SECONDS`.
    let began = Instant::now();
    let holder = async {
        Lock::new(&etcd, "lock", SECONDS).acquire().await.unwrap().lost().await;
        began.elapsed()
    };
    let worker = async {
        queue.worker().next().await.unwrap().lost().await;
        began.elapsed()
    };
    let (holder, worker) = soon(async { tokio::join!(holder, worker) }).await;
    // Both clients must report the loss in the last tenth of the granted time to live. A keep-alive
    // response with little time left must not make them report it earlier.
    let ttl = Duration::from_secs(SECONDS.into());
    let in_time = ttl * 9 / 10..ttl;
    assert!(in_time.contains(&holder) && in_time.contains(&worker), "{holder:?}, {worker:?}");
}

async fn long_a_lease_that_is_shorter_than_requested_is_renewed_and_lost_in_time() {
    let (mut server, _) = Server::start().await;
    let etcd = relay(&server, Quirk::Grants(9)).await;
    let guard = Lock::new(&etcd, "lock", TTL).acquire().await.unwrap();
    assert!(timeout(Duration::from_secs(12), guard.lost()).await.is_err(), "it is renewed");
    server.kill();
    soon(guard.lost()).await;
}

/// One transfer of the payload over the slow link takes 18 seconds. That exceeds the client's
/// timeouts of 5 and 15 seconds, but the client must not resend the request.
async fn deep_a_slow_request_is_sent_once() {
    const PAYLOAD: usize = 900_000;
    let (server, _) = Server::start().await;
    let (etcd, bytes) = slow_link(&server).await;
    let queue = Queue::new(&etcd, "jobs", 10, 1);
    assert_eq!(queue.submit("a", vec![7; PAYLOAD]).await, Ok(Status::Waiting));
    let mut worker = queue.worker();
    let job = soon(worker.next()).await.unwrap();
    assert_eq!((job.attempt, job.payload.len()), (1, PAYLOAD));
    assert_eq!(job.complete("", Vec::new()).await, Ok(Status::Done("".into())));
    // The payload travels three times: in the submission, the read, and the response to the claim.
    assert!(bytes.load(Relaxed) < 3 * PAYLOAD + PAYLOAD / 10, "{bytes:?}");
}
