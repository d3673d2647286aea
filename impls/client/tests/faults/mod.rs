//! Clients of a cluster whose leader is killed every few seconds. Meanwhile a client that holds the
//! lock stands still for longer than its lease.
//!
//! The long form takes 5 minutes:
//! `cargo test -p bisim-client faults::deep_five_minutes -- --ignored --nocapture`

mod check;
mod client;
mod history;

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use bisim::store::{Answer, Keys, Range, Request};
use bisim_client::Etcd;
use bisim_test_support::{Process, output};
use tokio::time::{sleep, timeout};

use crate::server::Server;
use client::submit;
use history::History;

tests! {
    [ETCD, ETCDCTL]:
        twenty_seconds,
        deep_five_minutes;
}

const CLIENTS: usize = 3;
/// The time limit for the remaining tasks to finish, for the clients to exit, and for another
/// client to take the lock from a suspended holder.
const END: Duration = Duration::from_secs(60);

async fn twenty_seconds() {
    run(Duration::from_secs(20), "twenty-seconds").await;
}

async fn deep_five_minutes() {
    run(Duration::from_secs(300), "five-minutes").await;
}

/// The environment variables that pass a client process its endpoints, history file and number.
const VARIABLES: [&str; 3] = ["BISIM_ENDPOINTS", "BISIM_HISTORY", "BISIM_CLIENT"];

/// Returns the client workload if a test has spawned this process as a client, or else `None`.
pub(crate) fn own_client() -> Option<impl Future<Output = ()>> {
    let [Ok(endpoints), Ok(history), Ok(number)] = VARIABLES.map(env::var) else { return None };
    let number = number.parse().unwrap();
    Some(async move { client::run(endpoints.split(','), Path::new(&history), number).await })
}

fn spawn(endpoints: &str, history: &Path, number: usize) -> Process {
    let mut command = Command::new(env::current_exe().unwrap());
    let number = number.to_string();
    let values = [endpoints.as_ref(), history.as_os_str(), number.as_ref()];
    command.envs(VARIABLES.into_iter().zip(values));
    Process::spawn(command.stdin(Stdio::piped()).stdout(Stdio::null()))
}

async fn run(time: Duration, name: &str) {
    let (mut servers, etcd) = Server::cluster(3).await;
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.jsonl"));
    // Remove the history of an earlier run, if any.
    let _removed = std::fs::remove_file(&path);
    let endpoints: Vec<_> = servers.iter().map(|server| server.endpoint.clone()).collect();
    let clients = (0..CLIENTS).map(|number| spawn(&endpoints.join(","), &path, number));
    let mut clients: Vec<_> = clients.collect();
    let until = Instant::now() + time;
    let (kills, stops, ends, tasks) = tokio::join!(
        kill_leaders(&mut servers, until),
        stop_holders(&clients, &path, until),
        end_leases(&etcd, until),
        submit(&etcd, History::open(&path, 3 * CLIENTS), until),
    );
    assert!(kills > 0, "etcdctl names no leader, so that none was killed");
    let results = client::results(&etcd, tasks);
    timeout(END, results).await.expect("the workers do all tasks");
    // A client exits when its standard input closes.
    clients.iter_mut().for_each(|client| drop(client.stdin.take()));
    let last = async {
        for client in &mut clients {
            let status = loop {
                match client.try_wait().unwrap() {
                    Some(status) => break status,
                    None => sleep(Duration::from_millis(50)).await,
                }
            };
            assert!(status.success(), "a client has failed: {status}");
        }
    };
    timeout(END, last).await.expect("the clients end");
    let counts = check::all(&etcd, &path, tasks).await;
    println!("{kills} leaders killed, {stops} clients stopped, {ends} leases ended early");
    println!("{counts}: {}", path.display());
}

/// Returns the index of the leader in `servers`, according to `etcdctl`.
fn leader(servers: &[Server]) -> Option<usize> {
    let leads = |server: &Server| {
        let mut etcdctl = Command::new("etcdctl");
        etcdctl.env("ETCDCTL_API", "3").args(["endpoint", "status", "--command-timeout=1s"]);
        let output = output(etcdctl.args(["--endpoints", &server.endpoint]));
        // The first Boolean column says whether the member leads.
        let columns = String::from_utf8_lossy(&output.stdout);
        columns.split(", ").find_map(|column| column.parse().ok()) == Some(true)
    };
    servers.iter().position(leads)
}

/// Kills the leader every few seconds. Returns how many it has killed.
async fn kill_leaders(servers: &mut [Server], until: Instant) -> usize {
    let mut kills = 0;
    while Instant::now() < until {
        sleep(Duration::from_secs(4)).await;
        if let Some(leader) = leader(servers) {
            servers[leader].kill();
            sleep(Duration::from_secs(1)).await;
            servers[leader].restart();
            kills += 1;
        }
    }
    kills
}

/// Repeatedly suspends the lock's holder until another client acquires the lock. Returns the number
/// of suspensions.
async fn stop_holders(clients: &[Process], history: &Path, until: Instant) -> usize {
    let mut stops = 0;
    while Instant::now() < until {
        sleep(Duration::from_millis(100)).await;
        if let Some(process) = history::holder(history) {
            let client = &clients[process / 3];
            client.signal("STOP");
            let overtaken = async {
                while history::holder(history).is_none_or(|holder| holder == process) {
                    sleep(Duration::from_millis(100)).await;
                }
            };
            timeout(END, overtaken).await.expect("the lease ends");
            client.signal("CONT");
            stops += 1;
            sleep(Duration::from_secs(2)).await;
        }
    }
    stops
}

/// Repeatedly revokes the leases of the lock's holder and of the oldest task claim, as if etcd's
/// clock ran too fast. Returns the number of revoked leases.
async fn end_leases(etcd: &Etcd, until: Instant) -> usize {
    let mut ends = 0;
    while Instant::now() < until {
        // This interval is not a round number, so that revocations hit the clients at varied times.
        sleep(Duration::from_millis(770)).await;
        for claims in ["lock/", "jobs/claim/"] {
            let claims = Range::of(Keys::prefix(&claims.into()));
            // The read can fail while the cluster has no leader.
            let Ok(Ok(response)) = etcd.execute(&claims.into()).await else { continue };
            let Answer::Range { kvs, .. } = response.answer else { continue };
            if let Some(oldest) = kvs.iter().min_by_key(|kv| kv.create_revision) {
                let revoked = etcd.execute(&Request::LeaseRevoke(oldest.lease)).await;
                ends += usize::from(matches!(revoked, Ok(Ok(_))));
            }
        }
    }
    ends
}
