//! The threads of a case: the main thread, which builds and drops the code, and its callers.

use std::any::Any;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::fmt;
use std::marker::PhantomData;
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::scheduler::{self, Name, Object, Task, What, with};

/// What all callers of a test share.
pub(super) struct Shared<C> {
    /// The model's calls.
    pub(super) calls: Arc<[C]>,
    /// Whether a thread outside the check has woken a call, during its case or later.
    pub(super) is_woken_from_outside: Arc<AtomicBool>,
}

/// One of the threads of [`Test::threads_in_steps`](crate::Test::threads_in_steps), with the calls
/// that it must make.
#[must_use = "call `make_calls` or `await_calls`"]
pub struct Caller<'a, C, R> {
    thread: usize,
    shared: &'a Shared<C>,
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
        self.each_call(&mut |it| end_with(call(it)));
    }

    /// Makes async calls like [`make_calls`](Self::make_calls), and so turns this thread into a
    /// task. Each future is polled and dropped as in [`Test::futures`](crate::Test::futures). If a
    /// call has taken a step when it is dropped, it must end with a
    /// [`Cancel`](super::Label::Cancel).
    pub fn await_calls(self, mut call: impl AsyncFnMut(&C) -> Option<R>) {
        let mut task = Task::new();
        self.each_call(&mut |it| {
            let mut end = What::Cancels;
            scheduler::ending_at_panic(|| {
                task.drive(pin!(async { end = end_with(call(it).await) }))
            });
            end
        });
    }

    /// Passes each call to `call`, which returns the event that ends it.
    fn each_call(self, call: &mut dyn FnMut(&C) -> What) {
        let mut script = with(|world| VecDeque::from(world.case.calls.clone())).unwrap_or_default();
        script.retain(|planned| planned.thread == self.thread);
        // A skipped call gets a second chance at the end. A release is often drawn before its
        // acquisition, and would otherwise be rare.
        let mut first_chances = script.len();
        while let Some(planned) = script.pop_front() {
            // The schedule records its choices by call, and the two chances have different ones.
            with(|world| world.prepare_call(2 * planned.id + usize::from(first_chances == 0)));
            // Without this switch, each call would begin when the previous one returns.
            scheduler::switch();
            with(|world| world.tell(What::Calls(planned.call), None));
            let end = call(&self.shared.calls[planned.call]);
            first_chances = first_chances.saturating_sub(1);
            if matches!(end, What::Skips) && first_chances > 0 {
                script.push_back(planned);
            }
            with(|world| world.tell(end, None));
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

fn end_with<R: Send + 'static>(reply: Option<R>) -> What {
    reply.map_or(What::Skips, |reply| What::Returns(Box::new(reply)))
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

thread_local! {
    /// The code of the running case. All its threads are coroutines on one thread of the operating
    /// system, so they can share it here, and it need not be `Send` or `Sync`.
    static CODE: RefCell<Option<Weak<dyn Any>>> = const { RefCell::new(None) };
}

/// The body of the main thread.
pub(super) type Main<C> = Box<dyn Fn(&Arc<Shared<C>>) + Send + Sync>;

/// Returns the body of the main thread, which builds the code with `new`, runs `body` on each
/// caller, and then drops the code.
pub(super) fn main<S, I, C, R>(
    initial_states: Vec<S>,
    new: impl Fn(&S) -> I + Send + Sync + 'static,
    body: impl Fn(&I, Caller<'_, C, R>) + Send + Sync + 'static,
) -> Main<C>
where
    S: Send + Sync + 'static,
    I: 'static,
    C: Send + Sync + 'static,
{
    let body = Arc::new(body);
    Box::new(move |shared| {
        let Some((initial, threads)) = with(|world| (world.case.initial, world.callers.clone()))
        else {
            return;
        };
        with(|world| world.is_woken_from_outside = Arc::clone(&shared.is_woken_from_outside));
        let code: Rc<dyn Any> = Rc::new(new(&initial_states[initial]));
        CODE.set(Some(Rc::downgrade(&code)));
        if threads.is_empty() {
            with(|world| world.tell(What::Drops, None));
        }
        for &thread in &threads {
            let (shared, body) = (Arc::clone(shared), Arc::clone(&body));
            scheduler::spawn(Name::Caller(thread), move || {
                let code = CODE.with_borrow(|it| it.as_ref()?.upgrade()?.downcast::<I>().ok());
                let code = code.expect("the main thread keeps the code");
                body(&code, Caller { thread, shared: &shared, reply: PhantomData });
                finish(thread);
            });
        }
        threads.into_iter().for_each(|thread| scheduler::join(Name::Caller(thread)));
    })
}
