//! The counter on a real etcd.

use bisim::counter::replicated_counter::Added;
use bisim::store::{Keys, Operation, Put};
use bisim_client::{Counter, Error};

use crate::server::Server;

tests! {
    [ETCD]:
        an_add_that_is_repeated_after_a_crash_counts_once,
        a_counter_that_was_deleted_is_an_error,
        another_value_is_not_a_counter,
        of_two_clients_with_one_name_only_the_adds_that_count_succeed;
}

async fn an_add_that_is_repeated_after_a_crash_counts_once() {
    let (_server, etcd) = Server::start().await;
    let start = |last| Counter::with_client(&etcd, "orders", "till-3", last);
    let mut counter = start(0);
    assert_eq!(counter.add_once(7, 5).await, Ok(Added { number: 7, value: 5 }));
    assert_eq!(Counter::new(&etcd, "orders").add(-1).await, Ok(4));
    counter = start(7);
    assert_eq!(counter.add_once(7, 5).await, Ok(Added { number: 7, value: 5 }));
    assert_eq!(counter.add(1).await, Ok(5));
    assert_eq!(counter.value().await, Ok(5));
    // A client that restarts with an outdated sequence number gets an error, and adds nothing.
    let forgetful = start(0).add(1).await;
    assert!(matches!(forgetful, Err(Error::Refused(_))), "{forgetful:?}");
    assert_eq!(counter.value().await, Ok(5));
}

async fn a_counter_that_was_deleted_is_an_error() {
    let (_server, etcd) = Server::start().await;
    let mut counter = Counter::new(&etcd, "orders");
    assert_eq!(counter.add(5).await, Ok(5));
    let delete = Operation::DeleteRange(Keys::prefix(&"orders".into()));
    etcd.execute(&delete.into()).await.unwrap().unwrap();
    assert_eq!(counter.add(1).await, Err(Error::Refused("the counter was deleted".into())));
    assert_eq!(Counter::new(&etcd, "orders").add(1).await, Ok(1));
    assert!(matches!(Counter::new(&etcd, "").add(1).await, Err(Error::Refused(_))));
}

async fn another_value_is_not_a_counter() {
    let (_server, etcd) = Server::start().await;
    let put = Operation::from(Put::new(&"name".into(), "anna"));
    etcd.execute(&put.into()).await.unwrap().unwrap();
    let mut counter = Counter::new(&etcd, "name");
    let refused = Error::Refused(
        "the counter's name is an empty string, or its etcd key holds a value that is not a \
         counter; use another name"
            .into(),
    );
    assert_eq!(counter.add(1).await, Err(refused.clone()));
    assert_eq!(counter.add(1).await, Err(refused.clone()));
    assert_eq!(counter.value().await, Err(refused));
}

async fn of_two_clients_with_one_name_only_the_adds_that_count_succeed() {
    let (_server, etcd) = Server::start().await;
    let [mut one, mut other] = [(); 2].map(|()| Counter::with_client(&etcd, "orders", "till", 0));
    for (count, amount) in [(1, 100), (2, 100), (3, 1)] {
        assert_eq!(one.add(1).await, Ok(count));
        let added = other.add(amount).await;
        assert!(matches!(added, Err(Error::Refused(_))), "{added:?}");
    }
    assert_eq!(one.value().await, Ok(3));
}
