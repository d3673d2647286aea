//! A failure shows that an ordering is needed only if the code passes with that ordering.

use bisim_models::lock::mutex::{Call, Mutex};
use bisim_proofs::threads::{Absent, Unmapped};

use super::*;

/// A mutex that loses a wake-up, whatever its memory orderings are.
struct Broken;

impl Algorithm for Broken {
    type Model = Mutex;
    type Setup = ();
    type Call = Call;
    type Outcome = bool;
    type Step = Atomic;
    type Mapping = Unmapped;
    type OnLoom = Counted<Loom, Varied<Loom, PlainStore>>;
    type OnShuttle = Absent<Shuttle>;

    fn weakened_in() -> Vec<Group<Self>> {
        vec![Group::new("a pair", vec![Scenario::new([&[Lock], &[Lock]])])]
    }
}

#[test]
fn broken_code_does_not_show_that_its_orderings_are_needed() {
    let reports = weaken::<Broken>(&[], &Arc::default());
    assert!(!reports.is_empty());
    for report in reports {
        assert_eq!(report.verdict, Verdict::Violated, "{}", report.scope);
        let why = report.divergence.unwrap();
        assert!(why.contains("even with its own orderings"), "{why}");
    }
}
