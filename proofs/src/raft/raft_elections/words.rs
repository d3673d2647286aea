//! The results of `raft-elections` in plain words: their assumptions, and their counterexamples.
//!
//! The search renumbers the terms after each step, so the sentences only compare them.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use bisim_models::common::{Params, Spec};
use bisim_models::raft_elections::{Action, Body, Message, RaftElections, Role, Server, State};

use crate::report::{Trace, counted, to_value};
use crate::shared::sentences::{self, joined, named};

/// Returns the assumptions of a check with these parameters.
pub(super) fn assumptions(params: &Params) -> Vec<String> {
    let word = |name| {
        let parameter = RaftElections::PARAMETERS.iter().find(|it| it.name == name);
        parameter.map(|it| it.format(params.get(name))).unwrap_or_default()
    };
    let commands = match params.get("max_commands") {
        0 => "commands".to_owned(),
        most => format!("over {} of one term", counted(most as usize, "command")),
    };
    let bounds = format!("a term above {}, or a log with {commands}", word("max_term"));
    let order = match &*word("timing") {
        "none" => {
            let left_out = format!("duplicated messages are left out, as are states with {bounds}");
            return vec![format!("nothing about time; {left_out}")];
        }
        "in-order" => "in the order of sending; a broadcast goes out in the order of ids",
        _ => "in any order",
    };
    let starts = match &*word("starts") {
        "all" => "with --set timing=none, a search checks that faults leave no other state",
        _ => {
            "so are those in which a server has not voted or knows no leader, or a leader has \
             missed a response or knows that a follower has its log"
        }
    };
    let requests = match params.flag("requests") {
        true => "the leaders take at most one command, and then transfer at most once",
        false => "no leader takes a command or transfers",
    };
    vec![
        "the faults have ended: each link works for ever or never, and no server restarts".into(),
        "a timer fires only when no message is in flight, which excludes split votes".into(),
        "a follower does not time out while the heartbeats of a leader reach it".into(),
        "a leader sends a heartbeat before each check of its quorum".into(),
        format!("messages arrive {order}"),
        requests.into(),
        format!("starts with {bounds}, are left out; {starts}"),
    ]
}

/// Returns a trace of the model as sentences, or `None` if it is a trace of something else.
pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

/// Describes the network, and each server.
fn describe(state: &State) -> String {
    let ids = || (0..).take(state.servers().len());
    let pairs = ids().flat_map(|a| ids().map(move |b| (a, b)));
    let links = pairs.filter_map(|(a, b)| match (state.reaches(a, b), state.reaches(b, a)) {
        (true, true) if a < b => Some(format!("{a}↔{b}")),
        (true, false) => Some(format!("{a}→{b}")),
        _ => None,
    });
    let mut parts = vec![match &links.collect::<Vec<_>>()[..] {
        [] => "no link works".to_owned(),
        links => format!("the working links are {}", links.join(" ")),
    }];
    for (id, server) in ids().zip(state.servers()) {
        let role = match (server.leads(), server.knows_leader) {
            (true, _) => "leads",
            (false, true) => "has heard a leader",
            (false, false) => "has no leader",
        };
        parts.push(format!("server {id} {role}"));
    }
    parts.push(ranking("term", state, |server| server.current_term));
    parts.push(ranking("log", state, |server| server.last_entry));
    parts.join(sentences::NEXT_LINE)
}

/// Orders the servers by their terms or their logs, the newest first.
fn ranking<T: Ord>(noun: &str, state: &State, age: fn(&Server) -> T) -> String {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (id, server) in state.servers().iter().enumerate() {
        groups.entry(age(server)).or_default().push(id);
    }
    match &groups.values().rev().map(|ids| named("server", ids)).collect::<Vec<_>>()[..] {
        [_] => format!("all have the same {noun}"),
        groups => format!("the newest {noun} is at {}", groups.join(", an older one at ")),
    }
}

/// Describes a step: the event, what it does to each server, and the terms if they change.
fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let (actor, event) = event(before, action)?;
    let mut own = vec![event];
    own.extend(pre_vote(before, action, after).map(str::to_owned));
    let mut others = String::new();
    let servers = || before.servers().iter().zip(after.servers());
    for (id, (old, new)) in (0..).zip(servers()) {
        let mut changes = changes(old, new, after.new_candidate() == Some(id));
        if after.new_candidate() != Some(id) && is_prompted(action, id, old, new) {
            let result = if new.pre_votes.is_empty() { " in vain" } else { "" };
            changes.push(format!("asks for pre-votes{result}"));
        }
        // Terms are renumbered, so only a comparison with the leader shows that a log has grown.
        let is_source = |(was, leader): (&Server, &Server)| {
            let was_equal = was.leads() && was.last_entry == old.last_entry;
            leader.leads() && !new.leads() && leader.last_entry == new.last_entry && !was_equal
        };
        changes.extend(servers().any(is_source).then(|| "stores the leader's log".to_owned()));
        if Some(id) == actor {
            own.extend(changes);
        } else if !changes.is_empty() {
            others += &format!("; server {id} {}", joined(&changes));
        }
    }
    let terms = |state| ranking("term", state, |server| server.current_term);
    if terms(before) != terms(after) {
        others += &format!("; now {}", terms(after));
    }
    let subject = actor.map(|id| format!("server {id} ")).unwrap_or_default();
    Some(format!("{subject}{}{others}", joined(&own)))
}

/// Says what a server does with a request for a pre-vote, or with a pre-vote of an older term.
fn pre_vote(before: &State, action: Action, after: &State) -> Option<&'static str> {
    let Action::Receive(Message { from, to, term, body, .. }) = action else { return None };
    let server = before.servers().get(usize::from(to))?;
    let sent: Vec<Message> = serde_json::from_value(to_value(after)["in_flight"].take()).ok()?;
    let grants =
        sent.iter().filter(|it| (it.from, it.to, it.body) == (to, from, Body::PreVoteResponse));
    Some(match (body, grants.map(|it| it.term).max()) {
        (Body::PreVoteResponse, _) if term < server.current_term => "drops it",
        (Body::PreVote(_), _) if server.knows_leader => "ignores it, because it knows a leader",
        (Body::PreVote(log), _) if log < server.last_entry => {
            "ignores it, because its own log is newer"
        }
        (Body::PreVote(_), Some(own)) if own < term => "grants it in its own older term",
        (Body::PreVote(_), Some(_)) => "grants it in the term of the request",
        (Body::PreVote(_), None) if before.reaches(to, from) => "drops it",
        _ => return None,
    })
}

/// Returns whether a step has prompted server `id` to seek election. If it has not started a term,
/// it has asked for pre-votes. The state keeps no other sign of a pre-vote that is over.
fn is_prompted(action: Action, id: u8, old: &Server, new: &Server) -> bool {
    match action {
        Action::ElectionTimeout(server) => server == id,
        Action::Transfer(_, to) | Action::Receive(Message { to, body: Body::TimeoutNow, .. }) => {
            to == id && old.knows_leader && !new.knows_leader
        }
        _ => false,
    }
}

/// Returns the server that acts, if one does, and the event.
fn event(before: &State, action: Action) -> Option<(Option<u8>, String)> {
    let leads = |id| before.servers().get(usize::from(id)).is_some_and(Server::leads);
    let message = |it| message(before, it);
    Some(match action {
        Action::ElectionTimeout(id) => (Some(id), "times out".into()),
        Action::LeaseTimeout(id) if leads(id) => (Some(id), "checks its quorum".into()),
        Action::LeaseTimeout(id) => (Some(id), "misses its leader's heartbeats".into()),
        Action::Heartbeat(id) => (Some(id), "sends heartbeats".into()),
        Action::Propose(id) => (Some(id), "appends a command".into()),
        Action::Transfer(id, target) => (Some(id), format!("transfers its leadership to {target}")),
        Action::Restart(id) => (Some(id), "restarts".into()),
        Action::Receive(it) => (Some(it.to), format!("receives {}", message(it)?)),
        Action::ReceiveHeartbeat(it) => {
            (Some(it.to), format!("receives {}, but not its entries", message(it)?))
        }
        Action::Drop(it) => (None, format!("the network loses {} to {}", message(it)?, it.to)),
        Action::WidenGap(id) => {
            (None, format!("server {id} lags by two terms or more; suppose three"))
        }
        _ => return None,
    })
}

fn message(state: &State, Message { from, to, term, body, .. }: Message) -> Option<String> {
    let name = match body {
        Body::PreVote(_) => "a request for a pre-vote",
        Body::PreVoteResponse => "a pre-vote",
        Body::RequestVote(_) => "a request for a vote",
        Body::RequestVoteResponse(true) => "a vote",
        Body::RequestVoteResponse(false) => "a refusal to vote",
        Body::AppendEntries(_) => "a heartbeat",
        Body::AppendEntriesResponse(_) => "a response to a heartbeat",
        Body::TimeoutNow => "a request to start an election",
        _ => return None,
    };
    let age = match term.cmp(&state.servers().get(usize::from(to))?.current_term) {
        Ordering::Less => " (older term)",
        Ordering::Equal => "",
        Ordering::Greater => " (newer term)",
    };
    Some(format!("{name}{age} from {from}"))
}

fn changes(old: &Server, new: &Server, starts_term: bool) -> Vec<String> {
    let follows = |server: &Server| server.knows_leader && server.role == Role::Follower;
    let clauses = [
        (old.leads() && !new.leads(), "steps down"),
        (starts_term, "starts an election in a new term"),
        (!old.leads() && new.leads(), "becomes the leader"),
        (!old.leads() && new.leads() && !new.pre_votes.is_empty(), "goes on with its pre-vote"),
        (!follows(old) && follows(new), "follows the leader"),
        (follows(old) && !new.knows_leader && !starts_term, "forgets its leader"),
    ];
    clauses.iter().filter(|(is_true, _)| *is_true).map(|(_, it)| (*it).to_owned()).collect()
}
