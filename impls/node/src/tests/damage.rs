//! Tests that a damaged folder either fails to open or still yields all its records.

use std::fs;
use std::path::Path;

use bisim::consensus::Managed;
use bisim::service::{Journal, Raft};

use super::*;
use crate::storage::{Folder, Store};

fn load(path: &Path) -> Result<Journal<<Raft as Managed>::Hard>, Error> {
    Store::open(Folder::open(path)?)?.load()
}

/// Returns two copies of a folder's files: as after a kill, and as after a clean stop.
async fn images() -> [[(&'static str, Vec<u8>); 3]; 2] {
    let (folders, _, client) = found(Algorithm::Raft, 1);
    let node = open(&folders[0]).await.unwrap();
    for _ in 0..30 {
        client.call(ADD).await.unwrap();
    }
    drop(node);
    let path = folders[0].path();
    let read = || {
        ["member.json", "committed", "journal.redb"]
            .map(|it| (it, fs::read(path.join(it)).unwrap()))
    };
    let stopped = read();
    let mut record = load(path).unwrap().records().last().unwrap().clone();
    record.serial += 1;
    let mut store = Store::open(Folder::open(path).unwrap()).unwrap();
    store.append(&[record]).unwrap();
    [read(), stopped]
}

/// Damages each file of a data folder in turn: flips a bit in up to `flips` random used bytes and
/// in page headers, truncates the file, zeroes it, and removes it. Asserts that each load either
/// fails or returns the intact journal.
async fn damage(flips: usize) {
    let (folder, mut rng) = (tempfile::tempdir().unwrap(), fastrand::Rng::with_seed(1));
    let (path, mut rollbacks) = (folder.path(), 0);
    for files in images().await {
        let restore = || files.iter().for_each(|it| fs::write(path.join(it.0), &it.1).unwrap());
        restore();
        let intact = load(path).unwrap();
        for (name, bytes) in &files {
            let used = (0..bytes.len()).filter(|at| !matches!(bytes[*at], 0 | 0xff));
            let pages = used.clone().filter(|at| at % 4096 == 2);
            let places = rng.choose_multiple(used, flips).into_iter().chain(pages);
            let flipped = places.map(|at| {
                let mut bytes = bytes.clone();
                bytes[at] ^= 1 << (at % 8);
                bytes
            });
            let cut = [0, 9, bytes.len() / 2].map(|length| bytes[..length].to_vec());
            for changed in flipped.chain(cut).chain([vec![0; bytes.len()]]) {
                restore();
                fs::write(path.join(name), changed).unwrap();
                match load(path) {
                    Ok(journal) => assert!(journal == intact, "damage to {name} was served"),
                    Err(why) if why.to_string().contains("was committed") => rollbacks += 1,
                    Err(why) if why.to_string().contains("run a newer program") => {}
                    error => fails(error, ErrorKind::Damaged, "a new id"),
                }
            }
            fs::remove_file(path.join(name)).unwrap();
            fails(load(path), ErrorKind::Damaged, "is missing");
        }
    }
    assert!(rollbacks > 0, "no damage has hit the last commit");
}

#[tokio::test]
async fn damage_is_never_served() {
    damage(20).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_damage_is_never_served() {
    damage(1500).await;
}

#[test]
fn the_identity_may_be_saved_again_but_not_changed() {
    let (folders, ..) = found(Algorithm::Raft, 2);
    let file = folders[0].path().join("member.json");
    let text = fs::read_to_string(&file).unwrap();
    let load = |text: String| fs::write(&file, text).map(|()| load(folders[0].path())).unwrap();
    load(format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap();
    let utf_16 =
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    fs::write(&file, utf_16).unwrap();
    self::load(folders[0].path()).unwrap();
    fails(load(text.replace("\"id\": 1", "\"id\": 2")), ErrorKind::Damaged, "was changed");
    fails(load(text.replace("raft", "zab")), ErrorKind::Damaged, "was changed");
    fails(load("{\"format\": 2}".into()), ErrorKind::Refused, "has format 2");
}
