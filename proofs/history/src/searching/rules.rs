//! The variations of the search.

/// The rules of a search, where they differ from those of a plain history. The first two only
/// relax it: a "no" in spite of them is a "no" without them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Rules<'r> {
    /// For each operation, whether it may end without an effect.
    pub(crate) optional: &'r [bool],
    /// True if an operation without an end may take effect many times. The search then need not
    /// remember which of them it has used.
    pub(crate) repeats: bool,
    /// True if completed operations with the same times are the steps of a drain, in their order.
    pub(crate) has_drains: bool,
    /// True if a read may also fit by changing the state. It is then a choice like any other.
    pub(crate) reads_may_act: bool,
}
