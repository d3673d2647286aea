//! The threads of the current schedule, and the rare events that it may still contain.

use std::cell::{Cell, RefCell};

use loom::thread::ThreadId;

use crate::run;

/// The size of a thread's stack, in words. loom's default is too small for a panic.
const STACK: usize = 1 << 14;

/// The state of one schedule.
#[derive(Default)]
struct Schedule {
    /// The threads, in the order of their creation. A thread's number is its index.
    threads: Vec<ThreadId>,
    /// The threads that have had their one spurious event. `None` if there are no such events.
    had_spurious: Option<Vec<u8>>,
    /// True if a load may still return a stale value.
    allows_stale_load: bool,
}

thread_local! {
    static SCHEDULE: RefCell<Schedule> = RefCell::default();
    /// True once the program of this thread has made a load that is not `SeqCst`.
    static HAS_WEAK_LOAD: Cell<bool> = const { Cell::new(false) };
    /// The current thread, while it runs rounds alone. To ask loom in each round would be slow.
    pub(crate) static ALONE: Cell<Option<u8>> = const { Cell::new(None) };
}

/// Begins a schedule, with the current thread as thread 0.
pub(crate) fn begin(spurious: bool, allows_stale_load: bool) {
    let (threads, had_spurious) = (vec![loom::thread::current().id()], spurious.then(Vec::new));
    SCHEDULE.set(Schedule { threads, had_spurious, allows_stale_load });
}

/// Begins an operation of the stand-in, at which loom may switch threads. A failed run stops here.
pub(crate) fn begin_operation() {
    leave_loop();
    run::stop_if_failed();
}

/// Notes that loom may switch threads.
pub(crate) fn leave_loop() {
    ALONE.set(None);
}

/// Returns whether the program has made a load that is not `SeqCst` since the last call.
pub(crate) fn take_weak_load() -> bool {
    HAS_WEAK_LOAD.take()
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
    begin_operation();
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
    begin_operation();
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
