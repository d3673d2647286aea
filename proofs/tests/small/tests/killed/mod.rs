//! The assertion that the tests of all seeded bugs share.

use bisim_small_harness::Answer;
use bisim_small_proofs::edits::File;

/// Asserts that the comparison with the model has killed a seeded bug, and has named its rule.
pub(crate) fn by(answer: &Answer, file: &File, slug: &str) {
    let edit = file.edit(slug).expect("the build script has listed the edit");
    println!("{}\n{answer}", edit.says);
    let Answer::Violated(counterexample) = answer else { panic!("the bug `{slug}` has survived") };
    let rule = format!("broken rule: {}", edit.rule);
    assert!(counterexample.ends_with(&rule), "the counterexample must end with \"{rule}\"");
}
