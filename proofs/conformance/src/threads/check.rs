//! The checks that an execution of threads can fail.
//!
//! loom and shuttle end an execution by a panic, of which a failure keeps only the message. So a
//! check records itself, with that message, before it panics.

use std::cell::RefCell;
use std::fmt::Display;

use bisim_loom::sync::probe::LOST_WAKE_UP;

use crate::panics;
use crate::report::Reason;

/// A check that an execution of threads can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Check {
    /// Every step is one of the model's.
    Divergence,
    /// The model enables the action of every step. Its failure is also a divergence.
    Refusal,
    /// The code has the model's values after every step. Its failure is also a divergence.
    Difference,
    /// No thread sleeps for ever.
    LostWakeUp,
    /// Every notification reaches a thread that waits.
    LostNotification,
    /// A wait ends only by a notification that came after its start.
    FalseNotification,
    /// No more threads are in a critical section than its lock admits.
    MutualExclusion,
    /// A thread that has waited for some work sees the writes of that work.
    WorkUnseen,
    /// Each increment counts once.
    Count,
    /// Each value is received or dropped once.
    Values,
    /// Each task runs once.
    Tasks,
    /// Loom finds no data race.
    DataRace,
    /// The execution ends within loom's number of branches.
    Termination,
    /// A check of one algorithm, with this name. A trace file records its failure as a panic.
    Own(&'static str),
    /// No thread panics.
    Panic,
}

/// The beginnings of the messages with which loom and shuttle fail an execution.
const OF_EXPLORERS: [(&str, Check); 5] = [
    ("Causality violation", Check::DataRace),
    ("Model exceeded maximum number of branches", Check::Termination),
    ("deadlock; threads", Check::Panic),
    ("deadlock! blocked", Check::Panic),
    ("exceeded max_steps", Check::Panic),
];

thread_local! {
    /// The checks that have failed in the latest execution, each with its message.
    static FAILED: RefCell<Vec<(Check, String)>> = const { RefCell::new(Vec::new()) };
}

impl Check {
    /// Returns the name of the check in trace files, which says what must hold.
    pub fn name(self) -> &'static str {
        match self {
            Self::Divergence | Self::Refusal | Self::Difference => "a path of the model",
            Self::LostWakeUp => "no lost wake-up",
            Self::LostNotification => "no lost notification",
            Self::FalseNotification => "a wait ends by its own notification",
            Self::MutualExclusion => "mutual exclusion",
            Self::WorkUnseen => "after the wait the work is seen",
            Self::Count => "each increment counts once",
            Self::Values => "each value once",
            Self::Tasks => "each task once",
            Self::DataRace => "no data race",
            Self::Termination => "termination",
            Self::Own(_) | Self::Panic => panics::CHECK,
        }
    }

    /// Records that this check fails the current execution, and returns the message to panic with,
    /// or to return from [`System::end`](super::System::end).
    pub fn fails(self, why: impl Display) -> String {
        let heading = match self {
            Self::Divergence | Self::Refusal | Self::Difference => "divergence: ",
            Self::LostWakeUp => "lost wake-up: ",
            Self::LostNotification => "lost notification: ",
            Self::FalseNotification => "false notification: ",
            Self::MutualExclusion => "mutual exclusion: ",
            Self::WorkUnseen => "work unseen: ",
            Self::Count => "count: ",
            Self::Values => "values: ",
            Self::Tasks => "tasks: ",
            Self::DataRace | Self::Termination | Self::Own(_) | Self::Panic => "",
        };
        let message = format!("{heading}{why}");
        FAILED.with_borrow_mut(|failed| failed.push((self, message.clone())));
        message
    }

    /// Fails the current execution with this check, unless the condition `holds`.
    ///
    /// # Panics
    /// If `holds` is false.
    #[track_caller]
    pub fn assert(self, holds: bool, why: impl Display) {
        assert!(holds, "{}", self.fails(why));
    }

    /// Returns the name of the check in a list of mutants.
    pub(super) fn title(self) -> &'static str {
        if let Self::Own(name) = self { name } else { self.name() }
    }

    /// Returns whether a failure of this check is also one of `wanted`.
    pub(super) fn is(self, wanted: Self) -> bool {
        let is_divergence = matches!(self, Self::Refusal | Self::Difference);
        self == wanted || (is_divergence && wanted == Self::Divergence)
    }

    /// Returns the check that has failed if an observer gives this reason.
    pub(super) fn of_reason(reason: &Reason) -> Self {
        let Reason::Diverged { how, .. } = reason else {
            return Self::of_panic(&reason.to_string());
        };
        match **how {
            Reason::NotEnabled { .. } => Self::Refusal,
            Reason::Values { .. } => Self::Difference,
            _ => Self::Divergence,
        }
    }

    /// Returns the check that has failed if the latest execution ends with this `message`.
    pub(super) fn of_panic(message: &str) -> Self {
        Self::author_of(message).unwrap_or(Self::Panic)
    }

    /// Returns the check that has written `message` in the latest execution, or `None` if the code
    /// under test has.
    pub(super) fn author_of(message: &str) -> Option<Self> {
        let own = FAILED.with_borrow(|failed| {
            let mut failed = failed.iter();
            failed
                .find(|(_, own)| own.lines().next() == message.lines().next())
                .map(|(check, _)| *check)
        });
        own.or_else(|| Self::of_explorer(message))
    }

    /// Returns the check that has failed if `message` is a verdict of loom, shuttle or their futex.
    pub(super) fn of_explorer(message: &str) -> Option<Self> {
        let mut known = OF_EXPLORERS.iter().chain(&[(LOST_WAKE_UP, Self::LostWakeUp)]);
        known.find(|(start, _)| message.starts_with(start)).map(|(_, check)| *check)
    }

    /// Forgets the failures of the previous execution.
    pub(super) fn reset() {
        FAILED.take();
    }
}
