//! The thread pool: each submission, start and end of a task must be an action of the model.
//!
//! The mapping is in `proofs/small/runner/src/thread_pool`.

use bisim_models::common::Preset;
use bisim_models::scheduler::task_queue::TaskQueue;
use bisim_small_runner::thread_pool::{ACTIONS, MAX_TASKS, Setup, Task, explore};
use bisim_small_runner::{Question, new_thread_pool};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use stateright::{Checker, HasDiscoveries, Model};

use crate::sample::{self, Sample};
use crate::{Pair, Verdict, search};

pub(crate) const PAIR: Pair = Pair {
    name: "thread_pool",
    model_path: "models/src/scheduler/task_queue.rs",
    check_model,
    check_code: || check_code(MAX_TASKS),
    serve: |address| _ = search::model::<TaskQueue>(BOUNDS).checker().serve(address),
};

const BOUNDS: Preset = Preset::Standard;
const CASES: u32 = 32;

// The one-file implementation, compiled against a `std` that reports each step to the model.
bisim_small_proofs::thread_pool_on_stand_in!(code);

/// Stateright visits every state of the model within the bounds.
fn check_model() -> Verdict {
    let model: TaskQueue = search::model(BOUNDS);
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    search::verdict(&checker, BOUNDS)
}

/// proptest draws the tasks of one or two workers. loom explores their schedules, and the model
/// follows each one.
fn check_code(max_tasks: usize) -> Verdict {
    let setup = (1..=2_u8, any::<bool>(), any::<bool>())
        .prop_map(|(workers, waits, spurious)| Setup { workers, waits, spurious });
    let task = select(&[Task::Returns, Task::Panics, Task::Blocks]);
    let programs = (setup, vec(task, 0..=max_tasks));

    let sample = Sample::default();
    let result = sample::runner(CASES).run(&programs, |(setup, tasks)| {
        sample.case(move || {
            explore(new_thread_pool!(code), Question::Steps, setup, &tasks);
            Ok(())
        })
    });
    sample.verdict(result, ACTIONS)
}

#[test]
fn stateright_checks_the_model() {
    crate::assert_holds(check_model());
}

#[test]
fn the_code_follows_the_model() {
    crate::assert_holds(check_code(MAX_TASKS));
}

#[test]
fn a_sample_without_a_task_fails() {
    assert!(check_code(0).is_err_and(|why| why.starts_with("vacuous")));
}
