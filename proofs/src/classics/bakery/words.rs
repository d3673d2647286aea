//! The states and steps of the bakery algorithm, in plain words.

use bisim_models::classics::mutual_exclusion::bakery::{Action, Pc, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    each("process", &state.processes, |process| match process.pc {
        Pc::Ncs => "is idle".to_owned(),
        Pc::E1 | Pc::E2 | Pc::E3 | Pc::E4 => "is choosing a number".to_owned(),
        Pc::W1 | Pc::W2 => format!("waits with number {}", process.num),
        Pc::Cs => format!("is in the critical section with number {}", process.num),
        Pc::Exit => "is leaving".to_owned(),
    })
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let of = |process: u8| before.processes.get(usize::from(process));
    let flag = |is_up| if is_up { "up" } else { "down" };
    let (process, own) = (action.process(), of(action.process())?);
    let event = match action {
        Action::Ncs(_) => "wants to enter".to_owned(),
        Action::E1(_) => "raises its flag".to_owned(),
        Action::E2(_, Some(other)) => format!("reads number {} of process {other}", of(other)?.num),
        Action::E2(_, None) => "has read all other numbers".to_owned(),
        Action::E3(_, number) => format!("draws number {number}"),
        Action::E4(_) => "lowers its flag".to_owned(),
        Action::W1(_, Some(other)) => {
            format!(
                "stops waiting for the flag of process {other}, which is {}",
                flag(of(other)?.flag)
            )
        }
        Action::W1(_, None) => "enters the critical section".to_owned(),
        Action::W2(_) => {
            let (other, theirs) = (own.nxt, of(own.nxt)?.num);
            format!("has number {}, and goes before process {other} with number {theirs}", own.num)
        }
        Action::Cs(_) => "leaves the critical section".to_owned(),
        Action::Exit(_) => "gives up its number".to_owned(),
        Action::FlickerFlag(_) => {
            format!(
                "is writing its flag, which reads as {}",
                flag(after[usize::from(process)].flag)
            )
        }
        Action::FlickerNumber(_, number) => {
            format!("is writing its number, which reads as {number}")
        }
    };
    Some(format!("process {process} {event}"))
}
