//! Executes the runs of one test, and keeps what the watchdog needs to report an unfinished one.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::cluster::{Setting, Timing};
use crate::run::{Execute, Outcome, Record, Run, Script};
use crate::transcript::Paragraphs;
use crate::{Failure, Property, Summary, Test};

/// A test in progress. One thread runs it, and the watchdog reads it.
pub(crate) struct Runner {
    pub(crate) test: Test,
    execute: Execute,
    /// The number of calls that the current run has begun.
    pub(crate) calls: AtomicU64,
    /// Whether runs must repeat. The test or the server can waive that.
    pub(crate) demands_determinism: AtomicBool,
    status: Mutex<Status>,
}

pub(crate) struct Status {
    /// The number of runs that have been started for any purpose.
    pub(crate) serial: u64,
    pub(crate) summary: Summary,
    /// Once a run has failed: its `serial`, and the report of the smallest failing run so far.
    pub(crate) failure: Option<(u64, Failure)>,
    pub(crate) run: Run,
    /// The transcript of `run` so far. It stays empty if the run records nothing.
    paragraphs: Paragraphs,
    pub(crate) timing: Timing,
}

impl Runner {
    pub(crate) fn new(test: Test, execute: Execute) -> Self {
        // No seed changes the timing, so a failing run repeats when it is the first one.
        let servers = 3.clamp(*test.servers.start(), *test.servers.end());
        let run = Run { seed: 0, servers, script: Script::FirstElection };
        let summary = Summary::default();
        let (paragraphs, timing) = Default::default();
        let status = Status { serial: 0, summary, failure: None, run, paragraphs, timing };
        let demands_determinism = test.checks(Property::Determinism).into();
        Self {
            test,
            execute,
            calls: AtomicU64::new(0),
            demands_determinism,
            status: Mutex::new(status),
        }
    }

    pub(crate) fn status(&self) -> MutexGuard<'_, Status> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps a failure for the watchdog, which reports it if shrinking is interrupted or hangs.
    pub(crate) fn keep(&self, failure: &Failure) {
        let mut status = self.status();
        let serial = status.failure.as_ref().map_or(status.serial, |(serial, _)| *serial);
        status.failure = Some((serial, failure.clone()));
    }

    pub(crate) fn execute(&self, run: &Run, record: Record) -> Outcome {
        let mut status = self.status();
        (status.serial, status.run) = (status.serial + 1, run.clone());
        let paragraphs = &Paragraphs::default();
        status.paragraphs = paragraphs.clone();
        self.calls.store(0, Relaxed);
        let (test, timing, calls) = (&self.test, status.timing, &self.calls);
        drop(status);
        (self.execute)(run, Setting { test, timing, calls, paragraphs, hangs_in: None }, record)
    }

    /// Reports that the current call does not return, with the events that its run has recorded.
    pub(crate) fn unrepeated_hang(&self) -> Failure {
        let status = self.status();
        Failure::unrepeated_hang(&status.paragraphs.lock(), status.run.seed)
    }

    /// Reports that the current call does not return, by repeating its run up to that call.
    /// `calls` counts the calls of the repetition. Returns `None` if that takes another course.
    pub(crate) fn explain_hang(&self, calls: &AtomicU64) -> Option<Failure> {
        let status = self.status();
        let (test, run, timing) = (&self.test, status.run.clone(), status.timing);
        let (recorded, paragraphs) = (status.paragraphs.lock().clone(), &Paragraphs::default());
        drop(status);
        let setting =
            Setting { test, timing, calls, paragraphs, hangs_in: Some(self.calls.load(Relaxed)) };
        let shown = (self.execute)(&run, setting, Record::Transcript);
        let violation = shown.violation().filter(|it| it.property == Property::NoHang)?;
        let is_same = recorded.is_empty() || recorded == *paragraphs.lock();
        is_same.then(|| Failure::broken(violation, &shown, run.seed))
    }
}
