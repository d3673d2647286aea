//! Checks that a member can restart from each kind of snapshot on its disk.
//!
//! Few runs crash a member right after a snapshot, when recovery is hardest. So after many
//! snapshots a copy of the member restarts, and must recover all that the original has written.

use bisim::consensus::Managed;
use bisim::protocol::{Effect, Event};
use bisim::service::{Change, Checkpoint, Journal};

use super::Driver;
use super::damage::react;
use super::ledger::{ACROSS, Ledger};
use super::situations::stored;
use crate::cluster::Scene;

/// About one in `SAMPLE` snapshots gets a restart check, as does each that changes configuration.
const SAMPLE: u64 = 8;

/// The state of the restart check for one member.
#[derive(Default)]
pub(super) struct Restarts {
    /// The serial of the last checkpoint from which a copy has restarted.
    checked: u64,
}

impl Restarts {
    /// Restarts a copy of the member if a new snapshot is due for a check, and compares the two.
    pub(super) fn check<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
        ledger: &mut Ledger,
    ) -> Result<(), String> {
        let (member, disk) = (scene.node.member(), scene.disk(scene.id));
        let Some((serial, checkpoint)) = sealed(disk) else { return Ok(()) };
        let is_across = checkpoint.configuration < checkpoint.manifest.configuration.number;
        if let Some(Event::Recover(_)) = scene.event {
            // The hard case: the checkpoint holds an old core's votes, which the new must ignore.
            let has_voted = checkpoint.core != Default::default();
            ledger.reach(ACROSS, is_across && has_voted && member.core().is_some());
        }
        let is_due = serial != self.checked && (is_across || serial.is_multiple_of(SAMPLE));
        let writes = || effects.iter().any(|effect| matches!(effect, Effect::Write { .. }));
        // Skip a sole voter: it may campaign as it restarts, which changes its durable state.
        let is_alone = || member.configuration().members.voters().count() == 1;
        if !is_due || scene.unsynced > 0 || writes() || is_alone() {
            return Ok(());
        }
        self.checked = serial;
        let (copy, _) = react(scene.node, Event::Recover(disk.clone()));
        let [kept, found] = [member, copy.member()]
            .map(|it| (it.fault(), it.configuration().number, it.core().map(Managed::durable)));
        match kept == found && copy.member().applied() >= stored(disk) {
            true => Ok(()),
            false => Err(format!(
                "Durability: the member has the state {kept:?}, but a restart recovers {found:?}"
            )),
        }
    }
}

/// Returns the serial number and checkpoint of a journal's first record, if that is a checkpoint.
pub(super) fn sealed<H>(disk: &Journal<H>) -> Option<(u64, &Checkpoint<H>)> {
    let first = disk.records().first()?;
    let Change::Checkpoint(checkpoint) = &first.change else { return None };
    Some((first.serial, checkpoint))
}
