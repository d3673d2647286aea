//! The runs of the one-file mutex.
//!
//! Its properties are these: one thread at a time is in the critical section, each sees the writes
//! of the previous one, every call returns, and safe code cannot use it to cause a data race. The
//! protected value is a cell of loom, so a memory ordering that is too weak shows as a data race.

mod mapping;

use std::sync::Arc;

use bisim_models::lock::mutex::{Call, Pc};

use crate::lockstep::{Follower, Unseen};
use crate::run::{reach, record, suspect, violate};
use crate::{Question, explore, schedule, step};
pub use mapping::{ACTIONS, SLEEP};
use mapping::{Mapping, PUBLISH};

/// The situation that a sample must reach to test mutual exclusion.
pub const CONTENTION: &str = "a call while another thread holds the lock";

/// The value that the mutex protects.
pub type Data = loom::cell::Cell<u32>;

/// A mutex under test. [`new_mutex!`](crate::new_mutex) implements this for a file.
pub trait Subject: Send + Sync {
    /// Calls `lock`, and drops the guard after `critical_section`.
    fn lock(&self, critical_section: &mut dyn FnMut(&Data));

    /// Does the same with `try_lock`, if that returns a guard.
    fn try_lock(&self, critical_section: &mut dyn FnMut(&Data));
}

/// Returns the constructor of the mutex in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! new_mutex {
    ($file:ident) => {{
        use $crate::mutex::{Data, Subject};
        use $file::Mutex;

        struct Adapter(Mutex<Data>);
        impl Subject for Adapter {
            fn lock(&self, critical_section: &mut dyn FnMut(&Data)) {
                critical_section(&self.0.lock());
            }
            fn try_lock(&self, critical_section: &mut dyn FnMut(&Data)) {
                if let Some(guard) = self.0.try_lock() {
                    critical_section(&guard);
                }
            }
        }
        let new: fn(Data) -> Box<dyn Subject> = |data| Box::new(Adapter(Mutex::new(data)));
        new
    }};
}

/// Explores a program under loom. Thread 0 takes the lock, and threads 1 to 3 then make the calls.
/// If `spurious` is set, each thread's first weak compare-and-swap fails.
pub fn explore(
    new: fn(Data) -> Box<dyn Subject>,
    question: Question,
    spurious: bool,
    calls: &[(u8, Call)],
) {
    // `try_lock` must also return if the holder waits for its caller.
    let never_waits = calls.iter().all(|(_, call)| *call == Call::TryLock);
    for keeps_lock in [false].into_iter().chain(never_waits.then_some(true)) {
        let calls = calls.to_vec();
        explore::explore(spurious, move || run(new, question, keeps_lock, &calls));
    }
}

/// Runs one schedule of a program. If `keeps_lock` is set, thread 0 unlocks after all other calls.
fn run(
    new: fn(Data) -> Box<dyn Subject>,
    question: Question,
    keeps_lock: bool,
    calls: &[(u8, Call)],
) {
    let mapping = Follower::new(question, Mapping::new, Mapping::step);
    // loom switches threads only before a step. So a thread counts as inside the critical section
    // until it has taken the first step of its unlock.
    let inside = Unseen::new(None);
    let observed = inside.clone();
    step::observe(move |thread, _| _ = observed.get().take_if(|it| *it == thread));
    let mutex = Arc::<dyn Subject>::from(new(Data::new(0)));

    let make = move |thread: u8, call: Call, after_locking: &mut dyn FnMut()| {
        let name = if call == Call::TryLock { "try_lock" } else { "lock" };
        step::begin_work(format!("thread {thread} calls {name}"));
        inside.get().inspect(|_| reach(CONTENTION));
        mapping.with(|it| it.begin(thread, call));
        let critical_section = &mut |data: &Data| {
            mapping.with(|it| it.expect(thread, Pc::Holding, "gets a guard"));
            record(format!("thread {thread} enters the critical section"));
            if let Some(other) = inside.get().replace(thread) {
                violate(format!("threads {other} and {thread} are both in the critical section"));
            }
            after_locking();
            record(format!("thread {thread} changes the protected value"));
            suspect(PUBLISH);
            data.set(data.get() + 1);
            suspect(SLEEP);
        };
        match call {
            Call::TryLock => mutex.try_lock(critical_section),
            _ => mutex.lock(critical_section),
        }
        mapping.with(|it| it.end(thread));
    };

    let mut join = None;
    make(0, Call::Lock, &mut || {
        let make = make.clone();
        join = Some(schedule::start(calls, move |thread, call| make(thread, call, &mut || ())));
        join.take_if(|_| keeps_lock).into_iter().for_each(|join| join());
    });
    join.into_iter().for_each(|join| join());

    let mut is_free = false;
    make(0, Call::TryLock, &mut || is_free = true);
    if !is_free {
        violate("`try_lock` fails, although every guard has been dropped".to_owned());
    }
}
