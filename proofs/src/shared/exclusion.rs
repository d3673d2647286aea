//! The check of mutual exclusion that locks and counters share.

use crate::threads::Check;

pub(crate) const FREE_LOCK: Check = Check::Own("a free lock grants an attempt");

/// Returns the error for a non-blocking lock attempt that fails after all threads have ended. The
/// model lets any attempt fail as a stuttering step, so only this final attempt must succeed.
pub(crate) fn refused() -> String {
    FREE_LOCK.fails("a lock that is free refuses an attempt")
}

/// Checks mutual exclusion: `count` is the final value of a counter that each successful call
/// increments under the lock, and `taken` yields `true` for each such call.
///
/// # Errors
/// Returns a message if `count` differs from the number of successful calls.
pub fn excluded(count: u32, taken: impl Iterator<Item = bool>) -> Result<(), String> {
    let taken = taken.filter(|taken| *taken).count();
    if count as usize == taken {
        return Ok(());
    }
    Err(Check::MutualExclusion
        .fails(format_args!("the counter is {count} after {taken} increments under the lock")))
}
