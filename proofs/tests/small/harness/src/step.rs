//! The steps that the stand-in reports, and the functions that observe them.

use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;

use crate::run;
use crate::schedule::current;
use crate::stand_in::spin;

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

type Observer = Rc<dyn Fn(u8, Step)>;

thread_local! {
    static OBSERVERS: RefCell<Vec<Observer>> = RefCell::default();
}

/// Removes the observers of the previous schedule.
pub(crate) fn remove_observers() {
    OBSERVERS.take();
}

/// Adds a function that receives each step of this schedule, with the number of its thread.
///
/// loom switches threads only before an operation. So the operation, its report, and the code up to
/// the next operation are one atomic step.
pub(crate) fn observe(observer: impl Fn(u8, Step) + 'static) {
    OBSERVERS.with_borrow_mut(|observers| observers.push(Rc::new(observer)));
}

/// Reports a step of the current thread.
pub(crate) fn report(step: Step) {
    let thread = current();
    spin::note_step(thread);
    for observer in OBSERVERS.with_borrow(Vec::clone) {
        observer(thread, step);
    }
}

/// Records that the current thread begins a call or a task. So its next steps are no spin loop,
/// even if they repeat earlier ones.
pub(crate) fn begin_work(event: String) {
    run::record(event);
    spin::forget(current());
}
