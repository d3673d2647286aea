//! The lock beside etcd's own, and the queue at two lengths, on servers that the benchmark starts.

#![expect(clippy::unwrap_used, reason = "the benchmark shares the workloads of the tests")]

#[path = "../tests/crowd.rs"]
mod crowd;
#[expect(dead_code, reason = "the tests use the rest")]
#[path = "../tests/server.rs"]
mod server;

use std::cell::Cell;

use bisim::store::{LeaseId, Request};
use bisim_client::Etcd;
use tonic::client::Grpc;
use tonic::transport::Channel;
use tonic_prost::ProstCodec;

use crowd::{Cost, TTL, hand_overs, queue_cost, take_turn};
use server::Server;

/// The request of `Lock`, and without a lease that of `Unlock`.
#[derive(prost::Message)]
struct LockRequest {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(uint64, tag = "2")]
    lease: u64,
}

/// Takes a turn with the lock service that runs inside etcd.
async fn take_turn_in_etcd(etcd: Etcd, channel: Channel, lease: u64) {
    etcd.execute(&Request::LeaseGrant { id: LeaseId(lease), ttl: TTL }).await.unwrap().unwrap();
    let mut grpc = Grpc::new(channel);
    for (method, name, lease) in
        [("Lock", "lock".into(), lease), ("Unlock", format!("lock/{lease:x}"), 0)]
    {
        grpc.ready().await.unwrap();
        let path = format!("/v3lockpb.Lock/{method}").parse().unwrap();
        let request = tonic::Request::new(LockRequest { name, lease });
        grpc.unary(request, path, ProstCodec::<_, ()>::default()).await.unwrap();
    }
}

fn show(workload: &str, Cost { requests, bytes, seconds }: Cost) {
    println!("| {workload} | {:.0} | {requests:.2} | {bytes:.0} |", 1.0 / seconds);
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    // `cargo test --all-targets` starts it without this flag.
    if !std::env::args().any(|argument| argument == "--bench") {
        return;
    }
    println!("| workload | per second | requests each | bytes each |\n|---|---|---|---|");
    for waiters in [50, 500] {
        let Some((server, etcd)) = Server::start().await else { return };
        let cost = hand_overs(&server, &etcd, waiters, || take_turn(etcd.clone())).await;
        show(&format!("lock, {waiters} waiters"), cost);
        let Some((server, etcd)) = Server::start().await else { return };
        let channel = Channel::from_shared(server.endpoint.clone()).unwrap().connect_lazy();
        let lease = Cell::new(1);
        let turn =
            || take_turn_in_etcd(etcd.clone(), channel.clone(), lease.replace(lease.get() + 1));
        let cost = hand_overs(&server, &etcd, waiters, turn).await;
        show(&format!("etcd's lock, {waiters} waiters"), cost);
    }
    for tasks in [500, 100_000] {
        let Some(cost) = queue_cost(tasks, 500, 1).await else { return };
        show(&format!("queue, 1 worker, the first 500 of {tasks} tasks"), cost);
    }
}
