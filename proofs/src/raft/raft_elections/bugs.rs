//! The known bugs of Raft's elections. Each changes one rule of a server.

use bisim_models::common::Disabled;
use bisim_models::raft_elections::{
    Action, Body, Input, Message, RaftElections, Reaction, Rules, Server, Timer,
};
use bisim_models::scope::Scopes;

use crate::checker::Mutation;
use crate::evidence::{Bug, Mutant, explored_at, known};

type Reacted = Result<Reaction, Disabled>;

const PROGRESS: &str = "one leader serves, or no server is electable";
const CATCH_UP: &str = "each neighbour of a leader has its log";
const TRANSFER: &str = "a transfer in the latest term to an electable server succeeds";

/// Returns the seeded bugs of this target.
pub(super) fn bugs() -> Vec<Bug> {
    vec![
        no_pre_vote(),
        no_check_quorum(),
        drops_old_pre_vote(),
        pre_vote_in_voters_term(),
        silent_to_old_leader(),
        never_forgets_leader(),
        pre_vote_as_leader(),
        pre_vote_in_transfer(),
        no_vote_in_transfer(),
    ]
}

/// Returns a mutant whose servers follow `react` instead of [`Rules::react`]. It must violate
/// `property` within the named `scope`, in which the unmodified model passes.
fn reacting(
    react: impl Fn(&Rules, u8, &Server, Input) -> Reacted + Send + Sync + 'static,
    property: &'static str,
    scope: &str,
) -> Mutant {
    let mutation = Mutation::new(move |model: &RaftElections, state, action| {
        Some(model.step_by(state, action, &react))
    });
    let scope = RaftElections::SCOPES.iter().find(|it| it.name == scope);
    explored_at(mutation, property, scope.expect("the model has the scope").constants)
}

/// Like [`reacting`], for `constants` that make each message a step. It omits `WidenGap`.
fn by_message(
    react: impl Fn(&Rules, u8, &Server, Input) -> Reacted + Send + Sync + 'static,
    constants: &'static [(&'static str, u32)],
) -> Mutant {
    let mutation = Mutation::new(move |model: &RaftElections, state, action| match action {
        Action::WidenGap(_) => Some(Err(Disabled("the gap stays as it is"))),
        _ => Some(model.step_by(state, action, &react)),
    });
    explored_at(mutation, PROGRESS, constants)
}

/// Returns the rules of a server that ignores some messages.
fn ignoring(
    ignores: fn(&Server, Message) -> bool,
) -> impl Fn(&Rules, u8, &Server, Input) -> Reacted + Copy {
    move |rules, id, server, input| match input {
        Input::Receive(message) if ignores(server, message) => Err(Disabled("it is ignored")),
        _ => rules.react(id, server, input),
    }
}

fn no_pre_vote() -> Bug {
    let react = |rules: &Rules, id, server: &Server, input| {
        let mut rules = *rules;
        rules.pre_vote = false;
        rules.react(id, server, input)
    };
    known("raft/no-pre-vote", "own")
        .title("without pre-vote, a server that cannot hear the leader deposes it again and again")
        .source("Cloudflare's outage of November 2020, as Howard and Abraham explain it, 2020")
        .killed_by([reacting(react, PROGRESS, "chain")])
}

fn no_check_quorum() -> Bug {
    let react = |rules: &Rules, id, server: &Server, input| {
        let mut rules = *rules;
        rules.check_quorum = false;
        rules.react(id, server, input)
    };
    known("raft/no-check-quorum", "own")
        .title(
            "with pre-vote but no check-quorum, a leader without a majority keeps its followers \
             from electing another",
        )
        .source(
            "Howard and Abraham, Raft does not Guarantee Liveness in the face of Network Faults, \
             2020",
        )
        .killed_by([reacting(react, PROGRESS, "star")])
}

fn drops_old_pre_vote() -> Bug {
    let react = ignoring(|server, message| {
        matches!(message.body, Body::PreVote(_)) && message.term < server.current_term
    });
    known("raft/drops-old-pre-vote", "own")
        .title("a server drops a pre-vote request for an earlier term, so the best log cannot win")
        .source("etcd-io/etcd 8501")
        .killed_by([
            by_message(react, &[("timing", 1), ("network", 1), ("starts", 1), ("max_term", 3)]),
            reacting(react, PROGRESS, "far-terms"),
        ])
}

fn pre_vote_in_voters_term() -> Bug {
    let responding = |rules: &Rules, id, server: &Server, mut input| {
        if let Input::Receive(Message { body: Body::PreVote(_), term, .. }) = &mut input
            && *term > server.current_term + 1
        {
            *term = server.current_term;
        }
        rules.react(id, server, input)
    };
    // The candidate drops a response from a term below its own, so this mutant sends none.
    let react = ignoring(|server, message| {
        matches!(message.body, Body::PreVote(_)) && message.term > server.current_term + 1
    });
    known("raft/pre-vote-in-voters-term", "own")
        .title("a pre-vote is granted in the voter's term, so a candidate that is ahead drops it")
        .source("etcd-io/etcd 8243")
        .killed_by([
            by_message(responding, &[("timing", 1), ("servers", 2), ("max_term", 2)]),
            reacting(react, PROGRESS, "far-terms"),
        ])
}

fn silent_to_old_leader() -> Bug {
    let react = ignoring(|server, message| {
        matches!(message.body, Body::AppendEntries(_)) && message.term < server.current_term
    });
    known("raft/silent-to-old-leader", "own")
        .title("a server ignores the heartbeats of an earlier term, so it never rejoins")
        .source("own")
        .killed_by([reacting(react, CATCH_UP, "far-terms")])
}

fn never_forgets_leader() -> Bug {
    let react = |rules: &Rules, id, server: &Server, input| {
        let mut reaction = rules.react(id, server, input)?;
        if matches!(input, Input::Timeout(_)) && !server.leads() {
            reaction.server.knows_leader |= server.knows_leader;
        }
        Ok(reaction)
    };
    known("raft/never-forgets-leader", "own")
        .title("no timeout makes a follower forget its leader, so it never grants a pre-vote")
        .source("own")
        .killed_by([reacting(react, PROGRESS, "chain")])
}

fn pre_vote_as_leader() -> Bug {
    let react = |rules: &Rules, id, server: &Server, input| {
        let mut reaction = rules.react(id, server, input)?;
        if reaction.server.leads() && !server.leads() {
            reaction.server.pre_votes = server.pre_votes;
        }
        Ok(reaction)
    };
    known("raft/pre-vote-as-leader", "own")
        .title("a new leader goes on with its pre-vote for the next term, and deposes itself")
        .source("databendlabs/openraft commit 511f33c7")
        .killed_by([reacting(react, "a leader starts no term", "two-messages")])
        .harming("a leader starts no term", &[("max_term", 2)])
}

fn pre_vote_in_transfer() -> Bug {
    let react = |rules: &Rules, id, server: &Server, input| match input {
        Input::Receive(Message { body: Body::TimeoutNow, .. }) => {
            rules.react(id, server, Input::Timeout(Timer::Election))
        }
        _ => rules.react(id, server, input),
    };
    known("raft/pre-vote-in-transfer", "own")
        .title("the target of a transfer starts a pre-vote, which the other followers refuse")
        .source("lni/dragonboat commit 1c7ebd3")
        .killed_by([reacting(react, TRANSFER, "four-two-way")])
}

fn no_vote_in_transfer() -> Bug {
    let react = ignoring(|server, message| {
        matches!(message.body, Body::RequestVote(_)) && server.knows_leader
    });
    known("raft/no-vote-in-transfer", "own")
        .title("a follower that knows a leader ignores every candidate, even a transfer's target")
        .source("dissertation 4.2.3, without its exception; etcd-io/raft commit 36d7d43")
        .killed_by([reacting(react, TRANSFER, "four-two-way")])
}
