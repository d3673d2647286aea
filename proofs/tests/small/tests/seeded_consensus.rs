//! The default checks kill every seeded bug of the small Raft and Paxos, and name its rule.
//!
//! This is a program of its own, so that the other tests need not compile the edited copies. Its
//! name sorts after theirs, so `cargo test` first gives the verdict on an edit of your own.

mod consensus;
mod killed;
mod plain_words;

use bisim_models::common::Spec;
use bisim_models::raft::{self as model, Action, State};
use bisim_small_harness::{Answer, Sampling, check_raft};
use bisim_small_proofs::cluster::{Algorithm, Cluster, Code, ModelRun, Run, invariants_of};
use bisim_small_proofs::paxos::Paxos;
use bisim_small_proofs::raft::Raft;
use bisim_small_proofs::{paxos_copies, paxos_mutants, raft_copies, raft_mutants};
use consensus::{Bounds, Checked, explore, sample};

paxos_copies!(paxos_mutants);
raft_copies!(raft_mutants);

/// Defines a module with one test for each seeded bug of a file.
macro_rules! tests {
    ($file:ident, $copies:ident, $mutant:ident) => {
        mod $file {
            macro_rules! test {
                ($copy:ident, $slug:literal) => {
                    #[test]
                    fn is_killed() {
                        crate::is_killed($slug, crate::$mutant($slug));
                    }
                };
            }
            bisim_small_proofs::$copies!(test each with test);
        }
    };
}

tests!(paxos, paxos_copies, paxos_mutant);
tests!(raft, raft_copies, raft_mutant);

fn is_killed<A: Checked>(slug: &str, mutant: Option<Code<A>>) {
    let mutant = mutant.expect("an edit that applies has a copy");
    killed::by(&sample(mutant, Sampling::default()), A::FILE, slug);
}

fn bounds(most_states: usize) -> Bounds {
    Bounds { attempts: 1, commands: 0, in_flight: 1, most_states, is_lost: |_| false }
}

#[test]
fn the_search_finds_a_shortest_counterexample() {
    let answer = explore(raft_mutant("votes-twice").unwrap(), bounds(usize::MAX));
    let Answer::Violated(report) = answer else { panic!("{answer}") };
    let lines: Vec<_> = report.lines().map(str::trim).collect();
    assert_eq!(lines[1], "1  server 1 times out, and asks for votes in term 2");
    assert!(lines[3].contains("grants its vote"), "{report}");
    assert_eq!(lines[5..], ["broken rule: Vote once in a term"]);
}

#[test]
fn a_search_that_grows_too_large_ends_with_a_message() {
    let answer = explore(Raft::CODE, Bounds { attempts: usize::MAX - 1, ..bounds(2_000) });
    assert!(matches!(&answer, Answer::Undecided(why) if why.contains("too large")), "{answer}");
}

#[test]
fn a_vacuous_sample_names_the_messages_that_it_has_missed() {
    let single_run = |seed| sample(Raft::CODE, Sampling { seed, cases: 1.try_into().ok() });
    let names_it = |answer| matches!(answer, Answer::Undecided(why) if why.contains("appended"));
    assert!((0..500).map(single_run).any(names_it));
}

/// Plays events by their names. Returns the rule of the first difference from the model, and the
/// invariants that are violated at the end.
fn play<A: Algorithm>(code: Code<A>, names: &str) -> (Option<&'static str>, Vec<&'static str>) {
    let mut run = Run::new(code, 3);
    for name in names.split_whitespace() {
        let event = run.cluster().event_named(name).unwrap_or_else(|| panic!("no event {name}"));
        run.play(event);
    }
    let rule = run.played().iter().find_map(|played| Some(played.difference.as_ref()?.rule));
    let violated = A::invariants(&run).into_iter().filter(|(_, holds)| !holds);
    (rule, violated.map(|(name, _)| name).collect())
}

const FIGURE_8: &str = "
    timeout-0 deliver-requestvote-0-1 deliver-vote-1-0 propose-0
    timeout-2 timeout-2 deliver-requestvote-2-1 deliver-vote-1-2 propose-2
    deliver-requestvote-2-0 timeout-0 deliver-requestvote-0-1 deliver-vote-1-0
    deliver-appendentries-0-1 deliver-appended-1-0
    deliver-appendentries-0-1 deliver-appended-1-0
    deliver-requestvote-0-2 timeout-2 deliver-requestvote-2-1 deliver-vote-1-2";

#[test]
fn figure_8_loses_a_committed_entry_only_with_its_bug() {
    assert_eq!(play(Raft::CODE, FIGURE_8), (None, vec![]));
    let (rule, violated) = play(raft_mutant("commits-old-term").unwrap(), FIGURE_8);
    assert_eq!((rule, violated), (Some("Advance the commit index"), vec!["LeaderCompleteness"]));
}

/// A run of a model that also commits entries of earlier terms. Like the sampler's run, it takes an
/// action before it checks the invariants.
struct CommitsOldTerms<'a>(&'a model::Raft, State);

impl ModelRun<model::Raft> for CommitsOldTerms<'_> {
    fn state(&self) -> &State {
        &self.1
    }

    fn take(&mut self, action: Action) -> Result<(), String> {
        self.1 = self.0.step(&self.1, &action).map_err(|why| why.to_string())?;
        if let Action::AdvanceCommitIndex { i } = action {
            // With three servers, the leader and one follower are a majority.
            let leader = &mut self.1.server_mut(i).volatile;
            leader.commit_index = leader.match_index.iter().copied().max().unwrap_or(0);
        }
        let violated = invariants_of(self.0, &self.1).into_iter().find(|(_, holds)| !holds);
        violated.map_or(Ok(()), |(name, _)| Err(format!("{name} is violated")))
    }
}

#[test]
fn a_bug_that_the_model_shares_names_the_invariant_and_no_rule() {
    let model = Raft::model(3);
    let mut run = CommitsOldTerms(&model, model.initial().remove(0));
    let mut cluster = Cluster::new(raft_mutant("commits-old-term").unwrap(), 3);
    let difference = FIGURE_8.split_whitespace().find_map(|name| {
        let step = cluster.apply(cluster.event_named(name).unwrap()).unwrap();
        Raft::follow(&model, &mut run, &step, &cluster).err()
    });
    assert_eq!(
        difference.unwrap().to_string(),
        "LeaderCompleteness is violated\nthe model allows every step, so it has the same fault"
    );
}

#[test]
fn a_violated_property_is_shown_in_plain_events() {
    use raft_mutants::{commits_old_term, votes_twice};
    for (answer, words) in [
        (check_raft!(votes_twice, Sampling::default()), "a request for a vote (term "),
        (check_raft!(commits_old_term, Sampling::default()), "an acknowledgement of index "),
    ] {
        let text = plain_words::in_plain_words(answer).to_string();
        println!("{text}");
        assert!(text.starts_with("No.") && text.contains(words) && !text.contains('{'), "{text}");
    }
}

#[test]
fn a_second_proposer_gets_its_value_chosen_only_with_a_bug() {
    let ballot_of = |p: u8| {
        format!(
            "propose-{p} deliver-prepare-{p}-0 deliver-prepare-{p}-1
            deliver-promise-0-{p} deliver-promise-1-{p} deliver-accept-{p}-0 deliver-accept-{p}-1
            deliver-accepted-0-{p} deliver-accepted-1-{p} "
        )
    };
    let both = ballot_of(0) + &ballot_of(1);
    assert_eq!(play(Paxos::CODE, &both), (None, vec![]));
    let (_, violated) = play(paxos_mutant("ignores-reported-votes").unwrap(), &both);
    assert_eq!(violated, ["agreement", "proposals are safe", "learners agree"]);
}
