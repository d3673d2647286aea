//! Test cases that run on the operating system's threads, with the production constants.
//!
//! The seed decides the calls, and the operating system decides their schedule. So a failure has no
//! trace to replay: its report prints the results that the model does not allow.

mod timeouts;

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::{panic, thread};

use crate::checker::{Verdict, heartbeat};
use crate::evidence::{ConformOptions, ConformReport, Conformance, Evidence, stale};
use crate::report::{Replayed, TraceError, TraceFile};
use crate::simulation::Rng;

pub(crate) use timeouts::{HOUR, Timed};

/// The divisor of the number of cases: real threads cost about this many times as much as lockstep.
const COST: u32 = 10;

/// A conformance check that runs code on real threads, and compares its results with the model.
pub(crate) struct RealThreads {
    pub(crate) target: &'static str,
    /// A description of the test cases, for the report.
    pub(crate) scope: &'static str,
    /// Runs the case with this number. Returns its number of calls, or describes the wrong results.
    pub(crate) case: fn(u32, &mut Rng) -> Result<usize, String>,
}

impl Conformance for RealThreads {
    fn name(&self) -> &'static str {
        "real threads"
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let scope = format!("real threads: {}, seed {}", self.scope, options.seed);
        let mut report = ConformReport::new(self.target, Evidence::Sampled, scope);
        let (mut rng, mut cases, mut calls) = (Rng::new(options.seed), 0, 0);
        while cases < options.cases.div_ceil(COST) && report.verdict == Verdict::Holds {
            match (self.case)(cases, &mut rng) {
                Ok(made) => calls += made,
                Err(why) => {
                    (report.verdict, report.divergence) = (Verdict::Violated, Some(why.into()))
                }
            }
            cases += 1;
            heartbeat::beat();
            if report.verdict == Verdict::Holds && options.interrupt.load(Relaxed) {
                report.verdict = Verdict::Truncated;
            }
        }
        report.figure("cases", cases);
        report.figure("calls", calls);
        report.figure("divergences", u32::from(report.divergence.is_some()));
        vec![report]
    }

    fn replay(&self, _: &TraceFile) -> Result<Replayed, TraceError> {
        Err(stale("a run on real threads cannot be replayed, as the OS chose its schedule"))
    }
}

/// Runs `body` on `threads` threads, and returns their results in order. The threads wait for each
/// other by yielding instead of sleeping, so that their first calls can overlap.
pub(crate) fn together<T: Send>(threads: usize, body: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let arrived = AtomicUsize::new(0);
    let run = |number| {
        arrived.fetch_add(1, Relaxed);
        while arrived.load(Relaxed) < threads {
            thread::yield_now();
        }
        body(number)
    };
    thread::scope(|scope| {
        let running: Vec<_> = (0..threads).map(|number| scope.spawn(move || run(number))).collect();
        let ended = running.into_iter().map(thread::ScopedJoinHandle::join);
        ended.map(|result| result.unwrap_or_else(|payload| panic::resume_unwind(payload))).collect()
    })
}
