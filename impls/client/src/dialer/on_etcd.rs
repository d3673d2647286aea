//! Tests in real time: a fault beside a healthy etcd costs no lock, and no further requests.

#[allow(dead_code, reason = "these tests only start a server")]
#[path = "../../tests/server.rs"]
mod server;

use bisim::store::Range;
use tokio::io::copy_bidirectional;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio::time::timeout;

use super::tests::{delay_lookups, name_for, silent};
use super::*;
use crate::link::DEADLINE;
use crate::{Etcd, Guard, Lock};
use server::{Server, free_address, until};

/// Returns another address of `server`. Each connection is silent during its `handshake`, and while
/// the relay `is_paused`.
async fn relay(
    server: &Server,
    handshake: Duration,
    is_paused: &watch::Sender<bool>,
) -> SocketAddr {
    let ((address, listener), is_paused) = (silent(false).await, is_paused.clone());
    let target: SocketAddr = server.endpoint.trim_start_matches("http://").parse().unwrap();
    let forward = move |mut near: TcpStream, mut is_paused: watch::Receiver<bool>| async move {
        sleep(handshake).await;
        let mut far = TcpStream::connect(target).await.ok()?;
        near.set_nodelay(true).and(far.set_nodelay(true)).ok()?;
        let mut copy = std::pin::pin!(copy_bidirectional(&mut near, &mut far));
        loop {
            is_paused.wait_for(|it| !it).await.ok()?;
            tokio::select! {
                biased;
                _ = is_paused.changed() => {}
                ended = &mut copy => return ended.ok(),
            }
        }
    };
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            tokio::spawn(forward(socket, is_paused.subscribe()));
        }
    });
    address
}

const READ_DEADLINE: Duration = Duration::from_secs(1);

async fn can_read(etcd: &Etcd) -> bool {
    let read = Range::of(&"key".into()).into();
    etcd.clone().with_deadline(READ_DEADLINE).execute(&read).await.is_ok()
}

async fn time_out_one_read(etcd: &Etcd, is_paused: &watch::Sender<bool>) {
    is_paused.send_replace(true);
    assert!(!can_read(etcd).await);
    is_paused.send_replace(false);
}

/// Acquires a lock of 10 seconds, and holds it beyond its first renewal.
async fn renewed_lock(etcd: &Etcd) -> Guard {
    let guard = Lock::new(etcd, "lock", 10).acquire().await.unwrap();
    sleep(Duration::from_secs(5)).await;
    guard
}

async fn assert_kept(guard: Guard) {
    timeout(Duration::from_secs(15), guard.lost()).await.expect_err("the lock is lost");
    guard.release().await.unwrap();
}

fn current_thread_runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

#[test]
#[ignore = "runs in real time"]
fn deep_a_lock_is_kept_while_a_runtime_that_has_used_the_client_idles() {
    for first in [Runtime::new().unwrap(), current_thread_runtime()] {
        let second = current_thread_runtime();
        let (_server, etcd) = first.block_on(Server::start());
        second.block_on(async { renewed_lock(&etcd).await.release().await.unwrap() });
        first.block_on(async { assert_kept(renewed_lock(&etcd).await).await });
    }
}

#[tokio::test]
#[ignore = "runs in real time"]
async fn deep_reads_recover_beside_a_refusing_address_if_a_handshake_outlasts_their_deadline() {
    let ((server, _), is_paused) = (Server::start().await, watch::Sender::new(false));
    let slow = relay(&server, READ_DEADLINE * 3 / 2, &is_paused).await;
    let etcd = Etcd::connect([name_for(&[free_address().parse().unwrap(), slow])]).await.unwrap();
    time_out_one_read(&etcd, &is_paused).await;
    let mut failures = 0;
    for _ in 0..30 {
        failures += u32::from(!can_read(&etcd).await);
    }
    assert!(failures <= 1, "{failures} reads fail");
}

#[tokio::test]
#[ignore = "runs in real time"]
async fn deep_a_lock_is_kept_if_a_read_times_out_while_lookups_hang() {
    let ((server, _), is_paused) = (Server::start().await, watch::Sender::new(false));
    let address = || relay(&server, Duration::ZERO, &is_paused);
    let name = name_for(&[address().await, address().await, address().await]);
    let etcd = Etcd::connect([&name]).await.unwrap();
    let guard = renewed_lock(&etcd).await;
    delay_lookups(&name, Duration::from_secs(5));
    time_out_one_read(&etcd, &is_paused).await;
    assert_kept(guard).await;
}

#[tokio::test]
#[ignore = "runs in real time"]
async fn deep_only_a_frozen_address_is_compared_again() {
    let (server, _) = Server::start().await;
    let [is_frozen, never] = [true, false].map(watch::Sender::new);
    let address = |is_paused| relay(&server, Duration::ZERO, is_paused);
    let refusing = free_address().parse().unwrap();
    let all = [address(&never).await, address(&is_frozen).await, refusing, address(&never).await];
    let _etcd = Etcd::connect([name_for(&all)]).await.unwrap();
    is_frozen.send_replace(false);
    let grants = || server.metric("etcd_debugging_lease_granted_total");
    until(async || grants() >= 3.0).await;
    sleep(DEADLINE * 3 / 2).await;
    assert_eq!(grants(), 3.0);
}
