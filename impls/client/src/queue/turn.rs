//! The turn lock, `NAME/.turn`, whose holder may list a queue's tasks and watch for new ones.
//!
//! If every idle worker listed and watched, each new task would cost one request per worker. So
//! idle workers queue for this lock (the leader/followers pattern). The lock only delays requests,
//! as a network may, so safety does not depend on it.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Mutex, OwnedMutexGuard, watch};
use tokio::time::timeout;

use crate::backoff::Backoff;
use crate::lock::Place;
use crate::{Error, Etcd, Lock};

/// The usual time to live of the turn lock's lease, in seconds. `keep` doubles it after a timeout
/// or a lost lease, and caps it at the queue's own time to live.
const TTL: u32 = 3;
/// The time for which a worker keeps its position in the lock's queue after its user stops waiting.
const LINGER: Duration = Duration::from_millis(250);

/// A worker's status at the turn lock, which lets one worker list the queue at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Turn {
    #[default]
    Unneeded,
    Needed,
    Held,
    Refused(Error),
}

/// Acquires the lock `name` for a worker whenever `turn` is `Needed` and the user waits for a task.
/// Runs until the sender of `is_wanted` is dropped.
pub(super) async fn keep(
    etcd: Etcd,
    name: String,
    longest_ttl: u32,
    turn: watch::Sender<Turn>,
    mut is_wanted: watch::Receiver<bool>,
) {
    // The workers of one connection first queue on a local mutex. Only one of them at a time waits
    // for the lock in etcd, so the connection renews only one lease for it.
    let line = etcd.shared.line(&name);
    let (mut ttl, mut backoff) = (TTL, Backoff::up_to(etcd.deadline));
    while is_wanted.wait_for(|is_wanted| *is_wanted).await.is_ok() {
        let (lock, mut place) = (Lock::new(&etcd, &name, ttl.min(longest_ttl)), None);
        let ended = tokio::select! {
            ended = hold(&lock, &line, &turn, &mut place) => ended,
            () = absence(&mut is_wanted) => Ok(()),
        };
        turn.send_if_modified(|now| change(now, &Turn::Held, Turn::Needed));
        if let Some((place, _first)) = place {
            // Ignore a failure to release the lock: its lease then expires by itself.
            let _left = place.leave().await;
        }
        match ended {
            Ok(()) => ttl = TTL.max(ttl.min(longest_ttl) - 1),
            Err(why @ Error::Refused(_)) => _ = turn.send_replace(Turn::Refused(why)),
            Err(_) => {
                ttl = ttl.saturating_mul(2);
                backoff.wait().await;
            }
        }
    }
}

/// Waits until the turn is needed, takes it, and holds it until it is no longer needed.
async fn hold(
    lock: &Lock,
    line: &Arc<Mutex<()>>,
    turn: &watch::Sender<Turn>,
    place: &mut Option<(Place, OwnedMutexGuard<()>)>,
) -> Result<(), Error> {
    let mut now = turn.subscribe();
    drop(now.wait_for(|now| *now == Turn::Needed).await);
    let first = Arc::clone(line).lock_owned().await;
    let (place, _) = place.insert((lock.place(), first));
    place.acquire().await?;
    turn.send_if_modified(|now| change(now, &Turn::Needed, Turn::Held));
    tokio::select! {
        _ = now.wait_for(|now| *now != Turn::Held) => Ok(()),
        () = place.lost() => Err(Error::Lost),
    }
}

/// Waits until `is_wanted` has stayed false for `LINGER`, or the user has dropped the worker.
async fn absence(is_wanted: &mut watch::Receiver<bool>) {
    while is_wanted.wait_for(|is_wanted| !is_wanted).await.is_ok() {
        if !matches!(timeout(LINGER, is_wanted.changed()).await, Ok(Ok(()))) {
            return;
        }
    }
}

fn change(now: &mut Turn, from: &Turn, to: Turn) -> bool {
    let is_due = now == from;
    if is_due {
        *now = to;
    }
    is_due
}
