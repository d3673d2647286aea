//! The checks that the distributed lock, counter and queue share as clients of a store.

mod late_errors;
pub(crate) mod recovery;

pub(crate) use late_errors::{LateErrors, is_late_error};
