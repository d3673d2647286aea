//! OmniPaxos on ordered links, in the black-box tests.

#[path = "../blackbox/tests/omnipaxos/adapter.rs"]
mod adapter;
// The two releases differ in their storage trait and in two methods.
#[cfg_attr(feature = "mended", path = "../blackbox/tests/omnipaxos/release.rs")]
#[cfg_attr(not(feature = "mended"), path = "omnipaxos/old.rs")]
mod release;

use bisim_blackbox::{Property, Test};

#[test]
fn nodes_decide_one_log() {
    // An old release can also get stuck, which would hide its violation of safety.
    let test = Test::new().servers(2..=5).ordered_links().no_disk().skip(Property::Progress);
    crate::breaks::<adapter::Adapter>(&test, Property::Agreement);
}
