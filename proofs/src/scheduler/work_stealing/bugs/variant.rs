//! A small deque for loom, written so that a mutant can change its order of steps.

use std::marker::PhantomData;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release, SeqCst};

use super::super::scenarios::{each_once, taken};
use super::super::{Call, DequeAlgorithm};
use crate::threads::{Loom, Runtime, Scenario, System, Tell, Word};

/// The design choices of [`SmallDeque`]. A mutant sets one constant to `false` to seed a bug.
pub trait Variant: Send + Sync + 'static {
    /// True if `take` has a fence between its write of `bottom` and its read of `top`.
    const FENCE: bool = true;
    /// Whether `steal` reads the slot before it increments `top`.
    const READS_FIRST: bool = true;
    /// Whether `take` claims the last task with a compare-and-swap on `top`.
    const RACES_FOR_LAST: bool = true;
    /// True if `steal` takes one task, however many it sees.
    const STEALS_ONE: bool = true;
    /// Whether `top` and `bottom` keep their values when the deque empties, instead of resetting.
    const KEEPS_PLACES: bool = true;
}

/// The variant that overrides no constant, and so has no bug.
#[derive(Debug)]
pub struct Unchanged;

impl Variant for Unchanged {}

/// The deque of Lê et al. with two slots, which does not grow: a push to a full one is refused.
pub struct SmallDeque<V> {
    top: <Loom as Runtime>::Word,
    bottom: <Loom as Runtime>::Word,
    slots: [<Loom as Runtime>::Word; 2],
    /// The number of pushed tasks. It is a std atomic, which loom does not track.
    pushed: AtomicU32,
    /// The second task of a thief that has stolen two, or 0. Loom does not track it.
    kept: AtomicU32,
    variant: PhantomData<V>,
}

impl<V: Variant> SmallDeque<V> {
    fn slot(&self, place: u32) -> &<Loom as Runtime>::Word {
        &self.slots[place as usize % 2]
    }

    fn push(&self) {
        let (bottom, top) = (self.bottom.load(Relaxed), self.top.load(Acquire));
        if bottom.wrapping_sub(top) >= 2 {
            return;
        }
        let task = self.pushed.fetch_add(1, Relaxed) + 1;
        self.slot(bottom).store(task, Relaxed);
        Loom::fence(Release);
        self.bottom.store(bottom + 1, Relaxed);
    }

    fn take(&self) -> Option<u32> {
        let bottom = self.bottom.load(Relaxed).wrapping_sub(1);
        self.bottom.store(bottom, Relaxed);
        if V::FENCE {
            Loom::fence(SeqCst);
        }
        let top = self.top.load(Relaxed);
        let left = bottom.wrapping_sub(top) as i32;
        if left > 0 || left == 0 && !V::RACES_FOR_LAST {
            return Some(self.slot(bottom).load(Relaxed));
        }
        let won = left == 0 && self.raise(top);
        if V::KEEPS_PLACES {
            self.bottom.store(bottom.wrapping_add(1), Relaxed);
        } else {
            self.bottom.store(0, Relaxed);
            self.top.swap(0, SeqCst);
        }
        won.then(|| self.slot(bottom).load(Relaxed))
    }

    fn steal(&self) -> Option<u32> {
        let top = self.top.load(Acquire);
        Loom::fence(SeqCst);
        let seen = self.bottom.load(Acquire).wrapping_sub(top) as i32;
        if seen <= 0 {
            return None;
        }
        if seen > 1 && !V::STEALS_ONE {
            return self.steal_two(top);
        }
        if !V::READS_FIRST {
            return self.raise(top).then(|| self.slot(top).load(Relaxed));
        }
        let task = self.slot(top).load(Relaxed);
        self.raise(top).then_some(task)
    }

    /// Steals two tasks with one compare-and-swap. Returns one, and stores the second in `kept`.
    fn steal_two(&self, top: u32) -> Option<u32> {
        let [first, second] = [top, top + 1].map(|place| self.slot(place).load(Relaxed));
        self.top.compare_exchange(top, top + 2, SeqCst, Relaxed).ok()?;
        self.kept.store(second, Relaxed);
        Some(first)
    }

    fn raise(&self, top: u32) -> bool {
        self.top.compare_exchange(top, top + 1, SeqCst, Relaxed).is_ok()
    }
}

impl<V: Variant> System<DequeAlgorithm> for SmallDeque<V> {
    type Runtime = Loom;

    fn new(_: &Scenario<Call>, _: &Tell<DequeAlgorithm>) -> Self {
        let word = || Word::new(0);
        let (top, bottom, slots) = (word(), word(), [word(), word()]);
        Self {
            top,
            bottom,
            slots,
            pushed: AtomicU32::new(0),
            kept: AtomicU32::new(0),
            variant: PhantomData,
        }
    }

    fn call(&self, _thread: usize, call: Call) -> u32 {
        match call {
            Call::Push => {
                self.push();
                0
            }
            Call::Take => self.take().unwrap_or(0),
            Call::Steal => self.steal().unwrap_or(0),
        }
    }

    fn end(self, results: &[(Call, u32)]) -> Result<(), String> {
        let kept = Some(self.kept.load(Relaxed)).filter(|task| *task > 0);
        let left: Vec<_> = std::iter::from_fn(|| self.take()).chain(kept).collect();
        each_once(self.pushed.load(Relaxed), [taken(results), left].concat())
    }
}
