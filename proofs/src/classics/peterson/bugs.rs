//! The known bugs of Peterson's algorithm. Each mutant violates a property of the model, and fails
//! the refinement check: it takes a step that the abstract lock forbids, or lacks one of its steps.

use bisim_models::classics::peterson::{Action, Pc, Peterson, State, other};
use bisim_models::common::Disabled;

use super::PetersonRefinesLock;
use crate::evidence::{Bug, Known, explored, known};
use crate::refinement::{Edges, Failure};

type Mutation = crate::checker::Mutation<Peterson>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![turn_before_flag(), turn_to_self(), flag_stays_up(), store_buffering(), without_turn()]
}

const SOURCE: &str = "after Peterson 1981";

/// Completes `bug` with the checks that kill a mutant that violates mutual exclusion.
fn shares(bug: Known, model: Mutation) -> Bug {
    bug.source(SOURCE).killed_by([
        explored(model.clone(), "mutual exclusion"),
        Edges::<PetersonRefinesLock>::mutant(model, None, Failure::Disabled),
    ])
}

/// Completes `bug` with the checks that kill a mutant that starves a process.
fn starves(bug: Known, model: Mutation) -> Bug {
    bug.source(SOURCE).killed_by([
        explored(model.clone(), "starvation freedom"),
        Edges::<PetersonRefinesLock>::mutant(model, None, Failure::Missing),
    ])
}

/// Moves `process` from the label `from` to `to`, and applies `change`. Disabled at other labels.
fn goes_on(
    state: &State,
    process: u8,
    (from, to): (Pc, Pc),
    change: impl Fn(&mut State),
) -> Option<Result<State, Disabled>> {
    let mut next = *state;
    let pc = &mut next.pc[usize::from(process)];
    if *pc != from {
        return Some(Err(Disabled("the process is at another label")));
    }
    *pc = to;
    change(&mut next);
    Some(Ok(next))
}

/// Swaps steps A1 and A2, so a process gives the turn away before it sets its flag.
fn turn_before_flag() -> Bug {
    let model = Mutation::new(|_, state, action| match *action {
        Action::A1(process) => goes_on(state, process, (Pc::A1, Pc::A2), |next| {
            next.turn = other(process);
        }),
        Action::A2(process) => goes_on(state, process, (Pc::A2, Pc::A3), |next| {
            next.c[usize::from(process)] = true;
        }),
        _ => None,
    });
    shares(
        known("classics/turn-before-flag", "L2")
            .title("a process gives the turn away before it sets its flag"),
        model,
    )
}

/// Makes step A2 assign `turn := self` instead of giving the turn away.
fn turn_to_self() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::A2(process) = action else { return None };
        goes_on(state, process, (Pc::A2, Pc::A3), |next| next.turn = process)
    });
    shares(
        known("classics/turn-to-self", "L3")
            .title("a process gives the turn to itself instead of the other process"),
        model,
    )
}

/// Makes the exit step A4 leave the process's flag set.
fn flag_stays_up() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::A4(process) = action else { return None };
        goes_on(state, process, (Pc::A4, Pc::A0), |_| {})
    });
    starves(
        known("classics/flag-stays-up", "L4")
            .title("a process does not clear its flag when it leaves the critical section"),
        model,
    )
}

fn store_buffering() -> Bug {
    known("classics/store-buffering", "L5")
        .title("a process has no fence between writing its flag and reading the other's flag")
        .source("Peterson 1981 on hardware with store buffers")
        .cannot_show("The model is sequentially consistent, and there is no implementation here.")
}

/// Removes `turn = self` from the wait at A3, so a process waits only for the other's flag.
fn without_turn() -> Bug {
    let model = Mutation::new(|_, state, action| match *action {
        Action::A3(process) if state.c[usize::from(other(process))] => {
            Some(Err(Disabled("the other flag is up")))
        }
        _ => None,
    });
    starves(
        known("classics/without-turn", "own")
            .title("a process waits until the other's flag is clear, and ignores the turn"),
        model,
    )
}
