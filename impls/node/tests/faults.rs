//! Clients record a history while members are killed, stopped, cut off and replaced.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bisim_history::{Options, Outcome, Recorder, check_file};
use bisim_node::{Algorithm, Client, NodeId};
use serde_json::json;
use tokio::task::JoinSet;

use crate::cluster::{Cluster, NAME, PATIENCE, pause, soon};
use crate::proxy::{Cuts, Proxies};
use crate::store::{Command, Query, Store};

const FAULTS: usize = 8;
const HISTORIES: [&str; 2] = ["counter.jsonl", "keys.jsonl"];

/// Sends random calls and reads until `stop` is set, records them in the history files, and returns
/// the outputs of its adds. `me` is the user's number. Users 0 to 2 only read.
async fn user(client: Client<Store>, me: u64, folder: PathBuf, stop: Arc<AtomicBool>) -> Vec<i64> {
    let [mut counter, mut keys] = HISTORIES.map(|it| Recorder::open(&folder.join(it), me).unwrap());
    let (mut rng, mut counts) = (fastrand::Rng::with_seed(me), Vec::new());
    while !stop.load(Ordering::Relaxed) {
        let key = rng.u8(..3).to_string();
        match rng.u8(..if me < 3 { 2 } else { 6 }) {
            0 => {
                counter.begin("counter", "read", json!(null)).unwrap();
                let count = client.read(Query::Count).await.unwrap().unwrap();
                counter.ok(&count.parse().unwrap()).unwrap();
            }
            1 => {
                keys.begin(&key, "read", json!(null)).unwrap();
                keys.ok(&json!(client.read(Query::Get(key)).await.unwrap())).unwrap();
            }
            2 | 3 => {
                let value = format!("v{}", rng.u64(..));
                keys.begin(&key, "write", json!(value)).unwrap();
                client.call(Command::Put(key, value.clone())).await.unwrap();
                keys.ok(&json!(value)).unwrap();
            }
            _ => {
                counter.begin("counter", "add-and-get", json!(1)).unwrap();
                counts.extend(client.call(Command::Add(1)).await.unwrap());
                counter.ok(&json!(counts.last())).unwrap();
            }
        }
        pause(rng.u64(..60)).await;
    }
    counts
}

async fn inject(cluster: &mut Cluster, fault: usize, rng: &mut fastrand::Rng) {
    let (leader, all) = (cluster.leader().await, Vec::from_iter(cluster.members.voters()));
    let others = Vec::from_iter(all.iter().copied().filter(|id| *id != leader));
    let other = others[rng.usize(..2)];
    let someone = if rng.bool() { leader } else { other };
    let cut = |peers: &[NodeId], is_silent| {
        let pairs = peers.iter().map(|peer| [leader, *peer].into()).collect();
        cluster.proxies.as_ref().unwrap().cuts.send_replace(Cuts { pairs, is_silent });
    };
    let is_deposed = async || {
        let status = cluster.client.status_of(cluster.address(other)).await;
        status.is_ok_and(|it| it.leader.is_some_and(|id| id != leader))
    };
    match fault {
        0 | 1 => {
            let victims = if fault == 0 { vec![leader] } else { all };
            victims.iter().for_each(|id| cluster.kill(*id));
            pause(rng.u64(..1000)).await;
            victims.iter().for_each(|id| cluster.start(*id));
        }
        2 => {
            cluster.running[&someone].signal("STOP");
            pause(rng.u64(500..2000)).await;
            cluster.running[&someone].signal("CONT");
        }
        3 | 4 => {
            cut(&others, fault == 3);
            assert!(soon(is_deposed).await, "the others elect no leader");
            pause(rng.u64(..1000)).await;
            cut(&[], false);
        }
        5 => {
            cut(&[other], rng.bool());
            pause(rng.u64(..1000)).await;
            cut(&[], false);
        }
        6 => _ = cluster.replace(someone).await,
        _ => assert!(soon(async || cluster.client.transfer_leadership(other).await.is_ok()).await),
    }
}

/// Seven users that record their histories, which stay in `target/tmp`.
pub(crate) struct Load {
    users: JoinSet<Vec<i64>>,
    stop: Arc<AtomicBool>,
    folder: PathBuf,
}

impl Load {
    pub(crate) fn start(cluster: &Cluster, name: &str) -> Self {
        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
        _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir_all(&folder).unwrap();
        let stop = Arc::new(AtomicBool::new(false));
        let users = JoinSet::from_iter((0..7).map(|me| {
            let addresses = (me..me + 3).map(|at| cluster.address(NodeId(at % 3 + 1)));
            let client = Client::new(NAME, addresses).unwrap().with_timeout(PATIENCE);
            user(client, me.into(), folder.clone(), Arc::clone(&stop))
        }));
        Self { users, stop, folder }
    }

    /// Stops the users, checks their histories, and returns the number of their adds.
    pub(crate) async fn check(self, cluster: &Cluster) -> i64 {
        self.stop.store(true, Ordering::Relaxed);
        let (mut counts, name) = (self.users.join_all().await.concat(), self.folder.display());
        counts.sort_unstable();
        let last = cluster.client.call(Command::Add(0)).await.unwrap().unwrap();
        assert!(counts.into_iter().eq(1..=last), "{name}: an add is lost, or counts twice");
        for id in cluster.members.voters() {
            cluster.catches_up(id).await;
        }
        for file in HISTORIES.map(|it| self.folder.join(it)) {
            let report = check_file(&file, &Options::default(), &false.into()).unwrap();
            assert_eq!(report.outcome(), Outcome::Linearizable, "{name}: {report}");
        }
        last
    }
}

/// Waits until the users have increased the counter by `adds`.
pub(crate) async fn advances(cluster: &Cluster, adds: i64) {
    let count = async || cluster.client.read(Query::Count).await.unwrap().unwrap().parse().unwrap();
    let before: i64 = count().await;
    assert!(soon(async || before + adds <= count().await).await, "no add gets through");
}

/// Injects every kind of fault in random order, and repeats that until `time` has passed.
async fn survive(algorithm: Algorithm, time: Duration) {
    let flags = ["--tick-ms", "30", "--snapshot-bytes", "8000"];
    let mut cluster = Cluster::new(algorithm, &flags, Some(Proxies::default()));
    let load = Load::start(&cluster, &format!("{algorithm}-{time:?}"));
    let (start, mut rng, mut faults) = (Instant::now(), fastrand::Rng::with_seed(1), 0);
    while faults == 0 || start.elapsed() < time {
        let mut order = Vec::from_iter(0..FAULTS);
        rng.shuffle(&mut order);
        for fault in order {
            advances(&cluster, 1).await;
            pause(rng.u64(..400)).await;
            inject(&mut cluster, fault, &mut rng).await;
            faults += 1;
        }
    }
    println!("{algorithm}: {faults} faults, {} adds", load.check(&cluster).await);
}

async fn all_survive(time: Duration) {
    let all = [Algorithm::Raft, Algorithm::Zab, Algorithm::MultiPaxos];
    let [raft, zab, paxos] = all.map(|algorithm| survive(algorithm, time));
    tokio::join!(raft, zab, paxos);
}

#[tokio::test]
async fn each_fault_leaves_the_history_linearizable() {
    all_survive(Duration::ZERO).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_five_minutes_of_faults() {
    all_survive(Duration::from_secs(300)).await;
}
