//! The models of `paxos`.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::paxos::paxos::Paxos;
use bisim_proofs::checker::Options;
use bisim_proofs::evidence::{BugOptions, Evidence};
use bisim_proofs::paxos::paxos::PaxosRefinesVoting;
use bisim_proofs::refinement::{BoundedRefinement as _, refine};

use super::{counts, target};

/// Counts at constants that are not published, from an independent search over the text of
/// `Paxos.tla`, written in another language.
#[test]
fn the_model_of_paxos_has_the_counts_of_another_search() {
    let paxos = |acceptors, values, max_ballot| {
        let constants = [("acceptors", acceptors), ("values", values), ("max_ballot", max_ballot)];
        counts("paxos", &constants)
    };
    assert_eq!(paxos(1, 2, 2), (275, 13));
    assert_eq!(paxos(2, 2, 2), (1_501, 19));
    assert_eq!(paxos(4, 2, 1), (20_609, 21));
    assert_eq!(paxos(3, 3, 1), (6_801, 17));
}

/// Paxos reaches every state of voting: refined both ways, on whole states.
#[test]
fn paxos_reaches_all_of_voting() {
    let params = Params::preset(Paxos::PARAMETERS, Preset::Quick);
    let paxos = PaxosRefinesVoting::within(&params, None).expect("a preset");
    let refined = refine(&paxos, &Options::default());
    let constants = ["acceptors", "values", "max_ballot"].map(|name| (name, params.get(name)));
    let (voting, _) = counts("voting", &constants);
    assert_eq!((refined.image, refined.divergences), (voting, 0));
}

/// Row X1: with two ballots all reported votes are for one value, so that any will do.
#[test]
fn adopting_any_value_survives_two_ballots() {
    let paxos = target("paxos");
    let bug = paxos.bugs.iter().find(|bug| bug.row == "X1").expect("the bug is known");
    let explored = |mutant: &&_| {
        matches!(mutant, bisim_proofs::evidence::Mutant { evidence: Evidence::Explored, .. })
    };
    for mutant in bug.mutants.iter().filter(explored) {
        assert_eq!(mutant.from, Preset::Standard);
        let fate =
            mutant.run(bug.slug, &BugOptions { preset: Preset::Quick, ..Default::default() });
        assert!(!fate.killed, "{}", fate.by);
        assert_eq!(fate.by, "survives 3921 states");
    }
}
