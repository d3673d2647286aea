//! The known bugs of workers that go to sleep.

mod variant;

use bisim_loom::sync::Ordering::Relaxed;
use bisim_models::common::Disabled;
use bisim_models::scheduler::sleep_protocol::{Action, Caller, SleepProtocol, State, Worker};

use crate::evidence::{Bug, explored, known};
use variant::{Variant, Words, code};

type Mutation = crate::checker::Mutation<SleepProtocol>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        trusted_searcher(),
        unchecked_sleep(),
        private_inbox(),
        uncounted_sleeper(),
        lifo_slot(),
        no_second_look(),
        endless_search(),
    ]
}

const NO_LOST_WAKE_UP: &str = "no lost wake-up";
const NO_TASK_WAITS: &str = "no task waits beside a sleeper";

fn at(state: &State, worker: u8) -> Option<Worker> {
    state.workers.get(usize::from(worker)).copied()
}

/// Notifies no worker while one still searches.
struct TrustedSearcher;

impl Variant for TrustedSearcher {
    fn notify(words: &Words) {
        if words.searching.fetch_add(0, Relaxed) == 0 {
            words.sleep.notify_one();
        }
    }
}

/// In the mutant, a producer skips the wake-up if some worker is about to sleep but still awake.
fn trusted_searcher() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Look(caller) = action else { return None };
        let searches = state.workers.iter().any(|worker| matches!(worker, Worker::Waiting(_)));
        let looks = state.callers.get(usize::from(caller)) == Some(&Caller::Looking);
        (looks && searches).then(|| {
            let mut next = state.clone();
            next.callers[usize::from(caller)] = Caller::Idle;
            Ok(next)
        })
    });
    known("scheduler/trusted-searcher", "W7")
        .title(
            "a producer wakes no worker because one is still searching, but that worker has made \
             its last check",
        )
        .source("tokio-rs/tokio 1768, PR 1788; PR 4383")
        .killed_by([explored(model, NO_LOST_WAKE_UP), code::<TrustedSearcher>()])
        .harming("no task waits beside a sleeper", &[("workers", 1)])
}

/// A worker that rereads the epoch just before it sleeps, and so misses a notification.
struct UncheckedSleep;

impl Variant for UncheckedSleep {
    fn rest(words: &Words) {
        words.sleep.announce();
        if !words.has_task() {
            let latest = words.sleep.announce();
            words.sleep.retire();
            words.sleep.sleep(latest);
        }
        words.sleep.retire();
    }
}

/// In the mutant, `Sleep` does not check whether the epoch has changed.
fn unchecked_sleep() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Sleep(worker) = action else { return None };
        let Some(Worker::Waiting(_)) = at(state, worker) else { return None };
        Some(Ok(SleepProtocol::moved(state, worker, Worker::Sleeping)))
    });
    known("scheduler/unchecked-sleep", "W8")
        .title(
            "a worker goes to sleep without checking the eventcount, so it misses a task that has \
             just arrived",
        )
        .source("hew-lang/hew 2830")
        .killed_by([explored(model, NO_LOST_WAKE_UP), code::<UncheckedSleep>()])
        .harming("no task waits beside a sleeper", &[("workers", 1)])
}

/// Returns a mutation in which `Push` gives its task to a busy worker, hidden from the others.
/// `memory` is that worker's index plus 1, or 0 if no task is hidden. `after` is the producer's
/// next state, which decides whether it wakes a worker.
fn hidden(after: Caller) -> Mutation {
    Mutation::remembering(move |_, state, action, memory| {
        if let &Action::Push(caller) = action {
            let running = state.workers.iter().position(|worker| *worker == Worker::Running);
            let busy = running.filter(|_| memory == 0)?;
            let mut next = state.clone();
            let at = next.callers.get_mut(usize::from(caller))?;
            let left = next.rounds.get_mut(usize::from(caller))?;
            if *at != Caller::Idle || *left == 0 || state.stop {
                return None;
            }
            *at = after;
            *left -= 1;
            next.tasks += 1;
            return Some(Ok((next, busy as u64 + 1)));
        }
        if memory == 0 {
            return None;
        }
        let owns = |worker: u8| u64::from(worker) + 1 == memory;
        let unseen = state.tasks == 1;
        match *action {
            Action::Find(worker)
                if owns(worker) && at(state, worker) == Some(Worker::Searching) =>
            {
                let next = SleepProtocol::moved(state, worker, Worker::Running);
                Some(Ok((State { tasks: state.tasks - 1, ..next }, 0)))
            }
            Action::Find(worker) if unseen && !owns(worker) => {
                Some(Err(Disabled("the task is another worker's")))
            }
            Action::Miss(worker)
                if unseen && !owns(worker) && at(state, worker) == Some(Worker::Searching) =>
            {
                Some(Ok((SleepProtocol::moved(state, worker, Worker::Announcing), memory)))
            }
            Action::Recheck(worker) if unseen && !owns(worker) && !state.stop => {
                let Some(Worker::Rechecking(epoch)) = at(state, worker) else { return None };
                Some(Ok((SleepProtocol::moved(state, worker, Worker::Waiting(epoch)), memory)))
            }
            _ => None,
        }
    })
    .with_numbers("owner", |_| 64, 1)
}

fn private_inbox() -> Bug {
    known("scheduler/private-inbox", "W9")
        .title(
            "an idle worker cannot find a task that a producer has put in the private queue of a \
             busy worker",
        )
        .source("tokio-rs/tokio PR 621")
        .killed_by([explored(hidden(Caller::Looking), NO_TASK_WAITS)])
}

/// A worker that is not counted as idle during its last check for tasks.
struct UncountedSleeper;

impl Variant for UncountedSleeper {
    fn rest(words: &Words) {
        let epoch = words.sleep.announce();
        words.sleep.retire();
        if !words.has_task() {
            words.sleep.announce();
            words.sleep.sleep(epoch);
            words.sleep.retire();
        }
    }
}

/// In the mutant, `Sleep` increments the idle count instead of `Announce`. `memory` has a bit for
/// each worker that is counted.
fn uncounted_sleeper() -> Bug {
    let model = Mutation::remembering(|_, state, action, memory| match *action {
        Action::Announce(worker) if at(state, worker) == Some(Worker::Announcing) => {
            Some(Ok((SleepProtocol::moved(state, worker, Worker::Noting), memory)))
        }
        Action::Sleep(worker) if at(state, worker) == Some(Worker::Waiting(state.epoch)) => {
            let next = SleepProtocol::moved(state, worker, Worker::Sleeping);
            Some(Ok((State { idle: state.idle + 1, ..next }, memory | 1 << worker)))
        }
        Action::Retire(worker) if at(state, worker) == Some(Worker::Retiring) => {
            let mut next = SleepProtocol::moved(state, worker, Worker::Searching);
            next.idle -= (memory >> worker & 1) as u8;
            Some(Ok((next, memory & !(1 << worker))))
        }
        _ => None,
    })
    .with_flags(&["counted"]);
    known("scheduler/uncounted-sleeper", "W10")
        .title(
            "a worker counts itself as idle only after its last check for tasks, so a producer \
             does not wake it",
        )
        .source("kvark/choir 7")
        .killed_by([explored(model, NO_LOST_WAKE_UP), code::<UncountedSleeper>()])
        .harming("no task waits beside a sleeper", &[("workers", 1)])
}

fn lifo_slot() -> Bug {
    known("scheduler/lifo-slot", "W11")
        .title("a task in a busy worker's LIFO slot cannot be stolen, and no idle worker is woken")
        .source("tokio-rs/tokio PR 8069 and 8071")
        .killed_by([explored(hidden(Caller::Idle), NO_TASK_WAITS)])
}

/// A worker that announces that it is idle, and sleeps without checking for tasks again.
struct NoSecondLook;

impl Variant for NoSecondLook {
    fn rest(words: &Words) {
        words.sleep.sleep(words.sleep.announce());
        words.sleep.retire();
    }
}

/// In the mutant, `Recheck` proceeds towards sleep even if there is a task.
fn no_second_look() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Recheck(worker) = action else { return None };
        let Some(Worker::Rechecking(epoch)) = at(state, worker) else { return None };
        Some(Ok(SleepProtocol::moved(state, worker, Worker::Waiting(epoch))))
    });
    known("scheduler/no-second-look", "own")
        .title("a worker does not check for tasks again after announcing that it is idle")
        .source("Dekker's algorithm: each thread writes its flag, then reads the other's")
        .killed_by([explored(model, NO_LOST_WAKE_UP), code::<NoSecondLook>()])
        .harming("no task waits beside a sleeper", &[("workers", 1)])
}

/// In the mutant, `Recheck` always sends the worker back to searching.
fn endless_search() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Recheck(worker) = action else { return None };
        let Some(Worker::Rechecking(_)) = at(state, worker) else { return None };
        Some(Ok(SleepProtocol::moved(state, worker, Worker::Retiring)))
    });
    known("scheduler/endless-search", "own")
        .title("an idle worker keeps searching for tasks and never sleeps")
        .source("rayon-rs/rayon 343")
        .killed_by([explored(model, "without new tasks every worker sleeps for good")])
}
