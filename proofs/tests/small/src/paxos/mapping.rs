//! The refinement mapping: the model's action for one step of the small Paxos.
//!
//! Each message that a node sends names one action. The model must allow it and send the same
//! message, and the acceptor must then equal the model's.
//!
//! The model has neither learners nor a proposer's memory. Those are checked against the model's
//! messages: a node counts only promises and votes that were sent, and acts on a majority of them.

use bisim_models::common::SmallSet;
use bisim_models::paxos::Acceptor;
use bisim_models::paxos::paxos::{self as model, Action, State};
use bisim_small::paxos::{Attempt, Body};

use super::{Message, Paxos, rules, state, words};
use crate::cluster::{Difference, Input, Mapper, ModelRun, Step, Value, letter};

type Model<'a> = Mapper<'a, model::Paxos>;
/// The error completes a sentence that begins with the node.
type Checked = Result<(), String>;

pub(super) fn follow(
    model: &model::Paxos,
    run: &mut dyn ModelRun<model::Paxos>,
    step: &Step<Paxos>,
) -> Result<(), Difference> {
    let model = &mut Mapper { model, run };
    let rule = rules::of(step);
    let difference = |what| Difference { what: format!("node {} {what}", step.id), rule };

    check_proposer(model, step).map_err(difference)?;
    check_reply(model, step).map_err(difference)?;

    // A broadcast is one message of the model.
    let mut sent: Vec<_> =
        step.sent.iter().filter_map(|it| Some((state::message(it)?, it))).collect();
    sent.dedup_by_key(|(mapped, _)| *mapped);
    for (mapped, message) in sent {
        model.take(action(mapped), rule)?;
        if !model.state().msgs.contains(&mapped) {
            let last_vote = words::last_vote(model.state().acceptor(step.id as Acceptor));
            let what = format!("sends {}, but it {last_vote}", words::message(message));
            return Err(difference(what));
        }
    }

    let (found, expected) =
        (state::acceptor(&step.after), model.state().acceptor(step.id as Acceptor));
    if found != *expected {
        let (found, expected) = (words::acceptor(&found), words::acceptor(expected));
        return Err(difference(format!("{found}, but in the model it {expected}")));
    }
    check_learner(model, step).map_err(difference)
}

/// Returns the action that sends a message.
fn action(message: model::Message) -> Action {
    match message {
        model::Message::OneA { bal } => Action::Phase1a { bal },
        model::Message::OneB { acc, bal, .. } => Action::Phase1b { acc, bal },
        model::Message::TwoA { bal, val } => Action::Phase2a { bal, val },
        model::Message::TwoB { acc, bal, val } => Action::Phase2b { acc, bal, val },
    }
}

/// The model never obliges an acceptor to reply. The code must reply whenever the model could.
fn check_reply(model: &Model<'_>, step: &Step<Paxos>) -> Checked {
    let Input::Deliver(request) = &step.input else { return Ok(()) };
    let (acc, bal) = (step.id as Acceptor, state::ballot(request.ballot));
    let (reply, receivers) = match request.body {
        Body::Prepare => (Action::Phase1b { acc, bal }, request.from..request.from + 1),
        Body::Accept { value } => (Action::Phase2b { acc, bal, val: value }, 0..step.before.nodes),
        _ => return Ok(()),
    };
    let is_reply = |message: &&Message| state::message(message).map(action) == Some(reply);
    let mut missed =
        receivers.filter(|&id| step.sent.iter().filter(is_reply).all(|it| it.to != id));
    match missed.next().filter(|_| model.allows(&reply)) {
        Some(id) => Err(format!("sends no promise or vote to {id}, though the model can")),
        None => Ok(()),
    }
}

fn check_proposer(model: &Model<'_>, step: &Step<Paxos>) -> Checked {
    let (state, last_ballot) = (model.state(), step.after.durable.last_ballot);
    if last_ballot < step.before.durable.last_ballot {
        return Err(format!("lowers its last ballot to {last_ballot}, and may use one twice"));
    }
    if let Some(Attempt { ballot, promises, .. }) = &step.after.attempt {
        let was_sent = |id, vote| state.msgs.contains(&state::promise(id, *ballot, vote));
        if let Some((id, _)) = promises.iter().find(|&(&id, vote)| !was_sent(id, vote)) {
            return Err(format!("counts a promise for ballot {ballot} that {id} has not made"));
        }
    }
    let Some(&Message { ballot, ref body, .. }) = step.sent.first() else { return Ok(()) };
    match *body {
        Body::Prepare if ballot >= u8::MAX.into() => {
            Err(format!("prepares ballot {ballot}, but the model's ballots end at 255"))
        }
        Body::Prepare
            if state.msgs.contains(&model::Message::OneA { bal: state::ballot(ballot) }) =>
        {
            Err(format!("prepares ballot {ballot}, which has been used before"))
        }
        Body::Prepare if ballot > last_ballot => {
            Err(format!("prepares ballot {ballot} without storing it, and may use it again"))
        }
        Body::Accept { value } => check_proposal(model, step, state::ballot(ballot), value),
        _ => Ok(()),
    }
}

/// The model accepts any majority of the promises that were sent. A proposer must justify its value
/// with those that it has received.
fn check_proposal(model: &Model<'_>, step: &Step<Paxos>, bal: u8, value: Value) -> Checked {
    let attempt = step.before.attempt.as_ref().filter(|it| state::ballot(it.ballot) == bal);
    let (Some(attempt), Input::Deliver(last)) = (attempt, &step.input) else {
        return Err(format!("proposes in ballot {bal}, for which it is not collecting promises"));
    };
    let mut quorum: SmallSet = attempt.promises.keys().copied().collect();
    if last.ballot == attempt.ballot {
        quorum = quorum.with(last.from);
    }
    if !model.model.constants.contains_quorum(quorum) {
        let (count, nodes) = (quorum.len(), step.before.nodes);
        return Err(format!("proposes with the promises of only {count} of {nodes} acceptors"));
    }
    if !model.state().promises_allow(quorum, bal, value) {
        let value = letter(value);
        return Err(format!(
            "proposes {value}, but the highest reported vote is for another value"
        ));
    }
    Ok(())
}

fn check_learner(model: &Model<'_>, step: &Step<Paxos>) -> Checked {
    let (before, after) = (&step.before, &step.after);
    if (&before.voters, before.chosen) == (&after.voters, after.chosen) {
        return Ok(());
    }
    for (&ballot, counted) in &after.voters {
        let voters = voters(model.state(), |bal, _| bal == state::ballot(ballot));
        if let Some(id) = counted.iter().find(|&&id| !voters.contains(id)) {
            return Err(format!("counts a vote in ballot {ballot} that {id} has not cast"));
        }
    }
    let Some(value) = after.chosen else {
        let forgets = before.chosen.is_some() && step.input != Input::Restart;
        return if forgets { Err("forgets the chosen value".to_owned()) } else { Ok(()) };
    };
    let is_chosen = after.voters.iter().any(|(&ballot, counted)| {
        let voters = voters(model.state(), |bal, val| (bal, val) == (state::ballot(ballot), value));
        let counted = counted.iter().copied().filter(|&id| voters.contains(id)).collect();
        model.model.constants.contains_quorum(counted)
    });
    if !is_chosen {
        return Err(format!(
            "learns {} without the votes of a majority in one ballot",
            letter(value)
        ));
    }
    Ok(())
}

/// Returns the acceptors that have cast a vote whose ballot and value satisfy a condition.
fn voters(state: &State, condition: impl Fn(u8, Value) -> bool) -> SmallSet {
    state.votes().filter(|(_, vote)| condition(vote.bal, vote.val)).map(|(id, _)| id).collect()
}
