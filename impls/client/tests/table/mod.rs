//! The arrangements of runtimes and of host names in which the client must work.
//!
//! A change that helps one arrangement can easily break another, so each test runs every
//! combination of its conditions. A combination is called a cell.

pub(crate) mod forks;
pub(crate) mod lookups;
pub(crate) mod reopening;
pub(crate) mod runtimes;

use std::fmt::Debug;
use std::process::Command;
use std::time::Duration;
use std::{env, thread};

use bisim::store::{Keys, Range};
use bisim_client::{Error, Etcd, Guard};
use bisim_test_support::output;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::time::timeout;

use crate::server::{Server, read};

/// The time to live of each lease.
const TTL_SECONDS: u32 = 10;

/// Runs `check` on all `cells` side by side, and panics with a list of those that fail. `check`
/// also gets the endpoint of an etcd, and a key that no other cell uses.
async fn check_all<C: Copy + Debug + Send>(cells: Vec<C>, check: fn(C, &str, &str)) {
    // Together the cells open more than the 1,024 files that many systems allow by default.
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).unwrap();
    let (server, _) = Server::start().await;
    let (endpoint, count) = (&server.endpoint, cells.len());
    let failed = thread::scope(|scope| {
        let start = |cell| {
            let key = format!("{cell:?}");
            let thread = thread::Builder::new().name(key.clone());
            (cell, thread.spawn_scoped(scope, move || check(cell, endpoint, &key)).unwrap())
        };
        let threads = Vec::from_iter(cells.into_iter().map(start)).into_iter();
        Vec::from_iter(
            threads.filter_map(|(cell, it)| it.join().err().map(|_| format!("{cell:?}"))),
        )
    });
    assert!(failed.is_empty(), "{} of {count} cells fail:\n{}", failed.len(), failed.join("\n"));
}

/// Runs the test whose name contains `test` in a child process, with more environment `variables`.
fn run_in_child(test: &str, variables: &[(&str, &str)]) {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([test, "--include-ignored", "--test-threads=1"]).envs(variables.iter().copied());
    let child = output(&mut command);
    let [report, panics] = [&child.stdout, &child.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(child.status.success() && report.contains(" 1 passed"), "{panics}");
}

/// Sends one read, with the default timeout.
async fn try_read(etcd: &Etcd) -> Result<(), Error> {
    etcd.execute(&Range::of(&"key".into()).into()).await.map(drop)
}

/// Asserts that the lock `name` outlasts its time to live, both for its holder and in etcd.
async fn assert_kept(guard: &Guard, endpoint: &str, name: &str) {
    let beyond_lease = Duration::from_secs(TTL_SECONDS.into()) * 3 / 2;
    timeout(beyond_lease, guard.lost()).await.expect_err("the lock is lost");
    let observer = Etcd::connect([endpoint]).await.unwrap();
    assert_eq!(read(&observer, Keys::prefix(&format!("{name}/").into())).await.len(), 1);
}
