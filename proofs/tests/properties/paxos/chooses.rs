//! Paxos chooses a value if one leader is stable and a majority responds ("Paxos Made Simple",
//! section 2.4). The model does not state this itself, because a temporal property would change
//! the verdicts of its searches with symmetry.

use bisim_models::common::{Fairness, TemporalProperty};
use bisim_models::paxos::paxos::{Action, Paxos};
use bisim_models::paxos::{Ballot, Constants};
use bisim_proofs::checker::{Check, Verdict};
use bisim_proofs::evidence::CheckReport;
use libtest_mimic::Completion;

use crate::runner::{Checked, Failure};

const CHOSEN: &str = "a value is eventually chosen";

/// The property holds under both assumptions, and is violated without either.
pub(super) fn check() -> Checked {
    for (acceptors, values, max_ballot) in [(3, 2, 1), (3, 1, 2), (4, 1, 1)] {
        let search = |ballot, responsive| {
            search(Constants::new(acceptors, values, max_ballot), ballot, responsive)
        };
        let majority = acceptors / 2 + 1;
        let report = search(max_ballot, majority);
        if report.verdict != Verdict::Holds {
            return Err(Failure::of_model(&report).unwrap_or_else(|| report.findings().into()));
        }
        for (lacking, report) in [
            ("a stable leader", search(max_ballot - 1, acceptors)),
            ("a responsive majority", search(max_ballot, majority - 1)),
        ] {
            if report.violated().is_none_or(|property| property.info.name != CHOSEN) {
                let findings = report.findings();
                return Err(format!("\"{CHOSEN}\" must fail without {lacking}:\n{findings}").into());
            }
        }
    }
    Ok(Completion::Completed)
}

/// Decides the property under weak fairness for the leader of `ballot`, and for the replies of the
/// first `responsive` acceptors to it. Every other step may happen at any time, or never. So the
/// leader is stable only if `ballot` is the highest.
fn search(constants: Constants, ballot: Ballot, responsive: u8) -> CheckReport {
    let fair = Fairness::weak("one leader and its acceptors", move |_, _, action| match *action {
        Action::Phase1a { bal } | Action::Phase2a { bal, .. } => (bal == ballot).then_some(0),
        Action::Phase1b { acc, bal } | Action::Phase2b { acc, bal, .. } => {
            (bal == ballot && acc < responsive).then_some(1 + usize::from(acc))
        }
    });
    let chosen = TemporalProperty::eventually(CHOSEN, "Paxos Made Simple 2.4", Paxos::some_chosen);
    let check = Check::of_spec(Paxos { constants }).threads(1);
    check.classes(|classes| classes.with_temporal(vec![chosen.under(&fair)])).run()
}
