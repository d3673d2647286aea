//! Tasks that an operator deletes from etcd while workers run.

use std::time::Duration;

use bisim::store::{Keys, Operation};
use bisim_client::{Etcd, Job, Queue, Status, Worker};

use crate::crowd::{TTL, connect, fill};
use crate::server::{Server, read, soon, until, write};

tests! {
    [ETCD]:
        a_batch_of_deleted_tasks_is_given_up,
        the_claim_of_a_deleted_task_hides_no_new_task,
        the_claim_of_a_deleted_task_hides_no_failed_task,
        a_stream_of_new_tasks_starves_no_failed_task,
        a_task_that_replaces_a_deleted_one_does_not_wait_for_its_worker,
        the_claim_of_a_deleted_task_ends_with_its_attempt;
}

/// The number of running tasks in the tests that need many.
const RUNNING: usize = 20;

async fn delete(etcd: &Etcd, prefix: &[u8]) {
    let tasks = Keys::prefix(&[b"jobs/task/", prefix].concat().into());
    write(etcd, Operation::DeleteRange(tasks)).await;
}

/// Lets each worker claim a task, and returns the jobs. Deletes the first job's task from etcd, but
/// leaves its claim.
async fn with_one_deleted<'w>(etcd: &Etcd, workers: &'w mut [Worker]) -> Vec<Job<'w>> {
    fill(etcd, workers.len()).await;
    let mut jobs = Vec::new();
    for worker in workers {
        jobs.push(soon(worker.next()).await.unwrap());
    }
    delete(etcd, &jobs[0].id).await;
    jobs
}

async fn a_batch_of_deleted_tasks_is_given_up() {
    let (server, etcd) = Server::start().await;
    fill(&etcd, 500).await;
    let queue = Queue::new(&etcd, "jobs", 600, 1);
    let mut worker = queue.worker();
    drop(soon(worker.next()).await.unwrap());
    delete(&etcd, b"").await;
    queue.submit("new", "").await.unwrap();
    assert_eq!(*soon(worker.next()).await.unwrap().id, *b"new");
    assert!(server.metric("grpc_server_started_total{grpc_method=\"Txn\"") < 250.0);
}

async fn the_claim_of_a_deleted_task_hides_no_new_task() {
    for running in [1, RUNNING] {
        let (server, etcd) = Server::start().await;
        let queue = Queue::new(&etcd, "jobs", TTL, 2);
        let mut busy = Vec::from_iter((0..running).map(|_| queue.worker()));
        let _jobs = with_one_deleted(&etcd, &mut busy).await;
        queue.submit("new", "").await.unwrap();
        let mut worker = Queue::new(&connect(&server, 1).await[0], "jobs", TTL, 2).worker();
        assert_eq!(*soon(worker.next()).await.unwrap().id, *b"new");
    }
}

async fn the_claim_of_a_deleted_task_hides_no_failed_task() {
    let (server, etcd) = Server::start().await;
    let queue = Queue::new(&etcd, "jobs", TTL, 2);
    let mut busy = Vec::from_iter((0..RUNNING).map(|_| queue.worker()));
    let mut jobs = with_one_deleted(&etcd, &mut busy).await;
    let failed = jobs.pop().unwrap();
    let id = failed.id.clone();
    failed.fail("").await.unwrap();
    let mut worker = Queue::new(&connect(&server, 1).await[0], "jobs", TTL, 2).worker();
    assert_eq!(soon(worker.next()).await.unwrap().id, id);
}

/// A failed task must get its second attempt, although a new task is always available. Each round
/// submits a task, and starts a new worker on a new connection.
async fn a_stream_of_new_tasks_starves_no_failed_task() {
    let (server, etcd) = Server::start().await;
    let queue = Queue::new(&etcd, "jobs", TTL, 2);
    let mut busy = Vec::from_iter((0..RUNNING).map(|_| queue.worker()));
    let mut jobs = with_one_deleted(&etcd, &mut busy).await;
    jobs.pop().unwrap().fail("").await.unwrap();
    let mut number = 0;
    until(async || {
        number += 1;
        queue.submit(&format!("new {number}"), "").await.unwrap();
        let mut worker = Queue::new(&connect(&server, 1).await[0], "jobs", TTL, 2).worker();
        let job = soon(worker.next()).await.unwrap();
        let attempt = job.attempt;
        job.complete("", Vec::new()).await.unwrap();
        attempt == 2
    })
    .await;
}

async fn a_task_that_replaces_a_deleted_one_does_not_wait_for_its_worker() {
    for running in [1, RUNNING] {
        let (server, etcd) = Server::start().await;
        let queue = Queue::new(&etcd, "jobs", TTL, 2);
        let mut busy = Vec::from_iter((0..running).map(|_| queue.worker()));
        let mut jobs = with_one_deleted(&etcd, &mut busy).await;
        let old = jobs.swap_remove(0);
        queue.submit(&old.id.to_string(), "new").await.unwrap();
        let mut worker = Queue::new(&connect(&server, 1).await[0], "jobs", TTL, 2).worker();
        let new = soon(worker.next()).await.unwrap();
        assert_eq!((&new.id, new.attempt, &*new.payload), (&old.id, 1, &b"new"[..]));
        assert_eq!(old.complete("old", Vec::new()).await, Ok(Status::Waiting));
        assert_eq!(new.complete("new", Vec::new()).await, Ok(Status::Done("new".into())));
    }
}

async fn the_claim_of_a_deleted_task_ends_with_its_attempt() {
    let (_server, etcd) = Server::start().await;
    let queue = Queue::new(&etcd, "jobs", TTL, 2);
    let mut worker = queue.worker().with_backoff(Duration::ZERO, Duration::ZERO);
    for completes in [true, false] {
        queue.submit("a", "").await.unwrap();
        let job = soon(worker.next()).await.unwrap();
        delete(&etcd, b"a").await;
        let end = if completes { job.complete("", Vec::new()).await } else { job.fail("").await };
        assert_eq!(end, Ok(Status::Waiting));
        assert_eq!(read(&etcd, Keys::prefix(&"jobs/claim/".into())).await, []);
    }
}
