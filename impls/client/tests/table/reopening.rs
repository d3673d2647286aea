//! A client keeps working after a fork or a panic has ended the tasks of its connections.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::{env, fs, process, thread};

use bisim_client::{Etcd, Lock};
use rustix::process::{Pid, WaitOptions, waitpid};
use tracing::{Instrument, info_span, span};
use tracing_subscriber::Registry;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

use super::{TTL_SECONDS, run_in_child, try_read};
use crate::block_on;
use crate::server::{Server, soon, until};

tests! {
    [ETCD]:
        a_forked_child_uses_the_inherited_client,
        a_forked_child_connects_by_itself,
        a_link_opens_again_after_a_panic;
}

unsafe extern "C" {
    pub(super) fn fork() -> i32;
}

/// Reads on four threads at once, and then acquires and releases a lock.
fn assert_works(etcd: &Etcd) {
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| block_on(try_read(etcd)).unwrap());
        }
    });
    let lock = Lock::new(etcd, "lock", TTL_SECONDS);
    block_on(soon(async { lock.acquire().await?.release().await })).unwrap();
}

/// Returns the lines that contain `text`, from the files `/proc/self/{folder}/*{suffix}`.
fn grep_proc(folder: &str, suffix: &str, text: &str) -> Vec<String> {
    let entries = fs::read_dir(format!("/proc/self/{folder}")).unwrap().flatten();
    let files =
        entries.flat_map(|it| fs::read_to_string(format!("{}{suffix}", it.path().display())));
    String::from_iter(files).lines().filter(|it| it.contains(text)).map(String::from).collect()
}

/// Connects on a runtime that then ends, and waits until the client's thread sleeps.
pub(super) fn connect_and_idle(endpoint: &str) -> Etcd {
    let etcd = block_on(Etcd::connect([endpoint])).unwrap();
    block_on(until(async || !grep_proc("task", "/stat", "(bisim-client) S").is_empty()));
    etcd
}

/// Repeats `test` in a process of its own, which connects, drops its runtime and forks. The forked
/// child calls `in_child` with the inherited client and its endpoint.
async fn check_fork(test: &str, in_child: fn(Etcd, &str)) {
    const ENDPOINT: &str = "BISIM_TEST_FORK_ENDPOINT";
    let Ok(endpoint) = env::var(ENDPOINT) else {
        let (server, _) = Server::start().await;
        return run_in_child(test, &[(ENDPOINT, &server.endpoint)]);
    };
    let outside_runtime = thread::spawn(move || {
        let etcd = connect_and_idle(&endpoint);
        let wake_ups = || grep_proc("fdinfo", "", "eventfd-count");
        let before = wake_ups();

        // SAFETY: The other threads hold no lock that the child needs. The client's thread sleeps,
        // and the main thread waits for this one.
        let Some(child) = Pid::from_raw(unsafe { fork() }) else {
            let outcome = catch_unwind(AssertUnwindSafe(|| in_child(etcd, &endpoint)));
            process::exit(outcome.is_err().into());
        };
        let (_, status) = waitpid(Some(child), WaitOptions::empty()).unwrap().unwrap();
        assert_eq!(status.exit_status(), Some(0));
        assert_eq!(wake_ups(), before, "the child has written to an inherited descriptor");
        assert_works(&etcd);
    });
    outside_runtime.join().unwrap();
}

async fn a_forked_child_uses_the_inherited_client() {
    check_fork("child_uses_the_inherited_client", |inherited, _| assert_works(&inherited)).await;
}

async fn a_forked_child_connects_by_itself() {
    let check = check_fork("child_connects_by_itself", |inherited, endpoint| {
        drop(inherited);
        assert_works(&block_on(Etcd::connect([endpoint])).unwrap());
    });
    check.await;
}

/// Panics when a connection's task enters the span of a request.
struct PanickingLayer;

impl Layer<Registry> for PanickingLayer {
    fn on_enter(&self, _: &span::Id, _: Context<'_, Registry>) {
        if thread::current().name() == Some("bisim-client") {
            // `panic!` may print a backtrace, which would stall the connections of other tests.
            resume_unwind(Box::new("an injected panic"));
        }
    }
}

async fn a_link_opens_again_after_a_panic() {
    let (server, etcd) = Server::start().await;
    let subscriber = tracing::subscriber::set_default(Registry::default().with(PanickingLayer));
    try_read(&etcd).instrument(info_span!("read")).await.unwrap_err();
    drop(subscriber);

    // All connections share one thread, so the task has ended once another client gets a response.
    Etcd::connect([&server.endpoint]).await.unwrap();
    thread::spawn(move || assert_works(&etcd)).join().unwrap();
}
