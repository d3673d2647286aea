//! A hierarchical timing wheel.

mod slot;
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests;

use std::{fmt, mem};

use super::slab::{Key, Slab};
use slot::Slot;

/// The number of bits in one digit of a tick. Each level sorts by one digit.
const BITS: usize = 6;
/// The number of slots in a level.
const SLOTS: usize = 1 << BITS;
/// The number of levels: one per digit of a `u64`, so that no deadline is out of range.
const LEVELS: usize = (u64::BITS as usize).div_ceil(BITS);

/// A hierarchical timing wheel: a priority queue of values by deadline, for a clock that only moves
/// forward.
///
/// Time is a number of *ticks*, in a unit that the caller chooses; the wheel reads no clock. Timers
/// expire in the order of their deadlines, and those with one deadline in the order of insertion.
///
/// ```
/// use bisim::scheduler::TimingWheel;
///
/// let mut wheel = TimingWheel::new();
/// wheel.insert(5_000, "retry");
/// let timeout = wheel.insert(30, "timeout");
/// assert_eq!(wheel.cancel(timeout), Some("timeout"));
/// assert_eq!(wheel.pop(4_999), None);
/// assert_eq!(wheel.pop(u64::MAX), Some("retry"));
/// assert_eq!(wheel.now(), 5_000);
/// ```
///
/// # Costs
///
/// [`insert`](Self::insert), [`cancel`](Self::cancel) and [`pop`](Self::pop) take amortized
/// constant time, however far the time jumps. A timer moves at most ten times, but one `pop` may
/// move many timers.
///
/// A timer that is cancelled or expires frees its entry at once, for the next timer. The memory is
/// proportional to the most timers that were pending at one time, plus at most 200 KiB.
///
/// Source: Varghese and Lauck, "Hashed and Hierarchical Timing Wheels", SOSP 1987, scheme 7.
#[derive(Clone)]
pub struct TimingWheel<T> {
    /// The current tick. No pending deadline is earlier.
    now: u64,
    timers: Slab<Timer<T>>,
    /// The slots of all levels allocated so far, lowest level first. Each timer is in the slot that
    /// [`place`](Self::place) computes from its deadline and the current `now`.
    slots: Vec<Slot>,
    /// For each level, one bit for each slot that is not empty.
    occupied: [u64; LEVELS],
}

#[derive(Clone)]
struct Timer<T> {
    deadline: u64,
    /// The timer's position in its slot.
    position: u32,
    value: T,
}

/// A key that identifies a timer in the [`TimingWheel`] that returned it. That wheel never reuses
/// the key. In another wheel it may refer to an unrelated timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TimerKey(Key);

/// The address of a slot.
#[derive(Clone, Copy)]
struct Place {
    level: usize,
    digit: usize,
}

impl Place {
    #[inline]
    fn index(self) -> usize {
        self.level * SLOTS + self.digit
    }
}

impl<T> TimingWheel<T> {
    /// Creates an empty wheel at tick 0, without allocating.
    pub const fn new() -> Self {
        Self { now: 0, timers: Slab::new(), slots: Vec::new(), occupied: [0; LEVELS] }
    }

    /// Returns the tick to which [`pop`](Self::pop) has advanced the wheel.
    pub fn now(&self) -> u64 {
        self.now
    }

    /// Returns the number of pending timers.
    pub fn len(&self) -> usize {
        self.timers.len()
    }

    /// Returns whether no timer is pending.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Starts a timer. A deadline before [`now`](Self::now) counts as `now`.
    ///
    /// # Panics
    /// Panics if 2³¹ − 1 timers are pending.
    pub fn insert(&mut self, deadline: u64, value: T) -> TimerKey {
        let deadline = deadline.max(self.now);
        let key = self.timers.insert(Timer { deadline, position: 0, value });
        self.link(key.index);
        TimerKey(key)
    }

    /// Stops a timer and returns its value, or `None` if it has expired or was cancelled before.
    pub fn cancel(&mut self, key: TimerKey) -> Option<T> {
        let index = self.timers.find(key.0)?;
        Some(self.remove(index))
    }

    /// Removes the earliest timer and returns its value if its deadline is at most `now`, and
    /// advances the wheel to that deadline. Otherwise advances the wheel to `now` and returns
    /// `None`. The wheel never moves backwards.
    pub fn pop(&mut self, now: u64) -> Option<T> {
        while let Some(place) = self.first().filter(|&place| self.start(place) <= now) {
            self.now = self.start(place);
            if place.level == 0 {
                let index = self.slots[place.index()].oldest();
                return Some(self.remove(index));
            }
            self.cascade(place);
        }
        self.now = self.now.max(now);
        None
    }

    /// Returns the tick until which a driver may sleep, or `None` if no timer is pending.
    ///
    /// No deadline is earlier. At that tick the wheel may only move timers to a lower level, so
    /// that [`pop`](Self::pop) returns `None`. At most ten such ticks precede a deadline.
    ///
    /// # Examples
    /// ```
    /// let mut wheel = bisim::scheduler::TimingWheel::new();
    /// wheel.insert(5_000, "retry");
    /// wheel.insert(30, "heartbeat");
    ///
    /// let mut fired = Vec::new();
    /// while let Some(tick) = wheel.next_event() {
    ///     // A real driver sleeps until `tick` here.
    ///     while let Some(name) = wheel.pop(tick) {
    ///         fired.push((tick, name));
    ///     }
    /// }
    /// assert_eq!(fired, [(30, "heartbeat"), (5_000, "retry")]);
    /// ```
    pub fn next_event(&self) -> Option<u64> {
        self.first().map(|place| self.start(place))
    }

    /// Returns the slot for `deadline`. Its level is the highest digit in which the deadline
    /// differs from `now`, so every timer of a lower level expires earlier.
    fn place(&self, deadline: u64) -> Place {
        let level = ((deadline ^ self.now) | 1).ilog2() as usize / BITS;
        Place { level, digit: (deadline >> (level * BITS)) as usize % SLOTS }
    }

    /// Returns the slot with the earliest timers, or `None` if the wheel is empty.
    fn first(&self) -> Option<Place> {
        let level = self.occupied.iter().position(|&slots| slots != 0)?;
        Some(Place { level, digit: self.occupied[level].trailing_zeros() as usize })
    }

    /// Returns the first tick of a slot: the higher digits of `now`, the slot's digit, and zeros.
    fn start(&self, Place { level, digit }: Place) -> u64 {
        let higher = self.now >> (level * BITS) >> BITS;
        (higher << BITS | digit as u64) << (level * BITS)
    }

    /// Moves the timers of the slot that `now` has entered to lower levels, in their order.
    fn cascade(&mut self, place: Place) {
        let mut slot = mem::take(&mut self.slots[place.index()]);
        self.occupied[place.level] &= !(1 << place.digit);
        slot.iter().for_each(|index| self.link(index));
        slot.clear();
        self.slots[place.index()] = slot;
    }

    /// Appends a timer to its slot.
    #[inline]
    fn link(&mut self, index: u32) {
        let place = self.place(self.timers[index].deadline);
        if place.index() >= self.slots.len() {
            self.add_levels(place.level);
        }
        self.timers[index].position = self.slots[place.index()].push(index);
        self.occupied[place.level] |= 1 << place.digit;
    }

    #[cold]
    fn add_levels(&mut self, highest: usize) {
        let slots = (highest + 1) * SLOTS;
        self.slots.reserve_exact(slots - self.slots.len());
        self.slots.resize_with(slots, Slot::default);
    }

    #[inline]
    fn remove(&mut self, index: u32) -> T {
        let timer = self.timers.remove(index);
        let place = self.place(timer.deadline);
        let slot = &mut self.slots[place.index()];
        slot.remove(timer.position, |index, position| self.timers[index].position = position);
        if slot.is_empty() {
            self.occupied[place.level] &= !(1 << place.digit);
        }
        timer.value
    }
}

impl<T> Default for TimingWheel<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> fmt::Debug for TimingWheel<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut wheel = f.debug_struct("TimingWheel");
        wheel.field("now", &self.now).field("len", &self.len()).finish_non_exhaustive()
    }
}
