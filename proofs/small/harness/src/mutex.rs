//! The sampled programs of the one-file mutex, and the traits that its types must not implement.

use std::marker::PhantomData;

use bisim_models::lock::mutex::Call;
use bisim_small_runner::mutex::{ACTIONS, CONTENTION, Data, SLEEP, Subject, explore};
use proptest::prelude::{Just, Strategy, prop_oneof};

use crate::{Answer, Programs, Question, Sampling};

const CASES: u32 = 96;

/// Answers a [`Question`] about the mutex in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_mutex {
    ($file:ident, $question:expr, $sampling:expr) => {{
        use ::std::{cell::Cell, rc::Rc, sync::MutexGuard};
        use $crate::mutex::{Lacks as _, Probe};
        use $file::{Guard, Mutex};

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
        $crate::mutex::check($crate::new_mutex!($file), &unsound, $question, $sampling)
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
    programs.check(sampling, move |&spurious, calls| explore(new, question, spurious, calls))
}
