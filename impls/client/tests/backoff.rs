//! Workers that pause after failed jobs.

use std::time::{Duration, Instant};

use bisim::store::{Bytes, Keys, Request};
use bisim_client::Queue;
use tokio::time::timeout;

use crate::crowd::fill;
use crate::server::{Server, read, soon, until};

tests! {
    [ETCD]:
        an_outage_of_five_seconds_leaves_no_dead_letter,
        a_pause_delays_no_other_worker_and_survives_a_restart,
        cancelled_calls_neither_shorten_nor_extend_a_pause;
}

const SECOND: Duration = Duration::from_secs(1);

/// Uses the README's attempts and backoff. The first of the four workers never recovers.
async fn an_outage_of_five_seconds_leaves_no_dead_letter() {
    let (_server, etcd) = Server::start().await;
    fill(&etcd, 50).await;
    let (queue, start) = (Queue::new(&etcd, "jobs", 600, 3), Instant::now());
    for outage in [Duration::MAX, 5 * SECOND, 5 * SECOND, 5 * SECOND] {
        let mut worker = queue.worker().with_backoff(SECOND, 30 * SECOND);
        tokio::spawn(async move {
            while let Ok(job) = worker.next().await {
                if start.elapsed() < outage {
                    job.fail("the database is down").await.unwrap();
                } else {
                    job.complete("", Vec::new()).await.unwrap();
                }
            }
        });
    }
    let count = async |prefix: &str| read(&etcd, Keys::prefix(&prefix.into())).await.len();
    until(async || count("jobs/result/").await == 50).await;
    assert_eq!(count("jobs/dead/").await, 0);
}

async fn a_pause_delays_no_other_worker_and_survives_a_restart() {
    let (_server, etcd) = Server::start().await;
    let queue = Queue::new(&etcd, "jobs", 10, 9);
    let [mut paused, mut other] =
        [(); 2].map(|()| queue.worker().with_backoff(Duration::MAX, Duration::MAX));
    queue.submit("a", "").await.unwrap();
    drop(paused.next().await.unwrap());
    tokio::select! {
        job = paused.next() => panic!("{job:?}"),
        job = soon(other.next()) => job.unwrap().complete("", Vec::new()).await.unwrap(),
    };
    // A success causes no pause. A lost lease does, and also makes `next` restart the worker.
    queue.submit("b", "").await.unwrap();
    let job = soon(other.next()).await.unwrap();
    let claim = read(&etcd, &Bytes::from("jobs/claim/b")).await;
    etcd.execute(&Request::LeaseRevoke(claim[0].lease)).await.unwrap().unwrap();
    soon(job.lost()).await;
    drop(job);
    assert!(timeout(SECOND, other.next()).await.is_err());
    soon(paused.stop()).await.unwrap();
}

async fn cancelled_calls_neither_shorten_nor_extend_a_pause() {
    let (_server, etcd) = Server::start().await;
    let queue = Queue::new(&etcd, "jobs", 600, 3);
    queue.submit("a", "").await.unwrap();
    let mut worker = queue.worker().with_backoff(SECOND, SECOND);
    let (job, start) = (worker.next().await.unwrap(), Instant::now());
    job.fail("").await.unwrap();
    soon(async { while !matches!(timeout(SECOND / 10, worker.next()).await, Ok(Ok(_))) {} }).await;
    assert!(start.elapsed() >= SECOND);
}
