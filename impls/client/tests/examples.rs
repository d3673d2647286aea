//! The examples, each on a new etcd.

use bisim::store::{Bytes, Keys, Revision};
use bisim_client::{Counter, Error, Etcd, Guard, Lock, Queue, Watch, Worker};

use crate::server::{Server, read};

tests! {
    [ETCD]:
        the_lock_sells_the_ticket,
        the_counter_counts_each_add,
        the_queue_has_the_results;
}

#[expect(dead_code, reason = "its main function looks for an etcd that runs already")]
#[path = "../examples/counter.rs"]
mod counter;
#[expect(dead_code, reason = "its main function looks for an etcd that runs already")]
#[path = "../examples/lock.rs"]
mod lock;
#[expect(dead_code, reason = "its main function looks for an etcd that runs already")]
#[path = "../examples/queue.rs"]
mod queue;

async fn the_lock_sells_the_ticket() {
    let (_server, etcd) = Server::start().await;
    lock::run(&etcd).await.unwrap();
    assert_eq!(read(&etcd, &Bytes::from("example/ticket")).await.len(), 1);
}

async fn the_counter_counts_each_add() {
    let (_server, etcd) = Server::start().await;
    counter::run(&etcd).await.unwrap();
    counter::run(&etcd).await.unwrap();
    assert_eq!(*read(&etcd, &Bytes::from("example/count")).await[0].value, *b"60");
}

async fn the_queue_has_the_results() {
    let (_server, etcd) = Server::start().await;
    queue::run(&etcd).await.unwrap();
    let results = read(&etcd, Keys::prefix(&"example/squares/result/".into())).await;
    let results: Vec<_> = results.iter().map(|kv| kv.value.to_string()).collect();
    assert_eq!(results, ["1", "4", "9", "invalid digit found in string"]);
}

/// Compiles only if each handle can move to another thread.
fn _handles_are_send(all: (Counter, Error, Etcd, Guard, Lock, Queue, Watch, Worker)) -> impl Send {
    all
}

/// Compiles only if the compiler warns of each value that is dropped at once.
#[deny(unfulfilled_lint_expectations)]
async fn _an_unused_guard_is_a_warning(etcd: Etcd, lock: Lock, queue: Queue) -> Result<(), Error> {
    #[expect(unused_must_use, reason = "it releases the lock")]
    lock.acquire().await?;
    #[expect(unused_must_use, reason = "it stops the worker")]
    queue.worker();
    #[expect(unused_must_use, reason = "it fails the attempt")]
    queue.worker().next().await?;
    #[expect(unused_must_use, reason = "it cancels the watch")]
    etcd.watch(&"key".into(), Revision(0)).await?;
    Ok(())
}
