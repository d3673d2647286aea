//! Runs the model's Go program with the library's wait group and counters, under shuttle. Each
//! `Statement` maps to the action of the same name, and the check compares the printed counts.

use bisim_models::common::Spec as _;
use bisim_models::counter::{Action, Counter, Main, State};
use bisim_shuttle::counter::{AtomicCounter, LockedCounter, RwLockedCounter};
use bisim_shuttle::lock::WaitGroup;
use proptest::prelude::Strategy;
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{
    Absent, Algorithm, At, Atomic, Loom, Mapping, Samples, Scenario, Shuttle, System, Tell, same,
};

/// A statement of the program. Thread 0 is the main program, and the others are its goroutines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Statement {
    Inc,
    Done,
    Wait,
    Print,
}

/// The conformance check of the Go program. It begins after all goroutines have been started.
pub(super) struct Program;

impl Algorithm for Program {
    type Model = Counter;
    type Setup = ();
    type Call = Statement;
    /// The counts that the three counters print; zeros for another statement.
    type Outcome = [u64; 3];
    type Step = Atomic;
    type Mapping = ProgramMapping;
    type OnLoom = Absent<Loom>;
    type OnShuttle = Counting<true>;

    const NAME: &'static str = "program";

    fn constants(scenarios: &[Scenario<Statement>]) -> Vec<(&'static str, usize)> {
        let (threads, rounds) = (scenarios[0].threads(), scenarios[0].rounds());
        vec![("goroutines", threads - 1), ("increments", rounds - 1)]
    }

    fn initial(model: &Counter, _: &Scenario<Statement>) -> Option<State> {
        let initial = model.initial().pop()?;
        (0..model.goroutines()).try_fold(initial, |state, _| model.step(&state, &Action::Go).ok())
    }

    fn sampled() -> Vec<Samples<Self>> {
        let scenarios = (1..=3_usize, 1..=2_usize).prop_map(|(goroutines, increments)| {
            let goroutine = [vec![Statement::Inc; increments], vec![Statement::Done]].concat();
            let mut calls = vec![goroutine; goroutines];
            calls.insert(0, vec![Statement::Wait, Statement::Print]);
            Scenario { setup: (), calls }
        });
        vec![Samples::new("1 to 3 goroutines of 1 or 2 increments, and a wait group", scenarios)]
    }
}

/// The shared objects of the program. Without `WAITS` the program has the bug of not waiting.
#[derive(Default)]
pub(super) struct Counting<const WAITS: bool> {
    group: WaitGroup,
    atomic: AtomicCounter,
    locked: LockedCounter,
    rw_locked: RwLockedCounter,
}

impl<const WAITS: bool> System<Program> for Counting<WAITS> {
    type Runtime = Shuttle;

    fn new(scenario: &Scenario<Statement>, _: &Tell<Program>) -> Self {
        let program = Self::default();
        program.group.add(scenario.threads() as u32 - 1);
        program
    }

    fn call(&self, _thread: usize, statement: Statement) -> [u64; 3] {
        match statement {
            Statement::Inc => _ = [self.atomic.add(1), self.locked.add(1), self.rw_locked.add(1)],
            Statement::Done => self.group.done(),
            Statement::Wait if WAITS => self.group.wait(),
            Statement::Wait => {}
            Statement::Print => {
                return [self.atomic.get(), self.locked.get(), self.rw_locked.get()];
            }
        }
        [0; 3]
    }

    /// Checks nothing, because `ProgramMapping` has already compared the printed counts.
    fn end(self, _: &[(Statement, [u64; 3])]) -> Result<(), String> {
        Ok(())
    }
}

/// The mapping that takes `Done` when its call begins, and any other action when its call returns.
#[derive(Default)]
pub(super) struct ProgramMapping;

impl Mapping<Program> for ProgramMapping {
    fn actions(&mut self, _: &At<'_, Program>, _: &Atomic) -> Result<Vec<Action>, Reason> {
        Ok(Vec::new())
    }

    fn begins(&mut self, at: &At<'_, Program>, statement: Statement) -> Vec<Action> {
        let done = Action::Done(at.number().wrapping_sub(1));
        if statement == Statement::Done { vec![done] } else { Vec::new() }
    }

    fn ends(&mut self, at: &At<'_, Program>, _: [u64; 3]) -> Vec<Action> {
        match at.call {
            Some(Statement::Inc) => vec![Action::Inc(at.number().wrapping_sub(1))],
            Some(Statement::Wait) => vec![Action::Wait],
            Some(Statement::Print) => vec![Action::Print],
            Some(Statement::Done) | None => Vec::new(),
        }
    }

    fn returned(
        &mut self,
        at: &At<'_, Program>,
        _: Option<&(State, Action)>,
        counts: [u64; 3],
    ) -> Result<(), Reason> {
        match (at.call, at.state.main) {
            (Some(Statement::Print), Main::Printed(value)) => {
                same("the counters print", counts, [value.into(); 3])
            }
            _ => Ok(()),
        }
    }
}
