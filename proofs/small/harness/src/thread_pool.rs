//! The sampled programs of the one-file thread pool.

use bisim_small_runner::thread_pool::{
    A_PANIC, ACTIONS, MAX_TASKS, NO_IDLING, Setup, Subject, Task, explore,
};
use proptest::sample::select;
use proptest::strategy::Strategy;

use crate::{Answer, Programs, Question, Sampling};

const CASES: u32 = 48;

/// Answers a [`Question`] about the pool in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_thread_pool {
    ($file:ident, $question:expr, $sampling:expr) => {
        $crate::thread_pool::check($crate::new_thread_pool!($file), $question, $sampling)
    };
}

/// Checks programs in which thread 0 starts one or two workers, submits tasks, and drops the pool.
pub fn check(new: fn(usize) -> Subject, question: Question, sampling: Sampling) -> Answer {
    let modes = [(false, false), (true, false), (true, true)];
    let setups = [1, 2]
        .into_iter()
        .flat_map(|workers| modes.map(|(waits, spurious)| Setup { workers, waits, spurious }));
    let programs = Programs {
        cases: CASES,
        setups: setups.collect(),
        calls: select(&[Task::Returns, Task::Panics, Task::Blocks][..]).boxed(),
        max_calls: MAX_TASKS,
        rule: (question == Question::Steps).then_some(NO_IDLING),
        goals: if question == Question::Steps { ACTIONS } else { &[A_PANIC] },
    };
    programs.check(sampling, move |&setup, tasks| explore(new, question, setup, tasks))
}
