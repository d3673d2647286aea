//! The crate as a user meets it: plain Stateright models in ordinary tests.

mod operations;
mod protocols;
mod sizes;

// `.ci/templates` also builds these outside the workspace, and breaks them.
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/data-structure/src/lib.rs"]
mod data_structure_template;
#[expect(unreachable_pub, reason = "a template is the root of a crate")]
#[path = "../templates/protocol/src/lib.rs"]
mod protocol_template;

use bisim_conformance::{Report, Verdict};

/// Asserts the verdict and a part of the text of a report. Returns the counterexample's actions.
#[track_caller]
fn ends(report: &Report, verdict: Verdict, says: &str) -> Vec<String> {
    assert_eq!(report.verdict(), verdict, "{report}");
    let text = report.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(says), "{report}");
    let passes = std::panic::catch_unwind(|| report.assert_holds()).is_ok();
    assert_eq!(passes, verdict == Verdict::Holds);
    report.counterexample().iter().flat_map(|trace| &trace.stem).map(|step| step.title()).collect()
}
