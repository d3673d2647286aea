//! The state machine: a key-value store with a counter.

use std::collections::HashMap;

use bisim_node::{StateMachine, digest_of};
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize)]
#[serde(from = "Stored")]
pub(crate) struct Store {
    values: HashMap<String, String>,
    counter: i64,
    /// The sum of the digests of all entries. `apply` updates it, so `digest` takes constant time.
    #[serde(skip)]
    sum: u64,
}

/// The fields of a [`Store`] that a snapshot holds.
#[derive(Deserialize)]
struct Stored {
    values: HashMap<String, String>,
    counter: i64,
}

impl From<Stored> for Store {
    fn from(Stored { values, counter }: Stored) -> Self {
        let sum = values.iter().map(|entry| digest_of(&entry)).fold(0, u64::wrapping_add);
        Self { values, counter, sum }
    }
}

impl Store {
    fn put(&mut self, key: String, value: String) {
        self.delete(&key);
        self.sum = self.sum.wrapping_add(digest_of(&(&key, &value)));
        self.values.insert(key, value);
    }

    fn delete(&mut self, key: &str) {
        if let Some(entry) = self.values.remove_entry(key) {
            self.sum = self.sum.wrapping_sub(digest_of(&entry));
        }
    }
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
            Command::Put(key, value) => self.put(key, value),
            Command::Delete(key) => self.delete(&key),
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

    fn digest(&self) -> Option<u64> {
        Some(digest_of(&(self.sum, self.counter)))
    }

    fn version() -> u64 {
        0
    }
}
