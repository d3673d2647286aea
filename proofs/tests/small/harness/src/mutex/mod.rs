//! The checks of the one-file mutex.
//!
//! Its properties are these: one thread at a time is in the critical section, each sees the writes
//! of the previous one, every call returns, and safe code cannot use it to cause a data race. The
//! protected value is a cell of loom, so a memory ordering that is too weak shows as a data race.

mod mapping;

use std::marker::PhantomData;
use std::sync::Arc;

use bisim_models::lock::mutex::{Call, Pc};
use proptest::prelude::{Just, Strategy, prop_oneof};

use crate::lockstep::{Follower, Unseen};
use crate::run::{Ending, isolated, reach, record, suspect, violate};
use crate::stand_in::spin;
use crate::{Answer, Programs, Question, Sampling, explore, schedule, step};
use mapping::{ACTIONS, Mapping, PUBLISH, SLEEP};

const CASES: u32 = 96;
/// The rounds of a spin that [`hand_over`] explores. The mutex of `std` spins for 100.
const HANDOVER_ROUNDS: u32 = 128;
const CONTENTION: &str = "a call while another thread holds the lock";

/// The value that the mutex protects.
pub type Data = loom::cell::Cell<u32>;

/// A mutex under test. [`check_mutex!`](crate::check_mutex) implements this for a file.
pub trait Subject: Send + Sync {
    /// Calls `lock`, and drops the guard after `critical_section`.
    fn lock(&self, critical_section: &mut dyn FnMut(&Data));

    /// Does the same with `try_lock`, if that returns a guard.
    fn try_lock(&self, critical_section: &mut dyn FnMut(&Data));
}

/// Answers a [`Question`] about the mutex in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_mutex {
    ($file:ident, $question:expr, $sampling:expr) => {{
        use ::std::{cell::Cell, rc::Rc, sync::MutexGuard};
        use $crate::mutex::{Data, Lacks as _, Probe, Subject};
        use $file::{Guard, Mutex};

        struct Adapter(Mutex<Data>);
        impl Subject for Adapter {
            fn lock(&self, critical_section: &mut dyn FnMut(&Data)) {
                critical_section(&self.0.lock());
            }
            fn try_lock(&self, critical_section: &mut dyn FnMut(&Data)) {
                if let Some(guard) = self.0.try_lock() {
                    critical_section(&guard);
                }
            }
        }
        // A `Cell` is only `Send`, a `MutexGuard` is only `Sync`, and an `Rc` is neither.
        let unsound = [
            (Probe::<Mutex<Rc<u8>>>::SEND, "Mutex<Rc<u8>> is Send"),
            (Probe::<Mutex<Rc<u8>>>::SYNC, "Mutex<Rc<u8>> is Sync"),
            (Probe::<Mutex<MutexGuard<'_, u8>>>::SEND, "a mutex of a !Send value is Send"),
            (Probe::<Mutex<MutexGuard<'_, u8>>>::SYNC, "a mutex of a !Send value is Sync"),
            (Probe::<Guard<'_, Rc<u8>>>::SEND, "Guard<Rc<u8>> is Send"),
            (Probe::<Guard<'_, MutexGuard<'_, u8>>>::SEND, "a guard of a !Send value is Send"),
            (Probe::<Guard<'_, Cell<u8>>>::SYNC, "Guard<Cell<u8>> is Sync"),
            (Probe::<Guard<'_, u8>>::CLONE, "Guard<u8> is Clone"),
        ];
        let new: fn(Data) -> Box<dyn Subject> = |data| Box::new(Adapter(Mutex::new(data)));
        $crate::mutex::check(new, &unsound, $question, $sampling)
    }};
}

/// Tells whether `T` implements a trait. If it does, the inherent constant hides that of [`Lacks`].
pub struct Probe<T>(PhantomData<T>);

#[expect(missing_docs, reason = "each constant has the name of its trait")]
impl<T: Send> Probe<T> {
    pub const SEND: bool = true;
}

#[expect(missing_docs, reason = "each constant has the name of its trait")]
impl<T: Sync> Probe<T> {
    pub const SYNC: bool = true;
}

#[expect(missing_docs, reason = "each constant has the name of its trait")]
impl<T: Clone> Probe<T> {
    pub const CLONE: bool = true;
}

/// The answers of a [`Probe`] for the traits that its type does not implement.
#[expect(missing_docs, reason = "each constant has the name of its trait")]
pub trait Lacks {
    const SEND: bool = false;
    const SYNC: bool = false;
    const CLONE: bool = false;
}

impl<T> Lacks for Probe<T> {}

/// Checks programs in which thread 0 takes the lock, and up to three more threads then ask for it.
///
/// `unsound` lists the traits that the types must not implement, each with whether they do.
pub fn check(
    new: fn(Data) -> Box<dyn Subject>,
    unsound: &[(bool, &str)],
    question: Question,
    sampling: Sampling,
) -> Answer {
    if let Some((_, fact)) = unsound.iter().find(|(is_true, _)| *is_true) {
        return match question {
            Question::Properties => Answer::Violated(format!("{fact}, so safe code can race")),
            Question::Steps => Answer::Undecided("an unsound mutex is not compared".to_owned()),
        };
    }
    let call = prop_oneof![3 => Just(Call::Lock), 1 => Just(Call::TryLock)];
    let programs = Programs {
        cases: CASES,
        setups: vec![false, true],
        calls: (1..=3_u8, call).boxed(),
        max_calls: 3,
        rule: (question == Question::Steps).then_some(SLEEP),
        goals: if question == Question::Steps { ACTIONS } else { &[CONTENTION] },
    };
    let answer = programs.check(sampling, move |&spurious, calls| {
        // `try_lock` must also return if the holder waits for its caller.
        let never_waits = calls.iter().all(|(_, call)| *call == Call::TryLock);
        for keeps_lock in [false].into_iter().chain(never_waits.then_some(true)) {
            let calls = calls.to_vec();
            explore::explore(spurious, move || run(new, question, keeps_lock, &calls));
        }
    });
    let (Question::Properties, Answer::Holds(summary)) = (question, &answer) else { return answer };
    let handover = isolated("", false, move || {
        spin::ROUNDS_SEEN.set(HANDOVER_ROUNDS);
        explore::explore(false, move || hand_over(new));
    });
    match handover {
        Ok(_) => answer,
        Err(failure) if failure.ending == Ending::Limit => {
            Answer::Holds(format!("{summary}; a spin was too long to try an unlock in each round"))
        }
        Err(failure) => Answer::Violated(failure.to_string()),
    }
}

/// Runs one schedule in which thread 0 unlocks while thread 1 asks for the lock.
///
/// An unlock in the middle of a spin takes both preemptions, so no other thread could then enter
/// beside thread 1. That thread therefore tries for a second guard itself.
fn hand_over(new: fn(Data) -> Box<dyn Subject>) {
    let mutex = Arc::<dyn Subject>::from(new(Data::new(0)));
    let mut waiter = None;
    step::begin_work("thread 0 calls lock".to_owned());
    step::observe(|thread, step| record(format!("thread {thread} {step}")));
    mutex.lock(&mut |data| {
        let mutex = Arc::clone(&mutex);
        waiter = Some(schedule::spawn(move || {
            step::begin_work("thread 1 calls lock".to_owned());
            mutex.lock(&mut |data| {
                data.set(2);
                step::begin_work("thread 1 gets a guard, and calls try_lock".to_owned());
                mutex.try_lock(&mut |_| violate("the mutex has two guards at once".to_owned()));
            });
        }));
        data.set(1);
    });
    waiter.into_iter().for_each(|thread| thread.join().expect("loom joins only successes"));
}

/// Runs one schedule of a program. If `keeps_lock` is set, thread 0 unlocks after all other calls.
fn run(
    new: fn(Data) -> Box<dyn Subject>,
    question: Question,
    keeps_lock: bool,
    calls: &[(u8, Call)],
) {
    let mapping = Follower::new(question, Mapping::new, Mapping::step);
    // loom switches threads only before a step. So a thread counts as inside the critical section
    // until it has taken the first step of its unlock.
    let inside = Unseen::new(None);
    let observed = inside.clone();
    step::observe(move |thread, _| _ = observed.get().take_if(|it| *it == thread));
    let mutex = Arc::<dyn Subject>::from(new(Data::new(0)));

    let make = move |thread: u8, call: Call, after_locking: &mut dyn FnMut()| {
        let name = if call == Call::TryLock { "try_lock" } else { "lock" };
        step::begin_work(format!("thread {thread} calls {name}"));
        inside.get().inspect(|_| reach(CONTENTION));
        mapping.with(|it| it.begin(thread, call));
        let critical_section = &mut |data: &Data| {
            mapping.with(|it| it.expect(thread, Pc::Holding, "gets a guard"));
            record(format!("thread {thread} enters the critical section"));
            if let Some(other) = inside.get().replace(thread) {
                violate(format!("threads {other} and {thread} are both in the critical section"));
            }
            after_locking();
            record(format!("thread {thread} changes the protected value"));
            suspect(PUBLISH);
            data.set(data.get() + 1);
            suspect(SLEEP);
        };
        match call {
            Call::TryLock => mutex.try_lock(critical_section),
            _ => mutex.lock(critical_section),
        }
        mapping.with(|it| it.end(thread));
    };

    let mut join = None;
    make(0, Call::Lock, &mut || {
        let make = make.clone();
        join = Some(schedule::start(calls, move |thread, call| make(thread, call, &mut || ())));
        join.take_if(|_| keeps_lock).into_iter().for_each(|join| join());
    });
    join.into_iter().for_each(|join| join());

    let mut is_free = false;
    make(0, Call::TryLock, &mut || is_free = true);
    if !is_free {
        violate("`try_lock` fails, although every guard has been dropped".to_owned());
    }
}
