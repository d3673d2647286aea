//! Restarts from a snapshot.
//!
//! Few runs crash a member at the moment when its disk is hardest to read. So a copy of the member
//! restarts after many snapshots, and must find all that the original has written.

use bisim::consensus::Managed;
use bisim::protocol::{Effect, Event};
use bisim::service::{Change, Checkpoint, Journal};

use super::Driver;
use super::damage::react;
use super::ledger::{ACROSS, Ledger};
use super::situations::stored;
use crate::cluster::Scene;

/// A copy restarts after each snapshot of a later configuration, and after one in so many others.
const SAMPLE: u64 = 8;

/// The restarts of one member.
#[derive(Default)]
pub(super) struct Restarts {
    /// The serial of the last checkpoint from which a copy has restarted.
    checked: u64,
}

impl Restarts {
    /// Checks one event of the member.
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
            // The checkpoint then holds votes that the new core must not inherit.
            let has_voted = checkpoint.core != Default::default();
            ledger.reach(ACROSS, is_across && has_voted && member.core().is_some());
        }
        let is_due = serial != self.checked && (is_across || serial.is_multiple_of(SAMPLE));
        let writes = || effects.iter().any(|effect| matches!(effect, Effect::Write { .. }));
        // A single voter may campaign in the event in which it restarts.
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

/// Returns the checkpoint with which a journal begins, after its serial.
pub(super) fn sealed<H>(disk: &Journal<H>) -> Option<(u64, &Checkpoint<H>)> {
    let first = disk.records().first()?;
    let Change::Checkpoint(checkpoint) = &first.change else { return None };
    Some((first.serial, checkpoint))
}
