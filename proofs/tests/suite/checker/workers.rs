//! The number of workers changes no count, verdict or path.

use std::sync::Arc;

use bisim_models::classics::two_phase_commit::TwoPhaseCommit;
use bisim_models::common::{Params, Spec};
use bisim_proofs::checker::{Classes, Options, Verdict, check};

#[test]
fn the_number_of_workers_changes_nothing() {
    let params = Params::preset(TwoPhaseCommit::PARAMETERS, Default::default());
    let spec = Arc::new(TwoPhaseCommit::new(&params.with("managers", 4)).unwrap());
    let names = || TwoPhaseCommit::ACTIONS.iter().map(|class| class.name).collect();
    let run = |workers| {
        let classes = Classes::new(names(), TwoPhaseCommit::class_of);
        let found = check(Arc::clone(&spec), &classes, &Options { workers, ..Options::default() });
        assert_eq!(found.verdict(), Verdict::Holds, "{workers} workers");
        let found = (found.distinct, found.generated, found.depth, found.actions, found.properties);
        format!("{found:?}")
    };
    let one = run(1);
    for workers in [1, 2, 3, 5] {
        assert_eq!(run(workers), one, "{workers} workers");
    }
}
