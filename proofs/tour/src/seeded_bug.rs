//! The end of the tour: the property test of Raft, on a copy of the code with one wrong line.

use bisim_small_proofs::edits::{Edit, RAFT};
use bisim_small_proofs::{raft_copies, raft_mutants};

use crate::{Verdict, raft};

const SLUG: &str = "votes-twice";

/// Compiles only that one of the edited copies. It is absent if the reader has changed its line.
macro_rules! one_mutant {
    ((votes_twice, $slug:literal, $path:literal) $($rest:tt)*) => {
        raft_mutants!((votes_twice, $slug, $path));
    };
    ($other:tt $($rest:tt)*) => { one_mutant!($($rest)*); };
    () => { raft_mutants!(); };
}
raft_copies!(one_mutant);

/// Returns the edit and its counterexample. Fails if the property test does not find one.
pub(crate) fn find() -> Verdict {
    let Some((Edit { from, to, says, .. }, code)) = RAFT.edit(SLUG).zip(raft_mutant(SLUG)) else {
        return Ok("skipped, because its line in impls/small/src/raft.rs has changed".to_owned());
    };
    match raft::check_code(code, raft::MAX_EVENTS) {
        Err(found) if found.starts_with("counterexample") => {
            Ok(format!("{says}\n- {from}\n+ {to}\n{found}"))
        }
        _ => Err(format!("the property test has missed the seeded bug `{SLUG}`")),
    }
}

#[test]
fn the_seeded_bug_has_a_short_counterexample() {
    let text = find().expect("the property test finds the bug");
    assert!(text.ends_with("broken rule: Vote once in a term"), "{text}");
    assert!(text.lines().count() <= 12, "{text}");
}
