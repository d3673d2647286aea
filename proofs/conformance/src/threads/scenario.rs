//! Scenarios: the calls of each thread.

use std::fmt::{self, Debug};

use bisim_models::common::Value;
use serde::{Deserialize, Serialize};

/// The constructor arguments of a system under test, such as a capacity.
pub trait Setup: Value + Default {
    /// Formats the arguments for a report. Returns an empty string if there are none.
    fn describe(&self) -> String;
}

impl Setup for () {
    fn describe(&self) -> String {
        String::new()
    }
}

/// A test case for multithreaded code: the list of calls that each thread makes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Scenario<C, S = ()> {
    /// The constructor arguments of the system under test, such as a capacity.
    pub setup: S,
    /// The calls of each thread, in order.
    pub calls: Vec<Vec<C>>,
}

impl<C: Clone, S: Default> Scenario<C, S> {
    /// Creates a scenario with the default setup, in which thread `i` makes the calls `calls[i]`.
    pub fn new<const T: usize>(calls: [&[C]; T]) -> Self {
        Self::with(S::default(), calls)
    }
}

impl<C: Clone, S> Scenario<C, S> {
    /// Creates a scenario with the given `setup`, in which thread `i` makes the calls `calls[i]`.
    pub fn with<const T: usize>(setup: S, calls: [&[C]; T]) -> Self {
        Self { setup, calls: calls.map(<[C]>::to_vec).into() }
    }

    /// Returns the number of threads that make calls.
    pub fn threads(&self) -> usize {
        self.calls.len()
    }

    /// Returns the largest number of calls that one thread makes.
    pub fn rounds(&self) -> usize {
        self.calls.iter().map(Vec::len).max().unwrap_or(0)
    }
}

impl<C: Debug, S: Setup> fmt::Display for Scenario<C, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.setup.describe() {
            setup if setup.is_empty() => {}
            setup => write!(f, "{setup}: ")?,
        }
        for (thread, calls) in self.calls.iter().enumerate() {
            let between = if thread == 0 { "" } else { " | " };
            let names: Vec<_> = calls.iter().map(|call| format!("{call:?}")).collect();
            write!(f, "{between}{}", names.join(" "))?;
        }
        Ok(())
    }
}
