//! A process that exits right after its last call leaves nothing that holds others up.

use bisim::store::Keys;
use bisim_client::{Counter, Etcd, Queue};
use tokio::task::{JoinSet, spawn_blocking};

use crate::crowd::{TTL, connect};
use crate::server::{Server, read, soon, until};

tests! {
    [ETCD]:
        a_stopped_worker_leaves_no_leased_key,
        a_completed_add_leaves_no_leased_key;
}

/// Runs `program` on its own runtime and then drops the runtime, as a process exit would. Returns
/// the keys with a lease that remain in etcd.
async fn left_by(program: impl AsyncFnOnce(&Server) + Send + 'static) -> Vec<String> {
    let (server, etcd) = Server::start().await;
    let process = spawn_blocking(move || (crate::block_on(program(&server)), server));
    let _server = process.await.unwrap();
    let keys = read(&etcd, Keys::prefix(&"".into())).await.into_iter();
    keys.filter(|kv| kv.lease.0 != 0).map(|kv| kv.key.to_string()).collect()
}

async fn a_stopped_worker_leaves_no_leased_key() {
    let left = left_by(async |server| {
        let connections = connect(server, 2).await;
        let [mut one, mut other] =
            [0, 1].map(|at| Queue::new(&connections[at], "jobs", TTL, 1).worker());
        // Idle workers queue for the lock `jobs/.turn`. Wait until one worker holds that lock and
        // the other waits for it.
        let line = Keys::prefix(&"jobs/.turn/".into());
        tokio::select! {
            job = one.next() => panic!("{job:?}"),
            job = other.next() => panic!("{job:?}"),
            () = until(async || read(&connections[0], line.clone()).await.len() == 2) => {}
        }
        assert_eq!(tokio::join!(one.stop(), other.stop()), (Ok(()), Ok(())));
    });
    assert_eq!(left.await, [""; 0]);
}

async fn a_completed_add_leaves_no_leased_key() {
    let left = left_by(async |server| {
        let etcd = Etcd::connect([&server.endpoint]).await.unwrap();
        let adders = (0..8).map(|_| Counter::new(&etcd, "count"));
        let adds = adders.map(|mut counter| async move { counter.add(1).await.unwrap() });
        soon(JoinSet::from_iter(adds).join_all()).await;
    });
    assert_eq!(left.await, [""; 0]);
}
