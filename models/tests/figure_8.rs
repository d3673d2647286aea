//! Raft reaches its prepared states from `Init`, but for variables that nothing reads.

use bisim_models::common::Spec as _;
use bisim_models::raft::{Action, Raft, ServerId, State};
use bisim_models::scope::Scopes as _;

fn model(start: u32) -> Raft {
    let params = Raft::SCOPES[0].params(Raft::PARAMETERS).with("start", start);
    Raft::new(&params).expect("the scope has room for each start")
}

/// Takes each action from `Init` on, and then delivers all messages.
fn replayed(actions: &[Vec<Action>]) -> State {
    let raft = model(0);
    let mut state = raft.initial().remove(0);
    for action in actions.concat() {
        let mut next = Some(action);
        while let Some(action) = next {
            state = raft.step(&state, &action).unwrap_or_else(|why| panic!("{action:?}: {why}"));
            assert!(raft.within(&state), "{action:?}");
            next = state.messages.iter().next().map(|(m, _)| Action::Receive { m: m.clone() });
        }
    }
    state
}

fn campaign(i: ServerId, asked: &[ServerId]) -> Vec<Action> {
    let requests = asked.iter().map(|&j| Action::RequestVote { i, j });
    [Action::Timeout { i }].into_iter().chain(requests).collect()
}

#[test]
fn a_prefix_from_init_leads_to_each_start() {
    use Action::{AppendEntries, BecomeLeader, ClientRequest};
    let leads = |i| vec![BecomeLeader { i }, ClientRequest { i, v: 0 }];
    let two_terms = [campaign(0, &[0, 1, 2]), leads(0), campaign(2, &[0, 1, 2]), leads(2)].concat();
    let probe = |j| AppendEntries { i: 0, j, entries: 0 };
    let figure_c = replayed(&[
        two_terms.clone(),
        campaign(0, &[0, 1]),
        vec![BecomeLeader { i: 0 }, probe(1), probe(2)],
        campaign(2, &[2]),
    ]);
    // Server 1 takes the entry, and does not answer.
    let (raft, mut figure_e) = (model(0), replayed(&[two_terms, campaign(0, &[0])]));
    figure_e = raft.step(&figure_e, &AppendEntries { i: 2, j: 1, entries: 1 }).unwrap();
    let m = figure_e.messages.iter().next().unwrap().0.clone();
    for action in [Action::Receive { m: m.clone() }, Action::DropMessage { m }] {
        figure_e = raft.step(&figure_e, &action).unwrap();
    }
    let view = |state: &State| raft.reduction().representative(state);
    assert_eq!(view(&figure_c), view(&model(1).initial()[0]));
    assert_eq!(view(&figure_e), view(&model(2).initial()[0]));
}
