//! Boundary values for the amounts that the checks add to counters.

/// The scale factors from a model's small counts to the code's amounts. Their multiples gain
/// decimal digits, exceed 32 bits, change sign as an `i64`, and reach or overflow `u64::MAX`.
pub(super) const UNITS: [u64; 8] =
    [1, 3, 333_333_333, (1 << 31) + 1, (1 << 53) + 1, u64::MAX / 5, u64::MAX / 3, u64::MAX];

/// The largest index into [`UNITS`]. A trace file stores the index.
pub(super) const LAST_UNIT: u32 = UNITS.len() as u32 - 1;
