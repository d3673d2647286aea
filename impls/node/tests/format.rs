//! Stored folders must open for ever. Never write these again: add a new format beside them.
//!
//! Each is member 1 of the example, ended by SIGKILL. It has put `key N` and added N for N from 1
//! to 20, with snapshots. After those, a second member joined and left, and `key 1` was deleted.
//! `joiner` is the second member of such a run, in which member 1 left instead.

use std::fs;

use bisim_node::{Algorithm, Client, Role};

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
        let client = Client::<Store>::new("format-1", [&address]).unwrap().with_timeout(PATIENCE);
        assert_eq!(client.call(Command::Add(1)).await, Ok(Some(211)));
        let it = client.status().await.unwrap();
        assert_eq!((it.algorithm, it.role, it.configuration), (*algorithm, Role::Leader, 3));
        for number in 1..=20 {
            let value = client.read(Query::Get(format!("key {number}"))).await.unwrap();
            assert_eq!(value, (number > 1).then(|| format!("välue {number}")));
        }
    }
}
