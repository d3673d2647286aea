//! The options of a check.

use std::time::Duration;

use crate::object::Object;

/// The options of [`check`](crate::check()). With `None` the history decides, and the report names
/// the choice.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// The object behind every key.
    pub object: Option<Object>,
    /// The initial value of each object, or of each register, as JSON or EDN.
    pub initial: Option<String>,
    /// Whether values have the form `[key value]`.
    pub key_tuples: Option<bool>,
    /// Whether a read of `nil` says that there was no value. Otherwise it says nothing.
    pub strict_nil: Option<bool>,
    /// Whether a `cas` that fails without an error says that the comparison failed. Otherwise it
    /// says nothing.
    pub strict_cas: Option<bool>,
    /// The time for reading, searching and explaining together. The default is a minute.
    pub time: Duration,
    /// The memory in bytes, by the checker's own estimate. The default is 2,000 MiB.
    pub memory: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            object: None,
            initial: None,
            key_tuples: None,
            strict_nil: None,
            strict_cas: None,
            time: Duration::from_secs(60),
            memory: 2_000 << 20,
        }
    }
}
