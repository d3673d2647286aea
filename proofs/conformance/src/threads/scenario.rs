//! Scenarios: the calls of each thread.

use std::fmt::{self, Debug};

use bisim_models::common::Value;
use serde::{Deserialize, Serialize};

/// The values that a system under test is made with, such as a capacity.
pub trait Setup: Value + Default {
    /// The values in words; empty if there are none.
    fn describe(&self) -> String;
}

impl Setup for () {
    fn describe(&self) -> String {
        String::new()
    }
}

/// A script of calls: one list for each thread.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Scenario<C, S = ()> {
    /// The values that the system under test is made with.
    pub setup: S,
    /// The calls of each thread, in order.
    pub calls: Vec<Vec<C>>,
}

impl<C: Clone, S: Default> Scenario<C, S> {
    /// Each of these threads makes these calls.
    pub fn new<const T: usize>(calls: [&[C]; T]) -> Self {
        Self::with(S::default(), calls)
    }
}

impl<C: Clone, S> Scenario<C, S> {
    /// Each of these threads makes these calls, on a system that is made in this way.
    pub fn with<const T: usize>(setup: S, calls: [&[C]; T]) -> Self {
        Self { setup, calls: calls.map(<[C]>::to_vec).into() }
    }

    /// The number of threads that make calls.
    pub fn threads(&self) -> usize {
        self.calls.len()
    }

    /// The most calls that one thread makes.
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
