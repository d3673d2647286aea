//! Random operations on the wheel. Their ticks cluster at slot boundaries and at deadlines.

use std::ops::RangeInclusive;

use bisim_models::scheduler::timing_wheel::State;
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use serde::{Deserialize, Serialize};

/// The initial ticks of test cases: near the limits of `u64`, or just before several levels wrap.
pub(super) const STARTS: [u64; 6] =
    [0, 4_090, (1 << 36) - 70, (1 << 60) - 3, u64::MAX - (1 << 20), u64::MAX - 70];

/// A description of a tick, which `Tick::at` resolves in the model's current state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Tick {
    /// This many ticks after the current tick.
    After(u64),
    /// This many ticks before the current tick.
    Before(u64),
    /// `offset` ticks after the next slot boundary of `level`.
    Carry { level: u8, offset: i8 },
    /// `offset` ticks after the deadline of the pending timer at position `rank`.
    Deadline { rank: u8, offset: i8 },
    /// This many ticks before `u64::MAX`.
    End(u8),
}

impl Tick {
    pub(super) fn at(self, state: &State) -> u64 {
        let now = state.now;
        match self {
            Self::After(ticks) => now.saturating_add(ticks),
            Self::Before(ticks) => now.saturating_sub(ticks),
            Self::Carry { level, offset } => {
                let lower_digits = (1 << (6 * level.min(10))) - 1;
                (now | lower_digits).saturating_add_signed(1 + i64::from(offset))
            }
            Self::Deadline { rank, offset } => {
                let timer = state.pending.iter().cycle().nth(rank.into());
                timer.map_or(now, |(deadline, _)| *deadline).saturating_add_signed(offset.into())
            }
            Self::End(ticks) => u64::MAX - u64::from(ticks),
        }
    }
}

/// An operation on the wheel and on the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Operation {
    Insert(Tick),
    /// Cancels the n-th most recently inserted timer, even if it is no longer pending.
    Cancel(u8),
    Pop(Tick),
    /// Pops until no timer is due.
    Drain(Tick),
    /// Pops at each next event, as a driver does, until a timer expires.
    Follow,
}

/// Generates ticks at any distance. `near` is the weight of the ticks in the near future.
fn ticks(near: u32) -> impl Strategy<Value = Tick> {
    let distance = || (any::<u64>(), 0..64_u32).prop_map(|(bits, shift)| bits >> shift);
    let carry = |levels: RangeInclusive<u8>| {
        (levels, -1..=1_i8).prop_map(|(level, offset)| Tick::Carry { level, offset })
    };
    let offsets = prop_oneof![3 => Just(0), 1 => -1..=1_i8];
    prop_oneof![
        near => (0..70_u64).prop_map(Tick::After),
        near => carry(1..=2),
        2 => distance().prop_map(Tick::Before),
        8 => (0..3_u8, offsets).prop_map(|(rank, offset)| Tick::Deadline { rank, offset }),
        4 => distance().prop_map(Tick::After),
        4 => carry(3..=10),
        1 => (0..3_u8).prop_map(Tick::End),
    ]
}

pub(super) fn operations() -> impl Strategy<Value = Operation> {
    prop_oneof![
        9 => ticks(3).prop_map(Operation::Insert),
        4 => (0..8_u8).prop_map(Operation::Cancel),
        3 => ticks(12).prop_map(Operation::Pop),
        1 => ticks(12).prop_map(Operation::Drain),
        1 => Just(Operation::Follow),
    ]
}
