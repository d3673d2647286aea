//! The library's sans-I/O clients on etcd, without this crate's driver: batches, claims that are
//! taken back, and the keys of a lock's contenders.

use bisim::lock::lease_lock;
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
use bisim::scheduler::lease_queue::{Call, Client, Queue, Reply, Request};
use bisim::store::{CallId, LeaseId, Message};
use bisim_client::{Etcd, Lock};

use crate::server::{Server, filled, read, write};

tests! {
    [ETCD]:
        a_worker_with_batches_takes_an_unseen_claim_back,
        a_contender_is_told_from_other_keys;
}

const STORE: NodeId = NodeId(0);

/// Runs a request of a client on etcd. Returns the reply, and the names of the requests about keys.
async fn drive(etcd: &Etcd, client: &mut Client, request: Request) -> (Option<Reply>, Vec<Call>) {
    let (mut next, mut last, mut calls) = (Some(Event::Request(request)), None, Vec::new());
    while let Some(event) = next.take() {
        let mut effects = Effects::<Client>::new();
        client.handle(event, &mut effects);
        for effect in effects.drain() {
            match effect {
                Effect::Send { message: Message::Request { id, request }, .. } => {
                    calls.push(client.call());
                    let result = etcd.execute(&request).await.unwrap();
                    let message = Message::Response { id, result };
                    next = Some(Event::Message { from: STORE, message });
                }
                Effect::Reply { reply, .. } => last = Some(reply),
                _ => {}
            }
        }
    }
    (last, calls)
}

async fn a_worker_with_batches_takes_an_unseen_claim_back() {
    let (_server, etcd) = Server::start().await;
    let etcd = etcd.with_deadline(std::time::Duration::from_secs(60));
    let queue = bisim_client::Queue::new(&etcd, "jobs", 600, 1);
    for id in ["a", "b", "c"] {
        queue.submit(id, "").await.unwrap();
    }
    let mut client =
        Client::new(STORE, Queue::new("jobs", 1), 600, CallId(0)).with_batches(1).taking_back();
    let (reply, calls) = drive(&etcd, &mut client, Request::Work { lease: LeaseId(7) }).await;
    assert!(matches!(&reply, Some(Reply::Claimed(task)) if *task.id == *b"a"), "{reply:?}");
    assert!(calls.contains(&Call::List), "{calls:?}");
    assert!(calls.ends_with(&[Call::Read, Call::Claim("jobs/task/a".into())]), "{calls:?}");
    assert!(calls.contains(&Call::Draw) && calls.contains(&Call::Other), "{calls:?}");
    client.unsay();
    drive(&etcd, &mut client, Request::Stop).await;

    // The claim was no attempt, so the task still has its only one.
    let mut client = Client::new(STORE, Queue::new("jobs", 1), 600, CallId(0));
    for id in ["b", "c", "a"] {
        let (reply, _) = drive(&etcd, &mut client, Request::Work { lease: LeaseId(8) }).await;
        let Some(Reply::Claimed(task)) = reply else { panic!("{id}: {reply:?}") };
        assert_eq!((&*task.id, task.attempt), (id.as_bytes(), 1));
        let reason = vec![b'x'; Queue::REASON].into();
        assert_eq!(drive(&etcd, &mut client, Request::Fail { reason }).await.1, [Call::End]);
    }
    assert_eq!(queue.dead_letters(None, 10).await.unwrap()[0].reason.len(), 256);
}

async fn a_contender_is_told_from_other_keys() {
    let (_server, etcd) = Server::start().await;
    let _guard = Lock::new(&etcd, "lock", 600).acquire().await.unwrap();
    write(&etcd, filled("lock/other", 1)).await;
    let client = lease_lock::Client::new(STORE, "lock", 600, CallId(0));
    let keys = read(&etcd, client.queue()).await;
    assert_eq!(Vec::from_iter(keys.iter().map(|kv| client.is_contender(kv))), [true, false]);
}
