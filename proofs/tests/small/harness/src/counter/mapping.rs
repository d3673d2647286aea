//! The mapping from the one-file counter to the model `shared-counter`.
//!
//! A call takes effect at its atomic write, which must store the model's new count. A call without
//! a write takes effect at its last read. Each call must return the model's reply.

use bisim_models::counter::shared::{Action, Call, Reply, SharedCounter, Thread};

use super::{THREADS, shown};
use crate::lockstep::Lockstep;
use crate::run::{fail, record};
use crate::step::Step;

const ONE_STEP: &str = "Take effect in one step";
pub(super) const BOUND: &str = "Test the bound in the step that adds";

/// The actions that the model must take in some run.
pub(super) const ACTIONS: &[&str] = &["Invoke", "Apply", "Return"];

pub(super) struct Mapping {
    lockstep: Lockstep<SharedCounter>,
    /// The value that each thread has read last in its current call.
    last_read: [Option<u64>; THREADS as usize],
    /// True for each thread that had read the latest count when its call took effect.
    was_informed: [bool; THREADS as usize],
}

impl Mapping {
    pub(super) fn new(limit: u64) -> Self {
        let lockstep = Lockstep::new(SharedCounter::of(THREADS, limit, false));
        Self { lockstep, last_read: [None; _], was_informed: [false; _] }
    }

    pub(super) fn invoke(&mut self, thread: u8, call: Call) {
        self.last_read[usize::from(thread)] = None;
        self.lockstep.take(&Action::Invoke { thread, call }, ONE_STEP);
    }

    pub(super) fn step(&mut self, thread: u8, step: Step) {
        record(format!("thread {thread} {step}"));
        match step {
            Step::Load { value } | Step::FailedExchange { found: value, .. } => {
                self.last_read[usize::from(thread)] = Some(value);
            }
            Step::Swap { new, .. } | Step::Exchange { new, .. } => {
                if self.due(thread).is_some() {
                    fail(ONE_STEP, "the model changes the count only once in a call".to_owned());
                }
                let due = self.apply(thread);
                let count = self.lockstep.state.value;
                if new != count {
                    let rule = self.broken_rule(thread, due.is_err());
                    fail(rule, format!("in the model, this call leaves the count at {count}"));
                }
            }
            _ => {}
        }
    }

    pub(super) fn finish(&mut self, thread: u8, call: Call, reply: Reply) {
        let due = self.due(thread).unwrap_or_else(|| self.apply(thread));
        if self.lockstep.try_take(&Action::Return { thread, reply }, ONE_STEP).is_err() {
            let rule = self.broken_rule(thread, reply.is_ok() != due.is_ok());
            fail(rule, format!("the model returns {}", shown(call, due)));
        }
    }

    /// Lets a thread's call take effect in the model, and returns the model's reply.
    fn apply(&mut self, thread: u8) -> Reply {
        let index = usize::from(thread);
        self.was_informed[index] = self.last_read[index] == Some(self.lockstep.state.value);
        self.lockstep.take(&Action::Apply { thread }, BOUND);
        self.due(thread).expect("the call has just taken effect")
    }

    /// Returns the model's reply to a thread's call, if the call has taken effect.
    fn due(&self, thread: u8) -> Option<Reply> {
        match self.lockstep.state.threads[usize::from(thread)] {
            Thread::Applied(_, reply) => Some(reply),
            _ => None,
        }
    }

    /// A call that knows the count, and yet accepts or refuses wrongly, has a wrong test.
    fn broken_rule(&self, thread: u8, decides_wrongly: bool) -> &'static str {
        if decides_wrongly && self.was_informed[usize::from(thread)] { BOUND } else { ONE_STEP }
    }
}
