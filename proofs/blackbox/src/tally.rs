//! The numbers of replies and retries that a test could and could not check.

use std::fmt;

use crate::{Property, Test};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Count {
    checked: u64,
    undecided: u64,
}

impl Count {
    pub(crate) fn add(&mut self, is_checked: bool) {
        self.checked += u64::from(is_checked);
        self.undecided += u64::from(!is_checked);
    }

    fn merge(&mut self, other: Self) {
        self.checked += other.checked;
        self.undecided += other.undecided;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) acknowledgements: Count,
    pub(crate) refusals: Count,
    pub(crate) reads: Count,
    pub(crate) retries: Count,
}

impl Tally {
    pub(crate) fn merge(&mut self, other: &Self) {
        self.acknowledgements.merge(other.acknowledgements);
        self.refusals.merge(other.refusals);
        self.reads.merge(other.reads);
        self.retries.merge(other.retries);
    }

    /// Returns the report for a check that was asked for, and has decided nothing in all runs.
    pub(crate) fn vacuity(&self, test: &Test) -> Option<String> {
        const HIDDEN: &str = "show each command as committed before a snapshot replaces it";
        let is_hidden = |count: Count| count.checked == 0 && count.undecided > 0;
        let (property, cure) = if is_hidden(self.acknowledgements) {
            (Property::Replies, HIDDEN)
        } else if is_hidden(self.reads) {
            (Property::Reads, HIDDEN)
        } else if test.reads && test.checks(Property::Reads) && self.reads.checked == 0 {
            (Property::Reads, "answer reads with the last applied command")
        } else {
            return None;
        };
        Some(format!(
            "vacuous: the check of `{property}` has decided nothing; {cure}, raise the number of \
             runs, or skip that property"
        ))
    }
}

/// Writes a new line for each kind that has occurred.
impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const HIDDEN: &str = "no view showed the entries as committed";
        for (kind, Count { checked, undecided }, cause) in [
            ("acknowledgements", self.acknowledgements, HIDDEN),
            ("refusals", self.refusals, "snapshots hid some entries"),
            ("reads", self.reads, HIDDEN),
            ("retried commands", self.retries, "the views did not show all applied commands"),
        ] {
            if checked + undecided > 0 {
                write!(f, "\n{kind}: {checked} checked")?;
            }
            if undecided > 0 {
                write!(f, ", {undecided} undecided because {cause}")?;
            }
        }
        Ok(())
    }
}
