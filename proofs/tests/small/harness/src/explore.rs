//! The search through the schedules of one program under loom.

use std::sync::Arc;

use crate::stand_in::{atomic, spin};
use crate::{run, schedule, step};

/// The most times that a schedule interrupts a thread that could continue.
const PREEMPTIONS: usize = 2;
/// The most steps of a schedule, for each round of a spin that loom sees. A longer schedule counts
/// as an endless loop.
const MAX_STEPS_PER_ROUND: usize = 500;
/// The most events in all schedules of a program. The unedited files need far fewer.
const MAX_EVENTS: u64 = 400_000;

/// Runs `body` as thread 0, once for each schedule that loom tries. It skips some of those within
/// the bound on preemptions.
///
/// If `spurious` is set, each thread's first weak compare-and-swap or wait on a condition variable
/// returns without cause.
pub(crate) fn explore(spurious: bool, body: impl Fn() + Send + Sync + 'static) {
    let (body, preemptions) = (Arc::new(body), PREEMPTIONS - usize::from(run::is_narrow()));
    search(preemptions, false, spurious, body.clone());
    // Each load could return many stale values, so a stale value counts as one of the preemptions.
    if schedule::take_weak_load() {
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
    builder.max_branches = MAX_STEPS_PER_ROUND * spin::ROUNDS_SEEN.get() as usize;
    builder.max_permutations = None;
    builder.max_duration = None;
    builder.checkpoint_file = None;
    builder.check(move || {
        if run::next_schedule() > MAX_EVENTS {
            let why = "the search is too large, even with one preemption in each schedule. Let \
                       each call take fewer steps on shared memory while you test.";
            run::give_up(why.to_owned());
        }
        schedule::begin(spurious, allows_stale_load);
        step::remove_observers();
        spin::reset();
        atomic::reserve();
        body();
    });
}
