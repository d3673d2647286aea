//! The states and steps of Lamport's distributed mutual exclusion, in plain words.

use bisim_models::classics::mutual_exclusion::lamport::{Action, Message, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    each("process", state.req.iter().enumerate(), |(process, requests)| match requests[process] {
        0 => "is idle".to_owned(),
        time if state.crit.contains(process) => {
            format!("is in the critical section with timestamp {time}")
        }
        time => format!("waits with timestamp {time}"),
    })
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let time = |p: u8, q: u8| after.req.get(usize::from(p))?.get(usize::from(q));
    Some(match action {
        Action::Request { p } => {
            format!("process {p} sends a request with timestamp {}", time(p, p)?)
        }
        Action::Enter { p } => {
            let others = before.ack.get(usize::from(p))?.without(p.into());
            let others = named("process", others.iter()).replace("processs", "processes");
            format!("process {p} enters the critical section, with an acknowledgment from {others}")
        }
        Action::Exit { p } => {
            format!("process {p} leaves the critical section, and sends a release")
        }
        Action::ReceiveRequest { p, q } => {
            format!(
                "process {p} acknowledges the request of process {q}, which has timestamp {}",
                time(p, q)?
            )
        }
        Action::ReceiveAck { p, q } => {
            let first = before.network.get(usize::from(q))?.get(usize::from(p))?.iter().next();
            let order =
                if first == Some(&Message::Ack) { "" } else { ", before an earlier message" };
            format!("process {p} receives the acknowledgment of process {q}{order}")
        }
        Action::ReceiveRelease { p, q } => {
            format!("process {p} receives the release of process {q}")
        }
    })
}
