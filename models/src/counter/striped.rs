//! A striped counter, whose reader adds up the stripes one at a time. The model shows what such a
//! sum guarantees, and what it does not.
//!
//! It follows `LongAdder` in Java's `java.util.concurrent.atomic`. Threads add repeatedly, each
//! time to any stripe. Every addition is a distinct power of two, so a sum shows which additions it
//! has counted. One reader performs a *look*: it reads the stripes in turn, and returns their sum.
//!
//! A ghost variable, which no guard reads, records every value that the count has had since the
//! look began. A linearizable counter would always return one of those values. This counter is not
//! linearizable, and the model reaches a sum that the count never had. Its weaker invariants hold.

use serde::{Deserialize, Serialize};

use crate::common::{Disabled, Parameter, ParameterError, Params, SortedSet, Spec, StateProperty};
use crate::spec_model;

/// The progress of the reader that sums the stripes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Look {
    /// The reader has not started.
    Idle,
    /// The reader is partway through the stripes.
    Reading {
        /// The number of stripes read so far.
        read: u8,
        /// The sum of those stripes.
        sum: u32,
    },
    /// The reader has returned.
    Returned {
        /// The sum that it returned.
        sum: u32,
    },
}

/// The state of the stripes, the adding threads and the reader.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct State {
    /// The value of each stripe.
    pub stripes: Vec<u32>,
    /// The number of additions that each thread has left to make.
    pub left: Vec<u8>,
    /// The reader's progress.
    pub look: Look,
    /// Ghost: every value that the count had while the reader was running, in ascending order.
    pub moments: SortedSet<u32>,
}

impl State {
    /// Returns the true count: the sum of all stripes in this state.
    pub fn count(&self) -> u32 {
        self.stripes.iter().sum()
    }

    /// Returns the reader's sum, or `None` if the reader has not returned yet.
    fn returned(&self) -> Option<u32> {
        match self.look {
            Look::Returned { sum } => Some(sum),
            _ => None,
        }
    }
}

/// A step of an adding thread or of the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// A thread adds to a stripe.
    Increment {
        /// The thread.
        thread: u8,
        /// The stripe.
        stripe: u8,
    },
    /// The reader starts.
    Begin,
    /// The reader adds the next stripe to its sum.
    Read,
    /// The reader returns its sum.
    Return,
}

/// The model `striped-counter`: threads that add to stripes, and one reader that sums them.
#[derive(Clone, Debug)]
pub struct StripedCounter {
    threads: u8,
    stripes: u8,
    increments: u8,
}

type Next = Result<State, Disabled>;

impl StripedCounter {
    /// Adds to one stripe. Each addition is a distinct power of two, so a sum shows which it
    /// counted.
    fn increment(&self, state: &State, thread: u8, stripe: u8) -> Next {
        if thread >= self.threads || stripe >= self.stripes {
            return Err(Disabled("there is no such thread or stripe"));
        }
        if state.left[usize::from(thread)] == 0 {
            return Err(Disabled("the thread has made its additions"));
        }
        let mut next = state.clone();
        let left = &mut next.left[usize::from(thread)];
        *left -= 1;
        let addition = thread * self.increments + *left;
        next.stripes[usize::from(stripe)] += 1 << addition;
        if matches!(state.look, Look::Reading { .. }) {
            next.moments.insert(next.count());
        }
        Ok(next)
    }

    fn begin(state: &State) -> Next {
        if state.look != Look::Idle {
            return Err(Disabled("the reader has begun its sum already"));
        }
        let moments = SortedSet::from(vec![state.count()]);
        Ok(State { look: Look::Reading { read: 0, sum: 0 }, moments, ..state.clone() })
    }

    /// Adds the next stripe to the reader's sum.
    fn read(&self, state: &State) -> Next {
        let Look::Reading { read, sum } = state.look else {
            return Err(Disabled("the reader is not summing the stripes"));
        };
        if read == self.stripes {
            return Err(Disabled("all stripes are read"));
        }
        let sum = sum + state.stripes[usize::from(read)];
        Ok(State { look: Look::Reading { read: read + 1, sum }, ..state.clone() })
    }

    fn returns(&self, state: &State) -> Next {
        match state.look {
            Look::Reading { read, sum } if read == self.stripes => {
                Ok(State { look: Look::Returned { sum }, ..state.clone() })
            }
            _ => Err(Disabled("not all stripes are read")),
        }
    }
}

const SOURCE: &str = "java.util.concurrent.atomic, LongAdder.sum";

impl Spec for StripedCounter {
    const NAME: &'static str = "striped-counter";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("threads", "threads that add", (1, 4), [1, 2, 3]),
        Parameter::count("stripes", "stripes", (1, 4), [2, 2, 3]),
        Parameter::count("increments", "additions of each thread", (1, 6), [2, 2, 2]),
    ];

    crate::action_classes! {
        Increment: "java.util.concurrent.atomic, LongAdder.add",
        Begin: SOURCE,
        Read: SOURCE,
        Return: SOURCE,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let threads = params.byte("threads")?;
        // Each addition has a bit of its own in a stripe.
        let increments =
            params.at_most("increments", 32_u8.checked_div(threads).unwrap_or(u8::MAX))?;
        Ok(Self { threads, stripes: params.byte("stripes")?, increments })
    }

    fn initial(&self) -> Vec<State> {
        vec![State {
            stripes: vec![0; self.stripes.into()],
            left: vec![self.increments; self.threads.into()],
            look: Look::Idle,
            moments: SortedSet::EMPTY,
        }]
    }

    fn candidates(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Begin, Action::Read, Action::Return]);
        for thread in 0..self.threads {
            actions.extend((0..self.stripes).map(|stripe| Action::Increment { thread, stripe }));
        }
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        match *action {
            Action::Increment { thread, stripe } => self.increment(state, thread, stripe),
            Action::Begin => Self::begin(state),
            Action::Read => self.read(state),
            Action::Return => self.returns(state),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![
            StateProperty::always(
                "each addition before the look is counted",
                SOURCE,
                |_, s: &State| {
                    let before = s.moments.iter().next();
                    s.returned().zip(before).is_none_or(|(sum, before)| sum & before == *before)
                },
            ),
            StateProperty::always("no addition is counted twice", SOURCE, |_, s: &State| {
                s.returned().is_none_or(|sum| sum & s.count() == sum)
            }),
            StateProperty::sometimes(
                "an addition during the look is missed",
                "expected, as in Java's LongAdder.sum",
                |_, s: &State| s.returned().is_some_and(|sum| sum != s.count()),
            ),
            StateProperty::sometimes(
                "a sum that the counter never had",
                "expected: this counter is not linearizable (Herlihy & Wing 1990)",
                |_: &Self, s: &State| s.returned().is_some_and(|sum| !s.moments.contains(&sum)),
            )
            // With a single stripe or a single addition, every sum is linearizable.
            .applying_if(self.stripes > 1 && self.threads * self.increments > 1),
        ]
    }

    fn is_final(&self, state: &State) -> bool {
        state.returned().is_some() && state.left.iter().all(|left| *left == 0)
    }

    fn lanes(&self) -> Vec<String> {
        let threads = (0..self.threads).map(|thread| format!("thread {thread}"));
        std::iter::once("reader".to_owned()).chain(threads).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(match *action {
            Action::Increment { thread, .. } => 1 + usize::from(thread),
            _ => 0,
        })
    }
}

spec_model!(StripedCounter, State, Action, all_invariants);
