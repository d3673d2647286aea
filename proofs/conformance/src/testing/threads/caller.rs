//! The threads of a case: the main thread, which builds and drops the code, and its callers.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use crate::scheduler::{self, Name, Object, What, with};

/// One of the threads of [`Test::threads_in_steps`](crate::Test::threads_in_steps), with the calls
/// that it must make.
#[must_use = "call `make_calls`"]
pub struct Caller<'a, C, R> {
    thread: usize,
    calls: &'a [C],
    reply: PhantomData<fn(R)>,
}

impl<C, R: Send + 'static> Caller<'_, C, R> {
    /// Returns the number of this thread, by which the model's [labels](super::Label) name it.
    pub fn thread(&self) -> usize {
        self.thread
    }

    /// Passes each call of this thread to `call`, which makes it and returns its reply. `call`
    /// returns `None` to skip a call that the thread cannot make, such as a release without a
    /// guard.
    ///
    /// This method returns only when all threads have finished their calls, because the model
    /// knows nothing of the guards that are dropped afterwards.
    pub fn make_calls(self, mut call: impl FnMut(&C) -> Option<R>) {
        while let Some(index) = with(|world| world.next_call()).flatten() {
            // Without this switch, each call would begin when the previous one returns.
            scheduler::switch();
            with(|world| world.tell(What::Calls(index), None));
            let reply = call(&self.calls[index]);
            with(|world| match reply {
                Some(reply) => world.tell(What::Returns(Box::new(reply)), None),
                None => world.tell(What::Skips, None),
            });
        }
        finish(self.thread);
        while with(|world| world.callers.is_empty()) == Some(false) {
            scheduler::sleep(Object::History, None, false);
        }
    }
}

impl<C, R> fmt::Debug for Caller<'_, C, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Caller").field("thread", &self.thread).finish_non_exhaustive()
    }
}

/// Records that `thread` makes no further call. The last thread closes the history.
fn finish(thread: usize) {
    with(|world| {
        if world.callers == [thread] {
            world.tell(What::Drops, None);
            world.notify(Object::History, true);
        }
        world.callers.retain(|other| *other != thread);
    });
}

/// The body of the main thread, which takes the model's calls.
pub(super) type Main<C> = Box<dyn Fn(&Arc<[C]>) + Send + Sync>;

/// Returns the body of the main thread, which builds the code with `new`, runs `body` on each
/// caller, and then drops the code.
pub(super) fn main<S, I, C, R>(
    initial_states: Vec<S>,
    new: impl Fn(&S) -> I + Send + Sync + 'static,
    body: impl Fn(&I, Caller<'_, C, R>) + Send + Sync + 'static,
) -> Main<C>
where
    S: Send + Sync + 'static,
    I: Send + Sync + 'static,
    C: Send + Sync + 'static,
{
    let body = Arc::new(body);
    Box::new(move |calls| {
        let Some((initial, threads)) = with(|world| (world.case.initial, world.callers.clone()))
        else {
            return;
        };
        let code = Arc::new(new(&initial_states[initial]));
        if threads.is_empty() {
            with(|world| world.tell(What::Drops, None));
        }
        for &thread in &threads {
            let (code, calls, body) = (Arc::clone(&code), Arc::clone(calls), Arc::clone(&body));
            scheduler::spawn(Name::Caller(thread), move || {
                body(&code, Caller { thread, calls: &calls, reply: PhantomData });
                finish(thread);
            });
        }
        threads.into_iter().for_each(|thread| scheduler::join(Name::Caller(thread)));
    })
}
