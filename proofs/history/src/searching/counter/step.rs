//! The operations of a counter, as its two searches see them.

/// An operation of the search.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Step {
    /// An add of this amount joins the pool.
    Offer(i64),
    /// A completed operation. It may have seen a count, and then adds an amount.
    Call { sees: Option<i128>, adds: i64 },
}
