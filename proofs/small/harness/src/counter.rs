//! The sampled programs of the one-file counter.

use bisim_small_runner::counter::{
    ACTIONS, BOUND, Call, REFUSAL, Setup, Subject, THREADS, explore,
};
use proptest::prelude::{Just, Strategy, prop_oneof};
use proptest::sample::select;

use crate::{Answer, Programs, Question, Sampling};

const CASES: u32 = 192;

/// Answers a [`Question`] about the counter in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_counter {
    ($file:ident, $question:expr, $sampling:expr) => {
        $crate::counter::check($crate::new_counter!($file), $question, $sampling)
    };
}

/// Checks programs in which up to three threads change a counter that is near 0 or near its limit.
pub fn check(new: fn(u64) -> Subject, question: Question, sampling: Sampling) -> Answer {
    let starts = [(2, 1), (2, 0), (3, 2), (0, 0), (u64::MAX, u64::MAX - 1), (u64::MAX, 1)];
    let setups = starts
        .into_iter()
        .flat_map(|(limit, first)| [false, true].map(|spurious| Setup { limit, first, spurious }));
    let amount = || select(&[1, 1, 1, 2, 2, 0, 1 << 32, u64::MAX][..]);
    let call = prop_oneof![
        1 => Just(Call::Get),
        2 => amount().prop_map(Call::Add),
        2 => amount().prop_map(Call::Subtract),
    ];
    let programs = Programs {
        cases: CASES,
        setups: setups.collect(),
        calls: (1..THREADS, call).boxed(),
        max_calls: 4,
        rule: (question == Question::Steps).then_some(BOUND),
        goals: if question == Question::Steps { ACTIONS } else { &[REFUSAL] },
    };
    programs.check(sampling, move |&setup, calls| explore(new, question, setup, calls))
}
