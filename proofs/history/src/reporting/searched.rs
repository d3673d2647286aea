//! The linearizability check of operations in memory, against a specification of the caller.

use crate::reporting::report::Outcome;
use crate::searching::part::smallest_part;
use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Limits, run};
use crate::specification::{Operation, Specification};

/// Checks whether `operations` are linearizable with respect to `specification`.
///
/// Searches for a sequential order in which each operation returns its recorded result, and which
/// respects real time: an operation that completed before another began comes first.
///
/// ```
/// use bisim_history::{Limits, Operation, Outcome, Specification, search};
///
/// /// A source of the IDs 0, 1, 2 and so on. An operation is the ID that it got, if that is known.
/// struct Ids;
///
/// impl Specification for Ids {
///     type Operation = Option<u32>;
///     type State = u32;
///
///     fn initial(&self) -> u32 {
///         0
///     }
///
///     fn step(&self, next: &u32, id: &Option<u32>) -> Option<u32> {
///         id.is_none_or(|id| id == *next).then_some(next + 1)
///     }
///
///     fn unanswered(&self, _: &Option<u32>) -> Option<Option<u32>> {
///         Some(None)
///     }
/// }
///
/// let history = [
///     Operation { call: Some(0), begin: 0, end: Some(1) },
///     Operation { call: Some(0), begin: 2, end: Some(3) },
/// ];
/// let found = search(&Ids, &history, Limits::default());
/// assert_eq!(found.outcome(), Outcome::NotLinearizable);
/// assert_eq!(found.witness(), [0, 1]);
/// ```
pub fn search<'h, S: Specification>(
    specification: &'h S,
    operations: &'h [Operation<S::Operation>],
    limits: Limits<'h>,
) -> SearchReport<'h, S> {
    let answer = run(specification, operations, Rules::default(), limits.into(), |_| 0).answer;
    SearchReport { specification, operations, limits, answer }
}

/// The result of a [`search`].
pub struct SearchReport<'h, S: Specification> {
    specification: &'h S,
    operations: &'h [Operation<S::Operation>],
    limits: Limits<'h>,
    answer: Answer,
}

impl<S: Specification> SearchReport<'_, S> {
    /// Returns the verdict. It is [`Vacuous`](Outcome::Vacuous) if no operation has a response.
    pub fn outcome(&self) -> Outcome {
        match self.answer {
            Answer::Yes(_) if self.operations.iter().all(|it| it.end.is_none()) => Outcome::Vacuous,
            Answer::Yes(_) => Outcome::Linearizable,
            Answer::No(_) => Outcome::NotLinearizable,
            Answer::Unknown(_) => Outcome::Unknown,
        }
    }

    /// Returns the indices of the operations that justify the verdict, or none if it is unknown.
    ///
    /// For a linearizable history, this is a valid sequential order, which may omit operations
    /// whose outcome is unknown.
    ///
    /// For a violation, each call runs further searches to find a small set of operations. They
    /// have no valid order even if each other operation may take effect at any time after its
    /// invocation, or never. Removing any one of them would allow an order, unless the limits or a
    /// fixed budget of work ended the searches early.
    pub fn witness(&self) -> Vec<usize> {
        match &self.answer {
            Answer::Yes(order) => order.clone(),
            Answer::No(end) => {
                smallest_part(self.specification, self.operations, *end, self.limits)
            }
            Answer::Unknown(_) => Vec::new(),
        }
    }
}
