//! The wheel at sizes that its samples do not reach, and its memory.

use std::iter;

use super::{LEVELS, Slot, TimingWheel};

const MILLION: u64 = 1_000_000;

/// A number without a pattern, of any magnitude.
fn scattered(number: u64) -> u64 {
    number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (number % 64)
}

/// The entries of the slab, and the indices for which the slots have memory.
fn memory<T>(wheel: &TimingWheel<T>) -> (usize, usize) {
    (wheel.timers.entries(), wheel.slots.iter().map(Slot::capacity).sum())
}

#[test]
fn a_million_timers_expire_in_order() {
    let mut wheel = TimingWheel::new();
    let keys: Vec<_> = (0..MILLION).map(|timer| wheel.insert(scattered(timer), timer)).collect();
    assert!(wheel.occupied.iter().all(|slots| *slots != 0), "every level is used");
    for timer in (0..MILLION).step_by(3) {
        assert_eq!(wheel.cancel(keys[timer as usize]), Some(timer));
    }
    let mut last = None;
    let mut expired = 0;
    while let Some(timer) = wheel.pop(u64::MAX) {
        assert!(timer % 3 != 0 && wheel.now() == scattered(timer));
        assert!(last.replace((wheel.now(), timer)) < last);
        expired += 1;
    }
    assert_eq!((expired, wheel.len()), (MILLION * 2 / 3, 0));
    assert!(memory(&wheel).1 <= wheel.slots.len() * 64, "empty slots give their memory back");
}

#[test]
fn cancelled_timers_leave_no_memory_behind() {
    let mut wheel = TimingWheel::new();
    wheel.insert(u64::MAX, 0);
    let mut key = wheel.insert(u64::MAX, 1);
    for timer in 2..MILLION {
        let older = std::mem::replace(&mut key, wheel.insert(u64::MAX, timer));
        assert_eq!(wheel.cancel(older), Some(timer - 1));
    }
    let (entries, indices) = memory(&wheel);
    assert!(entries == 3 && indices <= 8, "{entries} entries, {indices} indices");
    assert_eq!(iter::from_fn(|| wheel.pop(u64::MAX)).collect::<Vec<_>>(), [0, MILLION - 1]);
}

#[test]
fn the_last_tick_is_ten_cascades_away() {
    let mut wheel = TimingWheel::default();
    wheel.insert(u64::MAX, ());
    let events = iter::from_fn(|| wheel.next_event().map(|tick| wheel.pop(tick)));
    let expected: Vec<_> = iter::repeat_n(None, LEVELS - 1).chain([Some(())]).collect();
    assert_eq!(events.take(LEVELS + 1).collect::<Vec<_>>(), expected);
    assert_eq!(wheel.now(), u64::MAX);
}
