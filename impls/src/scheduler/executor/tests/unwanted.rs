//! What panics when it is dropped, where nobody wants it.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread;

use crate::scheduler::testing::PanicsWhenDropped;
use crate::scheduler::{Executor, Shutdown, TaskQueue};
use crate::sync::watchdog::{until, watched};

#[test]
fn a_result_that_is_there_is_dropped_with_its_handle() {
    watched(|| {
        let executor = Executor::new(1);
        let task = executor.spawn(|| PanicsWhenDropped).expect("it is open");
        until(|| task.is_finished());
        drop(task);
        let queue = TaskQueue::new(1, 2);
        let task = queue.submit(|| PanicsWhenDropped).expect("it is open");
        queue.shutdown(Shutdown::Drain);
        drop(task);
    });
}

/// Says whether it was dropped while its thread unwound: a panic there would end the process.
struct Tells<'a>(&'a AtomicBool);

impl Drop for Tells<'_> {
    fn drop(&mut self) {
        self.0.fetch_or(thread::panicking(), SeqCst);
    }
}

#[test]
fn what_a_join_leaves_is_dropped_before_the_panic_goes_on() {
    watched(|| {
        let told = AtomicBool::new(false);
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let panics = || -> u32 { resume_unwind(Box::new("alas")) };
            let second = catch_unwind(AssertUnwindSafe(|| executor.join(|| Tells(&told), panics)));
            assert!(second.is_err());
            let caught = Tells(&told);
            let first =
                catch_unwind(AssertUnwindSafe(|| executor.join(panics, move || drop(caught))));
            assert!(first.is_err());
            executor.shutdown(Shutdown::Drain);
            let late = catch_unwind(AssertUnwindSafe(|| executor.join(|| Tells(&told), panics)));
            assert!(late.is_err());
        }
        assert!(!told.into_inner());
    });
}
