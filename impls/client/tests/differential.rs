//! Differential tests: a real etcd and `bisim::store::Store` must respond alike to the same
//! requests.

use std::time::Duration;

use crate::server::Server;
use bisim::store::{
    Answer, By, Bytes, Compare, Direction, Error, Event, Keys, LeaseId, Operation, Property, Put,
    Range, Relation, Request, Response, Revision, Store, Txn,
};
use proptest::collection::vec as list;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use tokio::time::timeout;

tests! {
    [ETCD]:
        etcd_and_the_store_give_the_same_answers,
        a_lease_that_runs_out_deletes_its_keys_in_one_revision_and_in_order;
}

const REQUESTS: usize = 10_000;
/// The maximum number of servers that `shrink` starts to minimize a failure.
const ATTEMPTS: usize = 200;

fn key() -> impl Strategy<Value = Bytes> {
    // Use at most 12 keys: beyond that, etcd's sort is unstable for keys that compare equal.
    const NAMES: [&str; 8] = ["a", "aa", "ab", "b", "ba", "c", "d", "e"];
    prop_oneof![60 => prop::sample::select(&NAMES[..]), 1 => Just("")].prop_map(Into::into)
}

fn value() -> impl Strategy<Value = Bytes> {
    prop::sample::select(&["", "a", "b", "c"][..]).prop_map(Into::into)
}

fn keys() -> impl Strategy<Value = Keys> {
    prop_oneof![
        4 => key().prop_map(Keys::One),
        2 => (key(), key()).prop_map(|(first, end)| Keys::Between(first, end)),
        1 => key().prop_map(Keys::From),
        1 => key().prop_map(|prefix| Keys::prefix(&prefix)),
    ]
}

fn lease() -> impl Strategy<Value = LeaseId> {
    (0..5_u64).prop_map(LeaseId)
}

/// Generates revision 0 or a recent revision, which a key is likely to have.
fn revision(now: Revision) -> impl Strategy<Value = Revision> {
    prop_oneof![Just(0), now.0.saturating_sub(12)..=now.0].prop_map(Revision)
}

fn range(now: Revision) -> impl Strategy<Value = Operation> {
    let by = [By::Key, By::Version, By::Create, By::Mod, By::Value];
    let order = (prop::sample::select(by.to_vec()), any::<bool>());
    (keys(), order, 0..4_u32, revision(now)).prop_map(
        |(keys, (by, ascending), limit, max_create_revision)| {
            let direction = if ascending { Direction::Ascending } else { Direction::Descending };
            Range { keys, order: (by, direction), limit, max_create_revision }.into()
        },
    )
}

fn put() -> impl Strategy<Value = Operation> {
    let lease = prop_oneof![2 => Just(LeaseId(0)), 1 => lease()];
    (key(), value(), lease).prop_map(|(key, value, lease)| Put { key, value, lease }.into())
}

fn compare(now: Revision) -> impl Strategy<Value = Compare> {
    let relations = [Relation::Equal, Relation::Greater, Relation::Less, Relation::NotEqual];
    let property = prop_oneof![
        (0..4_u64).prop_map(Property::Version),
        revision(now).prop_map(Property::Create),
        revision(now).prop_map(Property::Mod),
        value().prop_map(Property::Value),
        lease().prop_map(Property::Lease),
    ];
    (keys(), prop::sample::select(relations.to_vec()), property)
        .prop_map(|(keys, relation, property)| Compare { keys, relation, property })
}

fn operation(now: Revision) -> impl Strategy<Value = Operation> {
    let delete = keys().prop_map(Operation::DeleteRange);
    let simple = prop_oneof![2 => range(now), 4 => put(), 1 => delete];
    simple.prop_recursive(3, 12, 3, move |inner| {
        let operations = || list(inner.clone(), 0..4);
        (list(compare(now), 0..3), operations(), operations())
            .prop_map(|(compare, success, failure)| Txn { compare, success, failure }.into())
    })
}

fn request(now: Revision) -> impl Strategy<Value = Request> {
    prop_oneof![
        12 => operation(now).prop_map(Request::from),
        // The time to live is so long that no lease expires during the test.
        1 => (lease(), 1_000..2_000_u32).prop_map(|(id, ttl)| Request::LeaseGrant { id, ttl }),
        1 => lease().prop_map(Request::LeaseKeepAlive),
        1 => lease().prop_map(Request::LeaseRevoke),
        1 => (127..130_usize).prop_map(|size| {
            let delete = Operation::DeleteRange(Keys::One("a".into()));
            Txn { success: vec![delete; size], ..Txn::default() }.into()
        }),
    ]
}

/// Generates requests from a fixed seed. Applies each to a store, so that the next one can refer to
/// a recent revision.
fn requests() -> Vec<Request> {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &[7; 32]);
    let mut runner = TestRunner::new_with_rng(Config::default(), rng);
    let mut store = Store::default();
    let next = |_| {
        let tree = request(store.revision()).new_tree(&mut runner).unwrap();
        let request = tree.current();
        let _answer = store.execute(&request, &mut Vec::new());
        request
    };
    (0..REQUESTS).map(next).collect()
}

/// The result of each request, and the watch events that the requests cause.
type Results = (Vec<Result<Response, Error>>, Vec<Event>);

fn expected(requests: &[Request]) -> Results {
    let (mut store, mut events) = (Store::default(), Vec::new());
    let results = requests.iter().map(|request| store.execute(request, &mut events)).collect();
    (results, events)
}

/// Runs `requests` on a new etcd. Returns the index and a description of the first difference from
/// the store, or `None` if there is none. A different watch event gets the last request's index.
async fn difference(requests: &[Request]) -> Option<(usize, String)> {
    let (results, events) = expected(requests);
    let (_server, etcd) = Server::start().await;
    let all = || Keys::prefix(&Bytes::default());
    let mut live = etcd.watch(all(), Revision(0)).await.unwrap();
    for (number, (request, expected)) in requests.iter().zip(results).enumerate() {
        let found = etcd.execute(request).await.unwrap();
        if found != expected {
            let why = format!("etcd: {found:?}\nstore: {expected:?}");
            return Some((number, why));
        }
    }
    let mut replayed = etcd.watch(all(), Revision(1)).await.unwrap();
    for event in events {
        for (name, watch) in [("live", &mut live), ("replayed", &mut replayed)] {
            let found = timeout(Duration::from_secs(10), watch.next()).await;
            if found != Ok(Ok(event.clone())) {
                let why = format!("{name} event of etcd: {found:?}\nstore: {event:?}");
                return Some((requests.len() - 1, why));
            }
        }
    }
    None
}

/// Minimizes a failing list by removing ever smaller runs of requests while a difference remains.
async fn shrink(mut requests: Vec<Request>, mut why: String) -> (Vec<Request>, String) {
    let (mut size, mut first, mut attempts) = (requests.len().div_ceil(2), 0, 0);
    while size > 0 && attempts < ATTEMPTS {
        let end = (first + size).min(requests.len());
        let fewer = [&requests[..first], &requests[end..]].concat();
        attempts += 1;
        match difference(&fewer).await {
            Some((number, shorter)) => (requests, why) = (fewer[..=number].to_vec(), shorter),
            None => first = end,
        }
        if first >= requests.len() {
            (size, first) = (size / 2, 0);
        }
    }
    (requests, why)
}

async fn etcd_and_the_store_give_the_same_answers() {
    let requests = requests();
    // The random requests must cause every store error except `TooLarge`, which other tests cover.
    for error in Error::ALL.into_iter().filter(|error| *error != Error::TooLarge) {
        assert!(expected(&requests).0.contains(&Err(error)), "no request is refused: {error}");
    }
    if let Some((number, why)) = difference(&requests).await {
        let (requests, why) = shrink(requests[..=number].to_vec(), why).await;
        let requests: Vec<_> = requests.iter().map(|request| format!("{request:?}")).collect();
        panic!("request {number} differs. These are enough:\n{}\n{why}", requests.join("\n"));
    }
}

async fn a_lease_that_runs_out_deletes_its_keys_in_one_revision_and_in_order() {
    let (_server, etcd) = Server::start().await;
    let lease = LeaseId(7);
    let mut requests = vec![Request::LeaseGrant { id: lease, ttl: 1 }];
    let put = |name| Put { lease, ..Put::new(&Bytes::from(name), "") };
    requests.extend(["c", "a", "b"].map(|name| Request::from(Operation::from(put(name)))));
    for request in &requests {
        etcd.execute(request).await.unwrap().unwrap();
    }
    // `Store` has no clock, so an explicit revocation stands in for the expiry of the lease.
    let (results, events) = expected(&[&requests[..], &[Request::LeaseRevoke(lease)]].concat());
    let revision = Revision(5);
    assert_eq!(results.last(), Some(&Ok(Response { revision, answer: Answer::Lease })));
    let mut watch = etcd.watch(Keys::From("a".into()), Revision(1)).await.unwrap();
    for event in events {
        let found = timeout(Duration::from_secs(20), watch.next()).await;
        assert_eq!(found, Ok(Ok(event)));
    }
}
