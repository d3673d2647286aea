//! The refinement mapping: the model's actions for one step of the small Raft.
//!
//! The rule is fixed, and never searches for actions that fit:
//!
//! 1. The model takes the event's own action. It handles a message in several small steps, and
//!    follows a rejection with `SetNextIndex`.
//! 2. It takes `BecomeLeader` if it can, and `AdvanceCommitIndex` if the server is a leader.
//! 3. It takes one action for each request that the server has sent.
//!
//! The server and the network must then equal the model's. The model has no timers, and never
//! obliges a server to send, so those duties of Figure 2 are checked separately.

use bisim_models::common::Bag;
use bisim_models::raft::{self as model, Action, ServerId};
use bisim_small::raft::Body;

use super::{Message, Raft, leads, rules, state, words};
use crate::cluster::{Difference, Input, Mapper, ModelRun, Step};

type Model<'a> = Mapper<'a, model::Raft>;
type Checked = Result<(), Difference>;
/// Puts one variable of a server into words.
type Describe = fn(&model::Server) -> String;

pub(super) fn follow(
    model: &model::Raft,
    run: &mut dyn ModelRun<model::Raft>,
    step: &Step<Raft>,
    network: &[Message],
) -> Checked {
    let model = &mut Mapper { model, run };
    let i = step.id as ServerId;

    take_event(model, step)?;
    if model.allows(&Action::BecomeLeader { i }) {
        model.take(Action::BecomeLeader { i }, rules::LEAD)?;
    }
    if model.state().server(i).volatile.state == model::Role::Leader {
        model.take(Action::AdvanceCommitIndex { i }, rules::ADVANCE_COMMIT)?;
    }
    compare_server(step, model.state().server(i))?;

    for message in &step.sent {
        let j = message.to as ServerId;
        match &message.body {
            Body::RequestVote { .. } => {
                model.take(Action::RequestVote { i, j }, rules::START_ELECTION)?;
            }
            Body::AppendEntries { entries, .. } => {
                let entries = entries.len() as model::Index;
                model.take(Action::AppendEntries { i, j, entries }, rules::SEND_ENTRIES)?;
            }
            // The model has sent its response in `Receive`.
            Body::Vote { .. } | Body::Appended { .. } => {}
        }
    }
    compare_network(step, &state::network(network), &model.state().messages)?;
    check_results(step)?;
    check_receivers(step)
}

fn take_event(model: &mut Model<'_>, step: &Step<Raft>) -> Checked {
    let (i, rule) = (step.id as ServerId, rules::of(step));
    match &step.input {
        Input::Timeout if !leads(&step.before) => {
            model.take(Action::Timeout { i }, rule)?;
            vote_for_itself(model, i)
        }
        Input::Propose(command) if leads(&step.before) => {
            model.take(Action::ClientRequest { i, v: (*command).into() }, rule)
        }
        Input::Timeout | Input::Propose(_) | Input::Heartbeat => Ok(()),
        Input::Restart => model.take(Action::Restart { i }, rule),
        Input::Deliver(message) => {
            let retry = retry_after(model.state().server(i), message);
            receive(model, state::message(message), rule)?;
            retry.map_or(Ok(()), |action| model.take(action, rules::GO_BACK))
        }
        Input::Drop(message) => {
            model.take(Action::DropMessage { m: state::message(message) }, rule)
        }
        Input::Duplicate(message) => {
            model.take(Action::DuplicateMessage { m: state::message(message) }, rule)
        }
    }
}

/// Repeats `Receive` until the model has consumed the message.
fn receive(model: &mut Model<'_>, m: model::Message, rule: &'static str) -> Checked {
    let copies = model.state().messages.count(&m);
    while model.state().messages.count(&m) == copies {
        model.take(Action::Receive { m: m.clone() }, rule)?;
    }
    Ok(())
}

/// In the model, a candidate votes for itself with a request and a response.
fn vote_for_itself(model: &mut Model<'_>, i: ServerId) -> Checked {
    model.take(Action::RequestVote { i, j: i }, rules::START_ELECTION)?;
    loop {
        let own = model.state().messages.iter().find(|(m, _)| m.msource() == m.mdest());
        let Some(m) = own.map(|(m, _)| m.clone()) else { return Ok(()) };
        receive(model, m, rules::START_ELECTION)?;
    }
}

/// Returns the action that sets a leader's next index after a rejection, unless `Receive` does.
///
/// `Receive` goes back by one entry, even to one that the follower is known to have. The file
/// doubles the distance from the end of the log, and stops above the match index. The new index is
/// computed from the model's `leader` before the message arrives, and never read from the code.
fn retry_after(leader: &model::Server, message: &Message) -> Option<Action> {
    let is_rejection = message.body == Body::Appended { match_index: None };
    let is_current = message.term == u64::from(leader.durable.current_term);
    if !is_rejection || !is_current || leader.volatile.state != model::Role::Leader {
        return None;
    }
    let end = leader.durable.log.len() as model::Index + 1;
    let old_next = leader.volatile.next_index[message.from];
    let distance = (2 * (end - old_next)).max(1);
    let next = end.saturating_sub(distance).max(leader.volatile.match_index[message.from] + 1);
    let (i, j) = (message.to as ServerId, message.from as ServerId);
    (next != (old_next - 1).max(1)).then_some(Action::SetNextIndex { i, j, next })
}

/// Names the first variable in which the server differs from the model's.
fn compare_server(step: &Step<Raft>, expected: &model::Server) -> Checked {
    let found = state::server(&step.after, expected);
    if found == *expected {
        return Ok(());
    }
    let rule = rules::of(step);
    let old_term = step.before.durable.term;
    let has_later_term = matches!(&step.input, Input::Deliver(message) if message.term > old_term);
    let kept_vote =
        step.after.durable.voted_for.is_some_and(|id| step.before.durable.voted_for == Some(id));
    let term_rule = if has_later_term { rules::ADOPT_TERM } else { rule };
    let wins_at_once = step.input == Input::Timeout && leads(&step.after);
    let role_rule = if wins_at_once { rules::LEAD } else { term_rule };
    let commit_rule = match step.input {
        Input::Restart => rule,
        _ if leads(&step.after) => rules::ADVANCE_COMMIT,
        _ => rules::FOLLOWER_COMMIT,
    };
    let variables: [(Describe, &'static str); 7] = [
        (words::term, term_rule),
        (words::role, role_rule),
        (words::vote, if kept_vote { term_rule } else { rule }),
        (words::log, rule),
        (words::votes, rule),
        (words::indices, if rule == rules::ADVANCE_COMMIT { rules::TRACK } else { rule }),
        (words::commit_index, commit_rule),
    ];
    let (describe, rule) = variables
        .into_iter()
        .find(|(describe, _)| describe(&found) != describe(expected))
        .expect("the list has every variable that `state::server` sets");
    let (id, found, expected) = (step.id, describe(&found), describe(expected));
    Err(Difference { what: format!("server {id} {found}, but in the model it {expected}"), rule })
}

fn compare_network(
    step: &Step<Raft>,
    found: &Bag<model::Message>,
    expected: &Bag<model::Message>,
) -> Checked {
    if found == expected {
        return Ok(());
    }
    let surplus = |of: &Bag<model::Message>, over: &Bag<model::Message>| {
        of.iter().find(|(m, copies)| over.count(m) < *copies).map(|(m, _)| m.clone())
    };
    let (found, expected) = (surplus(found, expected), surplus(expected, found));
    let rule = match (found.as_ref().or(expected.as_ref()), rules::of(step)) {
        (Some(model::Message::AppendEntriesRequest { .. }), _) => rules::SEND_ENTRIES,
        (_, rules::SEND_ENTRIES | rules::TRUNCATE | rules::FOLLOWER_COMMIT) => rules::TRACK,
        (_, rule) => rule,
    };
    let [found, expected] =
        [found, expected].map(|m| m.as_ref().map_or("nothing".to_owned(), words::model_message));
    let what = format!("server {} sends {found}, but in the model it sends {expected}", step.id);
    Err(Difference { what, rule })
}

/// Checks the results that the model does not have.
fn check_results(step: &Step<Raft>) -> Checked {
    let fault = |what, rule| Err(Difference { what: format!("server {} {what}", step.id), rule });
    let (results, after) = (&step.results, &step.after);

    if after.durable.log.get(..after.commit_index) != Some(&results.committed) {
        let what = "returns other entries from `committed` than those up to its commit index";
        return fault(what, rules::ADVANCE_COMMIT);
    }
    if matches!(step.input, Input::Propose(_)) && results.accepted != leads(&step.before) {
        return fault("misreports whether it has appended the command", rules::ONLY_APPEND);
    }

    // Figure 2: the timer restarts when it fires, with a granted vote, and with a leader's request.
    let grants = step.sent.iter().any(|it| it.body == Body::Vote { granted: true });
    let hears_leader = match &step.input {
        Input::Deliver(Message { term, body: Body::AppendEntries { .. }, .. }) => {
            *term == after.durable.term
        }
        _ => false,
    };
    match (results.reset_timer, step.input == Input::Timeout || grants || hears_leader) {
        (false, true) if hears_leader => fault(
            "does not restart its election timer, so it deposes the leader",
            rules::SEND_ENTRIES,
        ),
        (false, true) => fault("does not restart its election timer", rules::START_ELECTION),
        (true, false) => fault("restarts its election timer without cause", rules::START_ELECTION),
        _ => Ok(()),
    }
}

/// Checks that a new candidate, a new leader and a heartbeat reach out to every other server.
fn check_receivers(step: &Step<Raft>) -> Checked {
    let rule = match (&step.input, leads(&step.before), leads(&step.after)) {
        (Input::Timeout, false, _) => rules::START_ELECTION,
        (Input::Heartbeat, true, _) | (_, false, true) => rules::SEND_ENTRIES,
        _ => return Ok(()),
    };
    let mut others = (0..step.before.servers).filter(|&id| id != step.id);
    match others.find(|&id| step.sent.iter().all(|message| message.to != id)) {
        Some(id) => {
            Err(Difference { what: format!("server {} sends nothing to {id}", step.id), rule })
        }
        None => Ok(()),
    }
}
