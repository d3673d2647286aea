//! What panics when it is dropped, where nobody wants it.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::thread;

use crate::scheduler::testing::PanicsWhenDropped;
use crate::scheduler::{Executor, Shutdown, TaskQueue};
use crate::sync::watchdog::watched;

#[test]
fn a_result_that_is_there_is_dropped_with_its_handle() {
    watched(|| {
        let shared = Arc::new(());
        let executor = Executor::new(1);
        let result = (Arc::clone(&shared), PanicsWhenDropped);
        let task = executor.spawn(|| result).expect("it is open");
        executor.shutdown(Shutdown::Drain);
        drop(task);
        assert_eq!(Arc::strong_count(&shared), 1, "the executor leaks the result");

        let queue = TaskQueue::new(1, 2);
        let result = (Arc::clone(&shared), PanicsWhenDropped);
        let task = queue.submit(|| result).expect("it is open");
        queue.shutdown(Shutdown::Drain);
        drop(task);
        assert_eq!(Arc::strong_count(&shared), 1, "the queue leaks the result");
    });
}

/// Counts its drop, unless its thread is unwinding: a panic there would end the process.
struct Tells<'a>(&'a AtomicU32);

impl Drop for Tells<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(u32::from(!thread::panicking()), SeqCst);
    }
}

#[test]
fn what_a_join_leaves_is_dropped_before_the_panic_goes_on() {
    watched(|| {
        for workers in 0..3 {
            let told = AtomicU32::new(0);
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
            assert_eq!(told.load(SeqCst), 3, "each join drops one value before it unwinds");
        }
    });
}
