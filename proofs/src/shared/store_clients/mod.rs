//! The evidence that the lock, the counter and the queue on a store share.

mod late_errors;
pub(crate) mod recovery;

pub(crate) use late_errors::{LateErrors, is_late_error};
