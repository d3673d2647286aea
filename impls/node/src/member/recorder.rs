//! Keeps a member's [`StateRecord`] as recent as a small share of its time allows.

use std::mem::discriminant;
use std::time::{Duration, Instant};

use crate::StateMachine;
use crate::machine::Encoded;
use crate::machine::digests::REST;
use crate::machine::replay::{Expected, StateRecord};

/// The assumed cost of writing a record. It allows 100 writes a second.
const WRITE: Duration = Duration::from_micros(100);
/// The longest time for which a member saves up a [`Share`].
const SAVED: Duration = Duration::from_secs(1);

/// A share of 1 % of a member's time. It holds the instant up to which the share is used.
#[derive(Default)]
struct Share(Option<Instant>);

impl Share {
    /// Takes `cost` from the share, if that much is left.
    fn take(&mut self, cost: Duration) -> bool {
        let now = Instant::now();
        let left = self.0.map_or(SAVED, |used| SAVED.min(now - used)).checked_sub(REST * cost);
        left.inspect(|left| self.0 = now.checked_sub(*left)).is_some()
    }
}

pub(super) struct Recorder {
    /// The record that the folder holds, or is about to hold.
    pub(super) stored: StateRecord,
    /// True if the folder had no record, so that nothing has checked this run's replay.
    pub(super) is_unchecked: bool,
    /// The last index at which the machine was asked for its digest, and the result.
    latest: (u64, Option<u64>),
    writes: Share,
    digests: Share,
}

impl Recorder {
    pub(super) fn new(record: Option<StateRecord>) -> Self {
        let stored = record.unwrap_or_default();
        let latest = match stored.expected {
            Expected::Own((index, digest)) => (index, Some(digest)),
            _ => (0, None),
        };
        let (writes, digests) = Default::default();
        Self { stored, is_unchecked: record.is_none(), latest, writes, digests }
    }

    /// Takes a digest at the index `applied`, whatever it costs.
    pub(super) fn take_digest<M: StateMachine>(&mut self, machine: &Encoded<M>, applied: u64) {
        if self.latest.0 < applied
            && !machine.has_digest_failed()
            && let Ok(digest) = machine.samples.timed(|| machine.try_digest())
        {
            self.latest = (applied, digest);
        }
    }

    /// Returns the record to write, if it has changed and the member can afford that. A `dispute`
    /// takes the place of the member's own digest.
    pub(super) fn update<M: StateMachine>(
        &mut self,
        machine: &Encoded<M>,
        applied: u64,
        dispute: Option<Expected>,
    ) -> Option<StateRecord> {
        if let Some((index, digest)) = machine.samples.after(self.latest.0) {
            self.latest = (index, Some(digest));
        }
        let record = self.record(machine, applied, dispute);
        let lacks_digest = self.latest.0 < applied;
        if record == self.stored && !lacks_digest {
            return None;
        }

        // A member that is about to stop for a dispute cannot postpone this write.
        let is_urgent = discriminant(&record.expected) != discriminant(&self.stored.expected);
        if !self.writes.take(WRITE) && !is_urgent {
            return None;
        }
        if lacks_digest && self.digests.take(machine.samples.cost()) {
            self.take_digest(machine, applied);
        }
        let record = self.record(machine, applied, dispute);
        (std::mem::replace(&mut self.stored, record) != record).then_some(record)
    }

    /// Returns the record with the newest digest that the member has taken.
    pub(super) fn record<M: StateMachine>(
        &self,
        machine: &Encoded<M>,
        applied: u64,
        dispute: Option<Expected>,
    ) -> StateRecord {
        let (index, digest) = self.latest;
        let own = digest.map_or(Expected::Unknown, |digest| Expected::Own((index, digest)));
        let last_panic = machine.replay.last_panic;
        StateRecord { applied, last_panic, expected: dispute.unwrap_or(own) }
    }
}
