//! A node of Raft takes any event.

use std::sync::Arc;

use bisim::protocol::{Effect, Effects, NodeId, Out as _};
use bisim::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Config, Conflict, HardState,
    InstallSnapshot, Members, Message, Node, RequestVote, RequestVoteResponse, Timer,
};
use bisim::replica::Replica;
use bisim::state_machine::Internal;
use bisim_proofs::raft::raft::{Add, RaftNode};
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;

use super::super::any::{self, entries, index, term};

fn any_message() -> impl Strategy<Value = Message<Add>> {
    let ask = (term(), index(), term()).prop_map(|(term, last_log_index, last_log_term)| {
        RequestVote { term, last_log_index, last_log_term }
    });
    let append = (term(), index(), term(), entries(), index()).prop_map(
        |(term, prev_log_index, prev_log_term, entries, leader_commit)| {
            let entries = entries.into();
            AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit }
        },
    );
    let conflict = (proptest::option::of(term()), index())
        .prop_map(|(term, first_index)| Conflict { term, first_index });
    let result = prop_oneof![
        index().prop_map(|match_index| AppendResult::Success { match_index }),
        (index(), proptest::option::of(conflict)).prop_map(|(prev_log_index, conflict)| {
            AppendResult::Failure { prev_log_index, conflict }
        }),
        (index(), 0..3_usize).prop_map(|(last_included_index, received)| {
            AppendResult::Partial { last_included_index, received }
        }),
    ];
    prop_oneof![
        ask.clone().prop_map(Message::RequestVote),
        ask.prop_map(Message::PreVote),
        (term(), any::<bool>()).prop_map(|(term, vote_granted)| {
            Message::RequestVoteResponse(RequestVoteResponse { term, vote_granted })
        }),
        append.prop_map(Message::AppendEntries),
        (term(), index(), term(), 0..3_usize, any::<bool>()).prop_map(
            |(term, last_included_index, last_included_term, offset, done)| {
                let data = vec![Internal::State(1).into()];
                Message::InstallSnapshot(Box::new(InstallSnapshot {
                    term,
                    last_included_index,
                    last_included_term,
                    offset,
                    data,
                    done,
                }))
            }
        ),
        (term(), result).prop_map(|(term, result)| {
            Message::AppendEntriesResponse(AppendEntriesResponse { term, result })
        }),
        term().prop_map(|term| Message::PreVoteResponse { term }),
    ]
}

/// A node writes at most once, before it sends anything, and sends nothing before its latest write.
fn writes_first(effects: &[Effect<RaftNode>], buffer: &Effects<RaftNode>) -> TestCaseResult {
    let write = |effect: &Effect<RaftNode>| matches!(effect, Effect::Write { .. });
    prop_assert!(effects.iter().filter(|effect| write(effect)).count() <= 1);
    let first_send = effects.iter().position(|e| matches!(e, Effect::Send { .. }));
    let late = effects.iter().skip(first_send.unwrap_or(effects.len())).any(write);
    prop_assert!(!late, "a write after a message");
    let latest = buffer.latest_write();
    let mut sent = effects.iter().filter_map(|effect| match effect {
        Effect::Send { after, .. } => Some(*after),
        _ => None,
    });
    prop_assert!(sent.all(|after| after == latest), "a message before the latest write");
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_node_takes_any_event(
        me in 0..5_u32,
        nodes in 0..5_u32,
        switches in (any::<bool>(), any::<bool>(), 0..3_usize, 0..3_usize),
        events in proptest::collection::vec(any::event::<RaftNode, _>(
            any_message(),
            prop_oneof![Just(Timer::Election), Just(Timer::Heartbeat), Just(Timer::Lease)],
            (term(), proptest::option::of(0..4_u32)).prop_map(|(current_term, vote)| HardState {
                current_term,
                voted_for: vote.map(NodeId),
            }),
        ), 1..80),
    ) {
        let (everything, pre_vote, max_entries, window) = switches;
        let members = Members::first(nodes);
        let config = match everything {
            true => Config { pre_vote, max_entries, window, ..Config::recommended(members) },
            false => Config { pre_vote, max_entries, window, ..Config::figure_2(members) },
        };
        let node = Replica::new(Node::new(NodeId(me), Arc::new(config)));
        any::takes(node, events, writes_first)?;
    }
}
