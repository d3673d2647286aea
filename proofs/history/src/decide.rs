//! The search over all keys. Each key is checked alone (Herlihy and Wing 1990, locality).

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use crate::explain::{explain, refute};
use crate::plan::Subhistory;
use crate::search::{Effort, Relaxed, run};
use crate::{Answer, Observed, Value};

/// The work of the first rounds, for each operation. A key that is easy to refute need not wait
/// for a hard one.
const ROUNDS: [usize; 2] = [150, 4_000];

/// The result for one key, with operations by their places in the subhistory.
#[derive(Clone, Debug)]
pub(crate) enum Decision {
    /// A linearization.
    Order(Vec<usize>),
    /// Operations that have no linearization, whether or not the others took effect.
    Conflict(Vec<usize>),
    /// The length of the longest order before a limit.
    Unknown(usize),
}

/// Decides the keys until one is not linearizable.
pub(crate) fn decide(keys: &[Subhistory], effort: Effort<'_>) -> Vec<Decision> {
    let mut decisions = vec![Decision::Unknown(0); keys.len()];
    let cores = thread::available_parallelism().map_or(1, usize::from);
    // The first round has one thread, so that an easy violation is the same in every run. The last
    // round gives all memory to each key that needed more than its share.
    for (work, threads) in
        [(ROUNDS[0], 1), (ROUNDS[1], cores), (usize::MAX, cores), (usize::MAX, 1)]
    {
        let is_open = |at: &usize| matches!(decisions[*at], Decision::Unknown(_));
        let open: Vec<_> = (0..keys.len()).filter(is_open).collect();
        let threads = threads.min(open.len()).max(1);
        let found = round(
            &open.iter().map(|at| &keys[*at]).collect::<Vec<_>>(),
            threads,
            Effort { work, ..effort },
        );
        for (at, found) in open.into_iter().zip(found) {
            if let Some(found) = found.into_inner() {
                decisions[at] = found;
            }
        }
        let is_refuted = decisions.iter().any(|found| matches!(found, Decision::Conflict(_)));
        if is_refuted || (work, threads) == (usize::MAX, 1) {
            break;
        }
    }
    decisions
}

/// Tries each key once, with `effort.work` for each of its operations.
fn round(keys: &[&Subhistory], threads: usize, effort: Effort<'_>) -> Vec<OnceLock<Decision>> {
    let found = vec![OnceLock::new(); keys.len()];
    let (next, refuted) = (AtomicUsize::new(0), AtomicBool::new(false));
    let stop = || refuted.load(Ordering::Relaxed) || (effort.stop)();
    let worker = || {
        while !stop() {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(key) = keys.get(at) else { break };
            let work = effort.work.saturating_mul(key.operations.len() + 200);
            let share = Effort { work, bytes: effort.bytes / threads, ..effort };
            if let Decision::Conflict(_) = found[at].get_or_init(|| attempt(key, share, &stop)) {
                refuted.store(true, Ordering::Relaxed);
            }
        }
    };
    thread::scope(|scope| {
        // If the system has no further thread, this one does all the work.
        (1..threads).for_each(|_| drop(thread::Builder::new().spawn_scoped(scope, worker)));
        worker();
    });
    found
}

fn attempt(key: &Subhistory, effort: Effort<'_>, stop: &(dyn Fn() -> bool + Sync)) -> Decision {
    let all = &key.operations;
    let observed = Observed::new(key.object, key.initial.1.as_ref(), all);
    let ids = observed.needed(all);
    let needed: Vec<_> = ids.iter().map(|id| all[*id].clone()).collect();
    let searched =
        run(&observed, &needed, Relaxed::default(), Effort { stop, ..effort }, Value::weight);
    drop(needed);
    match searched.answer {
        Answer::Yes(order) => {
            let order: Vec<_> = order.into_iter().map(|at| ids[at]).collect();
            debug_assert!(crate::part::explains(&observed, all, &order), "{}: {order:?}", key.key);
            Decision::Order(order)
        }
        Answer::No(end) => Decision::Conflict(explain(key, end, effort)),
        // The search may be trying every order of the past because of one answer, which its
        // neighbours alone refute.
        Answer::Unknown(length) => refute(key, searched.stuck, effort)
            .map_or(Decision::Unknown(length), Decision::Conflict),
    }
}
