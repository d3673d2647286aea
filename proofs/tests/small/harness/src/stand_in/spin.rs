//! Keeps spin loops from multiplying the schedules.
//!
//! If loom saw each round of a loop, it could switch threads in each. But a round that changes
//! nothing is like the one before it. So loom sees only the first two, and the thread runs the next
//! ones alone. A bounded loop then reaches its end, and the code after it is checked too. A loop
//! that outlasts [`ROUNDS_ALONE`] is taken to wait for another thread, and yields.
//!
//! All this only selects among schedules that can really happen, so it causes no false alarm.

use std::cell::{Cell, RefCell};
use std::panic::Location;

use crate::run::{reach, record};
use crate::schedule::{ALONE, current, leave_loop};

/// The further rounds that a thread runs before it yields.
const ROUNDS_ALONE: u32 = 1_024;
/// The yields of a thread in one call after which loom stops trying other orders of the threads.
/// Otherwise two waiting threads could yield to each other without end.
const YIELDS_EXPLORED: u32 = 2;

/// The situation that a loop has outlasted [`ROUNDS_ALONE`]. Each yield adds schedules.
pub(crate) const LONG_SPIN: &str = "a long spin";

/// The place of an operation in the source, and the address of its atomic.
type Site = (&'static Location<'static>, usize);

/// The loops of one thread, since it has begun its current call or task.
#[derive(Default)]
struct Spins {
    /// The operations that have changed nothing, each with its rounds since any atomic has changed.
    rounds: Vec<(Site, u32)>,
    /// True if loom has seen a step since the last [`pause`].
    has_stepped: bool,
    /// The number of pauses that have followed such a step.
    pauses: u32,
    yields: u32,
}

thread_local! {
    /// The rounds of a loop in which loom may switch threads. A run of a tiny program may raise it.
    pub(crate) static ROUNDS_SEEN: Cell<u32> = const { Cell::new(2) };
    static THREADS: RefCell<[Spins; loom::MAX_THREADS]> = RefCell::default();
}

fn with<T>(thread: u8, access: impl FnOnce(&mut Spins) -> T) -> T {
    THREADS.with_borrow_mut(|threads| access(&mut threads[usize::from(thread)]))
}

/// Forgets the loops of the previous schedule.
pub(crate) fn reset() {
    THREADS.take();
    leave_loop();
}

/// Forgets the loops of one thread.
pub(crate) fn forget(thread: u8) {
    with(thread, |spins| *spins = Spins::default());
}

/// Notes that loom has seen a step of a thread.
pub(crate) fn note_step(thread: u8) {
    with(thread, |spins| spins.has_stepped = true);
}

/// Notes that an atomic has a new value, which may end any loop.
pub(super) fn note_change() {
    THREADS.with_borrow_mut(|threads| threads.iter_mut().for_each(|spins| spins.rounds.clear()));
}

/// The way in which an operation that changes nothing is performed.
#[derive(PartialEq, Eq)]
pub(super) enum Round {
    /// loom performs it, and a load may return a stale value.
    First,
    /// loom performs it on the latest value.
    Again,
    /// It returns the latest value, which the thread has seen already, and is no step.
    Alone,
}

/// Counts an operation that would leave the atomic at `address` unchanged.
#[track_caller]
pub(super) fn next_round(address: usize) -> Round {
    let (thread, site) = (ALONE.take().unwrap_or_else(current), (Location::caller(), address));
    let round = with(thread, |Spins { rounds, .. }| {
        let index = rounds.iter().position(|it| it.0 == site).unwrap_or_else(|| {
            rounds.push((site, 0));
            rounds.len() - 1
        });
        rounds[index].1 += 1;
        rounds[index].1
    });
    let rounds_seen = ROUNDS_SEEN.get();
    if round == rounds_seen + 1 {
        record(format!("thread {thread} spins"));
    }
    if round > rounds_seen + ROUNDS_ALONE {
        with(thread, |spins| spins.rounds.iter_mut().for_each(|it| it.1 = rounds_seen));
        reach(LONG_SPIN);
        yield_to_others(thread);
        return Round::Again;
    }
    match round {
        1 => Round::First,
        _ if round <= rounds_seen => Round::Again,
        _ => {
            ALONE.set(Some(thread));
            Round::Alone
        }
    }
}

/// The stand-in for `spin_loop` and `yield_now`. It yields only in a loop whose rounds loom keeps
/// seeing, such as one that takes a lock in each.
pub fn pause() {
    let thread = ALONE.get().unwrap_or_else(current);
    let must_yield = with(thread, |spins| {
        let has_stepped = std::mem::take(&mut spins.has_stepped);
        spins.pauses += u32::from(has_stepped);
        has_stepped && spins.pauses > ROUNDS_SEEN.get()
    });
    if must_yield {
        yield_to_others(thread);
    }
}

fn yield_to_others(thread: u8) {
    with(thread, |spins| spins.yields += 1);
    if with(thread, |spins| spins.yields) > YIELDS_EXPLORED {
        loom::skip_branch();
    }
    leave_loop();
    loom::thread::yield_now();
}
