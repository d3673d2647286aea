//! The steps with which a `select` of a thread or of a task chooses among its cases.

use std::ops::DerefMut;
use std::sync::Arc;

use super::case::{Case, Joined, Wait};
use crate::channel::direction::Claim;
use crate::channel::waiter::Waiter;
use crate::channel::{Note, Step};
use crate::sync;

/// Performs one of the ready cases, if there is one, and returns its index.
#[inline]
pub(super) fn attempt(cases: &mut [impl DerefMut<Target: Case>], claim: Claim) -> Option<usize> {
    // A Fisher-Yates shuffle that stops at a ready case: each is equally likely to come first.
    for tried in 0..cases.len() {
        let untried = cases.len() - tried;
        if untried > 1 {
            cases.swap(tried, tried + sync::random_below(untried));
        }
        if cases[tried].attempt(claim) {
            return Some(tried);
        }
    }
    None
}

/// Performs a ready case without waiting. Returns `None` only if there was a moment at which none
/// was ready. `cases_on` is the number of cases that are not off.
pub(super) fn try_now(cases: &mut [impl DerefMut<Target: Case>], cases_on: usize) -> Option<usize> {
    match attempt(cases, Claim::Any) {
        // The attempt has tested the only case in one step.
        None if cases_on <= 1 => None,
        None => last_attempt(cases),
        done => done,
    }
}

/// Confirms that no case is ready, before a select gives up, or else performs one. The cases were
/// tested one after the other, so one may have been ready at every moment.
pub(super) fn last_attempt(cases: &mut [impl DerefMut<Target: Case>]) -> Option<usize> {
    // This loop repeats only if another thread makes a ready case unready before the attempt.
    while has_ready_case(cases) {
        if let Some(case) = attempt(cases, Claim::Any) {
            return Some(case);
        }
    }
    None
}

/// Returns whether a case is ready. Each channel stays locked until all are tested, so `false`
/// holds for all cases at the same moment.
fn has_ready_case(cases: &mut [impl DerefMut<Target: Case>]) -> bool {
    // All selects lock in this order, and each channel once, so they cannot deadlock.
    cases.sort_unstable_by_key(|case| case.serial());
    let mut guards = Vec::with_capacity(cases.len());
    for cases in cases.chunk_by(|one, other| one.serial() == other.serial()) {
        let channel = cases[0].lock();
        if cases.iter().any(|case| case.is_ready(&*channel)) {
            return true;
        }
        guards.push(channel);
    }
    sync::note(|| Note { step: Step::Expire, seen: None });
    false
}

/// Joins each channel's queue, but stops at a case that is ready. Returns that case, and whether
/// it completed.
pub(super) fn join(
    cases: &mut [impl DerefMut<Target: Case>],
    call: &Arc<Waiter>,
    wait: Wait<'_>,
) -> Option<(usize, bool)> {
    cases.sort_unstable_by_key(|case| case.serial());
    cases.iter_mut().enumerate().find_map(|(number, case)| {
        let own = u32::try_from(number).expect("a select has fewer cases than 2^30");
        match case.join(call, own, wait) {
            Joined::Ready { done } => Some((number, done)),
            Joined::Waits => None,
        }
    })
}

/// Takes each case out of its queue, other than the one at the index `except`. Returns the one of
/// them that has then taken place, if any.
pub(super) fn leave(
    cases: &mut [impl DerefMut<Target: Case>],
    except: Option<usize>,
) -> Option<usize> {
    let others = cases.iter_mut().enumerate().filter(|(case, _)| Some(*case) != except);
    others.fold(None, |done, (case, other)| if other.leave() { Some(case) } else { done })
}
