//! Tests that memory and disk usage stay bounded under many writes and with a large state.

use std::fs;
use std::time::Instant;

use bisim_node::{Algorithm, Client, NodeId};
use tokio::task::JoinSet;

use crate::cluster::{Cluster, NAME, PATIENCE, pause};
use crate::store::{Command, Query, Store};

/// Returns the largest peak memory and the largest journal size among the members, in MiB.
fn sizes(cluster: &Cluster) -> [u64; 2] {
    let memory = cluster.running.values().map(|process| {
        let status = fs::read_to_string(format!("/proc/{}/status", process.child.id())).unwrap();
        let peak = status.split("VmHWM:").nth(1).unwrap().split_whitespace().next().unwrap();
        peak.parse::<u64>().unwrap() >> 10
    });
    let journal = |id| fs::metadata(cluster.folder(id).join("journal.redb")).unwrap().len() >> 20;
    [memory.max().unwrap(), cluster.members.voters().map(journal).max().unwrap()]
}

fn value(key: usize, bytes: usize) -> String {
    format!("{key:010}").repeat(bytes / 10)
}

/// Performs `writes` puts from 250 concurrent tasks, spread over `keys` keys.
async fn write(cluster: &Cluster, writes: usize, keys: usize, bytes: usize) {
    let tasks = JoinSet::from_iter((0..250).map(|task| {
        let client = cluster.client.clone();
        async move {
            for key in (task..writes).step_by(250).map(|number| number % keys) {
                client.call(Command::Put(key.to_string(), value(key, bytes))).await.unwrap();
            }
        }
    }));
    tasks.join_all().await;
}

#[tokio::test]
async fn the_folder_stays_smaller_than_its_writes() {
    let cluster = Cluster::new(Algorithm::Raft, &["--snapshot-bytes", "100000"], None);
    for _ in 0..200 {
        write(&cluster, 4, 1, 50_000).await;
    }
    assert!(sizes(&cluster)[1] < 20, "{:?} MiB after 38 MiB of writes", sizes(&cluster));
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_a_million_writes_stay_bounded() {
    for algorithm in Algorithm::ALL {
        let (cluster, mut seen) = (Cluster::new(*algorithm, &[], None), Vec::new());
        for _ in 0..10 {
            write(&cluster, 100_000, 1000, 200).await;
            seen.push(sizes(&cluster));
        }
        println!("{algorithm}: MiB of memory and folder after each tenth: {seen:?}");
        assert!(seen.as_flattened().iter().all(|size| *size < 100), "190 MiB were written");
    }
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_idle_clients_hold_little_memory() {
    let cluster = Cluster::new(Algorithm::Raft, &[], None);
    let moves_a_megabyte = async |client: &Client<Store>| {
        client.call(Command::Put("k".into(), value(0, 1_000_000))).await.unwrap();
        client.read(Query::Get("k".into())).await.unwrap();
    };
    for _ in 0..100 {
        moves_a_megabyte(&cluster.client).await;
    }
    let ([before, _], mut clients) = (sizes(&cluster), Vec::new());
    for _ in 0..300 {
        let client = Client::new(NAME, [cluster.address(cluster.leader().await)]).unwrap();
        clients.push(client.with_timeout(PATIENCE));
        moves_a_megabyte(&clients[clients.len() - 1]).await;
    }
    let [after, _] = sizes(&cluster);
    println!("{before} MiB with one client, {after} MiB with 300 more");
    assert!(after < before + 60, "{after} MiB, from {before}");
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_a_member_catches_up_with_100_mb_under_load() {
    for algorithm in Algorithm::ALL {
        let mut cluster = Cluster::new(*algorithm, &[], None);
        // The log must outgrow the state, or the new member would get entries and no snapshot.
        write(&cluster, 25_000, 10_000, 10_000).await;
        let load = JoinSet::<()>::from_iter((0..16).map(|task| {
            let client = cluster.client.clone();
            async move {
                loop {
                    client.call(Command::Put(format!("k{task}"), value(0, 1000))).await.unwrap();
                    pause(2).await;
                }
            }
        }));
        let before = cluster.client.status().await.unwrap();
        let start = Instant::now();
        let new = cluster.replace(NodeId(before.id.0 % 3 + 1)).await;
        cluster.catches_up(new).await;
        let writes = cluster.client.status().await.unwrap().applied - before.applied;
        println!(
            "{algorithm}: {:.1?}, {writes} writes, {:?} MiB",
            start.elapsed(),
            sizes(&cluster)
        );
        assert!(writes > 100, "the cluster has stood still");
        drop(load);
        // Make the new member the only one and restart it, so that the reads check its own folder.
        let alone = bisim_node::Membership::default().with_voter(new, cluster.address(new));
        cluster.client.change_members(|_| alone).await.unwrap();
        cluster.running.clear();
        cluster.start(new);
        let client = Client::<Store>::new(NAME, [cluster.address(new)]).unwrap();
        let client = client.with_timeout(PATIENCE);
        for key in (0..10_000).step_by(11) {
            assert!(client.read(Query::Get(key.to_string())).await == Ok(Some(value(key, 10_000))));
        }
    }
}
