//! Forked children that inherit a client each have sessions of their own.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{env, process};

use bisim_node::{Algorithm, Client, NodeId};
use rustix::process::{Pid, WaitOptions, waitpid};

use crate::cluster::{Cluster, NAME, PATIENCE, Process};
use crate::store::{Command, Query, Store};

/// The variable that gives the forking process the address of a member.
const ADDRESS: &str = "BISIM_TEST_FORK_ADDRESS";

unsafe extern "C" {
    fn fork() -> i32;
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

/// Makes one call, which leaves an idle session. Then forks three children that add at once through
/// the same client, and adds again after they have ended.
fn add_in_children(address: &str) {
    let client = Client::<Store>::new(NAME, [address]).unwrap().with_timeout(PATIENCE);
    let add = |amount| block_on(client.call(Command::Add(amount))).unwrap();
    add(0);
    let children = [10, 100, 1000].map(|amount| {
        // SAFETY: No other thread holds a lock. The runtime has ended with its threads, and this
        // process runs only one test, for which the main thread waits.
        Pid::from_raw(unsafe { fork() }).unwrap_or_else(|| {
            process::exit(catch_unwind(AssertUnwindSafe(|| add(amount))).is_err().into())
        })
    });
    let statuses = children.map(|child| waitpid(Some(child), WaitOptions::empty()).unwrap());
    assert_eq!(statuses.map(|status| status.unwrap().1.exit_status()), [Some(0); 3]);
    add(1);
}

#[test]
fn each_add_of_a_parent_and_its_forked_children_counts() {
    if let Ok(address) = env::var(ADDRESS) {
        return add_in_children(&address);
    }
    block_on(async {
        let cluster = Cluster::new(Algorithm::Raft, &[], None);
        // Other tests have threads, so repeat this test in a process of its own, which may fork.
        let mut parent = process::Command::new(env::current_exe().unwrap());
        parent.args(["forks::each_add", "--nocapture"]).env(ADDRESS, cluster.address(NodeId(1)));
        Process::start(&mut parent).exits(0).await;
        assert_eq!(cluster.client.read(Query::Count).await, Ok(Some("1111".into())));
    });
}
