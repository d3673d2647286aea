//! Tests of an `apply` that needs more than its state and its command when it is replayed.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

use tokio::runtime::Handle;
use tokio::sync::{Mutex, RwLock};
use tokio::time::{sleep, timeout};

use super::probe::{capture_log, for_all, soon, times_logged};
use super::*;

static IS_CONFIGURED: AtomicBool = AtomicBool::new(true);
/// The task of `Need::BlockedTask` blocks its thread while this lock is held.
static GATE: Mutex<()> = Mutex::const_new(());
static HAS_TASK_STARTED: AtomicBool = AtomicBool::new(false);
/// Each such task holds a read lock until its runtime ends.
static RUNNING: RwLock<()> = RwLock::const_new(());

/// A counter that uses what its command names, and only then counts that command.
#[derive(Default, Serialize, Deserialize)]
struct Needy(u64);

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Need {
    Task,
    Timer,
    Global,
    BlockedTask,
}

impl StateMachine for Needy {
    type Command = Need;
    type Output = ();
    type Query = ();
    type Answer = u64;

    fn apply(&mut self, need: Need) {
        match need {
            Need::Task => drop(tokio::spawn(async {})),
            Need::Timer => Handle::current().block_on(sleep(Duration::from_millis(1))),
            Need::Global => assert!(IS_CONFIGURED.load(SeqCst), "not\nconfigured"),
            Need::BlockedTask => {
                let running = RUNNING.try_read().unwrap();
                tokio::spawn(async move {
                    let _running = running;
                    HAS_TASK_STARTED.store(true, SeqCst);
                    std::thread::spawn(|| drop(GATE.blocking_lock())).join().unwrap();
                    std::future::pending::<()>().await;
                });
            }
        }
        self.0 += 1;
    }

    fn query(&self, (): ()) -> u64 {
        self.0
    }
}

async fn open_all(folders: &[TempDir]) -> Vec<Node> {
    let mut nodes = Vec::new();
    for folder in folders {
        // Dropping this future would wait for the member, so it runs as a task.
        let open = tokio::spawn(Node::open::<Needy>(folder.path().to_owned(), Options::default()));
        nodes.push(timeout(PATIENCE, open).await.expect("`open` hangs").unwrap().unwrap());
    }
    nodes
}

/// Returns a stopped cluster whose members will replay `need` twice. A third command follows,
/// because a log does not record that its last command was applied.
async fn stopped(algorithm: Algorithm, size: u32, need: Need) -> (Vec<TempDir>, Client<Needy>) {
    let (folders, addresses, _) = found(algorithm, size);
    let _nodes = open_all(&folders).await;
    let client = Client::new("test", addresses).unwrap().with_timeout(PATIENCE);
    for need in [need, need, Need::Task] {
        client.call(need).await.unwrap();
    }
    (folders, client)
}

#[tokio::test]
async fn a_replay_has_the_tasks_and_timers_of_the_live_run() {
    for need in [Need::Task, Need::Timer] {
        for_all(async |algorithm| {
            let (folders, client) = stopped(algorithm, 3, need).await;
            let found = Node::backup_folders::<Needy>(&folders).unwrap();
            assert_eq!((state_of::<Needy>(&found.backup).0, found.warnings), (3, vec![]));
            let _nodes = open_all(&folders).await;
            assert_eq!(client.read(()).await, Ok(3), "{algorithm}");
        })
        .await;
    }
}

#[tokio::test]
async fn the_log_and_a_backup_warn_of_the_first_panic_in_a_replay() {
    capture_log();
    let (folders, client) = stopped(Algorithm::Raft, 1, Need::Global).await;
    IS_CONFIGURED.store(false, SeqCst);
    let nodes = open_all(&folders).await;
    let error = "the state machine panicked: not\\nconfigured";
    assert_eq!(client.call(Need::Global).await, Err(ErrorKind::Machine.because(error)));
    assert_eq!(times_logged(error), 1);
    drop(nodes);
    let warnings = Node::backup_folders::<Needy>(&folders).unwrap().warnings;
    assert!(matches!(&warnings[..], [only] if only.contains(error)), "{warnings:?}");
}

#[tokio::test]
async fn nothing_waits_for_the_tasks_of_a_replay_and_they_end_with_it() {
    let (folders, client) = stopped(Algorithm::Raft, 1, Need::BlockedTask).await;
    HAS_TASK_STARTED.store(false, SeqCst);
    assert_eq!(state_of::<Needy>(&Node::backup::<Needy>(&folders[0]).unwrap()).0, 3);
    assert!(Node::open::<Needy>(&folders[0], quick().with_listen("nonsense")).await.is_err());
    soon(async || RUNNING.try_write().is_ok()).await;
    assert!(!HAS_TASK_STARTED.load(SeqCst), "a task starts before its member has a port");

    let gate = GATE.lock().await;
    let node = open_all(&folders).await.remove(0);
    soon(async || HAS_TASK_STARTED.load(SeqCst)).await;
    assert_eq!(client.read(()).await, Ok(3));
    assert_eq!(timeout(PATIENCE, node.stop()).await, Ok(Ok(())));
    drop(gate);
    soon(async || RUNNING.try_write().is_ok()).await;
}
