//! Workloads with many waiters or tasks, for the tests of their cost and for the benchmark.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bisim::scheduler::lease_queue;
use bisim::store::{Bytes, Txn};
use bisim_client::{Etcd, Lock, Queue, Status};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::server::{Server, filled, read, write};

/// A time to live, in seconds. A client first renews such a lease after 2,000 seconds.
pub(crate) const TTL: u32 = 6_000;
const PATIENCE: Duration = Duration::from_secs(1_800);

/// The average cost of one operation, such as a lock hand-over or a task. The requests and bytes
/// come from etcd's metrics.
#[derive(Debug)]
pub(crate) struct Cost {
    pub(crate) requests: f64,
    pub(crate) bytes: f64,
    pub(crate) seconds: f64,
}

pub(crate) async fn measure(server: &Server, units: usize, work: impl Future) -> Cost {
    let work = async { timeout(PATIENCE, work).await.expect("the work ends") };
    measure_without_deadline(server, units, work).await
}

async fn measure_without_deadline(server: &Server, units: usize, work: impl Future) -> Cost {
    let totals = || {
        ["grpc_server_started_total", "etcd_network_client_grpc_"].map(|name| server.metric(name))
    };
    let (before, began) = (totals(), Instant::now());
    work.await;
    let (seconds, after) = (began.elapsed().as_secs_f64() / units as f64, totals());
    let [requests, bytes] = [0, 1].map(|at| (after[at] - before[at]) / units as f64);
    Cost { requests, bytes, seconds }
}

/// Queues `waiters` clients behind a lock's holder, and returns the average cost of a hand-over,
/// measured from the holder's release until all have finished. Each client runs `turn`.
pub(crate) async fn hand_overs<F>(
    server: &Server,
    etcd: &Etcd,
    waiters: usize,
    turn: impl Fn() -> F,
) -> Cost
where
    F: Future<Output = ()> + Send + 'static,
{
    let first = Lock::new(etcd, "lock", TTL).acquire().await.expect("the lock is free");
    let (mut all, began) = (JoinSet::from_iter((0..waiters).map(|_| turn())), Instant::now());
    let mut requests = 0.0;
    let mut is_quiet = || {
        let now = server.metric("grpc_server_started_total");
        std::mem::replace(&mut requests, now) == now
    };
    while server.metric("etcd_debugging_mvcc_watcher_total") <= waiters as f64 || !is_quiet() {
        assert!(all.try_join_next().is_none() && began.elapsed() < PATIENCE, "all must wait");
        sleep(Duration::from_millis(200)).await;
    }
    let turns = async {
        first.release().await.expect("the lock is held");
        all.join_all().await
    };
    measure(server, waiters, turns).await
}

pub(crate) async fn take_turn(etcd: Etcd) {
    Lock::new(&etcd, "lock", TTL)
        .acquire()
        .await
        .expect("the turn comes")
        .release()
        .await
        .expect("the lock is held");
}

/// Submits tasks of 100 bytes, 50 at a time. Later ones have smaller ids.
pub(crate) async fn fill(etcd: &Etcd, tasks: usize) {
    let queue = lease_queue::Queue::new("jobs", 1);
    let ids = Vec::from_iter((0..tasks).rev().map(|id| Bytes::from(&*format!("{id:06}"))));
    for ids in ids.chunks(50) {
        let success = ids.iter().map(|id| queue.submit(id, vec![0; 100].into()).into()).collect();
        write(etcd, Txn { success, ..Txn::default() }.into()).await;
    }
}

/// Completes `tasks` tasks with one worker for each element of `connections`, and returns the
/// average cost of a task.
pub(crate) async fn work(server: &Server, connections: &[Etcd], tasks: usize) -> Cost {
    let left = Arc::new(Semaphore::new(tasks));
    let workers = connections.iter().map(|etcd| {
        let (mut worker, left) = (Queue::new(etcd, "jobs", TTL, 1).worker(), left.clone());
        async move {
            while left.forget_permits(1) == 1 {
                let task = async {
                    let job = worker.next().await.expect("there is a task");
                    job.complete("", vec![filled("effects", 0)]).await
                };
                // Each task has its own timeout, because the whole run may be slow on a busy
                // machine.
                let status = timeout(PATIENCE, task).await.expect("the task ends");
                assert_eq!(status, Ok(Status::Done("".into())));
            }
        }
    });
    let all = async { JoinSet::from_iter(workers).join_all().await };
    let cost = measure_without_deadline(server, tasks, all).await;
    assert_eq!(read(&connections[0], &"effects".into()).await[0].version, tasks as u64);
    cost
}

pub(crate) async fn connect(server: &Server, count: usize) -> Vec<Etcd> {
    let mut connections = Vec::new();
    for _ in 0..count {
        connections.push(Etcd::connect([&server.endpoint]).await.expect("etcd answers"));
    }
    connections
}

/// Submits `tasks` tasks to a new server, completes the first `done`, and returns the cost of one.
pub(crate) async fn queue_cost(
    (done, tasks): (usize, usize),
    workers: usize,
    connections: usize,
) -> Cost {
    let (server, etcd) = Server::start().await;
    fill(&etcd, tasks).await;
    let shared = connect(&server, connections).await.into_iter().cycle().take(workers);
    let cost = work(&server, &Vec::from_iter(shared), done).await;
    let memory = server.metric("go_memstats_sys_bytes");
    assert!(memory < 1e9, "etcd has taken {memory} bytes");
    cost
}
