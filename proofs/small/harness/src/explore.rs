//! The schedules of one program under loom, and the steps that the stand-in reports in each.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use loom::thread::ThreadId;

use crate::run;
use crate::stand_in::{atomic, spin};

/// The most times that a schedule interrupts a thread that could continue.
const PREEMPTIONS: usize = 2;
/// The most steps of a schedule. A longer one counts as an endless loop.
const MAX_STEPS: usize = 1_000;
/// The most events in all schedules of a program. The unedited files need far fewer.
const MAX_EVENTS: u64 = 400_000;
/// The size of a thread's stack, in words. loom's default is too small for a panic.
const STACK: usize = 1 << 14;

/// A step of a thread, as the stand-in reports it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step {
    /// An atomic load. Unless it is `SeqCst`, the value may be stale.
    Load { value: u64 },
    /// A store, a swap, or another atomic change that cannot fail.
    Swap { old: u64, new: u64 },
    /// A compare-and-swap that succeeds.
    Exchange { old: u64, new: u64 },
    /// A compare-and-swap that fails. The failure is spurious if the two values are equal.
    FailedExchange { expected: u64, found: u64 },
    /// A futex or a condition variable puts the thread to sleep.
    Sleep,
    /// A futex wait returns at once, because the value is not the expected one.
    StayAwake,
    /// A futex wake or a notification wakes this thread, or finds none asleep.
    Wake { woken: Option<u8> },
    /// The thread unlocks a `std::sync::Mutex`.
    Unlock,
    /// A wait on a condition variable returns without a notification.
    WakeSpuriously,
    /// The function of a spawned thread returns or panics.
    Exit { has_panicked: bool },
}

/// Writes the step as the rest of a sentence that begins with its thread.
impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Load { value } => write!(f, "loads {value}"),
            Self::Swap { old, new } => write!(f, "overwrites {old} with {new}"),
            Self::Exchange { old, new } => write!(f, "exchanges {old} for {new}"),
            Self::FailedExchange { expected, found } if expected == found => {
                write!(f, "fails spuriously in a weak compare-and-swap")
            }
            Self::FailedExchange { expected, found } => {
                write!(f, "fails to exchange {expected}, because it finds {found}")
            }
            Self::Sleep => write!(f, "falls asleep"),
            Self::WakeSpuriously => write!(f, "waits, and wakes up spuriously"),
            Self::StayAwake => write!(f, "stays awake, because the state is not the expected one"),
            Self::Wake { woken: Some(thread) } => write!(f, "wakes thread {thread}"),
            Self::Wake { woken: None } => write!(f, "finds no sleeping thread to wake"),
            Self::Unlock => write!(f, "unlocks"),
            Self::Exit { has_panicked: false } => write!(f, "ends"),
            Self::Exit { has_panicked: true } => write!(f, "dies of a panic"),
        }
    }
}

/// The state of one schedule.
#[derive(Default)]
struct Schedule {
    /// The threads, in the order of their creation. A thread's number is its index.
    threads: Vec<ThreadId>,
    /// The threads that have had their one spurious event. `None` if there are no such events.
    had_spurious: Option<Vec<u8>>,
    observers: Vec<Observer>,
    /// True if a load may still return a stale value.
    allows_stale_load: bool,
}

type Observer = Rc<dyn Fn(u8, Step)>;

thread_local! {
    static SCHEDULE: RefCell<Schedule> = RefCell::default();
    /// True once the program of this thread has made a load that is not `SeqCst`.
    static HAS_WEAK_LOAD: Cell<bool> = const { Cell::new(false) };
}

/// Runs `body` as thread 0, once for each schedule.
///
/// If `spurious` is set, each thread's first weak compare-and-swap or wait on a condition variable
/// returns without cause.
pub(crate) fn explore(spurious: bool, body: impl Fn() + Send + Sync + 'static) {
    let (body, preemptions) = (Arc::new(body), PREEMPTIONS - usize::from(run::is_narrow()));
    search(preemptions, false, spurious, body.clone());
    // Each load could return many stale values, so a stale value counts as one of the preemptions.
    if HAS_WEAK_LOAD.take() {
        search(preemptions - 1, true, spurious, body);
    }
}

fn search(
    preemptions: usize,
    allows_stale_load: bool,
    spurious: bool,
    body: Arc<dyn Fn() + Send + Sync>,
) {
    // loom's environment variables must not shorten the search.
    let mut builder = loom::model::Builder::new();
    builder.preemption_bound = Some(preemptions);
    builder.max_branches = MAX_STEPS;
    builder.max_permutations = None;
    builder.max_duration = None;
    builder.checkpoint_file = None;
    builder.check(move || {
        if run::next_schedule() > MAX_EVENTS {
            let why = "the search is too large, even with one preemption in each schedule. Let \
                       each call take fewer steps on shared memory while you test.";
            run::give_up(why.to_owned());
        }
        let (threads, had_spurious) = (vec![loom::thread::current().id()], spurious.then(Vec::new));
        SCHEDULE.set(Schedule { threads, had_spurious, observers: Vec::new(), allows_stale_load });
        spin::reset();
        atomic::reserve();
        body();
    });
}

/// Adds a function that receives each step of this schedule, with the number of its thread.
///
/// loom switches threads only before an operation. So the operation, its report, and the code up to
/// the next operation are one atomic step.
pub(crate) fn observe(observer: impl Fn(u8, Step) + 'static) {
    SCHEDULE.with_borrow_mut(|schedule| schedule.observers.push(Rc::new(observer)));
}

/// Reports a step of the current thread.
pub(crate) fn report(step: Step) {
    let thread = current();
    spin::note_step(thread);
    for observer in SCHEDULE.with_borrow(|schedule| schedule.observers.clone()) {
        observer(thread, step);
    }
}

/// Records that the current thread begins a call or a task. So its next steps are no spin loop,
/// even if they repeat earlier ones.
pub(crate) fn begin_work(event: String) {
    run::record(event);
    spin::forget(current());
}

/// Returns whether a load that is not `SeqCst` may return a stale value now.
pub(crate) fn allows_stale_load() -> bool {
    HAS_WEAK_LOAD.set(true);
    SCHEDULE.with_borrow(|schedule| schedule.allows_stale_load)
}

/// Notes that a load has returned a stale value. No later one of this schedule will.
pub(crate) fn note_stale_load() {
    SCHEDULE.with_borrow_mut(|schedule| schedule.allows_stale_load = false);
}

/// Starts a thread, and gives it the next number.
pub(crate) fn spawn<T: Send + 'static>(
    body: impl FnOnce() -> T + Send + 'static,
) -> loom::thread::JoinHandle<T> {
    run::stop_if_failed();
    if SCHEDULE.with_borrow(|schedule| schedule.threads.len()) == loom::MAX_THREADS {
        run::give_up(format!("loom runs at most {} threads: start fewer", loom::MAX_THREADS));
    }
    let handle = loom::thread::Builder::new().stack_size(STACK).spawn(body);
    let handle = handle.expect("loom always starts a thread");
    SCHEDULE.with_borrow_mut(|schedule| schedule.threads.push(handle.thread().id()));
    handle
}

/// Returns the number of the current thread.
pub(crate) fn current() -> u8 {
    run::stop_if_failed();
    let id = loom::thread::current().id();
    let index = SCHEDULE.with_borrow(|schedule| schedule.threads.iter().position(|it| *it == id));
    index.expect("`spawn` has started the thread") as u8
}

/// Returns whether the current operation ends spuriously.
pub(crate) fn is_spurious() -> bool {
    let thread = current();
    SCHEDULE.with_borrow_mut(|schedule| match &mut schedule.had_spurious {
        Some(threads) if !threads.contains(&thread) => {
            threads.push(thread);
            true
        }
        _ => false,
    })
}

/// Lets thread 0 start one thread for each number from 1 up to the highest one in `calls`. Each
/// thread makes its own calls in order. Returns a function that waits for all of them.
pub(crate) fn start<C: Clone + Send + 'static>(
    calls: &[(u8, C)],
    make: impl Fn(u8, C) + Clone + Send + 'static,
) -> impl FnOnce() {
    let highest = calls.iter().map(|(thread, _)| *thread).max().unwrap_or(0);
    let mut handles = Vec::new();
    for thread in 1..=highest {
        let own: Vec<_> = calls.iter().filter(|(caller, _)| *caller == thread).cloned().collect();
        let make = make.clone();
        handles.push(spawn(move || own.into_iter().for_each(|(_, call)| make(thread, call))));
    }
    move || handles.into_iter().for_each(|handle| handle.join().expect("loom joins only successes"))
}
