//! The stand-ins for [`bisim::task`]. [The guide](crate::ready#tasks-and-timers) shows their use.
//!
//! In a check, a timer takes no real time. It may fire at any step, but not before an older timer
//! that is due no later. One of a day or more never fires, and neither does one that
//! [`Test::ignore_timeouts_over`](crate::Test::ignore_timeouts_over) excludes.

use std::mem::replace;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use std::{fmt, thread};

use bisim::channel::Receiver;
use bisim::scheduler::JoinError;
use bisim::task as real;
#[doc(no_inline)]
pub use bisim::task::yield_now;

use super::thread::Either;
use crate::panics::lock;
use crate::scheduler::{self, Name, What, is_checking, tell, with};

/// The state that a task of a check shares with its handle.
enum Outcome<R> {
    Unfinished(Option<Waker>),
    Finished(thread::Result<R>),
}

type Shared<R> = Arc<Mutex<Outcome<R>>>;

/// The stand-in for [`bisim::task::JoinHandle`].
pub struct JoinHandle<R>(Either<real::JoinHandle<R>, (Name, Shared<R>)>);

#[expect(missing_docs, reason = "the methods are those of the original")]
impl<R> JoinHandle<R> {
    pub fn is_finished(&self) -> bool {
        match &self.0 {
            Either::Real(handle) => handle.is_finished(),
            Either::Checked((_, outcome)) => {
                scheduler::switch();
                matches!(*lock(outcome), Outcome::Finished(_))
            }
        }
    }

    pub fn join(self) -> Result<R, JoinError> {
        block_on(self)
    }
}

impl<R> Future for JoinHandle<R> {
    type Output = Result<R, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let (name, outcome) = match &mut self.0 {
            Either::Real(handle) => return Pin::new(handle).poll(context),
            Either::Checked(parts) => parts,
        };
        let waiting = Outcome::Unfinished(Some(context.waker().clone()));
        let before = replace(&mut *lock(outcome), waiting);
        let Outcome::Finished(result) = before else { return Poll::Pending };
        scheduler::take_panic_of(*name);
        Poll::Ready(result.map_err(real::hooks::panicked))
    }
}

impl<R> fmt::Debug for JoinHandle<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinHandle").finish_non_exhaustive()
    }
}

/// The stand-in for [`bisim::task::spawn`]. In a check, the task's panic fails the case, unless the
/// code gets it from the handle.
#[track_caller]
pub fn spawn<F>(future: F) -> JoinHandle<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    let Some(name) = with(|world| Name::Task(world.count_spawn())) else {
        return JoinHandle(Either::Real(real::spawn(future)));
    };
    let outcome = Arc::new(Mutex::new(Outcome::Unfinished(None)));
    let (shared, future) = (Arc::clone(&outcome), Box::pin(future));
    scheduler::spawn(name, move || {
        let finished = Outcome::Finished(scheduler::catching(|| block_on(future)));
        let before = replace(&mut *lock(&shared), finished);
        if let Outcome::Unfinished(Some(waker)) = before {
            waker.wake();
        }
    });
    tell(What::Spawns(name));
    JoinHandle(Either::Checked((name, outcome)))
}

/// The stand-in for [`bisim::task::block_on`].
pub fn block_on<F: IntoFuture>(future: F) -> F::Output {
    if !is_checking() {
        return real::block_on(future);
    }
    scheduler::block_on(pin!(future.into_future()))
}

/// The stand-in for [`bisim::task::sleep`].
#[track_caller]
pub fn sleep(delay: Duration) -> impl Future<Output = ()> + Send {
    let timer = if is_checking() {
        Either::Checked(after(delay))
    } else {
        Either::Real(real::sleep(delay))
    };
    async move {
        match timer {
            Either::Real(sleep) => sleep.await,
            Either::Checked(timer) => _ = timer.recv_async().await,
        }
    }
}

/// The stand-in for [`bisim::task::after`].
#[must_use = "the timer stops when its receiver is dropped"]
#[track_caller]
pub fn after(delay: Duration) -> Receiver<()> {
    // The original needs no timer for a zero delay.
    if !is_checking() || delay.is_zero() {
        return real::after(delay);
    }
    scheduler::start_timer(delay, false)
}

/// The stand-in for [`bisim::task::every`].
#[must_use = "the timer stops when its receiver is dropped"]
#[track_caller]
pub fn every(period: Duration) -> Receiver<()> {
    if !is_checking() {
        return real::every(period);
    }
    scheduler::start_timer(period.max(Duration::from_millis(1)), true)
}
