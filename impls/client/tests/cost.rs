//! The cost of a hand-over or a task does not grow with the crowd.

use bisim::store::Keys;
use bisim_client::Etcd;

use crate::crowd::{Cost, fill, hand_overs, measure, queue_cost, take_turn, work};
use crate::server::{Server, read};

fn show(what: &str, Cost { requests, bytes, seconds }: &Cost) {
    println!("{what}: {requests:.2} requests, {bytes:.0} bytes, {:.2} ms", seconds * 1e3);
}

async fn lock_cost_is_constant(crowds: &[usize]) {
    for &waiters in crowds {
        let Some((server, etcd)) = Server::start().await else { return };
        let turns = async {
            let cost = hand_overs(&server, &etcd, waiters, || take_turn(etcd.clone())).await;
            show(&format!("a hand-over among {waiters}"), &cost);
            // Two, and at most a read that was still to come from lining up.
            assert!(cost.requests < 3.5, "{cost:?}");
        };
        let whole = measure(&server, waiters, turns).await;
        show("with lining up", &whole);
        assert!(whole.requests < 10.0, "{whole:?}");
    }
}

#[tokio::test]
async fn a_hand_over_wakes_one_waiter() {
    lock_cost_is_constant(&[50]).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_a_thousand_waiters() {
    lock_cost_is_constant(&[200, 1_000]).await;
}

async fn queue_cost_is_constant(tasks: usize, done: usize, workers: usize) {
    let Some(few) = queue_cost(500, 500, workers).await else { return };
    let many = queue_cost(tasks, done, workers).await.unwrap();
    show(&format!("{workers} workers, 500 tasks"), &few);
    show(&format!("{workers} workers, {done} of {tasks} tasks"), &many);
    assert!(few.requests < 4.0, "{few:?}");
    assert!(many.requests < few.requests * 1.1 && many.bytes < few.bytes * 1.1, "{few:?} {many:?}");
}

#[tokio::test]
#[ignore = "long: .ci/run runs it"]
async fn long_a_task_costs_the_same_in_a_longer_queue() {
    queue_cost_is_constant(10_000, 500, 10).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_a_hundred_thousand_tasks() {
    queue_cost_is_constant(100_000, 100_000, 50).await;
}

#[tokio::test]
#[ignore = "long: .ci/run runs it"]
async fn long_tasks_begin_oldest_first_across_batches() {
    let Some((server, etcd)) = Server::start().await else { return };
    fill(&etcd, 1_000).await;
    work(&server, &vec![etcd.clone(); 1], 600).await;
    let left = read(&etcd, Keys::prefix(&"jobs/task/".into())).await;
    assert_eq!((left.len(), &*left[399].key), (400, &b"jobs/task/000399"[..]));
}

#[tokio::test]
#[ignore = "long: .ci/run runs it"]
async fn long_workers_with_their_own_connections_seldom_race() {
    let Some((server, etcd)) = Server::start().await else { return };
    fill(&etcd, 600).await;
    let mut connections = Vec::new();
    for _ in 0..20 {
        connections.push(Etcd::connect([&server.endpoint]).await.unwrap());
    }
    let cost = work(&server, &connections, 600).await;
    show("20 connections", &cost);
    assert!(cost.requests < 9.0, "{cost:?}");
}
