//! openraft, whose nodes run in tokio's tasks.

mod adapter;
mod script;
mod store;

use bisim_blackbox::{Property, Test};

#[test]
fn is_unsafe() {
    let failure = Test::new().run_async::<adapter::Adapter>().expect_err("a property is broken");
    assert_eq!(failure.property(), Some(Property::LogMatching), "{failure}");
    println!("{failure}");
}

#[test]
#[ignore = ".ci/deep outside runs it on a mended copy of openraft"]
fn deep_passes_once_mended() {
    Test::new().check_async::<adapter::Adapter>();
}
