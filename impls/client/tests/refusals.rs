//! `Refused` means that nothing has changed, and a client works again when etcd does.

use bisim::store::{Keys, Operation, Range};
use bisim_client::{Counter, Error, Etcd, Lock, Options, Queue};
use tokio::task::JoinSet;
use tonic::Status;

use crate::fake::fake_etcd;
use crate::server::{Server, filled, read, soon, write};

tests! {
    []:
        a_refusal_after_a_lost_answer_leaves_the_outcome_unknown,
        a_retry_that_is_too_large_for_another_member_leaves_the_outcome_unknown;
    [ETCD]:
        a_member_that_is_still_starting_is_passed_over,
        a_request_that_a_learner_refuses_goes_to_the_next_member;
    [ETCD, ETCDCTL]:
        a_full_database_refuses_only_what_it_has_not_done;
}

/// Starts a fake etcd, and returns its address. It fails key-value requests with `errors` in order,
/// and then repeats the last error. It denies all other requests.
async fn scripted(errors: Vec<Status>) -> String {
    let last = std::iter::repeat(errors.last().unwrap().clone());
    let mut script = errors.into_iter().chain(last);
    fake_etcd(move |path, _| {
        Err(if path.contains("KV/") { script.next().unwrap() } else { denied() })
    })
    .await
}

/// Returns etcd's error for a user who may connect, but may not access the key.
fn denied() -> Status {
    Status::permission_denied("etcdserver: permission denied")
}

async fn a_refusal_after_a_lost_answer_leaves_the_outcome_unknown() {
    let lost = Status::unavailable("etcdserver: request timed out");
    let etcd = Etcd::connect([scripted(vec![denied(), lost, denied()]).await]).await.unwrap();
    let mut counter = Counter::new(&etcd, "count");
    let added = counter.add(1).await;
    assert!(matches!(&added, Err(Error::Unanswered(why)) if why.contains("denied")), "{added:?}");
    assert_eq!(counter.add(1).await, Err(Error::Refused(denied().message().into())));
}

async fn a_retry_that_is_too_large_for_another_member_leaves_the_outcome_unknown() {
    let lost = scripted(vec![denied(), Status::unavailable("etcdserver: request timed out")]).await;
    let strict = scripted(vec![Status::invalid_argument("etcdserver: request is too large")]).await;
    let queue = Queue::new(&Etcd::connect([lost, strict]).await.unwrap(), "jobs", 600, 1);
    let submitted = queue.submit("a", "").await;
    assert!(matches!(submitted, Err(Error::Unanswered(_))), "{submitted:?}");
    assert_eq!(queue.submit("b", "").await, Err(Error::Refused("request is too large".into())));
}

async fn a_member_that_is_still_starting_is_passed_over() {
    let (server, _) = Server::start().await;
    let starting = Status::failed_precondition("etcdserver: not capable");
    let endpoints = [scripted(vec![denied(), starting]).await, server.endpoint.clone()];
    assert_eq!(Counter::new(&Etcd::connect(endpoints).await.unwrap(), "count").add(1).await, Ok(1));
}

async fn a_request_that_a_learner_refuses_goes_to_the_next_member() {
    let (server, direct) = Server::start().await;
    let learner = Status::failed_precondition("etcdserver: rpc not supported for learner");
    let endpoints = [scripted(vec![denied(), learner]).await, server.endpoint.clone()];
    write(&Etcd::connect(endpoints).await.unwrap(), filled("value", 1)).await;
    assert_eq!(read(&direct, &"value".into()).await[0].version, 1);
}

/// Repeats `$attempt` until it fails. Returns the range of how many attempts may have been applied.
macro_rules! until_full {
    (|$number:ident| $attempt:expr) => {{
        let mut $number = 0;
        loop {
            match $attempt {
                Ok(_) => $number += 1,
                Err(Error::Refused(why)) if why.contains("space") => break $number..=$number,
                // The last attempt may or may not have been applied, for example after a timeout.
                Err(Error::Unanswered(why)) if why.contains("unknown") => {
                    break $number..=$number + 1;
                }
                Err(why) => panic!("{why}"),
            }
        }
    }};
}

async fn a_full_database_refuses_only_what_it_has_not_done() {
    // etcd updates its database size at each backend commit. A small batch limit makes commits
    // frequent, so that the database reaches its quota while requests are in flight.
    let flags = ["--quota-backend-bytes=800000", "--backend-batch-limit=10"];
    let (server, etcd) = Server::with(&flags, Options::new()).await;
    let ended = Queue::new(&etcd, "ended", 600, 1);
    ended.submit("a", "").await.unwrap();
    soon(ended.worker().next()).await.unwrap().complete("", Vec::new()).await.unwrap();
    let mut clients = Vec::new();
    for name in 0..32 {
        let guard = Lock::new(&etcd, &format!("lock{name}"), 600).acquire().await.unwrap();
        let queue = Queue::new(&etcd, &format!("jobs{name}"), 600, 1);
        let (mut counter, etcd) = (Counter::new(&etcd, &format!("count{name}")), etcd.clone());
        clients.push(async move {
            let value = format!("value{name}");
            let (adds, writes, tasks) = tokio::join!(
                async { until_full!(|n| counter.add(1).await) },
                async { until_full!(|n| guard.write(vec![filled(&value, 500)]).await) },
                async { until_full!(|n| queue.submit(&format!("{n}"), "").await) },
            );
            assert!(adds.contains(&counter.value().await.unwrap()));
            let written = read(&etcd, &(&*value).into()).await;
            assert!(writes.contains(&written.first().map_or(0, |kv| kv.version)));
            let submitted = read(&etcd, Keys::prefix(&(&*format!("jobs{name}/")).into())).await;
            assert!(tasks.contains(&submitted.len()));
            let mut worker = queue.worker();
            assert!(matches!(worker.next().await, Err(Error::Refused(_))));
            (counter, guard, queue, worker)
        });
    }
    let clients = soon(JoinSet::from_iter(clients).join_all()).await;
    // From 3.4.20 and 3.5.7 on, a full etcd accepts a transaction without puts.
    assert_eq!(ended.remove("a").await, Ok(true));
    assert_eq!(read(&etcd, &"ended/result/a".into()).await.len(), 0);
    write(&etcd, Operation::DeleteRange(Keys::prefix(&"jobs".into()))).await;
    let now = etcd.execute(&Range::of(&"any".into()).into()).await.unwrap().unwrap().revision;
    for command in [&format!("compact --physical {}", now.0), "defrag", "alarm disarm"] {
        server.etcdctl(command).await;
    }
    for (mut counter, guard, queue, mut worker) in clients {
        let before = counter.value().await.unwrap();
        assert_eq!(counter.add(1).await, Ok(before + 1));
        guard.write(vec![filled("value", 1)]).await.unwrap();
        guard.release().await.unwrap();
        queue.submit("a", "").await.unwrap();
        soon(worker.next()).await.unwrap().complete("", Vec::new()).await.unwrap();
    }
}
