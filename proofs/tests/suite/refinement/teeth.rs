//! One piece exchanged at a time.

use bisim_models::common::Disabled;
use bisim_models::paxos::{paxos, voting};
use bisim_proofs::checker::{Mutation, Options, Verdict};
use bisim_proofs::evidence::Evidence;
use bisim_proofs::refinement::{Failure, refine};

use super::wrong::{Excuse, Wrong, claim, failure, gap};

#[test]
fn nothing_wrong_is_no_failure() {
    let right = Wrong::nothing();
    assert_eq!(failure(&right), None);
    assert_eq!(gap(&right), None);
}

#[test]
fn a_wrong_map_of_initial_states() {
    let wrong = Wrong {
        map: |mut state| {
            state.acceptors[0].max_bal = Some(0);
            state
        },
        ..Wrong::nothing()
    };
    assert_eq!(failure(&wrong), Some((Failure::Initial, 0)));
}

#[test]
fn a_wrong_state_map() {
    // The promise is read off the votes: what an acceptor promised without a vote is lost.
    let wrong = Wrong {
        map: |mut state| {
            for voter in &mut state.acceptors {
                voter.max_bal = voter.votes.iter().map(|vote| vote.bal).max();
            }
            state
        },
        ..Wrong::nothing()
    };
    assert_eq!(failure(&wrong), Some((Failure::WrongEnd, 2)));
}

#[test]
fn a_label_that_is_missing() {
    let wrong = Wrong { label: |_| Vec::new(), ..Wrong::nothing() };
    assert_eq!(failure(&wrong), Some((Failure::SilentChange, 2)));
}

#[test]
fn a_label_with_the_wrong_value() {
    let other = |label: Vec<voting::Action>| {
        let mut label = label;
        for action in &mut label {
            if let voting::Action::VoteFor { val, .. } = action {
                *val = 1 - *val;
            }
        }
        label
    };
    let wrong = Wrong { label: other, ..Wrong::nothing() };
    assert_eq!(failure(&wrong), Some((Failure::WrongEnd, 5)));
}

#[test]
fn a_label_that_names_a_step_twice() {
    let twice = |label: Vec<voting::Action>| label.iter().chain(&label).copied().collect();
    let wrong = Wrong { label: twice, ..Wrong::nothing() };
    assert_eq!(failure(&wrong), Some((Failure::Disabled, 2)));
}

#[test]
fn a_model_without_one_of_its_actions() {
    let mut wrong = Wrong::nothing();
    wrong.guarded.guard = |_, action| !matches!(action, voting::Action::VoteFor { .. });
    assert_eq!(failure(&wrong), Some((Failure::Disabled, 5)));
}

#[test]
fn a_model_with_one_guard_changed() {
    // Strictly below instead of at most: the acceptor must have promised the very ballot.
    let mut wrong = Wrong::nothing();
    wrong.guarded.guard = |state, action| match *action {
        voting::Action::VoteFor { acc, bal, .. } => {
            state.acceptors[usize::from(acc)].max_bal == Some(bal)
        }
        voting::Action::IncreaseMaxBal { .. } => true,
    };
    assert_eq!(failure(&wrong), Some((Failure::Disabled, 5)));
}

#[test]
fn a_system_without_one_of_its_actions() {
    let never_votes = Mutation::new(|_, _, action| match action {
        paxos::Action::Phase2b { .. } => Some(Err(Disabled("this acceptor never votes"))),
        _ => None,
    });
    let outcome = refine(&Wrong::of(Some(never_votes)), &Options::default());
    assert_eq!(outcome.gap.as_ref().unwrap().failure, Failure::Missing);
    assert_eq!(outcome.covered(), Verdict::Violated);
    // Its steps are still right, but it never serves its purpose.
    assert_eq!(outcome.divergences, 0);
    assert_eq!(outcome.refined(), Verdict::Vacuous);
    assert!(outcome.vacuous.iter().any(|why| why.contains("a value is chosen")));

    let mute = Mutation::new(|_, _, action| match action {
        paxos::Action::Phase1b { acc: 2, .. } => Some(Err(Disabled("acceptor 2 is mute"))),
        _ => None,
    });
    assert_eq!(gap(&Wrong::of(Some(mute))), Some(Failure::Missing));
}

#[test]
fn a_missing_action_without_an_excuse() {
    let wrong = Wrong { excuses: Vec::new(), ..Wrong::nothing() };
    assert_eq!(gap(&wrong), Some(Failure::Missing));
}

#[test]
fn a_missing_action_with_two_excuses() {
    let mut wrong = Wrong::nothing();
    wrong.excuses.push(("anything goes", |_, _, _| true));
    assert_eq!(gap(&wrong), Some(Failure::Ambiguous));
}

#[test]
fn an_excuse_for_nothing() {
    let mut wrong = Wrong::nothing();
    let promises: Excuse = |_, _, action| matches!(action, voting::Action::IncreaseMaxBal { .. });
    wrong.excuses.push(("promises that nobody asked for", promises));
    let outcome = refine(&wrong, &Options::default());
    assert_eq!(outcome.gap.as_ref().unwrap().failure, Failure::IdleException);
    assert_eq!(outcome.covered(), Verdict::Violated);
    // It is no trace of a bug, as a missing action is.
    assert!(!claim(&wrong).mutant(Evidence::Covered, &Options::default()).killed);
    wrong.excuses.clear();
    assert!(claim(&wrong).mutant(Evidence::Covered, &Options::default()).killed);
}
