//! Atomics and a futex, which report their steps.

use std::cell::RefCell;
use std::marker::PhantomData;
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::{self, Relaxed, SeqCst};

use loom::sync::atomic::AtomicU64 as Cell;

use super::sleepers::Sleepers;
use super::spin::{self, Round};
use crate::schedule::{self, begin_operation, is_spurious};
use crate::step::{Step, report};

/// The number of atomics whose first user can be any thread.
const RESERVED: usize = 6;

thread_local! {
    static RESERVE: RefCell<Vec<Cell>> = RefCell::default();
}

/// Creates the cells for the atomics of a new schedule.
///
/// loom cannot create a cell in a `const fn`. If the first thread to use an atomic created it, loom
/// would report a data race with the second. So thread 0 creates some in advance.
pub(crate) fn reserve() {
    RESERVE.set((0..RESERVED).map(|_| new_cell()).collect());
}

fn new_cell() -> Cell {
    // loom lets even a SeqCst load return the initial value after later changes, unless a SeqCst
    // store has written it.
    let cell = Cell::new(0);
    cell.store(0, SeqCst);
    cell
}

/// The bits of an atomic of any type. It reports no steps.
#[derive(Debug, Default)]
pub(super) struct Word {
    initial: u64,
    /// The latest value. No other thread runs between an operation of loom and the update of this.
    latest: std::sync::atomic::AtomicU64,
    /// The value, XOR `initial`, because every cell starts at 0.
    cell: OnceLock<Cell>,
}

impl Word {
    pub(super) const fn new(initial: u64) -> Self {
        Self { initial, latest: std::sync::atomic::AtomicU64::new(initial), cell: OnceLock::new() }
    }

    fn cell(&self) -> &Cell {
        begin_operation();
        if self.cell.get().is_none() {
            _ = self.cell.set(RESERVE.with_borrow_mut(Vec::pop).unwrap_or_else(new_cell));
        }
        self.cell.get().expect("it has just been set")
    }

    fn latest(&self) -> u64 {
        self.latest.load(Relaxed)
    }

    fn note_write(&self, new: u64) {
        if self.latest.swap(new, Relaxed) != new {
            spin::note_change();
        }
    }

    fn swap(&self, new: u64, order: Ordering) -> u64 {
        let old = self.cell().swap(new ^ self.initial, order) ^ self.initial;
        self.note_write(new);
        old
    }

    /// Stores a value, and returns the previous one. Unlike a swap, it ends a release sequence.
    ///
    /// loom orders a store only after the writes that its thread has seen, so a later
    /// compare-and-swap could miss it. The thread therefore sees the latest write in the same step.
    fn store(&self, new: u64, order: Ordering) -> u64 {
        let old = self.touch();
        let cell = self.cell.get().expect("`touch` has set it");
        loom::stop_exploring();
        cell.store(new ^ self.initial, order);
        loom::explore();
        self.note_write(new);
        old
    }

    fn exchange(&self, old: u64, new: u64, orders: [Ordering; 2]) -> Result<u64, u64> {
        let (mask, [success, failure]) = (self.initial, orders);
        let result = self.cell().compare_exchange(old ^ mask, new ^ mask, success, failure);
        result.map(|_| self.note_write(new)).map(|()| old).map_err(|found| found ^ mask)
    }

    /// Loads the latest value. A compare-and-swap that fails does that, and leaves no trace.
    fn load_latest(&self, order: Ordering) -> u64 {
        const UNLIKELY: u64 = 0x9e37_79b9_7f4a_7c15;
        self.exchange(UNLIKELY, UNLIKELY, [order; 2]).unwrap_or_else(|found| found)
    }

    /// Lets loom run other threads first, and returns the latest value, as the kernel sees it.
    pub(super) fn touch(&self) -> u64 {
        self.load_latest(Relaxed)
    }

    /// Returns whether an operation only repeats one of a spin loop, so that it can be left out.
    #[track_caller]
    fn is_spinning(&self, changes_nothing: bool) -> bool {
        changes_nothing && spin::next_round(ptr::from_ref(self).addr()) == Round::Alone
    }
}

/// A type that an [`Atomic`] can hold.
pub trait Bits: Copy + PartialEq {
    /// Converts a value to its bits.
    fn to_bits(self) -> u64;
    /// Converts the result of [`to_bits`](Self::to_bits) back.
    fn from_bits(bits: u64) -> Self;
}

/// The stand-in for `AtomicU32` and the other atomic types.
#[derive(Debug, Default)]
pub struct Atomic<T> {
    word: Word,
    /// Threads can sleep only on an `AtomicU32`.
    sleepers: Sleepers,
    value: PhantomData<T>,
}

impl<T: Bits> Atomic<T> {
    /// The stand-in for `load`.
    #[track_caller]
    pub fn load(&self, order: Ordering) -> T {
        let word = &self.word;
        let value = match spin::next_round(ptr::from_ref(word).addr()) {
            Round::Alone => return T::from_bits(word.latest()),
            Round::First if order == SeqCst || schedule::allows_stale_load() => {
                word.cell().load(order) ^ word.initial
            }
            Round::First | Round::Again => word.load_latest(order),
        };
        if value != word.latest() {
            schedule::note_stale_load();
        }
        report(Step::Load { value });
        T::from_bits(value)
    }

    /// The stand-in for `store`.
    #[track_caller]
    pub fn store(&self, new: T, order: Ordering) {
        let new = new.to_bits();
        if !self.word.is_spinning(new == self.word.latest()) {
            report(Step::Swap { old: self.word.store(new, order), new });
        }
    }

    /// The stand-in for `swap`.
    #[track_caller]
    pub fn swap(&self, new: T, order: Ordering) -> T {
        if self.word.is_spinning(new.to_bits() == self.word.latest()) {
            return new;
        }
        let old = self.word.swap(new.to_bits(), order);
        report(Step::Swap { old, new: new.to_bits() });
        T::from_bits(old)
    }

    /// Applies `effect` to the value, in one step.
    #[track_caller]
    fn change(&self, order: Ordering, effect: impl Fn(T) -> T) -> T {
        let mut old = self.word.latest();
        let effect = |old| effect(T::from_bits(old)).to_bits();
        if !self.word.is_spinning(effect(old) == old) {
            while let Err(found) = self.word.exchange(old, effect(old), [order, Relaxed]) {
                old = found;
            }
            report(Step::Swap { old, new: effect(old) });
        }
        T::from_bits(old)
    }

    /// The stand-in for `compare_exchange`.
    #[track_caller]
    pub fn compare_exchange(
        &self,
        expected: T,
        new: T,
        success: Ordering,
        failure: Ordering,
    ) -> Result<T, T> {
        let (expected, new) = (expected.to_bits(), new.to_bits());
        if self.word.is_spinning(self.word.latest() != expected) {
            return Err(T::from_bits(self.word.latest()));
        }
        let result = self.word.exchange(expected, new, [success, failure]);
        report(match result {
            Ok(old) => Step::Exchange { old, new },
            Err(found) => Step::FailedExchange { expected, found },
        });
        result.map(T::from_bits).map_err(T::from_bits)
    }

    /// The stand-in for `compare_exchange_weak`, which can fail spuriously.
    #[track_caller]
    pub fn compare_exchange_weak(
        &self,
        expected: T,
        new: T,
        success: Ordering,
        failure: Ordering,
    ) -> Result<T, T> {
        if !is_spurious() {
            return self.compare_exchange(expected, new, success, failure);
        }
        let found = self.word.cell().load(failure) ^ self.word.initial;
        report(Step::FailedExchange { expected: expected.to_bits(), found });
        Err(T::from_bits(found))
    }

    /// The stand-in for `fetch_update`.
    #[track_caller]
    pub fn fetch_update(
        &self,
        success: Ordering,
        failure: Ordering,
        mut change: impl FnMut(T) -> Option<T>,
    ) -> Result<T, T> {
        let mut old = self.load(failure);
        while let Some(new) = change(old) {
            match self.compare_exchange_weak(old, new, success, failure) {
                Ok(old) => return Ok(old),
                Err(found) => old = found,
            }
        }
        Err(old)
    }

    /// The stand-in for `try_update`, which is the newer name of `fetch_update`.
    #[track_caller]
    pub fn try_update(
        &self,
        success: Ordering,
        failure: Ordering,
        change: impl FnMut(T) -> Option<T>,
    ) -> Result<T, T> {
        self.fetch_update(success, failure, change)
    }
}

/// Defines the methods that change the value unconditionally, each by its effect.
macro_rules! changes {
    ($value:ty: $($method:ident $effect:path),*) => {
        impl Atomic<$value> {$(
            #[doc = concat!("The stand-in for `", stringify!($method), "`.")]
            #[track_caller]
            pub fn $method(&self, operand: $value, order: Ordering) -> $value {
                self.change(order, |old| $effect(old, operand))
            }
        )*}
    };
}

/// Defines an atomic type. The closure converts bits to its value.
macro_rules! atomic {
    ($name:ident, $value:ty, $from_bits:expr) => {
        #[doc = concat!("The stand-in for `", stringify!($name), "`.")]
        pub type $name = Atomic<$value>;

        impl Bits for $value {
            fn to_bits(self) -> u64 {
                self as u64
            }

            fn from_bits(bits: u64) -> Self {
                $from_bits(bits)
            }
        }

        impl $name {
            /// The stand-in for `new`.
            pub const fn new(initial: $value) -> Self {
                let word = Word::new(initial as u64);
                Self { word, sleepers: Sleepers::new(), value: PhantomData }
            }
        }

        impl From<$value> for $name {
            fn from(initial: $value) -> Self {
                Self::new(initial)
            }
        }

        changes!($value: fetch_and BitAnd::bitand, fetch_or BitOr::bitor, fetch_xor BitXor::bitxor);
    };
    ($($name:ident $int:ident),*) => {$(
        atomic!($name, $int, |bits| bits as $int);
        changes!($int: fetch_add $int::wrapping_add, fetch_sub $int::wrapping_sub);
        changes!($int: fetch_max Ord::max, fetch_min Ord::min);
    )*};
}

/// The atomic types, under their names in the standard library.
pub(super) mod aliases {
    use std::ops::{BitAnd, BitOr, BitXor};

    use super::{Atomic, Bits, Ordering, PhantomData, Sleepers, Word};

    atomic!(AtomicBool, bool, |bits| bits != 0);
    atomic!(AtomicU8 u8, AtomicU16 u16, AtomicU32 u32, AtomicU64 u64, AtomicUsize usize);
    atomic!(AtomicI32 i32, AtomicI64 i64, AtomicIsize isize);
}

/// Sleeps if the atomic has the expected value. The comparison and the sleep are one step.
#[track_caller]
pub fn wait(Atomic { word, sleepers, .. }: &Atomic<u32>, expected: u32) {
    if word.is_spinning(word.latest() != u64::from(expected)) {
        return;
    }
    if word.touch() == u64::from(expected) {
        report(Step::Sleep);
        sleepers.sleep();
    } else {
        report(Step::StayAwake);
    }
}

/// Wakes the thread that has slept longest.
pub fn wake_one(atomic: &Atomic<u32>) {
    atomic.word.touch();
    atomic.sleepers.wake(1);
}

/// Wakes all sleeping threads.
pub fn wake_all(atomic: &Atomic<u32>) {
    atomic.word.touch();
    atomic.sleepers.wake(usize::MAX);
}
