//! Checks of other crates. Each must fail on a release with a known bug, and pass on a later one.

mod flume;
mod omnipaxos;
mod raft;
mod thingbuf;

use bisim_blackbox::{Property, Server, Test};
use bisim_conformance::{Report, Verdict};

/// Asserts that a check holds on the mended release, and that it says `symptom` on the old one.
#[track_caller]
fn finds(report: &Report, symptom: &str) {
    if cfg!(feature = "mended") {
        println!("{report}");
        return report.assert_holds();
    }
    assert_eq!(report.verdict(), Verdict::Violated, "{report}");
    let text = report.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(symptom), "{report}");
    println!("{}", text.split(" counterexample, ").next().unwrap_or_default());
    let trace = report.counterexample().expect("a violation has a counterexample");
    for (number, step) in (1..).zip(&trace.stem) {
        println!("{number:>4}  {}", step.title());
    }
}

/// Asserts that the black-box tests pass on the mended release, and that the old one breaks
/// `property`.
#[track_caller]
fn breaks<S: Server>(test: &Test, property: Property) {
    if cfg!(feature = "mended") {
        return test.check::<S>();
    }
    let failure = test.run::<S>().expect_err("a property is broken");
    assert_eq!(failure.property(), Some(property), "{failure}");
    println!("{failure}");
}
