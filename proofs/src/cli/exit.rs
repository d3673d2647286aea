//! Exit codes: the verdict of the whole command.

use std::process::ExitCode;

use crate::checker::Verdict;

/// The exit codes, as `bisim --help` lists them.
pub(super) const CODES: &str = "\
Exit codes: 0 no violation within the bounds, 1 usage, 2 violated or diverged, 3 vacuous,
4 truncated, 5 baseline changed, 6 trace no longer applies, 69 z3 is missing or another process of
the search is lost, 70 internal, 74 the output cannot be written, 130 ended by SIGINT, SIGTERM or
SIGHUP with a partial verdict, 141 the reader of the output went away.";

/// The end of a command. The discriminant is the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// No violation within the bounds.
    Holds = 0,
    /// Wrong usage.
    Usage = 1,
    /// A property is violated, an implementation diverges, or a seeded bug was not caught.
    Violated = 2,
    /// An action was never enabled, a `sometimes` was never reached, or a seeded bug did not show.
    Vacuous = 3,
    /// The search was cut before it had seen everything.
    Truncated = 4,
    /// The counts are not those of the baseline.
    BaselineChanged = 5,
    /// A trace no longer applies.
    Stale = 6,
    /// Another process of a search has ended or is silent, or the solver is missing.
    Lost = crate::checker::LOST as u8,
    /// A panic inside the program.
    Internal = 70,
    /// The output cannot be written.
    Unwritten = 74,
    /// A signal ended the run: SIGINT, SIGTERM or SIGHUP.
    Interrupted = 130,
    /// The reader of the output went away.
    Unread = 141,
}

impl Exit {
    /// From best to worst, for a command over several targets.
    const ORDER: [Self; 12] = [
        Self::Holds,
        Self::BaselineChanged,
        Self::Vacuous,
        Self::Truncated,
        Self::Stale,
        Self::Usage,
        Self::Lost,
        Self::Internal,
        Self::Violated,
        Self::Unwritten,
        Self::Interrupted,
        Self::Unread,
    ];

    /// The worse of two ends.
    #[must_use]
    pub fn worst(self, other: Self) -> Self {
        let rank = |exit| Self::ORDER.iter().position(|&e| e == exit).expect("ORDER has all");
        if rank(self) >= rank(other) { self } else { other }
    }
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Holds => Self::Holds,
            Verdict::Vacuous => Self::Vacuous,
            Verdict::Truncated => Self::Truncated,
            Verdict::Violated => Self::Violated,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}
