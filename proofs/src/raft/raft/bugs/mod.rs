//! The known bugs of Raft, each seeded into the model, the implementation or both.
//!
//! Most bugs appear with few servers and terms. An exhaustive search from the initial state does
//! not reach Figure 8 of the Raft paper, so the checks of bugs that need diverging logs start in
//! that figure, through the parameter `start`. Random walks find every bug of the model from the
//! initial state: `bisim check raft --scope all --mutants`.

mod compaction;
mod control;
mod driver;
mod election;
mod messages;
mod replication;
mod rules;
mod voter;

use bisim::protocol::{Effect, Event, NodeId, Taken};
use bisim::raft::{Durable, HardState, Log, Server, Step as ShippedStep};
use bisim_models::common::Disabled;
use bisim_models::raft::{Action, Raft, ServerId, State};

use super::scenarios::{BACKTRACKING, FIGURE_2, POLLS};
use super::{Add, Implementation, RaftNode, RaftScope, SMALL};
use crate::checker::step_with;
use crate::cluster::{NodeMutation, Schedules, Scope as _};
use crate::evidence::{Bug, Mutant, explored_at};
use crate::refinement::{Edges, Failure};

/// Returns the known bugs of Raft, with their mutants.
pub(super) fn bugs() -> Vec<Bug> {
    vec![
        voter::forgotten_vote(),
        voter::forgotten_term(),
        election::cleared_vote(),
        election::stale_vote(),
        election::counted_twice(),
        voter::no_log_check(),
        voter::longest_log(),
        election::half_is_a_quorum(),
        voter::two_terms(),
        election::stays_leader(),
        replication::commits_old_term(),
        replication::truncates_match(),
        replication::stale_tail(),
        replication::unclamped_commit(),
        replication::own_length(),
        replication::goes_backwards(),
        replication::leader_truncates(),
        messages::stale_acknowledgement(),
        messages::wrong_command(),
        election::pre_vote_is_a_vote(),
        driver::answers_before_write(),
        driver::counts_before_write(),
        driver::no_session(),
        driver::never_writes(),
        rules::silent_leader(),
        rules::silent_to_one(),
        rules::asks_all_but_one(),
        election::skips_pre_vote(),
        voter::votes_in_the_past(),
        rules::accepts_the_past(),
        rules::ignores_the_gap(),
        rules::never_goes_back(),
        compaction::purged_is_a_conflict(),
        compaction::old_snapshot_truncates(),
        compaction::installs_below_applied(),
        compaction::snapshot_without_log(),
        compaction::snapshot_over_conflict(),
        super::recovery::steps_down_without_timer(),
        super::recovery::never_retransmits(),
        super::recovery::ignores_old_pre_vote(),
    ]
}

type Constants = &'static [(&'static str, u32)];

/// Constants of the model: servers, max_term, max_log, max_msgs, and the state to start in.
macro_rules! constants {
    ($servers:literal, $term:literal, $log:literal, $msgs:literal, $start:literal
        $(, $more:expr)*) => {
        &[
            ("servers", $servers),
            ("values", 1),
            ("max_term", $term),
            ("max_log", $log),
            ("max_msgs", $msgs),
            ("max_dup", 1),
            ("start", $start),
            $($more),*
        ]
    };
}

/// Two servers, one election.
const ELECTION: Constants = constants!(2, 2, 0, 2, 0);
/// Two servers, two elections.
const ELECTIONS: Constants = constants!(2, 3, 0, 2, 0);
/// Two servers, two elections, an entry.
const RE_ELECTED: Constants = constants!(2, 3, 1, 1, 0);
/// Two servers, one leader, an entry with one of two values.
const TWO_VALUES: Constants = &[("values", 2), ("max_term", 2), ("max_log", 1), ("max_msgs", 1)];
/// Two servers, one leader, two entries.
const ENTRIES: Constants = constants!(2, 2, 2, 2, 0);
/// Like `ENTRIES`, but a stale message must not lower `matchIndex` or `commitIndex`.
const HARDENED: Constants = constants!(2, 2, 2, 2, 0, ("hardened", 1));
/// Two servers, one leader, two entries, and snapshots of them.
const COMPACTED: Constants = constants!(2, 2, 2, 2, 0, ("hardened", 1), ("snapshots", 1));
/// Figure 8 (c), with leaders that send entries while they write them.
const UNSYNCED: Constants = constants!(3, 5, 2, 1, 1, ("hardened", 1), ("sync", 1));
/// Three servers that start in Figure 8 (c) of the Raft paper.
const FIGURE_8_C: Constants = constants!(3, 5, 1, 1, 1);
/// Like `FIGURE_8_C`, with room for the new leader's entry, and with a history of all past logs.
const FIGURE_8_C_LOGS: Constants = constants!(3, 5, 2, 1, 1, ("history", 1));
/// Three servers that start in Figure 8 (e) of the Raft paper.
const FIGURE_8_E: Constants = constants!(3, 4, 1, 1, 2);
/// Figure 8 (e), with leaders that send heartbeats also when there are entries to send.
const HEARTBEATS: Constants = constants!(3, 4, 1, 1, 2, ("max_entries", 2));

/// Two nodes without crashes or no-ops, whose logs have room for a command and its retry.
const RETRIES: RaftScope = RaftScope { no_op: false, writes: 1, crashes: 0, ..SMALL };
/// Two elections, with room for a message from the first one.
const TWO_ELECTIONS: RaftScope =
    RaftScope { max_term: 3, max_log: 1, writes: 1, crashes: 0, no_op: false, ..SMALL };
/// Two elections in which logs can diverge, without pipelining or fast backtracking.
const REJECTIONS: RaftScope = RaftScope { window: 1, fast_backtracking: false, ..BACKTRACKING };
/// Three nodes in one election, whose leader has nothing to send but heartbeats.
const OF_THREE: RaftScope =
    RaftScope { max_log: 0, crashes: 0, clients: 0, commands: 0, ..FIGURE_2 };
/// Two nodes with empty logs, and enough pre-vote rounds for one each.
const ONE_POLL: RaftScope =
    RaftScope { max_term: 2, max_log: 0, polls: 2, clients: 0, commands: 0, ..POLLS };

const FIGURE_2_PAPER: &str = "Ongaro & Ousterhout 2014, Figure 2, persistent state";

type Mutation = crate::checker::Mutation<Raft>;
/// The result of a mutated step of the model, or `None` to take the unmodified step.
type Step = Option<Result<State, Disabled>>;

type Code = NodeMutation<RaftNode>;
type NodeEvent = Event<RaftNode>;
type Effects = Vec<Effect<RaftNode>>;
type Steps = Vec<Taken<ShippedStep<Add>>>;

/// Returns a mutant of the model that must violate `property` in a search with `constants`.
fn model(bug: &Mutation, property: &'static str, constants: Constants) -> Mutant {
    explored_at(bug.clone(), property, constants)
}

/// Returns a mutant of the code that must fail `check` in an exhaustive search of `scope`.
fn edges(bug: Code, scope: RaftScope, check: Failure) -> Mutant {
    Edges::<Implementation>::mutant(bug, Some(scope.params()), check)
}

/// Returns a mutant of the code that must fail `check` on random schedules.
fn schedules(bug: Code, check: Failure) -> Mutant {
    Schedules::<Implementation>::mutant(bug, check)
}

/// Takes the model's `Receive` step, and then calls `change` with the next state and the receiver.
fn receiving(
    raft: &Raft,
    state: &State,
    action: &Action,
    change: impl Fn(&mut State, ServerId),
) -> Step {
    let Action::Receive { m } = action else { return None };
    step_with(raft, state, action, |next| change(next, m.mdest()))
}

/// Returns events that restart `server` with `log` on its disk, and then deliver `event`.
fn with_log(server: &Server<Add>, log: Log<Add>, event: NodeEvent) -> Vec<NodeEvent> {
    let (current_term, voted_for) = (server.current_term(), server.voted_for());
    let hard = HardState { current_term, voted_for };
    vec![Event::Recover(Durable { hard, log }), event]
}

/// Returns the last member of the cluster other than `node`.
fn last_other(node: &RaftNode) -> Option<NodeId> {
    node.core().config().members.ids().iter().copied().rfind(|id| *id != node.core().id())
}
