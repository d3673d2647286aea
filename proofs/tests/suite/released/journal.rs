//! A user of the model of a member's journal, which e83092f9 added.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::service::journal::{Action, Checkpoint, Core, Image, Index, Journal, State};

const _: fn(Core) -> Action = Action::WriteCore;
const _: [fn(Index) -> Action; 3] = [Action::Fetch, Action::Trim, Action::Checkpoint];
const _: [Action; 5] =
    [Action::Apply, Action::LastChunk, Action::Seal, Action::WriteOther, Action::Crash];

#[test]
fn a_member_starts_with_an_empty_checkpoint() {
    let model = Journal::new(&Params::preset(Journal::PARAMETERS, Preset::Quick)).unwrap();
    let State { memory, discarded, sealed, unsealed, stored, .. } = model.initial().remove(0);
    let Checkpoint { snapshot, is_complete, rebuilt, .. } = sealed;
    let Core { promise, floor, matching, last, .. } = memory.core;
    assert_eq!([discarded, stored, snapshot, promise, floor, matching, last], [memory.index(); 7]);
    assert!(memory.applied.is_empty() && is_complete && unsealed.is_none());
    assert_eq!(rebuilt, Some(Image::default()));
}
