//! The search over all keys. Each key is checked alone (Herlihy and Wing 1990, locality).

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use crate::interpreting::plan::Subhistory;
use crate::object::{Call, Object};
use crate::searching::counter::Counter;
use crate::searching::explain::{confirm, explain, refute};
use crate::searching::observed::Observed;
use crate::searching::part::explains;
use crate::searching::queue::{Pass, pass};
use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Effort, run};
use crate::specification::{Operation, Specification};
use crate::value::Value;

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

/// Decides one key with the work of the second round.
pub(crate) fn decide_briefly(key: &Subhistory, effort: Effort<'_>) -> Decision {
    let found = round(&[key], 1, Effort { work: ROUNDS[1], ..effort }).pop();
    found.and_then(OnceLock::into_inner).unwrap_or(Decision::Unknown(0))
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
    // The violation of another key ends a search, but no explanation.
    let efforts = [Effort { stop, ..effort }, effort];
    let decision = match observed.initial() {
        Value::Int(initial) if all.iter().any(|one| one.end.is_none()) => {
            count(key, initial, efforts)
        }
        Value::List(initial) if key.object == Object::Queue && initial.is_empty() => {
            queue(key, efforts)
        }
        _ => None,
    };
    match decision.unwrap_or_else(|| search(key, &observed, efforts)) {
        Decision::Order(order) => {
            debug_assert!(explains(&observed, all, &order), "{}: {order:?}", key.key);
            Decision::Order(key.requests_of(order))
        }
        Decision::Conflict(ids) => Decision::Conflict(key.requests_of(ids)),
        Decision::Unknown(length) => Decision::Unknown(length.min(key.requests.len())),
    }
}

fn search(key: &Subhistory, observed: &Observed, [effort, patient]: [Effort<'_>; 2]) -> Decision {
    let ids = observed.needed(&key.operations);
    let mut needed: Vec<_> = ids.iter().map(|id| key.operations[*id].clone()).collect();
    if key.object == Object::Set {
        defer_adds(&mut needed, effort.stop);
    }
    let rules = Rules { has_drains: key.object == Object::Queue, ..Rules::default() };
    let searched = run(observed, &needed, rules, effort, Value::weight);
    drop(needed);
    match searched.answer {
        Answer::Yes(order) => Decision::Order(order.into_iter().map(|at| ids[at]).collect()),
        Answer::No(end) => Decision::Conflict(explain(key, end, patient)),
        // The search may be trying every order of the past because of one answer, which its
        // neighbours alone refute.
        Answer::Unknown(length) => refute(key, searched.stuck, patient)
            .map_or(Decision::Unknown(length), Decision::Conflict),
    }
}

/// Decides a counter with unfinished adds; `None` leaves it to the search.
fn count(key: &Subhistory, initial: i64, [effort, patient]: [Effort<'_>; 2]) -> Option<Decision> {
    let counter = Counter::new(&key.operations, &[])?;
    let bounded = counter.refute(Some(initial), effort);
    match bounded.answer {
        Answer::Yes(_) => counter.linearize(initial, effort).map(Decision::Order),
        Answer::No(end) => Some(Decision::Conflict(explain(key, end, patient))),
        Answer::Unknown(_) => refute(key, bounded.stuck, patient)
            .map(Decision::Conflict)
            .or_else(|| counter.linearize(initial, effort).map(Decision::Order)),
    }
}

/// Decides a queue of distinct elements; `None` leaves it to the search.
fn queue(key: &Subhistory, [effort, patient]: [Effort<'_>; 2]) -> Option<Decision> {
    match pass(&key.operations, effort.stop)? {
        Pass::Order(order) => Some(Decision::Order(order)),
        Pass::Suspects(parts) => {
            parts.iter().find_map(|part| confirm(part, patient)).map(Decision::Conflict)
        }
    }
}

/// Lets each unfinished add to a set begin with the last read that lacks its element. The add comes
/// after that read in any case, and the search would try every subset of such adds before it.
fn defer_adds(history: &mut [Operation<Call>], stop: &dyn Fn() -> bool) {
    let read = |one: &Operation<Call>| Some((one.end?, one.begin, one.call.expects()?.clone()));
    let mut reads: Vec<_> = history.iter().filter_map(read).collect();
    reads.sort_unstable_by_key(|(end, ..)| *end);
    for add in history.iter_mut().filter(|one| one.end.is_none()).take_while(|_| !stop()) {
        let later = &reads[reads.partition_point(|(end, ..)| *end < add.begin)..];
        let lacking = later
            .iter()
            .take_while(|(.., seen)| seen.list().binary_search(&add.call.input).is_err());
        add.begin = lacking.map(|(_, begin, _)| *begin).fold(add.begin, usize::max);
    }
}
