//! The known bugs of Lamport's algorithm for mutual exclusion.

use bisim_models::classics::mutual_exclusion::lamport::{Action, LamportMutex, Message};
use bisim_models::common::{Disabled, Sequence, SmallSet};

use crate::checker::step_with;
use crate::evidence::{Bug, explored, known};

type Mutation = crate::checker::Mutation<LamportMutex>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![eager_entry(), not_fifo(), tied_requests()]
}

/// Removes the guard `ack[p] = Proc` from `Enter`, so a process does not await acknowledgments.
fn eager_entry() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let &Action::Enter { p } = action else { return None };
        let p = usize::from(p);
        if state.req[p][p] == 0 {
            return Some(Err(Disabled("the process has not asked")));
        }
        let mut confirmed = state.clone();
        confirmed.ack[p] = SmallSet::below(state.clock.len());
        step_with(model, &confirmed, action, |next| next.ack[p] = state.ack[p])
    });
    known("classics/eager-entry", "L9")
        .title("a process enters before all other processes have acknowledged its request")
        .source("Lamport 1978, rule 5")
        .killed_by([explored(model, "Mutex")])
}

/// Lets an acknowledgment overtake earlier messages in its channel, such as a competing request.
fn not_fifo() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::ReceiveAck { p, q } = action else { return None };
        let (p, q) = (usize::from(p), usize::from(q));
        let channel = &state.network[q][p];
        let Some(place) = channel.iter().position(|message| *message == Message::Ack) else {
            return Some(Err(Disabled("there is no acknowledgment")));
        };
        let rest = channel.iter().enumerate().filter(|(at, _)| *at != place);
        let rest: Sequence<_, 4> = rest.map(|(_, message)| *message).collect();
        let mut next = state.clone();
        next.network[q][p] = rest;
        next.ack[p] = state.ack[p].with(q);
        Some(Ok(next))
    });
    let model = model.offering(|_, state, _, actions| {
        let processes = 0..state.clock.len() as u8;
        let pairs = processes.clone().flat_map(|p| processes.clone().map(move |q| (p, q)));
        actions.extend(pairs.map(|(p, q)| Action::ReceiveAck { p, q }));
    });
    known("classics/not-fifo", "L10")
        .title("a channel delivers an acknowledgment before an earlier request")
        .source("Lamport 1978: messages are received in the order in which they were sent")
        .killed_by([explored(model, "Mutex")])
}

/// Removes the tie-break by process id from `beats`, so requests with equal timestamps both win.
fn tied_requests() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let &Action::Enter { p } = action else { return None };
        let p = usize::from(p);
        let mut untied = state.clone();
        let own = state.req[p][p];
        untied.req[p].iter_mut().filter(|time| **time == own).for_each(|time| *time = 0);
        untied.req[p][p] = own;
        step_with(model, &untied, action, |next| next.req = state.req.clone())
    });
    known("classics/tied-requests", "L11")
        .title("processes do not break a tie between equal timestamps, so both enter")
        .source("LamportMutex.tla, beats")
        .killed_by([explored(model, "Mutex")])
}
