//! The history that the clients saw, and the check that it is linearizable.

use std::collections::BTreeMap;

use bisim::state_machine::{KeyValue, KeyValueCommand, StateMachine};
use bisim_history::{Limits, Outcome as Verdict, Specification, search};

use super::failures::NOT_LINEARIZABLE;

/// An operation on the simulated key-value store. No two operations write the same value.
pub type Operation = KeyValueCommand<u32, u64>;

/// The result of an [`Operation`]: the value of the key before it, or `None` if the key was absent.
pub type Outcome = Option<u64>;

/// One operation of a client, with its outcome if there is one.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Call {
    client: u64,
    operation: Operation,
    outcome: Option<Outcome>,
}

type Record = bisim_history::Operation<Call>;

/// The clients' operations, grouped by key. Linearizability is a local property (Herlihy and Wing
/// 1990), so each key is checked separately.
#[derive(Default)]
pub(crate) struct History {
    keys: BTreeMap<u32, Vec<Record>>,
    /// The key of each client's last operation, and its index among that key's records.
    last: BTreeMap<u64, (u32, usize)>,
    clock: usize,
}

impl History {
    pub(crate) fn invoke(&mut self, client: u64, operation: Operation) {
        self.clock += 1;
        let key = key_of(&operation);
        let records = self.keys.entry(key).or_default();
        self.last.insert(client, (key, records.len()));
        let call = Call { client, operation, outcome: None };
        records.push(Record { call, begin: self.clock, end: None });
    }

    pub(crate) fn complete(&mut self, client: u64, outcome: Outcome) {
        self.clock += 1;
        let (key, place) = self.last[&client];
        let records = self.keys.get_mut(&key).expect("its last operation was recorded");
        (records[place].call.outcome, records[place].end) = (Some(outcome), Some(self.clock));
    }

    /// Checks that the history is linearizable.
    ///
    /// # Errors
    /// Describes the first key whose operations are not linearizable, or exceed the search limit.
    pub(crate) fn judge(&self) -> Result<(), String> {
        for (key, records) in &self.keys {
            let found = search(&Machine, records, Limits::default());
            match found.outcome() {
                Verdict::Linearizable | Verdict::Vacuous => {}
                Verdict::NotLinearizable => {
                    let part: Vec<_> =
                        found.witness().iter().map(|&id| text(&records[id])).collect();
                    return Err(format!("{NOT_LINEARIZABLE}: key {key}: {}", part.join("; ")));
                }
                _ => {
                    return Err(format!(
                        "the linearizability check of key {key} gave up at its search limit"
                    ));
                }
            }
        }
        Ok(())
    }
}

fn text(Record { call: Call { client, operation, outcome }, begin, end }: &Record) -> String {
    match end {
        Some(end) => {
            let value = outcome.flatten();
            format!("c{client} {operation:?} = {value:?} ({begin}..{end})")
        }
        None => format!("c{client} {operation:?} ({begin}..)"),
    }
}

fn key_of(operation: &Operation) -> u32 {
    match operation {
        KeyValueCommand::Get(key)
        | KeyValueCommand::Put(key, _)
        | KeyValueCommand::Delete(key)
        | KeyValueCommand::CompareAndSwap(key, _, _) => *key,
    }
}

/// The sequential specification for the linearizability check: an unreplicated key-value store.
struct Machine;

impl Specification for Machine {
    type Operation = Call;
    type State = KeyValue<u32, u64>;

    fn initial(&self) -> Self::State {
        KeyValue::default()
    }

    fn step(&self, state: &Self::State, call: &Call) -> Option<Self::State> {
        let mut next = state.clone();
        let outcome = next.apply(&call.operation);
        call.outcome.is_none_or(|seen| seen == outcome).then_some(next)
    }

    fn unanswered(&self, call: &Call) -> Option<Call> {
        let reads = matches!(call.operation, KeyValueCommand::Get(_));
        (!reads).then_some(Call { outcome: None, ..*call })
    }
}

#[cfg(test)]
mod tests {
    use super::History;
    use bisim::state_machine::KeyValueCommand::{Get, Put};

    #[test]
    fn a_stale_read_is_found() {
        let mut history = History::default();
        history.invoke(1, Put(0, 7));
        history.complete(1, None);
        history.invoke(2, Get(0));
        assert_eq!(history.judge(), Ok(()));
        history.complete(2, None);
        let why = history.judge().unwrap_err();
        assert!(why.contains("c2 Get(0) = None (3..4)"), "{why}");
    }

    #[test]
    fn operations_at_the_same_time_have_either_order() {
        let mut history = History::default();
        history.invoke(1, Put(0, 7));
        history.invoke(2, Get(0));
        history.complete(2, Some(7));
        history.invoke(3, Get(1));
        history.complete(3, None);
        assert_eq!(history.judge(), Ok(()));
    }
}
