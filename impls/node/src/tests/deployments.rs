//! Tests that a new version applies no command of an earlier one, and that each refusal's advice
//! works.

use std::cell::{Cell, RefCell};
use std::fs;

use tokio::time::sleep;

use super::ErrorKind::{Damaged, Machine, Refused};
use super::probe::{for_all, soon};
use super::programs::*;
use super::*;
use crate::network::wire::{Hello, Process};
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

/// Replaces the member `at` by a new one, which runs `program`.
async fn replace(fleet: &mut Fleet, at: usize, algorithm: Algorithm, program: Program) {
    let (old, address) = (NodeId(at as u32 + 1), fleet.add_joiner(algorithm, program).await);
    let replace = |all: Membership| all.without(old).with_voter(NodeId(4), &address);
    soon(async || fleet.client.change_members(replace).await.is_ok()).await;
}

/// Restarts one member at a time with a new version under load, as a supervisor does, and follows
/// the advice of the refusals. The writer pauses for `pause` between its calls.
async fn restart_one_at_a_time(algorithm: Algorithm, hash: Hash, pause: Duration) {
    let [earlier, fixed] = [Apply::Right, Apply::Fixed].map(|apply| Program(apply, hash));
    let mut fleet = Fleet::with_writes(algorithm, earlier).await;
    let (client, seen) = (fleet.client.clone(), RefCell::new(vec![1, 2, 3]));
    let load = async {
        for number in (1000..).step_by(1000) {
            client.call(number).await.unwrap();
            let list = client.read(()).await.unwrap();
            assert!(list.starts_with(&seen.borrow()), "{list:?} after {seen:?}");
            assert_eq!(list.last().map(|last| last / 1000), Some(number / 1000));
            seen.replace(list);
            sleep(pause).await;
        }
    };
    let mut refused = Vec::new();
    let restart = async {
        for at in 0..3 {
            fleet.stop(at).await;
            if let Err(why) = fleet.try_open(at, fixed).await {
                fails::<()>(Err(why), Machine, OLD_COMMANDS);
                refused.push(at);
            }
            // Wait for two more writes, if a majority has one version.
            let goal = seen.borrow().len() + 2;
            if at == 0 || refused.len() < at {
                soon(async || seen.borrow().len() >= goal).await;
            }
        }
    };
    tokio::select! {
        () = load => {}
        () = restart => {}
    }

    match refused[..] {
        [] => {}
        [at] => replace(&mut fleet, at, algorithm, fixed).await,
        _ => {
            fleet.kill_all();
            fleet.open_all(earlier).await;
            deploy(&mut fleet, fixed).await;
        }
    }
    println!("{algorithm}, {hash:?}, {pause:?}: refused {refused:?}");
    fleet.client.call(7).await.unwrap();
    fleet.settles().await;
    let list = fleet.client.read(()).await.unwrap();
    assert!(list.starts_with(&seen.borrow()) && list.contains(&107), "{list:?} after {seen:?}");
    for at in Vec::from_iter((0..fleet.nodes.len()).filter(|at| fleet.nodes[*at].is_some())) {
        fleet.stop(at).await;
        let own = state_of::<Numbers>(&fleet.back_up(fixed, &[at]).1.backup).list;
        assert_eq!(own, list, "{algorithm}, member {}", at + 1);
    }
}

#[tokio::test]
async fn a_rolling_restart_with_a_new_version_leaves_one_state() {
    let pause = Duration::from_millis(100);
    for_all(async |algorithm| restart_one_at_a_time(algorithm, Hash::None, pause).await).await;
}

#[tokio::test]
#[ignore = "deep: .ci/deep runs it"]
async fn deep_rolling_restarts_with_a_new_version_leave_one_state() {
    for pause in [0, 0, 1, 1, 2, 5, 10, 20, 100, 500].map(Duration::from_millis) {
        for hash in [Hash::Right, Hash::None] {
            for_all(async |algorithm| restart_one_at_a_time(algorithm, hash, pause).await).await;
        }
    }
}

#[tokio::test]
async fn members_refuse_each_other_unless_they_name_the_same_version() {
    let mut fleet = Fleet::closed(Algorithm::Raft, 2);
    fleet.try_open(0, FIXED).await.unwrap();
    let (address, security) = (&fleet.addresses[0], Security::default());
    let founders = backups::founders(&fleet.addresses);
    let from = Identity::founder("test", Algorithm::Raft, NodeId(2), &founders);
    fleet.status(0).await;
    let peer = Hello::Peer { from, to: NodeId(1), origin: fleet.client.origin() };
    let dial = |hello, me| network::dial(address, &security, hello, me, PATIENCE);
    dial(&peer, Process::of_member(1)).await.unwrap();
    // A member of 0.3.0 ends its handshake before the version.
    let old = Process::new();
    let refusal = dialing::greet(address, wire::encode(&(&peer, old))).await.unwrap_err();
    assert!(refusal.message().contains("upgrade all members to 0.4.0 first"), "{refusal}");
    assert!(old.objection(Process::of_member(1)).unwrap().contains("to 0.4.0 first"));
    let client = Hello::Client { cluster: "test".into() };
    let accepted = dialing::greet(address, wire::encode(&(&client, old))).await;
    assert_eq!(accepted.err().map(|why| why.to_string()), None);

    let words = "has version 1, but the member that connects has version 0";
    let refusal = dialing::greet(address, Process::of_member(0).greeting(&peer)).await.unwrap_err();
    assert!(refusal.message().contains(words), "{refusal}");
    // The member checks no client, so this refusal is the dialer's own.
    fails(dial(&client, Process::of_member(0)).await, Refused, words);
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

            replace(&mut fleet, 2, algorithm, fixed).await;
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

/// Never regenerate these folders. The only member of each applied 1 with version 0, and stopped.
/// It then applied 2 and 3 with version 1, and was killed. Release 0.3.0 wrote `ec854027-*`, and
/// 0.4.0 `a7b86d2f-*`, with a digest, and with a stop between 2 and 3.
#[tokio::test]
async fn a_stored_folder_keeps_its_version() {
    let of_release = |commit| ["raft", "zab", "multi-paxos"].map(|name| format!("{commit}-{name}"));
    let names = ["ec854027", "a7b86d2f"].into_iter().flat_map(of_release);
    for name in names.chain(["version-1".to_owned()]) {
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
