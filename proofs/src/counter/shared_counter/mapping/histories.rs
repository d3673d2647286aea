//! The production build on real threads: each history must be a behaviour of the model.
//!
//! No observer sees the linearization points here, so this check searches for them.

use std::collections::HashSet;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use bisim_models::common::Spec;
use bisim_models::counter::shared::{Call, Reply, SharedCounter};

use super::counters::{Kind, calls, shipped};
use super::whole;
use crate::counter::edges::UNITS;
use crate::shared::real_threads::{RealThreads, together};
use crate::simulation::Rng;

const THREADS: usize = 3;
/// The number of calls that each thread makes.
const CALLS: usize = 60;

pub(in super::super) const HISTORIES: RealThreads = RealThreads {
    target: SharedCounter::NAME,
    scope: "all five counters, 3 threads of 60 calls, each history checked for linearizability",
    case,
};

/// A completed call with its logical start and end times. The clock is a `SeqCst` atomic, so calls
/// that do not overlap are ordered by happens-before, even if the counter's orderings are relaxed.
#[derive(Clone, Copy, Debug)]
struct Recorded {
    begin: u32,
    call: Call,
    reply: Reply,
    end: u32,
}

fn case(number: u32, rng: &mut Rng) -> Result<usize, String> {
    let (kind, unit) = (Kind::ALL[number as usize % Kind::ALL.len()], rng.one_of(UNITS));
    let bound = unit.saturating_mul(4);
    let mut draw = |_| {
        let amount = unit.wrapping_mul(rng.within(1..=2));
        rng.one_of(calls(kind, amount))
    };
    let scripts: [[Call; CALLS]; THREADS] = std::array::from_fn(|_| std::array::from_fn(&mut draw));
    let (counter, clock) = (shipped(kind, bound), AtomicU32::new(0));
    let history = together(THREADS, |thread| {
        scripts[thread].map(|call| {
            let begin = clock.fetch_add(1, SeqCst);
            let reply = counter.call(call);
            Recorded { begin, call, reply, end: clock.fetch_add(1, SeqCst) }
        })
    });
    let linearized = linearize(&kind.model(1, bound), &history, counter.stop());
    linearized.map(|()| THREADS * CALLS).map_err(|why| format!("{kind:?}Counter: {why}"))
}

/// Searches for an order of the calls that respects real time, that the model allows, and that ends
/// at `count`. The set of applied calls determines the state, so the search visits each set once.
fn linearize(
    model: &SharedCounter,
    history: &[[Recorded; CALLS]],
    count: u64,
) -> Result<(), String> {
    let next = |done: [usize; THREADS]| {
        (0..THREADS).filter_map(move |thread| Some((thread, history[thread].get(done[thread])?)))
    };
    let mut open: Vec<_> = model.initial().into_iter().map(|state| ([0; THREADS], state)).collect();
    let (mut seen, mut furthest) = (HashSet::new(), (0, [0; THREADS], 0));
    while let Some((done, state)) = open.pop() {
        furthest = furthest.max((done.iter().sum(), done, state.value));
        let Some(first_end) = next(done).map(|(_, call)| call.end).min() else {
            if state.value == count {
                return Ok(());
            }
            return Err(format!("the final count is {count}, in the model {}", state.value));
        };
        for (thread, call) in next(done).filter(|(_, call)| call.begin < first_end) {
            let mut done = done;
            done[thread] += 1;
            if let Ok(state) = whole(model, &state, call.call, call.reply)
                && seen.insert(done)
            {
                open.push((done, state));
            }
        }
    }
    let (calls, done, value) = furthest;
    let stuck: Vec<_> = next(done).collect();
    Err(format!(
        "no linearization goes past {calls} calls and count {value}; next calls: {stuck:?}"
    ))
}
