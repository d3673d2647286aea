//! Events that no correct cluster sends: a node takes them too.

use std::fmt::Debug;

use bisim::consensus::{
    Durable, Log, LogIndex, Opaque as _, Record, Request, Snapshot, Suffix, Term,
};
use bisim::protocol::{Effect, Effects, Event, NodeId, Out as _, Protocol};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Command, Internal, Logged};
use bisim_proofs::cluster::Checked;
use bisim_proofs::raft::raft::Add;
use proptest::prelude::*;
use proptest::test_runner::TestCaseResult;

pub(super) type Entry = bisim::consensus::Entry<Add>;

fn number() -> impl Strategy<Value = u64> + Clone {
    prop_oneof![8 => 0..4_u64, 1 => Just(u64::MAX - 1), 1 => Just(u64::MAX)]
}

pub(super) fn term() -> impl Strategy<Value = Term> + Clone {
    number().prop_map(Term)
}

pub(super) fn index() -> impl Strategy<Value = LogIndex> + Clone {
    number().prop_map(LogIndex)
}

pub(super) fn command() -> impl Strategy<Value = Command<u64>> {
    (0..2_u64, 0..3_u64, any::<u64>()).prop_map(|(client, sequence, command)| Command {
        client: ClientId(client),
        sequence: SequenceNumber(sequence),
        command,
    })
}

pub(super) fn entries() -> impl Strategy<Value = Vec<Entry>> {
    let entry = (0..4_u64, proptest::option::of(command())).prop_map(|(term, command)| {
        let command = command.map_or_else(Logged::no_op, Logged::Command);
        Entry { term: Term(term), command }
    });
    proptest::collection::vec(entry, 0..3)
}

fn log() -> impl Strategy<Value = Log<Add>> {
    entries().prop_map(|entries| entries.into_iter().collect())
}

pub(super) fn suffix() -> impl Strategy<Value = Suffix<Add>> {
    let snapshot = (index(), term()).prop_map(|(last_included_index, last_included_term)| {
        let state = vec![Internal::State(1).into()];
        Snapshot { last_included_index, last_included_term, state }.into()
    });
    (index(), proptest::option::of(snapshot), entries())
        .prop_map(|(after, snapshot, entries)| Suffix { after, snapshot, entries: entries.into() })
}

/// Any event of a node that replicates a log: any message from anybody, any timer, any request, any
/// disk.
pub(super) fn event<N, H>(
    message: impl Strategy<Value = N::Message> + 'static,
    timer: impl Strategy<Value = N::Timer> + 'static,
    hard: impl Strategy<Value = H> + 'static,
) -> impl Strategy<Value = Event<N>>
where
    N: Checked
        + Protocol<
            Request = Request<Command<u64>>,
            Record = Record<Add, H>,
            Durable = Durable<Add, H>,
        >,
    H: Debug + 'static,
{
    let record = index().prop_map(|last_index| Record { last_index, ..Record::default() });
    let disk = (hard, log()).prop_map(|(hard, log)| Durable { hard, log });
    prop_oneof![
        12 => (0..5_u32, message)
            .prop_map(|(from, message)| Event::Message { from: NodeId(from), message }),
        3 => timer.prop_map(Event::Fired),
        2 => command().prop_map(|command| Event::Request(Request::Propose(command))),
        1 => proptest::collection::vec(command(), 0..3)
            .prop_map(|commands| Event::Request(Request::ProposeAll(commands))),
        1 => record.prop_map(Event::Durable),
        1 => disk.prop_map(Event::Recover),
        1 => (0..5_u32).prop_map(|node| Event::Disconnected(NodeId(node))),
    ]
}

/// A node is total and deterministic, and an event that it ignores leaves it as it was. `check`
/// sees the effects of each event.
pub(super) fn takes<N: Checked>(
    mut node: N,
    events: Vec<Event<N>>,
    check: impl Fn(&[Effect<N>], &Effects<N>) -> TestCaseResult,
) -> TestCaseResult {
    let mut buffer: Effects<N> = Effects::new();
    for event in events {
        let before = node.clone();
        let again = Effects::<_, ()>::naming_from(buffer.next_write(), buffer.latest_write());
        let mut again = (before.clone(), again);
        node.handle(event.clone(), &mut buffer);
        again.0.handle(event, &mut again.1);
        prop_assert_eq!(&again.0, &node);
        let effects: Vec<_> = buffer.drain().collect();
        prop_assert_eq!(again.1.list(), &effects[..]);
        if effects.iter().any(|effect| matches!(effect, Effect::Ignore(_))) {
            prop_assert_eq!(effects.len(), 1);
            prop_assert_eq!(&before, &node);
        }
        check(&effects, &buffer)?;
    }
    Ok(())
}
