//! `Test::recovers`, which searches for states from which a protocol cannot recover.

use std::sync::atomic::AtomicBool;

use super::panics::caught;
use super::{DEFAULT_CASES, Report, Test};
use crate::checker::Verdict;
use crate::cluster::{Checked, Network};
use crate::recovery::{Counts, Recovery, Runs};

impl Test {
    /// Checks that a protocol can [recover](crate::recovery) once faults stop: from exhaustively
    /// explored states, and then from the states of random schedules. A counterexample is shrunk,
    /// and ends in the first state from which the protocol does not recover (a dead state).
    ///
    /// The exploration ends at [`max_states`](Self::max_states) or at the claim's own limit,
    /// whichever is lower, and that does not make the check truncated.
    pub fn recovers<P: Checked, N: Network<P::Message>>(&self, claim: &Recovery<P, N>) -> Report {
        let _rule = self.caught_rule();
        let (runs, mut counts) = (Runs(claim), Counts::default());
        let mut report = Report::new("recovery", "recoveries under this schedule");
        let most = claim.explored_states.min(self.max_states);
        for seed in std::iter::once(None).chain(self.seeds().map(Some)) {
            let searched = caught(|| {
                let searched = match seed {
                    None => runs.explore(most, &mut counts, &AtomicBool::new(false)).map(drop),
                    Some(seed) => runs.walk(seed, self.max_steps, &mut counts),
                };
                Ok(searched.err().map(|run| runs.counterexample(run)))
            });
            let why = match searched {
                Ok(None) => continue,
                Ok(Some((trace, why))) => {
                    report.trace = Some(trace);
                    why
                }
                Err(why) => why,
            };
            return seed.into_iter().fold(report.ended(Verdict::Violated, why), Report::with_seed);
        }
        report.steps = counts.recoveries;
        let skipped = claim.unevaluated_properties();
        report.notes.extend(skipped.map(|name| format!("this check does not evaluate {name:?}")));
        let mut missed = counts.missed();
        if most <= 1 && (self.case_count(DEFAULT_CASES) == 0 || self.max_steps == 0) {
            missed.push("only the initial state is checked".to_owned());
        }
        report.unless_vacuous(missed)
    }
}
