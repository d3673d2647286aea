//! Running a future on a thread, and timers for tasks on any runtime.
//!
//! A task can await [a channel](crate::channel#tasks), a [`select!`](crate::select), a
//! [`WaitGroup`](crate::lock::WaitGroup) and a [`TokenLock`](crate::lock::TokenLock). None of them
//! depends on a runtime, and threads can use the same values with the blocking calls.
//!
//! ```
//! use std::time::Duration;
//!
//! use bisim::{channel, select, task};
//!
//! let (_sender, receiver) = channel::bounded::<&str>(1);
//! let reply = task::block_on(async {
//!     select! {
//!         recv(receiver) -> reply => reply.ok(),
//!         recv(task::after(Duration::from_millis(5))) => None,
//!     }
//! });
//! assert_eq!(reply, None);
//! ```
//!
//! All timers share one thread, which starts with the first and ends with the process. They use the
//! real clock, in whole milliseconds, and never fire early.

#[cfg(not(any(model_loom, model_shuttle)))]
mod alarm;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::future::poll_fn;
use std::mem;
use std::task::Poll;

use crate::scheduler::{Executor, executor::spawn_here_or};
use crate::sync::{KIND, Kind};

pub use crate::scheduler::{block_on::block_on, executor::JoinHandle};
#[cfg(not(any(model_loom, model_shuttle)))]
pub use alarm::{Alarm, after, every, sleep};

/// Starts `future` as a task, as Go's `go` does, and returns a handle to its output.
///
/// On a worker of an [`Executor`], it uses [that executor](Executor::spawn_async). On any other
/// thread it uses the default executor, which has one worker for each processor. That starts with
/// its first task and ends with the process, so `main` must wait for the tasks that are to finish.
///
/// # Panics
/// Panics if the threads of the default executor cannot be spawned.
pub fn spawn<F>(future: F) -> JoinHandle<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    spawn_here_or(future, default_executor)
}

fn default_executor() -> &'static Executor {
    static DEFAULT: std::sync::OnceLock<Executor> = std::sync::OnceLock::new();
    assert!(KIND == Kind::Std, "loom and shuttle have no default executor: use `spawn_async`");
    DEFAULT.get_or_init(Executor::with_available_parallelism)
}

/// Lets other tasks run before this one continues, as Go's `runtime.Gosched` does. Nothing preempts
/// a task, so a long computation should await this now and then.
pub fn yield_now() -> impl Future<Output = ()> + Send {
    let mut has_yielded = false;
    poll_fn(move |context| {
        if mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
}
