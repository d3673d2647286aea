//! Remote procedure calls. The mapping table is in `impls/src/rpc/README.md`.

pub mod rpc;
pub mod alternating_bit;
