//! loom runs the real [`RunQueues`] while a watcher leaves. With the whole executor that race needs
//! three workers, which are too many to explore.

use std::sync::Arc;

use super::{End, JobRef, RunQueues, SeqCst, Watched, fence};
use crate::scheduler::executor::job::Header;
use crate::sync::Ordering::Relaxed;
use crate::sync::probe::{self, Weakening};

/// Worker 1 deactivates the run queue of worker 0. Meanwhile that worker activates it again, and
/// worker 2 becomes idle. One of the two idle workers must steal the job.
fn explore() {
    let mut explorer = loom::model::Builder::new();
    explorer.preemption_bound = Some(2);
    explorer.check(|| {
        let header = Header::new(|_, _| {}, None);
        // SAFETY: the job is never run.
        let job = || unsafe { JobRef::new(&raw const header) };
        let steals = |queues: &RunQueues, thief| {
            matches!(queues.watch(thief, 1, || true), Watched::Stolen(_))
        };
        let queues = Arc::new(RunQueues::new(3));
        queues.put(0, job(), End::Slot);
        queues.take(0, End::Slot);

        let shared = Arc::clone(&queues);
        let first = loom::thread::spawn(move || steals(&shared, 1));
        queues.put(0, job(), End::Slot);
        // This stands for the fences of the notification and of the announcement.
        fence(SeqCst);
        let second = steals(&queues, 2);
        let first = first.join().expect("the watcher does not panic");
        assert!(first || second, "no worker watches the job");
    });
}

#[test]
fn a_watcher_that_leaves_misses_no_job() {
    explore();
}

#[test]
#[should_panic(expected = "no worker watches the job")]
fn a_watcher_that_leaves_needs_its_fence() {
    explore();
    let site = probe::take_sites().into_iter().find(|it| it.at.file().ends_with("run_queues.rs"));
    probe::weaken(site.map(|site| Weakening { site, to: Relaxed }));
    explore();
}
