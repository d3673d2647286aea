//! A common trait for the three builds of the executor: for std, loom and shuttle.

use std::any::Any;
use std::panic::resume_unwind;

use super::Job;
use crate::threads::{Loom, Runtime, Shuttle, Std};

/// The innermost scope around a task, with the number of its call.
pub(in super::super) type InScope<'s, E> = Option<(u8, &'s dyn Spawns<'s, E>)>;

/// The `Scope` of any build of the executor.
pub(in super::super) trait Spawns<'s, E: Forks>: Sync {
    /// `Scope::spawn`. `call` is the number of the scope's call.
    fn spawn(&'s self, call: u8, job: Job<E>);
}

/// The `Executor` of any build: for std, loom or shuttle.
pub(in super::super) trait Forks: Sized + Send + Sync + 'static {
    type Runtime: Runtime;

    fn start(workers: usize) -> Self;

    /// Yields to other threads. Does nothing under loom.
    fn yield_now();

    /// Fails the execution with the panic of a check inside a task.
    fn fail(failure: Box<dyn Any + Send>) -> !;

    fn run(&self, job: Job<Self>, scope: InScope<'_, Self>);

    fn join(&self, first: Job<Self>, second: Job<Self>, scope: InScope<'_, Self>);

    fn scope(&self, call: u8, body: Job<Self>);

    /// Spawns all jobs, joins their handles in order, and passes on the first panic.
    fn handles(&self, jobs: impl Iterator<Item = Job<Self>>);

    fn shut_down(&self, cancels: bool);
}

macro_rules! shipped {
    ($($copy:ident $runtime:ident $yield_now:block $fail:ident)*) => {$(
        impl<'s, E: Forks> Spawns<'s, E> for $copy::scheduler::Scope<'s, '_> {
            fn spawn(&'s self, call: u8, job: Job<E>) {
                self.spawn(move || job.run(Some((call, self))));
            }
        }

        impl Forks for $copy::scheduler::Executor {
            type Runtime = $runtime;

            fn start(workers: usize) -> Self {
                Self::new(workers)
            }

            fn yield_now() $yield_now

            fn fail(failure: Box<dyn Any + Send>) -> ! {
                $fail(failure)
            }

            fn run(&self, job: Job<Self>, scope: InScope<'_, Self>) {
                self.run(|| job.run(scope));
            }

            fn join(&self, first: Job<Self>, second: Job<Self>, scope: InScope<'_, Self>) {
                self.join(|| first.run(scope), || second.run(scope));
            }

            fn scope(&self, call: u8, body: Job<Self>) {
                self.scope(|scope| body.run(Some((call, scope))));
            }

            fn handles(&self, jobs: impl Iterator<Item = Job<Self>>) {
                let spawn = |job: Job<Self>| self.spawn(|| job.run(None)).ok();
                let handles: Vec<_> = jobs.filter_map(spawn).collect();
                let outcomes: Vec<_> = handles.into_iter().map(|handle| handle.join()).collect();
                for outcome in outcomes {
                    if let Err($copy::scheduler::JoinError::Panicked(panic)) = outcome {
                        resume_unwind(panic.into_inner());
                    }
                }
            }

            fn shut_down(&self, cancels: bool) {
                use $copy::scheduler::Shutdown::{Cancel, Drain};
                self.shutdown(if cancels { Cancel } else { Drain });
            }
        }
    )*};
}

/// Raises a failure on a thread of its own, which ends shuttle's execution at once.
///
/// The executor would catch the panic and go on. But a lost wake-up is raised inside a wait, and
/// unwinds a `join` whose job another worker still uses.
fn halt(failure: Box<dyn Any + Send>) -> ! {
    Shuttle::join(Shuttle::spawn(Box::new(move || resume_unwind(failure))));
    unreachable!("no thread runs after a failure")
}

shipped! {
    bisim Std { std::thread::yield_now(); } resume_unwind
    bisim_loom Loom {} resume_unwind
    bisim_shuttle Shuttle { shuttle::thread::yield_now(); } halt
}
