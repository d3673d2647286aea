//! A user of the types that e83092f9 made commands of consensus.

use std::sync::Arc;

use bisim::consensus::{Opaque, Size};

#[test]
fn strings_bytes_and_shared_values_are_commands() {
    assert!(String::no_op().is_empty() && Arc::<str>::no_op().is_empty());
    assert!(Vec::<u8>::no_op().is_empty() && Arc::<[u8]>::no_op().is_empty());
    assert_eq!(*Arc::<u64>::no_op(), 0);
    assert_eq!(Size::size(&Arc::new(80_u16)), 2);
}
