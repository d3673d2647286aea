//! Exit codes: the verdict of the whole command.

use std::process::ExitCode;

use crate::checker::Verdict;

/// The exit codes, as `bisim --help` lists them.
pub(super) const CODES: &str = "\
Exit codes:
    0  no violation within the bounds
    1  invalid arguments or input
    2  a property is violated, code diverges from its model, or `bugs` missed an injected bug
    3  vacuous: an expected action, state or bug never occurred, or nothing could have failed
    4  truncated: a limit stopped the check, or a property is undecided
    5  the result differs from the recorded baseline
    6  a trace no longer applies to the current model or code
   69  z3 is missing, or another process of a distributed search is lost
   70  internal error
   74  the output cannot be written
  130  interrupted by SIGINT, SIGTERM or Linux's SIGHUP; the verdict is partial
  141  the output pipe was closed";

/// The outcome of a `bisim` command. The discriminant is the process's exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// The checks found no violation within their bounds.
    Holds = 0,
    /// The arguments or an input file are invalid.
    Usage = 1,
    /// A property is violated, an implementation diverges from its model, or `bisim bugs` did not
    /// detect an injected bug.
    Violated = 2,
    /// No property is violated, but the check was too weak: an action was never enabled, a required
    /// state was never reached, or an injected bug caused no violation.
    Vacuous = 3,
    /// A limit stopped the check before it was complete, or a property is undecided.
    Truncated = 4,
    /// The verdict, state count or depth of a search differs from its recorded
    /// [`Baseline`](crate::cli::Baseline).
    BaselineChanged = 5,
    /// A saved trace does not replay as recorded on the current model or implementation.
    Stale = 6,
    /// Another process of a distributed search has exited or stopped responding, or the z3 solver
    /// is missing or has failed.
    Lost = crate::checker::LOST as u8,
    /// Bisim itself has a bug: it panicked, or two of its searches disagree.
    Internal = 70,
    /// Writing to standard output failed, for example because the disk is full.
    Unwritten = 74,
    /// SIGINT, SIGTERM or SIGHUP interrupted the command, so its verdict is partial.
    Interrupted = 130,
    /// Standard output is a pipe that its reader has closed, as `head` does.
    Unread = 141,
}

impl Exit {
    /// All outcomes, from the least to the most severe.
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

    /// Returns the more severe of two outcomes, to combine the results of several checks.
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
