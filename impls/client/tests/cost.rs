//! The cost of a lock hand-over, a task or an add, among many clients or queued tasks.
//!
//! <!-- expect: slow -->
//! ```sh
//! cargo test -p bisim-client cost -- --include-ignored --nocapture
//! ```
//!
//! This runs for about 8 minutes. The tests read these counts from the metrics of one etcd 3.4.23.
//! A task has 100 bytes, and is claimed and completed. Lining up for the lock takes six more
//! requests.
//!
//! | one of | requests | bytes |
//! |---|---|---|
//! | 50 hand-overs of a lock | 2.0 | 190 |
//! | 1,000 hand-overs, all waiting at once | 2.0 | 193 |
//! | 500 tasks, one worker | 4.0 | 1,261 |
//! | the first 500 of 100,000 tasks, one worker | 4.0 | 1,271 |
//! | 500 tasks, 50 workers with a connection each | 5.5 | 1,736 |
//! | 100,000 tasks, the same workers | 4.4 | 1,922 |
//! | 150 empty tasks beside 300 running ones, submitted one by one | 8.0 | 21,063 |
//! | the adds of 50 clients to one counter | 3.7 | 768 |
//!
//! Many workers pay for reading ahead. They share a batch of task ids, and draw a ticket for each.
//! A worker reads 128 entries at once, in about 1,800 bytes, and uses only those for which it draws
//! the ticket. Among 50 workers, about every third task takes such a read. A run of 500 tasks has
//! fewer and shorter reads of this kind, because the batch soon ends. No task takes more than one,
//! however long the queue is. The tests check that, and that the other bytes stay within 10 % of a
//! single worker's.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use bisim::store::Keys;
use bisim_client::{Counter, Error, Queue};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::crowd::{Cost, TTL, connect, fill, hand_overs, measure, queue_cost, take_turn, work};
use crate::server::{Server, read, soon, until};

tests! {
    [ETCD]:
        a_hand_over_wakes_one_waiter,
        deep_a_thousand_waiters,
        long_a_task_costs_the_same_in_a_longer_queue,
        long_a_task_among_many_workers_costs_at_most_one_read_of_pages_more,
        deep_a_hundred_thousand_tasks,
        deep_a_hundred_thousand_tasks_on_fifty_connections,
        long_tasks_begin_oldest_first_across_batches,
        long_workers_with_their_own_connections_seldom_race,
        a_new_connection_does_not_list_the_backlog_again,
        idle_connections_do_not_receive_the_payloads_of_others,
        a_task_takes_few_requests_beside_many_running_ones,
        a_crowd_of_adders_takes_turns;
}

/// An upper bound on the bytes of one read from a batch (the workers' shared list of task ids),
/// including the response. One read returns eight pages, which hold 128 ids of six bytes.
const READ_OF_PAGES: f64 = 1_900.0;

fn show(what: &str, Cost { requests, bytes, seconds }: &Cost) {
    println!("{what}: {requests:.2} requests, {bytes:.0} bytes, {:.2} ms", seconds * 1e3);
}

async fn lock_cost_is_constant(crowds: &[usize]) {
    for &waiters in crowds {
        let (server, etcd) = Server::start().await;
        let turns = async {
            let cost = hand_overs(&server, &etcd, waiters, || take_turn(etcd.clone())).await;
            show(&format!("a hand-over among {waiters}"), &cost);
            // Passing the lock to the next waiter takes two requests. The limit also allows for one
            // late read by a waiter that has just joined the lock's queue.
            assert!(cost.requests < 3.5, "{cost:?}");
        };
        let whole = measure(&server, waiters, turns).await;
        show("with lining up", &whole);
        assert!(whole.requests < 10.0, "{whole:?}");
    }
}

async fn a_hand_over_wakes_one_waiter() {
    lock_cost_is_constant(&[50]).await;
}

async fn deep_a_thousand_waiters() {
    lock_cost_is_constant(&[200, 1_000]).await;
}

/// Returns the cost per task in a queue of 500, and for the first `done` of `tasks` tasks. Asserts
/// that the requests per task grow by less than 10%.
async fn queue_costs(tasks: usize, done: usize, workers: usize, connections: usize) -> [Cost; 2] {
    let few = queue_cost((500, 500), workers, connections).await;
    let many = queue_cost((done, tasks), workers, connections).await;
    let crowd = format!("{workers} workers on {connections} connections");
    show(&format!("{crowd}, 500 tasks"), &few);
    show(&format!("{crowd}, {done} of {tasks} tasks"), &many);
    assert!(few.requests < if connections == 1 { 5.3 } else { 9.0 }, "{few:?}");
    assert!(many.requests < few.requests * 1.1, "{few:?} {many:?}");
    [few, many]
}

/// Asserts that a backlog adds less than 10% to the requests and bytes of the first 500 tasks.
async fn backlog_costs_nothing(tasks: usize, workers: usize) {
    let [few, many] = queue_costs(tasks, 500, workers, 1).await;
    assert!(many.bytes < few.bytes * 1.1, "{few:?} {many:?}");
}

/// Asserts that a task costs 50 workers about as much as it costs one worker in a short queue, plus
/// at most one read from the batch (the workers' shared list of task ids).
///
/// A worker reads 128 ids at once, and other workers claim most of those tasks. How often it reads
/// again depends on timing. So 50 workers on 500 tasks are no baseline for the bytes: they are
/// still starting, and the end of the batch cuts many reads short.
async fn crowd_cost_is_bounded(tasks: usize, connections: usize) {
    let alone = queue_cost((500, 500), 1, 1).await;
    let [_, many] = queue_costs(tasks, tasks, 50, connections).await;
    let reads = many.requests - alone.requests;
    assert!(reads < 1.0, "{alone:?} {many:?}");
    assert!(many.bytes - reads * READ_OF_PAGES < alone.bytes * 1.1, "{alone:?} {many:?}");
}

async fn long_a_task_costs_the_same_in_a_longer_queue() {
    backlog_costs_nothing(10_000, 10).await;
    backlog_costs_nothing(10_000, 1).await;
}

async fn long_a_task_among_many_workers_costs_at_most_one_read_of_pages_more() {
    crowd_cost_is_bounded(2_500, 1).await;
}

async fn deep_a_hundred_thousand_tasks() {
    crowd_cost_is_bounded(100_000, 1).await;
    backlog_costs_nothing(100_000, 1).await;
}

async fn deep_a_hundred_thousand_tasks_on_fifty_connections() {
    crowd_cost_is_bounded(100_000, 50).await;
}

async fn long_tasks_begin_oldest_first_across_batches() {
    let (server, etcd) = Server::start().await;
    fill(&etcd, 1_000).await;
    work(&server, &vec![etcd.clone(); 1], 600).await;
    let left = read(&etcd, Keys::prefix(&"jobs/task/".into())).await;
    assert_eq!((left.len(), &*left[399].key), (400, &b"jobs/task/000399"[..]));
}

async fn long_workers_with_their_own_connections_seldom_race() {
    let (server, etcd) = Server::start().await;
    fill(&etcd, 600).await;
    let cost = work(&server, &connect(&server, 50).await, 600).await;
    show("50 connections", &cost);
    assert!(cost.requests < 9.0 && cost.bytes < 3_000.0, "{cost:?}");
}

async fn a_new_connection_does_not_list_the_backlog_again() {
    let (server, etcd) = Server::start().await;
    fill(&etcd, 500).await;
    for (number, etcd) in connect(&server, 3).await.iter().enumerate() {
        let mut worker = Queue::new(etcd, "jobs", TTL, 1).worker();
        let task = async { worker.next().await.unwrap().complete("", Vec::new()).await.unwrap() };
        let cost = measure(&server, 1, task).await;
        assert!(number == 0 || cost.bytes < 5_000.0, "{cost:?}");
    }
}

async fn idle_connections_do_not_receive_the_payloads_of_others() {
    const PAYLOAD: usize = 100_000;
    let (server, etcd) = Server::start().await;
    let mut workers = JoinSet::new();
    for etcd in connect(&server, 10).await {
        let mut worker = Queue::new(&etcd, "jobs", TTL, 1).worker();
        workers.spawn(async move { worker.next().await?.complete("", Vec::new()).await });
    }
    until(async || server.metric("etcd_debugging_mvcc_watcher_total") >= 12.0).await;
    let queue = Queue::new(&etcd, "jobs", TTL, 1);
    let tasks = async {
        for id in ["a", "b", "c"] {
            queue.submit(id, vec![0; PAYLOAD]).await.unwrap();
            soon(workers.join_next()).await.unwrap().unwrap().unwrap();
        }
    };
    // The payload normally travels four times: in the submission, and then to the connection that
    // claims the task, in a watch event and in the responses to its read and its claim.
    let cost = measure(&server, 3, tasks).await;
    assert!(cost.bytes < 5.0 * PAYLOAD as f64, "{cost:?}");
}

async fn a_task_takes_few_requests_beside_many_running_ones() {
    let (server, etcd) = Server::start().await;
    fill(&etcd, 300).await;
    let queue = Queue::new(&etcd, "jobs", TTL, 2);
    let mut busy = Vec::from_iter((0..300).map(|_| queue.worker()));
    let mut jobs = Vec::new();
    for worker in &mut busy {
        jobs.push(soon(worker.next()).await.unwrap());
    }
    let mut worker = Queue::new(&connect(&server, 1).await[0], "jobs", TTL, 2).worker();
    let tasks = async {
        for id in (0..150).map(|id| id.to_string()) {
            queue.submit(&id, "").await.unwrap();
            let job = soon(worker.next()).await.unwrap();
            assert_eq!(*job.id, *id.as_bytes());
            job.complete("", Vec::new()).await.unwrap();
        }
    };
    let cost = measure(&server, 150, tasks).await;
    show("beside 300 running tasks", &cost);
    // The byte limit allows each listing of the queue to read the keys of the 300 running tasks and
    // of their claims once.
    assert!(cost.requests < 12.0 && cost.bytes < 30_000.0, "{cost:?}");
    // A worker must still find a failed task among all the running ones.
    let failed = jobs.pop().unwrap();
    let id = failed.id.clone();
    failed.fail("").await.unwrap();
    assert_eq!(soon(worker.next()).await.unwrap().id, id);
}

/// Every client keeps adding until all have added three times. The test fails if an add starves.
async fn a_crowd_of_adders_takes_turns() {
    let (server, etcd) = Server::start().await;
    let unserved = Arc::new(Semaphore::new(50));
    let total = Arc::new(Finished::default());
    let adders = (0..50).map(|_| {
        let (mut counter, unserved) = (Counter::new(&etcd, "orders"), Arc::clone(&unserved));
        let total = Arc::clone(&total);
        async move {
            let mut adds = 0;
            while unserved.available_permits() > 0 {
                adds += 1;
                add_in_turn(&mut counter, adds as u64, &total).await;
                unserved.forget_permits(usize::from(adds == 3));
            }
            adds
        }
    });
    let mut adds = 0;
    let all = async { adds = JoinSet::from_iter(adders).join_all().await.iter().sum() };
    let Cost { requests, bytes, seconds } = measure(&server, 1, all).await;
    let [requests, bytes, seconds] = [requests, bytes, seconds].map(|total| total / adds as f64);
    show("an add among 50 adders", &Cost { requests, bytes, seconds });
    assert_eq!(Counter::new(&etcd, "orders").value().await, Ok(adds));
    assert!(requests < 15.0, "{requests} requests for an add");
}

/// The numbers of a crowd's finished adds.
#[derive(Default)]
struct Finished {
    all: AtomicU64,
    /// The adds that 50 or more others have overtaken, and that have thus waited for a turn.
    queued: AtomicU64,
}

/// Adds 1 to `counter`, and counts the add in `total`. Makes up to 20 attempts, because an add may
/// time out on a busy machine. Panics if an attempt fails after 200 queued adds have finished,
/// which is four rounds of the queue. The other adds do not count: one that seldom conflicts never
/// queues, and about seven of those pass in each turn.
async fn add_in_turn(counter: &mut Counter, number: u64, total: &Finished) {
    let (all_before, queued_before) = (total.all.load(Relaxed), total.queued.load(Relaxed));
    for _ in 0..20 {
        match counter.add_once(number, 1).await {
            Ok(_) => {
                let has_queued = total.all.fetch_add(1, Relaxed) - all_before >= 50;
                total.queued.fetch_add(has_queued.into(), Relaxed);
                return;
            }
            Err(Error::Unanswered(_) | Error::Busy) => {}
            Err(why) => panic!("{why}"),
        }
        let overtakers = total.queued.load(Relaxed) - queued_before;
        assert!(overtakers < 200, "an add starves behind {overtakers} others");
    }
    panic!("the crowd makes no progress");
}
