//! Every future release must open these stored folders and backups. Never regenerate them: add the
//! files of a new format beside them.
//!
//! The folders come from the example `kv`, which was stopped with SIGKILL. For N from 1 to 20, a
//! client put `key N` and added N, with snapshots in between. Then a second member joined and left,
//! and `key 1` was deleted. The folders named after algorithms belong to member 1. `joiner` is the
//! second member of a similar run, in which member 1 left instead.
//!
//! `kv backup --folder` of release 0.1.2 wrote `a4f660c.backup` from the folder `raft`. That of
//! release 0.1.3 wrote `format-2/06bfe1f9.backup` from the folder `zab`.

use std::fs;

use bisim_node::{Algorithm, Client, FolderBackup, Identity, Membership, Node, NodeId, Role};

use crate::cluster::{PATIENCE, Process, kv};
use crate::ports::free_address;
use crate::store::{Command, Query, Store};

#[tokio::test]
async fn folders_of_format_1_open() {
    let founders = Algorithm::ALL.iter().map(|algorithm| (algorithm.to_string(), algorithm));
    for (name, algorithm) in founders.chain([("joiner".into(), &Algorithm::Raft)]) {
        let (copy, address) = (tempfile::tempdir().unwrap(), free_address().unwrap());
        let stored = format!("{}/format-1/{name}", env!("CARGO_MANIFEST_DIR"));
        for file in fs::read_dir(stored).unwrap().flatten() {
            fs::write(copy.path().join(file.file_name()), fs::read(file.path()).unwrap()).unwrap();
        }
        let flags = ["serve", "--tick-ms", "10", "--listen", &address];
        let member = Process::start(kv().args(flags).arg(copy.path()));
        member.prints("Leader").await;
        let it = has_the_stored_state(&address).await.status().await.unwrap();
        assert_eq!((it.algorithm, it.role, it.configuration), (*algorithm, Role::Leader, 3));
    }
}

#[tokio::test]
async fn a_backup_of_a4f660c_restores_whole() {
    for algorithm in Algorithm::ALL {
        let (folder, address) = (tempfile::tempdir().unwrap(), free_address().unwrap());
        let founders = Membership::default().with_voter(NodeId(1), &address);
        let identity = Identity::founder("format-1", *algorithm, NodeId(1), &founders);
        let backup = include_bytes!("format-1/a4f660c.backup");
        Node::restore::<Store>(&folder, &identity, backup).unwrap();
        let member = Process::start(kv().args(["serve", "--tick-ms", "10"]).arg(folder.path()));
        member.prints("Leader").await;
        has_the_stored_state(&address).await;
    }
}

#[tokio::test]
async fn folders_of_format_1_give_whole_backups() {
    for name in ["raft", "zab", "multi-paxos", "joiner"] {
        let stored = format!("{}/format-1/{name}", env!("CARGO_MANIFEST_DIR"));
        let FolderBackup { backup, warnings, .. } =
            Node::backup_folders::<Store>([stored]).unwrap();
        assert_eq!(warnings, [""; 0], "{name}");
        let (parent, address) = (tempfile::tempdir().unwrap(), free_address().unwrap());
        let founders = Membership::default().with_voter(NodeId(1), &address);
        Node::restore_cluster::<Store>(&parent, "format-1", Algorithm::Zab, &founders, &backup)
            .unwrap();
        let _member = Process::start(kv().arg("serve").arg(parent.path().join("1")));
        has_the_stored_state(&address).await;
    }
}

pub(crate) async fn has_the_stored_state(address: &str) -> Client<Store> {
    let client = Client::<Store>::new("format-1", [address]).unwrap().with_timeout(PATIENCE);
    assert_eq!(client.call(Command::Add(1)).await, Ok(Some(211)));
    for number in 1..=20 {
        let value = client.read(Query::Get(format!("key {number}"))).await.unwrap();
        assert_eq!(value, (number > 1).then(|| format!("välue {number}")));
    }
    client
}
