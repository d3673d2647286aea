//! A user of the model of Raft's elections, which 97485cc0 added.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::raft_elections::{
    Action, Body, Input, LastEntry, Message, RaftElections, Role, Rules, Server, Timer,
};
use bisim_models::scope::Scopes;

#[test]
fn a_server_that_times_out_asks_for_votes() {
    let (mut rules, follower) = (Rules::new(3), Server::default());
    rules.pre_vote = false;
    assert!(rules.is_running(&follower, Timer::Election) && !follower.leads());
    let reaction = rules.react(0, &follower, Input::Timeout(Timer::Election)).unwrap();
    let body = Body::RequestVote(LastEntry { term: 0, offset: 0 });
    assert_eq!(reaction.sent(), [1, 2].map(|to| Message { from: 0, to, term: 1, body }));
    assert!(reaction.starts(Timer::Election));
    match reaction.server.role {
        Role::Candidate { votes } => assert!(votes.contains(0)),
        Role::Follower | Role::Leader { responded: _, caught_up: _ } => panic!("no candidate"),
    }
}

#[test]
fn a_cluster_takes_a_step_by_the_callers_rules() {
    let params = Params::preset(RaftElections::PARAMETERS, Preset::Quick);
    let model = RaftElections::new(&params).unwrap();
    assert!(!model.has_reduction());
    let (state, action) = (model.initial().remove(0), Action::ElectionTimeout(0));
    assert!(state.servers().len() == 3 && state.new_candidate().is_none() && !state.reaches(3, 0));
    assert_eq!(model.step_by(&state, &action, Rules::react), model.step(&state, &action));
}
