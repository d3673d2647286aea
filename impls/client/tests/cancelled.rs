//! Calls that their caller drops. The client must leave a frozen member, and keep a healthy one.

use std::net::TcpListener;
use std::pin::pin;
use std::time::Duration;

use bisim::store::Range;
use bisim_client::{Counter, Etcd, Lock};
use tokio::time::{sleep, timeout};

use crate::server::{Server, filled, soon};

tests! {
    [ETCD]:
        reads_under_a_timeout_leave_a_frozen_member,
        deep_cancelled_calls_keep_a_healthy_member,
        deep_a_lock_is_kept_beside_cancelled_calls;
}

const SHORT: Duration = Duration::from_millis(50);
const LONG: Duration = Duration::from_secs(3);
/// More than twice the silence after which the client leaves a member.
const IDLE: Duration = Duration::from_secs(12);

/// Makes one read with the default deadline, and returns whether it succeeds.
async fn reads(etcd: &Etcd) -> bool {
    etcd.execute(&Range::of(&"key".into()).into()).await.is_ok()
}

/// Starts a read, and drops it after `time` without taking its response.
async fn cancel_read(etcd: &Etcd, time: Duration) {
    let mut read = pin!(reads(etcd));
    tokio::select! {
        biased;
        _ = &mut read => {}
        () = async {} => sleep(time).await,
    }
}

/// No client holds a lock here, because its renewals would cause the failover.
async fn reads_under_a_timeout_leave_a_frozen_member() {
    let (servers, _) = Server::cluster(3).await;
    let connect = async || Etcd::connect(servers.iter().map(|it| &it.endpoint)).await.unwrap();
    let (a, b, c, d) = tokio::join!(connect(), connect(), connect(), connect());
    servers[0].signal("STOP");

    let execute = async |etcd, limit| while timeout(limit, reads(etcd)).await != Ok(true) {};
    let value = async |etcd, limit| {
        let counter = Counter::new(etcd, "counter");
        while timeout(limit, counter.value()).await != Ok(Ok(0)) {}
    };
    let all = async {
        tokio::join!(execute(&a, SHORT), execute(&b, LONG), value(&c, SHORT), value(&d, LONG))
    };
    soon(all).await;
}

async fn deep_cancelled_calls_keep_a_healthy_member() {
    let (server, rival) = Server::start().await;
    let next = TcpListener::bind("127.0.0.1:0").unwrap();
    next.set_nonblocking(true).unwrap();
    let endpoints = [server.endpoint.clone(), next.local_addr().unwrap().to_string()];
    let etcd = Etcd::connect(endpoints).await.unwrap();
    let stays = async || reads(&etcd).await && next.accept().is_err();

    for _ in 0..1_000 {
        cancel_read(&etcd, IDLE / 1_000).await;
    }
    assert!(stays().await, "after many cancelled calls");

    // The member sends no byte until the next call has begun, but nobody waits for one meanwhile.
    server.signal("STOP");
    cancel_read(&etcd, SHORT).await;
    sleep(IDLE).await;
    let (has_stayed, ()) = tokio::join!(biased; stays(), async { server.signal("CONT") });
    assert!(has_stayed, "after an idle time");

    let _held = Lock::new(&rival, "lock", 600).acquire().await.unwrap();
    timeout(IDLE, Lock::new(&etcd, "lock", 600).acquire()).await.unwrap_err();
    assert!(stays().await, "after a cancelled wait for a lock");
}

async fn deep_a_lock_is_kept_beside_cancelled_calls() {
    let (servers, etcd) = Server::cluster(3).await;
    let guard = Lock::new(&etcd, "lock", 20).acquire().await.unwrap();
    // Each round outlasts the lease: the first on a healthy member, the second on a frozen one.
    for signal in ["CONT", "STOP"] {
        servers[0].signal(signal);
        for _ in 0..500 {
            cancel_read(&etcd, SHORT).await;
        }
        assert_eq!(guard.write(vec![filled("key", 1)]).await, Ok(()), "after {signal}");
    }
}
