//! The states and steps of the resource allocator, in plain words.

use bisim_models::common::SmallSet;
use bisim_models::scheduler::resource_allocator::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn resources(set: SmallSet) -> String {
    named("resource", set.iter())
}

fn describe(state: &State) -> String {
    let clients = each("client", state.alloc.iter().zip(state.unsat.iter()), |(has, wants)| {
        format!("has {} and wants {}", resources(*has), resources(*wants))
    });
    format!("{clients}; the schedule has {}", named("client", state.sched.iter()))
}

fn sentence(_: &State, action: Action, _: &State) -> Option<String> {
    Some(match action {
        Action::Request { client, set } => format!("client {client} requests {}", resources(set)),
        Action::Allocate { client, set } => format!("client {client} gets {}", resources(set)),
        Action::Return { client, set } => format!("client {client} returns {}", resources(set)),
        Action::Schedule { order } => {
            format!("the allocator appends {} to its schedule", named("client", order.iter()))
        }
    })
}
