//! Amounts at the edges of a word.

/// The amounts that one unit of a model stands for in the code. A model counts in small numbers.
/// Their multiples by these roll over decimal digits, pass 32 bits, change sign as an `i64`, and
/// reach or pass the end of a `u64`.
pub(super) const UNITS: [u64; 8] =
    [1, 3, 333_333_333, (1 << 31) + 1, (1 << 53) + 1, u64::MAX / 5, u64::MAX / 3, u64::MAX];

/// The largest index into [`UNITS`]. A trace file stores the index.
pub(super) const LAST_UNIT: u32 = UNITS.len() as u32 - 1;
