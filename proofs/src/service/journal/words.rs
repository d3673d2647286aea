//! The states and steps of the journal's model, in plain words.

use bisim_models::service::journal::{Action, Checkpoint, Core, Index, State};

use crate::report::Trace;
use crate::shared::sentences::{self, NEXT_LINE, joined, listed};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn entries(indices: impl IntoIterator<Item = Index>) -> String {
    match &indices.into_iter().map(|index| index.to_string()).collect::<Vec<_>>()[..] {
        [] => "no entry".to_owned(),
        [only] => format!("entry {only}"),
        several => format!("entries {}", listed(several)),
    }
}

/// Says what a core has, as the predicate of a sentence.
fn content(Core { promise, floor, matching, last, .. }: Core) -> String {
    let facts = [
        (promise > 0).then(|| format!("has promised term {promise}")),
        (floor > 0).then(|| format!("has discarded its {}", entries(1..=floor))),
        (matching > floor).then(|| format!("holds its {}", entries(floor + 1..=matching))),
        (last > matching)
            .then(|| format!("holds a deposed leader's {}", entries(matching + 1..=last))),
    ];
    let facts: Vec<_> = facts.into_iter().flatten().collect();
    if facts.is_empty() { "is empty".to_owned() } else { joined(&facts) }
}

/// Says what a restart from a checkpoint would do, as the predicate of a sentence.
fn restart(checkpoint: &Checkpoint) -> String {
    match &checkpoint.rebuilt {
        Some(image) => {
            let applied = entries(image.applied.iter().copied());
            format!("would apply {applied}, with a core that {}", content(image.core))
        }
        None if checkpoint.is_complete => "would fail, because an entry is missing".to_owned(),
        None => "would fail, because a chunk is missing".to_owned(),
    }
}

fn describe(state: &State) -> String {
    format!(
        "the member has stored {}, its machine has {}, and its core {}{NEXT_LINE}a restart {}",
        entries(1..=state.stored),
        entries(state.memory.applied.iter().copied()),
        content(state.memory.core),
        restart(&state.sealed),
    )
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let new = entries(after.memory.applied.iter().skip(before.memory.index()).copied());
    let all = entries(after.memory.applied.iter().copied());
    let event = match action {
        Action::WriteCore(_) => format!("records that its core {}", content(after.memory.core)),
        Action::Apply => format!("applies {new} from its core"),
        Action::Fetch(_) => format!("applies and records {new} from a donor"),
        Action::Trim(_) => {
            format!("discards {} from its history", entries(before.discarded + 1..=after.discarded))
        }
        Action::Checkpoint(_) => {
            let checkpoint = after.unsealed.as_ref()?;
            let image = checkpoint.rebuilt.as_ref()?;
            format!(
                "begins a checkpoint with a snapshot of {}; in all, the checkpoint holds {}, \
                 and a core that {}",
                entries(1..=checkpoint.snapshot),
                entries(image.applied.iter().copied()),
                content(image.core)
            )
        }
        Action::LastChunk => "writes the last chunk of the snapshot".to_owned(),
        Action::Seal if after.memory.applied == before.memory.applied => {
            "seals the checkpoint, which replaces all earlier records".to_owned()
        }
        Action::Seal => format!("seals the checkpoint, and installs the snapshot of {all}"),
        Action::WriteOther => format!("records that it has applied {all}"),
        Action::Crash => format!("crashes, and restarts with {all}"),
        _ => return None,
    };
    Some(format!("the member {event}"))
}
