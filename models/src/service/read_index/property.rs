//! The property of the model `read-index`, and the situations that a check must reach.

use super::{Action, READS, ReadIndex, State};
use crate::common::StepProperty;

pub(super) fn of_steps(model: &ReadIndex) -> Vec<StepProperty<ReadIndex>> {
    let always = StepProperty::<ReadIndex>::always;
    let sometimes = StepProperty::<ReadIndex>::sometimes;
    let mut all = vec![
        // A node applies only decided entries, so this makes reads linearizable.
        always("no read is stale", READS, |_, s, action, _| {
            let Action::Answer(n, client) = *action else { return true };
            s.reads[client].is_some_and(|read| s.nodes[n].applied >= read.decided)
        }),
        sometimes("a follower answers a read", READS, |_, s, action, _| {
            let Action::Answer(n, _) = *action else { return false };
            !s.nodes[n].leads && s.nodes[n].applied > 0
        }),
        sometimes(
            "a deposed leader begins a round",
            READS,
            |_, s, action, _| matches!(*action, Action::BeginRound(n) if is_behind(s, n)),
        ),
        sometimes(
            "a leader is deposed during its round",
            READS,
            |_, s, action, _| matches!(*action, Action::EndRound(n) if is_behind(s, n)),
        ),
        sometimes(
            "a new leader lacks a decided entry",
            READS,
            |_, s, action, _| matches!(*action, Action::Elect(n, ..) if is_behind(s, n)),
        ),
    ];
    if model.max_stops > 0 {
        all.push(sometimes("a stopped configuration begins a round", READS, |_, s, action, _| {
            let last = s.configuration_at(s.log.len());
            matches!(*action, Action::BeginRound(n) if s.configuration(n) < last)
        }));
        all.push(sometimes("a removed node answers a read", READS, |model, s, action, _| {
            let Action::Answer(n, _) = *action else { return false };
            model.founders.contains(n) && !model.voters(s, n).contains(n)
        }));
    }
    all
}

fn is_behind(state: &State, node: usize) -> bool {
    state.nodes[node].applied < state.log.len()
}
