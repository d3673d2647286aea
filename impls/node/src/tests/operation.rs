//! Ordinary operation: forwarding, stops, watches, copies of a folder, and the causes of errors.

use std::fs;

use super::ErrorKind::Refused;
use super::probe::*;
use super::*;

/// Returns options with a long election timeout of 5 s.
fn patient() -> Options {
    Options::default().with_tick(Duration::from_millis(500))
}

#[tokio::test]
async fn a_leader_that_nobody_can_dial_serves_through_a_follower() {
    for_all(async |algorithm| {
        let mut cluster = Cluster::closed(algorithm, 3);
        cluster.open(0, Options::default().with_listen(ports::free_address().unwrap())).await;
        cluster.open(1, Options::default()).await;
        cluster.open(2, Options::default()).await;
        let client = &cluster.client;
        soon(async || client.transfer_leadership(NodeId(1)).await.is_ok()).await;
        let large = Change::Add(Add { output_bytes: 1_000_000, millis: 0 });
        assert_eq!(client.call(large).await.unwrap().1.len(), 1_000_000);
        assert_eq!(client.call(ONE).await.unwrap().0, 2);
        assert_eq!(count(client).await, 2);
        soon(async || {
            _ = client.transfer_leadership(NodeId(1)).await;
            cluster.leader().await == 0
        })
        .await;
        client.change_members(|all| all.without(NodeId(3))).await.unwrap();
        assert_eq!(client.call(ONE).await.unwrap().0, 3);
    })
    .await;
}

#[tokio::test]
async fn a_leader_has_a_successor_when_its_stop_returns() {
    for_all(async |algorithm| {
        let mut cluster = Cluster::new(algorithm, 3, &patient()).await;
        cluster.client.call(ONE).await.unwrap();
        cluster.settles().await;
        let leader = cluster.leader().await;
        let mut watch = cluster.node(leader).watch();
        assert_eq!(watch.next().await.unwrap().role, Role::Leader);
        let mut other = cluster.node((leader + 1) % 3).watch();
        let old = other.next().await.unwrap().leader;

        cluster.nodes[leader].take().unwrap().stop().await.unwrap();
        let [a, b] = [1, 2].map(|step| cluster.status((leader + step) % 3));
        let successors = [a.await, b.await].map(|status| status.leader == Some(status.id));
        assert!(successors.contains(&true), "{algorithm}");
        assert_eq!(watch.next().await, None);
        while other.next().await.unwrap().leader.is_none_or(|id| Some(id) == old) {}
        assert_eq!(cluster.client.call(ONE).await.unwrap().0, 2);
    })
    .await;
}

#[tokio::test]
async fn a_dropped_node_has_freed_its_folder_and_port() {
    let mut cluster = Cluster::closed(Algorithm::Raft, 1);
    for count in 1..=12 {
        cluster.open(0, quick()).await;
        assert_eq!(cluster.client.call(ONE).await.unwrap().0, count);
        cluster.nodes[0] = None;
    }
}

#[tokio::test]
async fn the_status_shows_the_lag_of_each_peer() {
    let mut cluster = Cluster::new(Algorithm::Raft, 3, &quick()).await;
    cluster.client.call(ONE).await.unwrap();
    cluster.settles().await;
    let gone = (cluster.leader().await + 1) % 3;
    cluster.nodes[gone] = None;
    for _ in 0..5 {
        cluster.client.call(ONE).await.unwrap();
    }
    soon(async || {
        let peers = cluster.client.status().await.unwrap().peers;
        let (down, up): (Vec<_>, _) = peers.iter().partition(|it| it.id.0 as usize == gone + 1);
        let is_silent = down[0].silence > Some(Duration::from_millis(200));
        down[0].lag >= 5 && is_silent && up.len() == 1 && up[0].lag == 0
    })
    .await;
}

fn copy(folder: &TempDir) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    for file in fs::read_dir(folder).unwrap().flatten() {
        fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    copy
}

#[tokio::test]
async fn a_copy_of_a_folder_fails_to_open_or_is_ignored_by_peers() {
    capture_log();
    for_all(async |algorithm| {
        let elsewhere = || quick().with_listen(ports::free_address().unwrap());
        let mut cluster = Cluster::new(algorithm, 3, &quick()).await;
        cluster.client.call(ONE).await.unwrap();
        cluster.settles().await;
        cluster.nodes[2] = None;
        let twin = copy(&cluster.folders[2]);
        cluster.open(2, quick()).await;
        // Opening the copy of member 3's folder must fail while member 3 runs. Retry, because on a
        // loaded machine member 3 may respond too late for the copy to detect it.
        soon(async || {
            let opened = Node::open::<Probe>(&twin, elsewhere()).await;
            opened
                .map_err(|why| fails(Err::<(), _>(why), Refused, "3 is already running at"))
                .is_err()
        })
        .await;

        // Restart member 3 at an address that the membership does not list. A copy of its folder
        // then cannot find it, and opens. The other members must detect the duplicate.
        cluster.nodes[2] = None;
        let twin = copy(&cluster.folders[2]);
        cluster.open(2, elsewhere()).await;
        cluster.client.call(ONE).await.unwrap();
        cluster.settles().await;
        let node = Node::open::<Probe>(&twin, elsewhere()).await.unwrap();
        logs("two processes claim to be member 3").await;
        cluster.client.call(ONE).await.unwrap();
        drop(node);
        cluster.nodes[1] = None;
        for _ in 0..20 {
            cluster.client.call(Change::Load(vec![7; 200_000].into())).await.unwrap();
        }
        assert_eq!(count(&cluster.client).await, 3, "members 1 and 3 are a majority");
    })
    .await;
}

/// Repeats a call with a timeout of `millis` until its error contains `words`. On a loaded machine,
/// a short timeout can expire at any stage of a call, so one try is not enough.
async fn fails_soon(client: &Client<Probe>, millis: u64, change: fn() -> Change, words: &str) {
    let hasty = client.clone().with_timeout(Duration::from_millis(millis));
    soon(async || hasty.call(change()).await.is_err_and(|it| it.to_string().contains(words))).await;
}

#[tokio::test]
async fn an_error_names_the_member_that_is_missing() {
    let mut cluster = Cluster::closed(Algorithm::Raft, 3);
    cluster.open(0, quick()).await;
    let words = "member 1 can reach only 1 of 3 voters: check that a majority of the voters is \
        running; member 2 is unreachable: cannot connect";
    fails_soon(&cluster.client, 300, || ONE, words).await;

    let (folder, address) = (tempfile::tempdir().unwrap(), ports::free_address().unwrap());
    Node::create(&folder, &Identity::joiner("test", Algorithm::Raft, NodeId(4), &address)).unwrap();
    let _joiner = Node::open::<Probe>(&folder, quick()).await.unwrap();
    let client = client_of(&[address]);
    fails_soon(&client, 300, || ONE, "member 4 has not joined").await;
}

#[tokio::test]
async fn an_error_and_the_log_name_a_long_step() {
    capture_log();
    let cluster = Cluster::new(Algorithm::Raft, 1, &Options::default()).await;
    let slow = || Change::Add(Add { output_bytes: 0, millis: 2500 });
    fails_soon(&cluster.client, 2200, slow, "is blocked in a slow state machine call").await;
    logs("applying a command took more than half the election timeout of 1s: make that step").await;
}

/// A state machine whose query simulates a slow name lookup, by blocking a runtime thread.
#[derive(Default, Serialize, Deserialize)]
struct SlowLookup;

/// The query of `SlowLookup` spawns a task that blocks until it acquires this lock.
static RESOLVER: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

impl StateMachine for SlowLookup {
    type Command = ();
    type Output = ();
    type Query = ();
    type Answer = ();

    fn apply(&mut self, (): ()) {}

    fn query(&self, (): ()) {
        let (begin, begun) = std::sync::mpsc::channel();
        tokio::task::spawn_blocking(move || begin.send(()).map(|()| _ = RESOLVER.blocking_lock()));
        begun.recv().unwrap();
    }

    fn digest(&self) -> Option<u64> {
        None
    }

    fn version() -> u64 {
        0
    }
}

#[tokio::test]
async fn a_stop_does_not_wait_for_a_name_lookup() {
    let (folders, addresses, _) = found(Algorithm::Raft, 1);
    let client = Client::<SlowLookup>::new("test", &addresses).unwrap().with_timeout(PATIENCE);
    // Open the node twice, to check that the first `stop` has freed the port and the folder.
    for _ in 0..2 {
        let node = Node::open::<SlowLookup>(&folders[0], quick()).await.unwrap();
        let mut stop = std::pin::pin!(node.stop());
        let _hangs = RESOLVER.lock().await;
        client.read(()).await.unwrap();
        assert_eq!(tokio::time::timeout(PATIENCE, &mut stop).await, Ok(Ok(())));
    }
}
