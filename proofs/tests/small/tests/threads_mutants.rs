//! Each seeded bug of the mutex, the counter and the thread pool differs from the model, and the
//! counterexample names the bug's rule.

mod killed;

/// Defines a module with one test for each edited copy of a file.
macro_rules! tests {
    ($module:ident, $file:ident, $copies:ident, $check:ident) => {
        mod $module {
            macro_rules! test {
                ($copy:ident, $slug:literal) => {
                    #[test]
                    fn is_killed() {
                        use bisim_small_harness::{Question, Sampling, $check};
                        let answer = $check!($copy, Question::Steps, Sampling::default());
                        crate::killed::by(&answer, &bisim_small_proofs::edits::$file, $slug);
                    }
                };
            }
            bisim_small_proofs::$copies!(test each with test);
        }
    };
}

tests!(mutex, MUTEX, mutex_copies, check_mutex);
tests!(counter, COUNTER, counter_copies, check_counter);
tests!(thread_pool, POOL, thread_pool_copies, check_thread_pool);
