//! Cases that run on the operating system's threads, with the shipped constants.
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

/// One case on real threads costs about as much as this many in lockstep.
const COST: u32 = 10;

/// A system whose results on real threads the model must allow.
pub(crate) struct RealThreads {
    /// The name of the target.
    pub(crate) target: &'static str,
    /// The cases in words.
    pub(crate) scope: &'static str,
    /// Runs the case with this number. Returns its calls, or the results that the model refuses.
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
                Err(why) => (report.verdict, report.divergence) = (Verdict::Violated, Some(why)),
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

/// Runs `body` on so many threads, and returns their results in order. The threads start together:
/// they yield instead of sleeping, so that their first calls can overlap.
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
