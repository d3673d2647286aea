//! The production build on real threads: the model must allow each sum that overlaps additions.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use bisim::counter::StripedCounter;
use bisim_models::common::Spec;
use bisim_models::counter::striped::{self as model, Action};

use super::production::{look, model};
use crate::shared::real_threads::{RealThreads, together};
use crate::simulation::Rng;

const THREADS: u32 = 4;
/// The number of additions per thread. Each sets its own bit of the model's 32-bit count.
const EACH: u32 = 8;

pub(in super::super) const SUMS: RealThreads = RealThreads {
    target: model::StripedCounter::NAME,
    scope: "4 threads, each of which makes 8 additions and reads the sum after each",
    case,
};

/// A read of the sum, with bit sets of the additions that ended before it and began before its end.
#[derive(Debug)]
struct Sum {
    ended: u32,
    sum: u64,
    begun: u32,
}

fn case(_: u32, rng: &mut Rng) -> Result<usize, String> {
    let shift = rng.within(0..=32);
    let (counter, begun, ended) = (StripedCounter::new(), AtomicU32::new(0), AtomicU32::new(0));
    let sums = together(THREADS as usize, |thread| {
        let additions = (0..EACH).rev().map(|left| 1 << (thread as u32 * EACH + left));
        let sums = additions.map(|addition: u32| {
            begun.fetch_or(addition, SeqCst);
            counter.add(u64::from(addition) << shift);
            let ended = ended.fetch_or(addition, SeqCst) | addition;
            let sum = counter.sum().rotate_right(shift as u32);
            // Read `begun` with `fetch_or` to get its latest value, which covers all of `sum`.
            Sum { ended, sum, begun: begun.fetch_or(0, SeqCst) }
        });
        sums.collect::<Vec<_>>()
    });
    let model = model(THREADS, EACH);
    match sums.iter().flatten().find(|sum| !allows(&model, sum)) {
        Some(sum) => Err(format!("the model does not allow {sum:#x?}")),
        None => Ok(2 * (THREADS * EACH) as usize),
    }
}

/// Returns whether `sum` includes all of `ended` and only bits of `begun`, and the model can return
/// it. Each bit is one addition, which the model replays with one stripe per thread.
fn allows(model: &model::StripedCounter, &Sum { ended, sum, begun }: &Sum) -> bool {
    let mut counted = (0..THREADS * EACH).filter(|bit| sum >> bit & 1 == 1);
    let state = model.initial().pop().and_then(|initial| {
        counted.try_fold(initial, |state, bit| {
            let thread = (bit / EACH) as u8;
            model.step(&state, &Action::Increment { thread, stripe: thread }).ok()
        })
    });
    let is_timely = sum & u64::from(ended) == u64::from(ended) && sum & u64::from(begun) == sum;
    is_timely && state.and_then(|state| look(model, &state)) == Some(sum)
}
