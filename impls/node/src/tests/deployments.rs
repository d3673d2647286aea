//! Tests that a new version applies no command of an earlier one, and that each refusal's advice
//! works.

use std::cell::Cell;
use std::fs;

use super::ErrorKind::{Damaged, Machine, Refused};
use super::probe::{for_all, soon};
use super::programs::*;
use super::*;
use crate::storage::version;

/// Version 1 of the program. It has no digest, so only its version can refuse a replay.
const FIXED: Program = Program(Apply::Fixed, Hash::None);
const OLD_COMMANDS: &str = "holds commands of version 0, but this program has version 1";

/// Follows the guide: ends all members of the earlier program, and starts `next` on them.
async fn deploy(fleet: &mut Fleet, next: Program) {
    fleet.settles().await;
    fleet.stop_all().await;
    fleet.open_all(next).await;
}

#[tokio::test]
async fn a_new_version_is_refused_after_a_kill_under_load() {
    for_all(async |algorithm| {
        for hash in [Hash::Slow, Hash::None] {
            let [earlier, fixed] = [Apply::Right, Apply::Fixed].map(|apply| Program(apply, hash));
            let mut fleet = Fleet::with_writes(algorithm, earlier).await;
            let (client, acknowledged) = (fleet.client.clone(), Cell::new(3));
            let load = async {
                for number in 4..u64::MAX {
                    client.call(number).await.unwrap();
                    acknowledged.set(number);
                }
            };
            tokio::select! {
                () = load => {}
                () = soon(async || acknowledged.get() >= 20) => fleet.kill_all(),
            }
            drop(client);
            for at in 0..3 {
                fails(fleet.try_open(at, fixed).await, Machine, OLD_COMMANDS);
            }
            let (backup, salvaged) = fleet.back_up(fixed, &[0, 1, 2]);
            fails(backup, Refused, OLD_COMMANDS);
            assert!(salvaged.warnings[0].contains(OLD_COMMANDS), "{:?}", salvaged.warnings);

            fleet.open_all(earlier).await;
            let mut list = fleet.client.read(()).await.unwrap();
            assert!(list.starts_with(&Vec::from_iter(1..=acknowledged.get())), "{list:?}");
            deploy(&mut fleet, fixed).await;
            fleet.client.call(1000).await.unwrap();
            list.push(1100);
            fleet.kill_all();
            fails(fleet.refusal(earlier).await, Machine, "commands of version 1");
            fleet.open_all(fixed).await;
            fleet.has(&list).await;
        }
    })
    .await;
}

#[tokio::test]
async fn a_command_that_a_member_has_only_stored_refuses_a_new_version() {
    for_all(async |algorithm| {
        let mut fleet = Fleet::with_writes(algorithm, UNCHECKED).await;
        deploy(&mut fleet, UNCHECKED).await;
        fleet.settles().await;
        let leader = fleet.client.status().await.unwrap().id.0 as usize - 1;
        let followers = [1, 2].map(|distance| (leader + distance) % 3);
        fleet.nodes[followers[0]] = None;
        fleet.client.call(4).await.unwrap();
        fleet.kill_all();
        // No later record tells the follower's journal that the command was decided.
        fails(fleet.try_open(followers[1], FIXED).await, Machine, OLD_COMMANDS);

        // A member without commands takes the new version, and returns to the earlier one.
        fleet.try_open(followers[0], FIXED).await.unwrap();
        fleet.kill_all();
        fleet.open_all(UNCHECKED).await;
        deploy(&mut fleet, FIXED).await;
        fleet.has(&[1, 2, 3, 4]).await;
    })
    .await;
}

#[tokio::test]
async fn a_voter_that_stopped_early_gets_no_old_command_from_its_peers() {
    for_all(async |algorithm| {
        let mut fleet = Fleet::closed(algorithm, 3);
        // The others keep commands for member 3 until it has been silent for an election timeout.
        fleet.options = Options::default();
        fleet.open_all(UNCHECKED).await;
        soon(async || fleet.client.transfer_leadership(NodeId(1)).await.is_ok()).await;
        fleet.client.call(1).await.unwrap();
        fleet.settles().await;
        fleet.stop(2).await;
        fleet.client.call(2).await.unwrap();
        fleet.settles().await;
        fleet.stop(1).await;
        fleet.stop(0).await;

        fleet.open_all(FIXED).await;
        fleet.client.call(3).await.unwrap();
        fleet.settles().await;
        fleet.stop_all().await;
        let salvaged = fleet.back_up(FIXED, &[2]).1;
        assert_eq!(state_of::<Numbers>(&salvaged.backup).list, [1, 2, 103], "{algorithm}");
    })
    .await;
}

#[tokio::test]
async fn a_killed_member_beside_a_healthy_majority_is_replaced() {
    // The second program has the earlier version, so only the digest refuses it.
    for (earlier, fixed) in [(UNCHECKED, FIXED), (RIGHT, CHANGED)] {
        for_all(async |algorithm| {
            let mut fleet = Fleet::with_writes(algorithm, earlier).await;
            // Keep a digest that the journal alone can reach. A later one might never be compared,
            // because the member would first replace its state by the majority's snapshot.
            let record = fs::read(fleet.record_file(2)).unwrap();
            fleet.client.call(4).await.unwrap();
            fleet.settles().await;
            fleet.nodes[2] = None;
            fs::write(fleet.record_file(2), record).unwrap();
            fleet.settles().await;
            for at in 0..2 {
                fleet.stop(at).await;
            }
            for at in 0..2 {
                fleet.try_open(at, fixed).await.unwrap();
            }
            fleet.client.call(5).await.unwrap();
            let refusal = fleet.refusal_of(2, fixed).await.unwrap_err().to_string();
            let advice = refusal.split(". ").nth(1);
            assert_eq!(advice, Some("If a majority serves with this program, replace this member"));

            let address = fleet.add_joiner(algorithm, fixed).await;
            let replace = |all: Membership| all.without(NodeId(3)).with_voter(NodeId(4), &address);
            soon(async || fleet.client.change_members(replace).await.is_ok()).await;
            fleet.has(&[1, 2, 3, 4, 105]).await;
            fleet.kill_all();
            let backup = fleet.back_up(fixed, &[0, 3]).0.unwrap().backup;
            assert_eq!(state_of::<Numbers>(&backup).list, [1, 2, 3, 4, 105]);
            let salvaged = fleet.back_up(fixed, &[2, 0]).1.backup;
            assert_eq!(state_of::<Numbers>(&salvaged).list, [1, 2, 3, 4, 105]);
        })
        .await;
    }
}

#[tokio::test]
async fn the_version_survives_a_crash_and_an_editor_and_is_never_guessed() {
    let mut fleet = Fleet::closed(Algorithm::Raft, 1);
    let [file, draft] = [version::FILE, version::DRAFT].map(|it| fleet.folders[0].path().join(it));
    // A crash has left a draft, which is longer than the next one.
    fs::write(&draft, "999").unwrap();
    fleet.open_all(FIXED).await;
    fleet.client.call(1).await.unwrap();
    fleet.kill_all();
    assert_eq!((fs::read(&file).unwrap(), draft.exists()), (b"1\n".to_vec(), false));

    for damaged in ["", "\0\0", "one", "-1"] {
        fs::write(&file, damaged).unwrap();
        for program in [UNCHECKED, FIXED] {
            fails(fleet.refusal(program).await, Damaged, "write the version of the last program");
        }
    }
    for saved in [&b"1"[..], b"\xef\xbb\xbf1 \r\n", b"\xff\xfe1\0\r\0\n\0"] {
        fs::write(&file, saved).unwrap();
        fleet.open_all(FIXED).await;
        fleet.has(&[101]).await;
        fleet.kill_all();
    }

    // A write that fails leaves the earlier version in place.
    fleet.open_all(FIXED).await;
    fleet.settles().await;
    fleet.stop_all().await;
    let before = fs::read(&file).unwrap();
    fs::create_dir(&draft).unwrap();
    fails(fleet.refusal(UNCHECKED).await, ErrorKind::Io, "start again");
    assert_eq!(fs::read(&file).unwrap(), before);
}

/// Never regenerate these folders. The only member of each applied 1 with version 0, and stopped. It
/// then applied 2 and 3 with version 1, and was killed. Release 0.3.0 wrote `ec854027-*`, with a
/// digest, and with a stop between 2 and 3.
#[tokio::test]
async fn a_stored_folder_keeps_its_version() {
    for name in ["version-1", "ec854027-raft", "ec854027-zab", "ec854027-multi-paxos"] {
        let mut fleet = Fleet::closed(Algorithm::Raft, 1);
        for file in fs::read_dir(format!("tests/format-1/{name}")).unwrap().flatten() {
            let copy = fleet.folders[0].path().join(file.file_name());
            fs::write(copy, fs::read(file.path()).unwrap()).unwrap();
        }
        fleet.options = quick().with_listen(&fleet.addresses[0]);
        fails(fleet.refusal(UNCHECKED).await, Machine, "holds commands of version 1");
        fleet.open_all(Program(Apply::Fixed, Hash::Right)).await;
        fleet.has(&[1, 102, 103]).await;
    }
}
