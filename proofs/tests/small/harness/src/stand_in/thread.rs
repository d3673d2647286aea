//! Threads, which report their end.

use std::cell::OnceCell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::time::Duration;
use std::{io, thread};

use super::atomic::aliases::AtomicU32;
use super::atomic::{wait, wake_one};
use super::spin;
use crate::schedule::{self, begin_operation};
use crate::step::{Step, report};

/// The stand-in for `Builder`. It ignores its settings.
#[derive(Debug, Default)]
pub struct Builder(());

impl Builder {
    /// The stand-in for `new`.
    pub fn new() -> Self {
        Self(())
    }

    /// The stand-in for `name`.
    pub fn name(self, _: String) -> Self {
        self
    }

    /// The stand-in for `stack_size`.
    pub fn stack_size(self, _: usize) -> Self {
        self
    }

    /// The stand-in for `spawn`. It never fails.
    pub fn spawn<T: Send + 'static>(
        self,
        body: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<JoinHandle<T>> {
        Ok(spawn(body))
    }
}

/// The stand-in for `JoinHandle`.
#[derive(Debug)]
pub struct JoinHandle<T>(loom::thread::JoinHandle<thread::Result<T>>, Thread);

impl<T> JoinHandle<T> {
    /// The stand-in for `join`.
    pub fn join(self) -> thread::Result<T> {
        begin_operation();
        self.0.join()?
    }

    /// The stand-in for `thread`.
    pub fn thread(&self) -> &Thread {
        &self.1
    }
}

/// The stand-in for `spawn`.
pub fn spawn<T: Send + 'static>(body: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    let thread = Thread::default();
    let own = thread.clone();
    let handle = schedule::spawn(move || {
        CURRENT.with(|current| _ = current.set(own));
        let result = panic::catch_unwind(AssertUnwindSafe(body));
        report(Step::Exit { has_panicked: result.is_err() });
        result
    });
    JoinHandle(handle, thread)
}

/// The stand-in for `sleep`. No time passes under loom.
pub fn sleep(_: Duration) {
    spin::pause();
}

/// The stand-in for `Thread`. Its atomic is 1 from an `unpark` until the next `park`.
#[derive(Clone, Debug, Default)]
pub struct Thread(Arc<AtomicU32>);

loom::thread_local! {
    static CURRENT: OnceCell<Thread> = OnceCell::new();
}

impl Thread {
    /// The stand-in for `unpark`.
    pub fn unpark(&self) {
        self.0.store(1, Release);
        wake_one(&self.0);
    }
}

/// The stand-in for `current`.
pub fn current() -> Thread {
    CURRENT.with(|current| current.get_or_init(Thread::default).clone())
}

/// The stand-in for `park`. It never returns spuriously.
pub fn park() {
    let Thread(token) = current();
    while token.swap(0, Acquire) == 0 {
        wait(&token, 0);
    }
}
