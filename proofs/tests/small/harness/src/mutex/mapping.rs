//! The mapping from the one-file mutex to the model `mutex`.
//!
//! Each atomic operation on the state, and each futex call, is one action.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::lock::mutex::{Action, Call, Mutex as Model, Pc, Word};

use crate::lockstep::Lockstep;
use crate::run::{fail, record};
use crate::step::Step;

const TAKE: &str = "Take a free lock in one step";
const MARK: &str = "Mark the word before sleeping";
pub(super) const SLEEP: &str = "Avoid lost wake-ups";
const UNLOCK: &str = "Unlock first, then wake one";
pub(super) const PUBLISH: &str = "Publish the data to the next holder";

const UNLOCKED: u64 = Word::Unlocked as u64;
const LOCKED: u64 = Word::Locked as u64;
const CONTENDED: u64 = Word::Contended as u64;

/// The actions that the model must take in some run.
pub(super) const ACTIONS: &[&str] =
    &["Acquire", "Fail", "Mark", "Sleep", "Refuse", "Release", "Wake"];

pub(super) struct Mapping {
    lockstep: Lockstep<Model>,
    /// The current call of each thread.
    calls: [Call; THREADS],
    /// True for each thread whose current call has been an action of the model.
    has_acted: [bool; THREADS],
}

const THREADS: usize = 4;

impl Mapping {
    pub(super) fn new() -> Self {
        let params = Params::preset(Model::PARAMETERS, Preset::Quick);
        let model = Model::new(&params.with("threads", THREADS as u32).with("endless", 1));
        let lockstep = Lockstep::new(model.expect("the parameters are in their ranges"));
        Self { lockstep, calls: [Call::Lock; THREADS], has_acted: [false; THREADS] }
    }

    pub(super) fn begin(&mut self, thread: u8, call: Call) {
        self.calls[usize::from(thread)] = call;
        self.has_acted[usize::from(thread)] = false;
    }

    pub(super) fn end(&self, thread: u8) {
        self.expect(thread, Pc::Idle, "returns");
        if !self.has_acted[usize::from(thread)] {
            self.diverge(thread, "returns without the lock");
        }
    }

    /// Fails the run unless the model's thread is at `pc` when the code's thread does `event`.
    pub(super) fn expect(&self, thread: u8, pc: Pc, event: &str) {
        if self.lockstep.state.thread(thread).pc != pc {
            self.diverge(thread, event);
        }
    }

    /// Lets the model take the action that a step stands for.
    pub(super) fn step(&mut self, thread: u8, step: Step) {
        let call = self.calls[usize::from(thread)];
        let (action, event) = match step {
            // The model has no loads: a thread may read the state as often as it likes.
            Step::Load { .. } => return record(format!("thread {thread} {step}")),
            Step::Exchange { old: UNLOCKED, new: LOCKED }
            | Step::Swap { old: UNLOCKED, new: LOCKED } => {
                (Action::Acquire { thread }, Some("takes the free lock"))
            }
            Step::FailedExchange { expected: UNLOCKED, found } => {
                let event = (found != UNLOCKED).then_some("finds the lock held");
                (Action::Fail { thread, call }, event)
            }
            Step::Swap { old: LOCKED, new: LOCKED } => {
                (Action::Fail { thread, call }, Some("finds the lock held"))
            }
            Step::Swap { old: CONTENDED, new: LOCKED } => self.diverge(thread, "erases the mark"),
            Step::Swap { old: UNLOCKED, new: CONTENDED } => {
                (Action::Mark { thread }, Some("takes the free lock, and marks it as contended"))
            }
            Step::Swap { new: CONTENDED, .. } => {
                (Action::Mark { thread }, Some("marks the held lock as contended"))
            }
            Step::Swap { old: CONTENDED, new: UNLOCKED } => {
                (Action::Release { thread }, Some("releases the contended lock"))
            }
            Step::Swap { new: UNLOCKED, .. } | Step::Exchange { old: LOCKED, new: UNLOCKED } => {
                (Action::Release { thread }, Some("releases the lock"))
            }
            Step::Sleep => (Action::Sleep { thread }, None),
            Step::StayAwake => (Action::Refuse { thread }, None),
            Step::Wake { woken } => (Action::Wake { thread, woken }, None),
            _ => self.diverge(thread, &step.to_string()),
        };
        let event = event.map_or_else(|| step.to_string(), str::to_owned);
        let (rule, _) = self.duty(thread);
        if self.lockstep.try_take(&action, rule).is_err() {
            self.diverge(thread, &event);
        }
        self.has_acted[usize::from(thread)] = true;
        record(format!("thread {thread} {event}"));
    }

    /// Fails the run with an event that the model does not allow.
    fn diverge(&self, thread: u8, event: &str) -> ! {
        record(format!("thread {thread} {event}"));
        let (rule, duty) = self.duty(thread);
        fail(rule, format!("the model expects thread {thread} to {duty}"))
    }

    /// Returns the rule for the next step of a thread, and what that step must do.
    fn duty(&self, thread: u8) -> (&'static str, &'static str) {
        let state = &self.lockstep.state;
        match (state.thread(thread).pc, state.word) {
            (Pc::Idle, _) if self.has_acted[usize::from(thread)] => (UNLOCK, "return"),
            (Pc::Idle, Word::Unlocked) => (TAKE, "take the free lock in one step"),
            (Pc::Idle, _) => (TAKE, "find the lock held, and leave it as it is"),
            (Pc::Spinning | Pc::Marking, _) => (MARK, "mark the lock as contended"),
            (Pc::Waiting | Pc::Sleeping, Word::Contended) => (SLEEP, "sleep until it is woken"),
            (Pc::Waiting | Pc::Sleeping, _) => (SLEEP, "find the mark gone, and stay awake"),
            (Pc::Holding, _) => (UNLOCK, "use the lock that it holds, and then release it"),
            (Pc::Waking, _) => (UNLOCK, "wake a sleeping thread, if there is one"),
        }
    }
}
