//! The hash rings.

pub mod hash_ring;
pub mod bounded_load;

mod truncated;

pub use truncated::Truncated;
