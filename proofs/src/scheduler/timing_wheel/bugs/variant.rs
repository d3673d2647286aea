//! A plain hierarchical wheel with one fault.

use std::collections::BTreeMap;

use super::super::mapping::Wheel;
use crate::evidence::deviates;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// The wheel spans only six levels, so a longer delay wraps around.
    WrapsAround,
    /// A slot of any level expires as soon as the time enters it.
    NoCascade,
    /// A cascade takes the newest timer first.
    ReversedCascade,
    /// `pop` cascades at most one slot.
    OneCascade,
    /// A key has no generation, so a stale key cancels the timer that reuses its entry.
    BareIndex,
    /// The next event leaves out the timers that are due already.
    HidesOverdue,
}

/// The level of a slot, and its first tick.
type Place = (u32, u64);

struct Varied {
    fault: Fault,
    now: u64,
    /// The deadline and the number of each timer, in the slots that are not empty.
    slots: BTreeMap<Place, Vec<(u64, u8)>>,
    /// The slab of pending timers. `None` is a vacant entry.
    entries: Vec<Option<u8>>,
    /// The index in `entries` that each timer was given.
    keys: Vec<usize>,
}

pub(super) fn wheel(fault: Fault) -> Box<dyn Wheel> {
    let (slots, entries, keys) = Default::default();
    Box::new(Varied { fault, now: 0, slots, entries, keys })
}

impl Varied {
    fn link(&mut self, deadline: u64, timer: u8) {
        let level = ((deadline ^ self.now) | 1).ilog2() / 6;
        let start = deadline >> (6 * level) << (6 * level);
        self.slots.entry((level, start)).or_default().push((deadline, timer));
    }

    fn remove(&mut self, timer: u8) -> u8 {
        self.entries[self.keys[usize::from(timer)]] = None;
        self.slots.values_mut().for_each(|slot| slot.retain(|(_, other)| *other != timer));
        self.slots.retain(|_, slot| !slot.is_empty());
        timer
    }
}

impl Wheel for Varied {
    fn insert(&mut self, deadline: u64, timer: u8) {
        let vacant = self.entries.iter().position(Option::is_none).unwrap_or_else(|| {
            self.entries.push(None);
            self.entries.len() - 1
        });
        self.entries[vacant] = Some(timer);
        self.keys.push(vacant);
        let mut delay = deadline.saturating_sub(self.now);
        if self.fault == Fault::WrapsAround && delay >= 1 << 36 {
            deviates("the correct wheel files the timer under its whole deadline");
            delay %= 1 << 36;
        }
        self.link(self.now + delay, timer);
    }

    fn cancel(&mut self, timer: u8) -> Option<u8> {
        let found = self.entries[self.keys[usize::from(timer)]]?;
        (found == timer || self.fault == Fault::BareIndex).then(|| self.remove(found))
    }

    fn pop(&mut self, now: u64) -> Option<u8> {
        let mut cascades = 0;
        while let Some(slot) = self.slots.first_entry().filter(|slot| slot.key().1 <= now) {
            let (level, start) = *slot.key();
            self.now = start;
            if level == 0 || self.fault == Fault::NoCascade {
                let (deadline, timer) = slot.get()[0];
                self.now = deadline;
                return Some(self.remove(timer));
            }
            if cascades == 1 && self.fault == Fault::OneCascade {
                break;
            }
            cascades += 1;
            let mut timers = slot.remove();
            if self.fault == Fault::ReversedCascade {
                timers.reverse();
            }
            timers.into_iter().for_each(|(deadline, timer)| self.link(deadline, timer));
        }
        self.now = self.now.max(now);
        None
    }

    fn next_event(&self) -> Option<u64> {
        let mut starts = self.slots.keys().map(|(_, start)| *start);
        starts.find(|start| *start > self.now || self.fault != Fault::HidesOverdue)
    }

    fn seen(&self) -> (u64, usize) {
        (self.now, self.entries.iter().flatten().count())
    }
}
