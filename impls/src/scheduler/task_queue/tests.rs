//! The queue of tasks.

use std::error::Error;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use crate::channel;
use crate::scheduler::testing::PanicsWhenDropped;
use crate::scheduler::{JoinError, Shutdown, SubmitError, TaskQueue};

#[test]
fn each_task_has_its_result() {
    for (executors, capacity) in [(1, 0), (1, 1), (2, 0), (3, 8)] {
        let queue = TaskQueue::new(executors, capacity);
        let tasks: Vec<_> =
            (0..200).map(|task| queue.submit(move || task).expect("it is open")).collect();
        assert!(tasks.into_iter().map(|task| task.join().expect("it returns")).eq(0..200));
        assert!(queue.is_empty());
    }
}

#[test]
fn one_executor_begins_tasks_in_their_order() {
    let queue = TaskQueue::new(1, 4);
    let (sender, receiver) = channel::unbounded();
    for task in 0..100 {
        let sender = sender.clone();
        drop(queue.submit(move || sender.send(task)).expect("it is open"));
    }
    queue.shutdown(Shutdown::Drain);
    drop(sender);
    assert!(receiver.into_iter().eq(0..100));
}

/// A queue whose one executor is kept busy until something is sent.
fn busy(capacity: usize) -> (TaskQueue, channel::Sender<()>) {
    let queue = TaskQueue::new(1, capacity);
    let (begun, begins) = channel::rendezvous();
    let (go, goes) = channel::rendezvous::<()>();
    let task = queue.submit(move || {
        begun.send(()).expect("the test receives");
        goes.recv().expect("the test sends");
    });
    drop(task.expect("it is open"));
    begins.recv().expect("the task sends");
    (queue, go)
}

#[test]
fn a_task_that_is_not_submitted_comes_back() {
    let (queue, go) = busy(1);
    drop(queue.try_submit(|| 1).expect("there is room"));
    assert_eq!(queue.len(), 1);
    let Err(SubmitError::Full(task)) = queue.try_submit(|| 2) else { panic!("it is full") };
    assert_eq!(task(), 2);
    go.send(()).expect("the task receives");
    queue.shutdown(Shutdown::Drain);
    let Err(SubmitError::Closed(task)) = queue.submit(|| 3) else { panic!("it is closed") };
    assert_eq!(task(), 3);
    assert_eq!(queue.try_submit(|| 4).map_err(|error| error.into_inner()()).err(), Some(4));
}

#[test]
fn a_cancellation_gives_up_what_has_not_begun() {
    let (queue, go) = busy(20);
    let mut tasks: Vec<_> = (0..9).map(|_| queue.submit(|| ()).expect("it is open")).collect();
    let caught = PanicsWhenDropped;
    tasks.push(queue.submit(move || drop(caught)).expect("it is open"));
    std::thread::scope(|scope| {
        scope.spawn(|| queue.shutdown(Shutdown::Cancel));
        for task in tasks {
            assert!(matches!(task.join(), Err(JoinError::Cancelled)));
        }
        go.send(()).expect("the task receives");
    });
}

#[test]
fn a_panic_is_told_and_ends_no_executor() {
    let queue = TaskQueue::new(1, 1);
    for _ in 0..10 {
        let task = queue.submit(|| -> u32 { resume_unwind(Box::new("alas")) });
        match task.expect("it is open").join() {
            Err(JoinError::Panicked(panic)) => assert_eq!(panic.message(), Some("alas")),
            other => panic!("{other:?}"),
        }
    }
    drop(queue.submit(|| PanicsWhenDropped).expect("it is open"));
    assert_eq!(queue.submit(|| 1).expect("it is open").join().expect("it returns"), 1);
}

#[test]
fn a_task_shuts_its_own_queue_down_or_drops_it_last() {
    let queue = Arc::new(TaskQueue::new(2, 4));
    let count = Arc::new(AtomicUsize::new(0));
    let (theirs, their_count) = (Arc::clone(&queue), Arc::clone(&count));
    let task = queue.submit(move || {
        theirs.shutdown(Shutdown::Drain);
        their_count.fetch_add(1, SeqCst);
    });
    assert!(task.expect("it is open").join().is_ok());
    drop(queue);
    assert_eq!(count.load(SeqCst), 1);
}

#[test]
#[should_panic(expected = "needs an executor")]
fn a_queue_without_executors_is_refused() {
    drop(TaskQueue::new(0, 1));
}

#[test]
fn the_reason_of_a_failed_task_goes_where_errors_go() {
    fn failed() -> Result<(), Box<dyn Error + Send + Sync>> {
        let queue = TaskQueue::new(1, 1);
        queue.submit(|| resume_unwind(Box::new("alas".to_owned()))).expect("it is open").join()?;
        Ok(())
    }
    let error = failed().expect_err("the task panics");
    assert_eq!(error.to_string(), "the task panicked: alas");
    let Ok(error) = error.downcast::<JoinError>() else { panic!("it is the task's") };
    let JoinError::Panicked(panic) = *error else { panic!("the task panics") };
    assert_eq!(panic.into_inner().downcast_ref::<String>().map(String::as_str), Some("alas"));
}

#[test]
#[cfg(target_pointer_width = "64")]
#[should_panic(expected = "no system has so many threads")]
fn more_executors_than_memory_are_refused() {
    drop(TaskQueue::new(1 << 55, 1));
}
