//! The check that a restart would lose nothing, once the members have changed.
//!
//! A journal then holds records of several configurations, and few schedules crash a member just
//! when that matters. So a copy of the member restarts whenever all its writes are durable.
//!
//! Installing a snapshot can also leave obsolete records in a member's journal. Even fewer
//! schedules cause that, so some copies restart from a journal to which such records were added.

use std::sync::Arc;

use bisim::consensus::{Durable, Managed};
use bisim::protocol::Event;
use bisim::service::{Change, Journal};

use super::{Node, Turn, each};
use crate::checker::fingerprint;
use crate::refinement::Mismatch;
use crate::shared::consensus::after;

/// The name of the check that a restart recovers the state that the member has written.
const RESTART: &str = "restart";

/// The restarts with added obsolete records are checked after one in `SAMPLE` records.
const SAMPLE: u64 = 4;

/// Restarts a copy of the member from its disk, if the event has completed its last write.
pub(super) fn check(turn: &Turn<'_>) -> Result<(), Mismatch> {
    let Some((member, record)) = turn.node.zip(turn.durable()) else { return Ok(()) };
    let configuration = member.configuration();
    // Skip a sole voter: it campaigns as it restarts, which changes its durable state.
    let is_alone = configuration.members.voters().count() == 1;
    if !turn.after.pending.is_empty() || configuration.number <= 1 || is_alone {
        return Ok(());
    }
    let restart = |disk| after(member, &Event::Recover(disk));
    let copy = restart(turn.after.disk.clone());
    let require = |holds, loss: &str| {
        Mismatch::unless(holds, RESTART, || format!("after a restart, node {} {loss}", turn.id))
    };
    require(each!(&copy, it => it.fault().is_none()), "would find its journal damaged")?;
    require(copy.applied() >= each!(record, it => it.stored()), "would lack stored entries")?;
    // A copy that is ahead of the member is not comparable. The refinement check covers that case.
    if copy.applied() > member.applied() {
        return Ok(());
    }
    require(member.list().starts_with(copy.list()), "would have applied different commands")?;
    require(core(&copy) == core(member), "would have a different promise or consensus log")?;
    if !each!(record, it => it.serial).is_multiple_of(SAMPLE) {
        return Ok(());
    }
    // Restarts a copy with `$change` applied to all three journals, of which only one is in use.
    macro_rules! restart_with {
        ($change:ident, $argument:expr) => {{
            let (raft, zab, paxos) = &turn.after.disk;
            let disk =
                ($change(raft, $argument), $change(zab, $argument), $change(paxos, $argument));
            let copy = restart(disk);
            (copy.applied(), core(&copy))
        }};
    }
    let is_same = restart_with!(overtaken, configuration.number) == (copy.applied(), core(&copy));
    require(is_same, "would replay an old configuration's record, or applied entries")?;
    let is_same = restart_with!(installed_across, true) == restart_with!(installed_across, false);
    require(is_same, "would restore an old configuration's consensus state from a snapshot")
}

/// Returns the fingerprint of the durable state of a member's core, with its configuration.
fn core(member: &Node) -> u64 {
    let number = member.configuration().number;
    each!(member, it => fingerprint(&(number, it.core().map(Managed::durable))))
}

/// Returns `journal` with obsolete records appended: copies of its fetched entries, and of its
/// consensus records from configurations before `number`.
fn overtaken<H: Clone>(journal: &Journal<H>, number: u64) -> Journal<H> {
    let mut longer = journal.clone();
    let Some(last) = journal.records().last() else { return longer };
    let old = journal.records().iter().filter(|record| match record.change {
        Change::Core(of, _) => of < number,
        _ => matches!(record.change, Change::Entries(..)),
    });
    for (serial, mut record) in (last.serial + 1..).zip(old.cloned()) {
        record.serial = serial;
        longer.push(record);
    }
    longer
}

/// Returns a journal whose checkpoints were written in the configuration before their own. They
/// hold the state of that configuration's core only if `has_core` is true.
fn installed_across<H: Clone + Default>(journal: &Journal<H>, has_core: bool) -> Journal<H> {
    let mut changed = Journal::default();
    for mut record in journal.records().iter().cloned() {
        if let Change::Checkpoint(checkpoint) = &mut record.change {
            let checkpoint = Arc::make_mut(checkpoint);
            checkpoint.configuration = checkpoint.configuration.saturating_sub(1);
            if !has_core {
                checkpoint.core = Durable::default();
            }
        }
        changed.push(record);
    }
    changed
}
