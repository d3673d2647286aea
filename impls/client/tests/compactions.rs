//! Watches across compactions, at which an etcd before 3.4.36 or 3.5.18 can skip changes.

use std::time::Duration;

use bisim::store::{Event, Keys, Operation, Revision};
use bisim_client::Error;
use tokio::time::sleep;

use crate::relay::compact;
use crate::server::{Server, filled, soon, write};

tests! {
    [ETCD]:
        a_slow_watch_skips_no_change,
        a_watch_that_keeps_up_outlives_every_compaction;
    [ETCD, ETCDCTL]:
        a_watch_skips_no_delete_at_the_revision_of_a_compaction;
}

fn is_compacted(error: &Error) -> bool {
    matches!(error, Error::Refused(why) if why.ends_with("from the revision after that read"))
}

async fn a_slow_watch_skips_no_change() {
    let (server, etcd) = Server::start().await;
    let mut watch = etcd.watch(&"key".into(), Revision(0)).await.unwrap();
    // The large values block the stream, so that each read frees only one place in etcd's queue.
    for version in 1..170 {
        write(&etcd, filled("key", if version <= 10 { 1_200_000 } else { 1 })).await;
    }
    compact(server.endpoint.clone()).await;
    write(&etcd, filled("key", 1)).await;
    for version in 1..=170 {
        match soon(watch.next()).await {
            Ok(Event::Put(kv)) => assert_eq!(kv.version, version),
            other => return assert!(other.is_err_and(|why| is_compacted(&why))),
        }
        if version <= 3 {
            sleep(Duration::from_millis(300)).await;
        }
    }
}

/// Each change is compacted before the watch returns it.
async fn a_watch_that_keeps_up_outlives_every_compaction() {
    let (server, etcd) = Server::start().await;
    let mut watch = etcd.watch(&"key".into(), Revision(2)).await.unwrap();
    for version in 1..=160 {
        write(&etcd, filled("key", 1)).await;
        compact(server.endpoint.clone()).await;
        let change = soon(watch.next()).await;
        assert!(matches!(&change, Ok(Event::Put(kv)) if kv.version == version), "{change:?}");
    }
}

async fn a_watch_skips_no_delete_at_the_revision_of_a_compaction() {
    let (server, etcd) = Server::start().await;
    let delete = Operation::DeleteRange(Keys::One("key".into()));
    for operation in [filled("key", 1), delete, filled("key", 1)] {
        write(&etcd, operation).await;
    }
    server.etcdctl("compact 3 --physical").await;
    let mut watch = etcd.watch(&"key".into(), Revision(3)).await.unwrap();
    // One stream looks for a proxy. A third one would make etcd send the past changes twice.
    assert_eq!(server.metric("grpc_server_started_total{grpc_method=\"Watch\""), 2.0);
    match soon(watch.next()).await {
        Ok(change) => assert!(matches!(change, Event::Delete { .. }), "{change:?}"),
        Err(why) => assert!(is_compacted(&why), "{why}"),
    }

    // The error's advice works even if the read has the very revision of a compaction.
    server.etcdctl("compact 4 --physical").await;
    let mut watch = etcd.watch(&"key".into(), Revision(5)).await.unwrap();
    write(&etcd, filled("key", 1)).await;
    assert!(matches!(soon(watch.next()).await, Ok(Event::Put(kv)) if kv.version == 2));
}
