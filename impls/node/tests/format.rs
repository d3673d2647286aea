//! Every future release must open these stored folders and backups. Never regenerate them: add the
//! files of a new format beside them.
//!
//! The folders come from the example `kv`, which was stopped with SIGKILL. For N from 1 to 20, a
//! client put `key N` and added N, with snapshots in between. Then a second member joined and left,
//! and `key 1` was deleted. The folders named after algorithms belong to member 1. `joiner` is the
//! second member of a similar run, in which member 1 left instead.
//!
//! The folders `56434129-*` come from a run of release 0.1.18 without a second member. Each has a
//! snapshot, a log after it, and no record of its state. `recorded` is such a folder with a record.
//! So are the folders `eed5d30a-*` of release 0.2.0, whose snapshots `Node::stop` took at N = 10.
//! The folders `version-1`, `ec854027-*` and `a7b86d2f-*` have another machine, and belong to
//! `src/tests/deployments.rs`.
//!
//! `kv backup --folder` of release 0.1.2 wrote `a4f660c.backup` from the folder `raft`. That of
//! release 0.1.3 wrote `format-2/06bfe1f9.backup` from the folder `zab`.

use std::fs;

use bisim_node::{Algorithm, BackupInfo, Client, FolderBackup, Membership, Node, NodeId};
use tempfile::TempDir;

use crate::cluster::{PATIENCE, Process, kv};
use crate::ports::free_address;
use crate::store::{Command, Query, Store};

/// The stored folders, each with its algorithm and the number of its configuration.
const FOLDERS: [(&str, Algorithm, u64); 10] = [
    ("raft", Algorithm::Raft, 3),
    ("zab", Algorithm::Zab, 3),
    ("multi-paxos", Algorithm::MultiPaxos, 3),
    ("joiner", Algorithm::Raft, 3),
    ("56434129-raft", Algorithm::Raft, 1),
    ("56434129-zab", Algorithm::Zab, 1),
    ("56434129-multi-paxos", Algorithm::MultiPaxos, 1),
    ("eed5d30a-raft", Algorithm::Raft, 1),
    ("eed5d30a-zab", Algorithm::Zab, 1),
    ("eed5d30a-multi-paxos", Algorithm::MultiPaxos, 1),
];

fn copy_of(name: &str) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    let stored = format!("{}/format-1/{name}", env!("CARGO_MANIFEST_DIR"));
    for file in fs::read_dir(stored).unwrap().flatten() {
        fs::write(copy.path().join(file.file_name()), fs::read(file.path()).unwrap()).unwrap();
    }
    copy
}

/// Starts the only member of a cluster on a free port, and returns it with its address.
async fn serve(folder: &TempDir) -> (Process, String) {
    let address = free_address().unwrap();
    let flags = ["serve", "--tick-ms", "10", "--listen", &address];
    let member = Process::start(kv().args(flags).arg(folder.path()));
    member.prints("Leader").await;
    (member, address)
}

#[tokio::test]
async fn folders_of_format_1_open() {
    for (name, algorithm, configuration) in FOLDERS {
        let copy = copy_of(name);
        let (_member, address) = serve(&copy).await;
        let it = has_the_stored_state(&address).await.status().await.unwrap();
        assert_eq!((it.algorithm, it.configuration), (algorithm, configuration));
    }
}

#[tokio::test]
async fn only_the_first_stop_of_a_folder_without_a_record_keeps_its_log() {
    for (name, first) in [("56434129-zab", true), ("recorded", false), ("eed5d30a-raft", false)] {
        let copy = copy_of(name);
        for keeps_log in [first, false] {
            let (member, address) = serve(&copy).await;
            let client =
                Client::<Store>::new("format-1", [address]).unwrap().with_timeout(PATIENCE);
            assert_eq!(client.call(Command::Add(0)).await, Ok(Some(210)));
            member.signal("TERM");
            let output = member.exits(0).await;
            assert_eq!(output.contains("stops without a snapshot"), keeps_log, "{name}: {output}");
        }
        let (_member, address) = serve(&copy).await;
        has_the_stored_state(&address).await;
    }
}

#[tokio::test]
async fn backups_of_both_formats_restore_whole() {
    let second = include_bytes!("format-2/06bfe1f9.backup");
    let BackupInfo { cluster, origin, index, .. } = BackupInfo::of(second).unwrap();
    assert_eq!(
        (cluster.unwrap(), origin, index),
        ("format-1".into(), 2_033_851_258_758_348_373, 44)
    );
    for algorithm in Algorithm::ALL {
        restores_whole(*algorithm, include_bytes!("format-1/a4f660c.backup")).await;
        restores_whole(*algorithm, second).await;
    }
}

#[tokio::test]
async fn folders_of_format_1_give_whole_backups() {
    for name in FOLDERS.map(|it| it.0).into_iter().chain(["recorded"]) {
        let stored = format!("{}/format-1/{name}", env!("CARGO_MANIFEST_DIR"));
        let FolderBackup { backup, warnings, .. } =
            Node::backup_folders::<Store>([stored]).unwrap();
        assert_eq!(warnings, [""; 0], "{name}");
        restores_whole(Algorithm::Zab, &backup).await;
    }
}

async fn restores_whole(algorithm: Algorithm, backup: &[u8]) {
    let (parent, address) = (tempfile::tempdir().unwrap(), free_address().unwrap());
    let founders = Membership::default().with_voter(NodeId(1), &address);
    Node::restore_cluster::<Store>(&parent, "format-1", algorithm, &founders, backup).unwrap();
    let _member =
        Process::start(kv().args(["serve", "--tick-ms", "10"]).arg(parent.path().join("1")));
    has_the_stored_state(&address).await;
}

async fn has_the_stored_state(address: &str) -> Client<Store> {
    let client = Client::<Store>::new("format-1", [address]).unwrap().with_timeout(PATIENCE);
    assert_eq!(client.call(Command::Add(1)).await, Ok(Some(211)));
    for number in 1..=20 {
        let value = client.read(Query::Get(format!("key {number}"))).await.unwrap();
        assert_eq!(value, (number > 1).then(|| format!("välue {number}")));
    }
    client
}
