//! The check of mutual exclusion that locks and counters share.

/// The failure of an attempt after all threads have ended. An attempt may give up without a step of
/// the model, so only there is it known that it must succeed.
pub(crate) const REFUSED: &str = "a lock that is free refuses an attempt";

/// Compares a count with the number of calls that have raised it by one under the lock.
///
/// # Errors
/// When they differ: the lock does not exclude.
pub fn excluded(count: u32, taken: impl Iterator<Item = bool>) -> Result<(), String> {
    let taken = taken.filter(|taken| *taken).count();
    if count as usize == taken {
        return Ok(());
    }
    Err(format!("mutual exclusion: {taken} additions under the lock made {count}"))
}
