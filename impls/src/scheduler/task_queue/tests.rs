//! The queue of tasks.

use std::error::Error;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, mpsc};
use std::thread;

use crate::channel;
use crate::scheduler::testing::{PanicsWhenDropped, on_drop, slow_to_drop};
use crate::scheduler::{JoinError, Shutdown, SubmitError, Submitted, TaskQueue};
use crate::sync::pauses;
use crate::sync::watchdog::watched;

#[test]
fn each_task_has_its_result() {
    watched(|| {
        for (executors, capacity) in [(1, 0), (1, 1), (2, 0), (3, 8)] {
            let queue = TaskQueue::new(executors, capacity);
            let tasks: Vec<_> =
                (0..200).map(|task| queue.submit(move || task).expect("it is open")).collect();
            assert!(tasks.into_iter().map(|task| task.join().expect("it returns")).eq(0..200));
            assert!(queue.is_empty());
        }
    });
}

#[test]
fn one_executor_begins_tasks_in_their_order() {
    watched(|| {
        let queue = TaskQueue::new(1, 4);
        let (sender, receiver) = channel::unbounded();
        for task in 0..100 {
            let sender = sender.clone();
            drop(queue.submit(move || sender.send(task)).expect("it is open"));
        }
        queue.shutdown(Shutdown::Drain);
        drop(sender);
        assert!(receiver.into_iter().eq(0..100));
    });
}

#[test]
fn no_task_overtakes_one_whose_submit_has_returned() {
    watched(|| {
        let queue = TaskQueue::new(1, 2);
        // For each of two clients, the number of its tasks that were accepted, and that have begun.
        let (accepted, begun) = <([AtomicUsize; 2], Arc<[AtomicUsize; 2]>)>::default();
        let overtakers = |own: usize| {
            let submit = |_| {
                let (earlier, begun) = (accepted[1 - own].load(SeqCst), Arc::clone(&begun));
                let task = queue.submit(move || {
                    begun[own].fetch_add(1, SeqCst);
                    begun[1 - own].load(SeqCst) < earlier
                });
                accepted[own].fetch_add(1, SeqCst);
                task.unwrap()
            };
            let tasks: Vec<_> = (0..500).map(submit).collect();
            tasks.into_iter().map(|task| usize::from(task.join().unwrap())).sum::<usize>()
        };
        thread::scope(|threads| {
            let other = threads.spawn(|| overtakers(1));
            assert_eq!((overtakers(0), other.join().unwrap()), (0, 0));
        });
    });
}

#[test]
fn dropping_a_queue_runs_its_tasks() {
    watched(|| {
        let queue = TaskQueue::new(1, 100);
        drop(queue.submit(|| thread::sleep(std::time::Duration::from_millis(20))).unwrap());
        let tasks: Vec<_> = (0..100).map(|_| queue.submit(|| ()).unwrap()).collect();
        drop(queue);
        assert!(tasks.into_iter().all(|task| task.join().is_ok()));
    });
}

#[test]
fn the_destructor_of_a_cancelled_task_joins_a_later_one() {
    watched(|| {
        let (queue, go) = busy(2);
        let (give, later) = channel::bounded::<Submitted<()>>(1);
        let (sender, outcomes) = channel::bounded(1);
        let joins = on_drop(move || {
            let outcome = later.recv().unwrap().join();
            sender.send(matches!(outcome, Err(JoinError::Cancelled))).unwrap();
            go.send(()).unwrap();
        });
        drop(queue.submit(move || drop(joins)).unwrap());
        assert!(give.send(queue.submit(|| ()).unwrap()).is_ok());
        queue.shutdown(Shutdown::Cancel);
        assert_eq!(outcomes.recv(), Ok(true));
    });
}

#[test]
fn the_canceller_drops_a_task_whose_submit_has_not_returned() {
    watched(|| {
        let queue = Arc::new(TaskQueue::new(1, 1));
        let (own, (go, goes)) = (Arc::clone(&queue), mpsc::channel());
        let canceller = queue.submit(move || {
            goes.recv().unwrap();
            // This makes room for the task of the waiting call.
            own.receiver.recv().map(|job| (job.run)()).unwrap();
            own.shutdown(Shutdown::Cancel);
            thread::current().id()
        });
        drop(queue.submit(|| ()).unwrap());
        assert_eq!(queue.len(), 1);
        // The next call waits for room, and is stalled until the queue has been cancelled.
        let (report, reports) = mpsc::channel();
        let (guard_report, canceller) = (report.clone(), canceller.unwrap());
        pauses::before_next(move || {
            go.send(()).unwrap();
            report.send(canceller.join().unwrap()).unwrap();
        });
        let guard = on_drop(move || guard_report.send(thread::current().id()).unwrap());
        let task = queue.submit(move || drop(guard)).unwrap();
        assert!(matches!(task.join(), Err(JoinError::Cancelled)));
        assert_eq!(reports.recv(), reports.recv());
    });
}

#[test]
fn a_second_shutdown_waits_until_the_cancelled_tasks_are_dropped() {
    watched(|| {
        let ((queue, go), (slow, begun, is_dropped)) = (busy(1), slow_to_drop());
        let queue = Arc::new(queue);
        let own = Arc::clone(&queue);
        // The destructor's own call must not wait for the destructor.
        let owned = (slow, on_drop(move || own.shutdown(Shutdown::Cancel)));
        drop(queue.submit(move || drop(owned)).unwrap());
        thread::scope(|scope| {
            scope.spawn(|| queue.shutdown(Shutdown::Cancel));
            begun.recv().unwrap();
            go.send(()).unwrap();
            queue.shutdown(Shutdown::Drain);
            assert!(is_dropped.load(SeqCst));
        });
    });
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
    watched(|| {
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
    });
}

#[test]
fn a_cancellation_gives_up_what_has_not_begun() {
    watched(|| {
        let (queue, go) = busy(20);
        let mut tasks: Vec<_> = (0..9).map(|_| queue.submit(|| ()).expect("it is open")).collect();
        let caught = PanicsWhenDropped;
        tasks.push(queue.submit(move || drop(caught)).expect("it is open"));
        thread::scope(|scope| {
            scope.spawn(|| queue.shutdown(Shutdown::Cancel));
            for task in tasks {
                assert!(matches!(task.join(), Err(JoinError::Cancelled)));
            }
            go.send(()).expect("the task receives");
        });
    });
}

#[test]
fn a_panic_is_told_and_ends_no_executor() {
    watched(|| {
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
    });
}

#[test]
fn a_task_shuts_its_own_queue_down_or_drops_it_last() {
    watched(|| {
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
    });
}

#[test]
#[should_panic(expected = "needs an executor")]
fn a_queue_without_executors_is_refused() {
    drop(TaskQueue::new(0, 1));
}

#[test]
fn the_reason_of_a_failed_task_goes_where_errors_go() {
    watched(|| {
        fn failed() -> Result<(), Box<dyn Error + Send + Sync>> {
            let queue = TaskQueue::new(1, 1);
            queue
                .submit(|| resume_unwind(Box::new("alas".to_owned())))
                .expect("it is open")
                .join()?;
            Ok(())
        }
        let error = failed().expect_err("the task panics");
        assert_eq!(error.to_string(), "the task panicked: alas");
        let Ok(error) = error.downcast::<JoinError>() else { panic!("it is the task's") };
        let JoinError::Panicked(panic) = *error else { panic!("the task panics") };
        assert_eq!(panic.into_inner().downcast_ref::<String>().map(String::as_str), Some("alas"));
    });
}

#[test]
#[cfg(target_pointer_width = "64")]
#[should_panic(expected = "no system has so many threads")]
fn more_executors_than_memory_are_refused() {
    drop(TaskQueue::new(1 << 55, 1));
}
