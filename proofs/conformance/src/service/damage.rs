//! Damaged chunks, damaged journals and lost disks.
//!
//! A member that finds its disk damaged stops for good, so a run could afford few such faults. A
//! copy of the member gets each of them instead, and the run goes on with the original.

use std::sync::Arc;

use bisim::protocol::{Effect, Effects, Event};
use bisim::service::{Body, Change, Chunk, Fault, Ignored};

use super::Driver;
use super::ledger::{BAD_CHUNK, BAD_SNAPSHOT, FOREIGN_CHUNK, LOST_DISK, LOST_RECORD, Ledger};
use crate::cluster::{Scene, handle};

/// Tests copies of a member on corrupted forms of its next event. `choice` picks what to corrupt.
pub(super) fn check<D: Driver>(
    scene: &Scene<'_, D>,
    choice: usize,
    ledger: &mut Ledger,
) -> Result<(), String> {
    match scene.event {
        Some(Event::Recover(journal)) => check_journal(scene.node, journal, choice, ledger),
        Some(event @ Event::Message { message, .. }) => match &message.body {
            Body::Chunk(_, manifest, chunk)
                if manifest.index > scene.node.member().applied()
                    && chunk.number + 1 == manifest.chunks =>
            {
                check_last_chunk(scene.node, event, choice, ledger)
            }
            Body::Status(status)
                if status.receiver_stored > 1 && !ledger.has_reached(LOST_DISK) =>
            {
                ledger.reach(LOST_DISK, true);
                let (mut copy, _) = react(scene.node, Event::Recover(D::Durable::default()));
                handle(&mut copy, event.clone(), None, &mut Effects::new());
                require(copy.member().fault() == Some(Fault::LostState), LOST_DISK)
            }
            _ => Ok(()),
        },
        _ => Ok(()),
    }
}

/// Checks that a member reports a chunk with a bad checksum, and installs no corrupted snapshot.
fn check_last_chunk<D: Driver>(
    node: &D,
    event: &Event<D>,
    choice: usize,
    ledger: &mut Ledger,
) -> Result<(), String> {
    for (situation, damage) in [(BAD_CHUNK, flip as Damage), (FOREIGN_CHUNK, replace)] {
        let mut event = event.clone();
        if let Event::Message { message, .. } = &mut event
            && let Body::Chunk(_, _, chunk) = &mut message.body
        {
            damage(chunk, choice);
        }
        let (copy, effects) = react(node, event);
        let installs = effects.iter().any(|effect| {
            matches!(effect, Effect::Write { record, .. }
                if matches!(&record.change, Change::Checkpoint(checkpoint)
                    if checkpoint.manifest.index > copy.member().applied()))
        });
        // A wrong chunk with a valid checksum is detectable only once the snapshot is complete.
        let reports = effects.contains(&Effect::Ignore(Ignored::Damaged));
        ledger.reach(situation, reports);
        let is_noticed = reports || situation == FOREIGN_CHUNK;
        require(is_noticed && !installs && copy.member().fault().is_none(), situation)?;
    }
    Ok(())
}

/// Checks that recovery fails if a record before the last is missing, or a snapshot chunk is wrong.
fn check_journal<D: Driver>(
    node: &D,
    journal: &D::Durable,
    choice: usize,
    ledger: &mut Ledger,
) -> Result<(), String> {
    let records = journal.records();
    let mut stops = |situation, records: &[D::Record]| {
        let mut journal = D::Durable::default();
        records.iter().for_each(|record| journal.push(record.clone()));
        let (copy, _) = react(node, Event::Recover(journal));
        ledger.reach(situation, true);
        require(copy.member().fault() == Some(Fault::DamagedJournal), situation)
    };
    if records.len() > 1 {
        for lost in [0, choice % (records.len() - 1)] {
            stops(LOST_RECORD, &[&records[..lost], &records[lost + 1..]].concat())?;
        }
    }
    let seal = records.iter().position(|record| record.obsoletes().is_some()).unwrap_or_default();
    let chunks: Vec<_> =
        (0..seal).filter(|at| matches!(records[*at].change, Change::Chunk(_))).collect();
    let Some(at) = choice.checked_rem(chunks.len()).map(|at| chunks[at]) else { return Ok(()) };
    [flip as Damage, replace].into_iter().try_for_each(|damage| {
        let mut records = records.to_vec();
        if let Change::Chunk(chunk) = &mut records[at].change {
            damage(chunk, choice);
        }
        stops(BAD_SNAPSHOT, &records)
    })
}

type Damage = fn(&mut Chunk, usize);

/// Flips one bit of a chunk's content or of its number.
fn flip(chunk: &mut Chunk, choice: usize) {
    let mut parts: Vec<_> = chunk.parts.iter().map(|part| part.to_vec()).collect();
    let bytes: usize = parts.iter().map(Vec::len).sum();
    match parts.iter_mut().flatten().nth(choice % (bytes + 1)) {
        Some(byte) => *byte ^= 1,
        None => chunk.number ^= 1,
    }
    chunk.parts = parts.into_iter().map(Into::into).collect();
}

/// Empties a chunk but gives it a valid checksum, as if it came from another snapshot.
fn replace(chunk: &mut Chunk, _choice: usize) {
    (chunk.parts, chunk.checksum) = (Arc::from([]), chunk.number);
}

/// Returns a copy of a node after an event, with its effects.
pub(super) fn react<D: Driver>(node: &D, event: Event<D>) -> (D, Vec<Effect<D>>) {
    let mut copy = node.clone();
    let (effects, _) = handle(&mut copy, event, None, &mut Effects::new());
    (copy, effects)
}

fn require(holds: bool, situation: &str) -> Result<(), String> {
    if holds {
        Ok(())
    } else {
        Err(format!("the member mishandles corrupted or lost data when {situation}"))
    }
}
