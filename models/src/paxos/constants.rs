//! The constants that voting and Paxos share: acceptors, values, ballots and quorums.

use std::sync::Arc;

use crate::common::{Parameter, ParameterError, Params, SmallSet};

/// The id of an acceptor, counted from 0.
pub type Acceptor = u8;
/// A ballot number, counted from 0. Where the specifications use -1 for "no ballot yet", the models
/// use `None`, which also sorts below every ballot.
pub type Ballot = u8;
/// The id of a proposed value, counted from 0.
pub type ValueId = u8;

/// The constants `Acceptor`, `Value`, `Ballot` and `Quorum` of the specifications.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Constants {
    /// The number of acceptors.
    pub acceptors: u8,
    /// The number of values that can be proposed.
    pub values: u8,
    /// The largest ballot; the smallest is 0.
    pub max_ballot: Ballot,
    /// The minimal majorities of the acceptors. Larger quorums need no check: each contains a
    /// minimal one, which satisfies every guard and property that the larger one does.
    quorums: Arc<[SmallSet]>,
}

impl Constants {
    /// The parameters of the models `voting` and `paxos`.
    pub const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("acceptors", "acceptors; a quorum is a majority of them", (1, 7), [3; 3]),
        Parameter::count("values", "values that can be proposed", (1, 4), [2; 3]),
        Parameter::count("max_ballot", "the largest ballot; the smallest is 0", (0, 5), [1, 2, 2]),
    ];

    /// Creates the constants, with majorities as quorums.
    ///
    /// # Panics
    /// Panics unless `acceptors` is between 1 and 16.
    pub fn new(acceptors: u8, values: u8, max_ballot: Ballot) -> Self {
        assert!((1..=16).contains(&acceptors), "quorums are listed one by one");
        let constants = Self { acceptors, values, max_ballot, quorums: Arc::new([]) };
        let quorums = constants.subsets(usize::from(acceptors) / 2 + 1).collect();
        Self { quorums, ..constants }
    }

    /// Creates the constants from the parameters `acceptors`, `values` and `max_ballot`.
    pub fn from_params(params: &Params) -> Self {
        Self::try_from_params(params).unwrap_or_else(|error| panic!("{error}"))
    }

    pub(super) fn try_from_params(params: &Params) -> Result<Self, ParameterError> {
        if params.get("acceptors") == 0 {
            return Err(ParameterError("acceptors=0 leaves no quorum: use at least 1".to_owned()));
        }
        Ok(Self::new(
            params.at_most("acceptors", 16)?,
            params.byte("values")?,
            params.byte("max_ballot")?,
        ))
    }

    /// Returns the ids of all acceptors.
    pub fn acceptors(&self) -> impl Iterator<Item = Acceptor> + use<> {
        0..self.acceptors
    }

    /// Returns all values that can be proposed.
    pub fn values(&self) -> impl Iterator<Item = ValueId> + use<> {
        0..self.values
    }

    /// Returns all ballots, in ascending order.
    pub fn ballots(&self) -> impl Iterator<Item = Ballot> + use<> {
        0..=self.max_ballot
    }

    /// Returns every set of exactly `size` acceptors.
    pub fn subsets(&self, size: usize) -> impl Iterator<Item = SmallSet> + use<> {
        (0..1_u32 << self.acceptors).map(members).filter(move |subset| subset.len() == size)
    }

    /// Returns whether some quorum satisfies a condition.
    pub fn some_quorum(&self, condition: impl Fn(SmallSet) -> bool) -> bool {
        self.quorums.iter().any(|&quorum| condition(quorum))
    }

    /// Returns whether these acceptors contain a quorum.
    pub fn contains_quorum(&self, acceptors: SmallSet) -> bool {
        acceptors.is_majority_of(usize::from(self.acceptors))
    }
}

/// Returns the set of the positions at which `bits` has a one.
fn members(bits: u32) -> SmallSet {
    (0..SmallSet::CAPACITY).filter(|&member| bits & 1 << member != 0).collect()
}

#[cfg(test)]
mod tests {
    use super::Constants;

    #[test]
    fn any_two_quorums_intersect() {
        for acceptors in 1..=7 {
            let constants = Constants::new(acceptors, 1, 0);
            assert!(!constants.quorums.is_empty());
            for &a in &*constants.quorums {
                assert!(constants.contains_quorum(a));
                assert!(a.iter().all(|member| !constants.contains_quorum(a.without(member))));
                assert!(constants.quorums.iter().all(|b| b.iter().any(|m| a.contains(m))));
            }
        }
    }
}
