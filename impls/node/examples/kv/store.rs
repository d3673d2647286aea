//! The state machine: a key-value store with a counter.

use std::collections::HashMap;

use bisim_node::StateMachine;
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Store {
    values: HashMap<String, String>,
    counter: i64,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Put(String, String),
    Delete(String),
    Add(i64),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Query {
    Get(String),
    Count,
}

impl StateMachine for Store {
    type Command = Command;
    /// The counter after the command, or `None` if it would overflow.
    type Output = Option<i64>;
    type Query = Query;
    type Answer = Option<String>;

    fn apply(&mut self, command: Command) -> Option<i64> {
        match command {
            Command::Put(key, value) => _ = self.values.insert(key, value),
            Command::Delete(key) => _ = self.values.remove(&key),
            Command::Add(amount) => self.counter = self.counter.checked_add(amount)?,
        }
        Some(self.counter)
    }

    fn query(&self, query: Query) -> Option<String> {
        match query {
            Query::Get(key) => self.values.get(&key).cloned(),
            Query::Count => Some(self.counter.to_string()),
        }
    }
}
