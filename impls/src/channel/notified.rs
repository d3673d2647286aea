//! The futures that were notified of a value or a place, and what other calls must leave to them.

use super::seat::Seat;

/// Counts the futures of one direction that were notified, and not yet polled or dropped.
pub(super) struct Notified {
    /// Waiting calls leave one value or place to each of these.
    all: usize,
    /// Those that have lost before. Running calls leave one to each of these too.
    reserved: usize,
    /// The values or places that running calls have taken from these futures, since one of them was
    /// last polled or dropped. It never exceeds `all`.
    overtakes: usize,
    /// True in the channel of a lock, where every call leaves a place to every notified future.
    is_strict: bool,
}

/// The values or places of the buffer that a call may take.
#[derive(Clone, Copy)]
pub(super) enum Claim {
    /// Those of which no future was notified: the claim of a call in the queue.
    Spare,
    /// Those that are not reserved: the claim of a running call that can wait.
    Unreserved,
    /// All of them: the claim of a call that holds a reservation, or that cannot wait.
    Any,
}

impl Notified {
    pub(super) fn new(is_strict: bool) -> Self {
        Self { all: 0, reserved: 0, overtakes: 0, is_strict }
    }

    /// Counts the notification of the future in `seat`, which reserves if that has lost before.
    pub(super) fn add<T>(&mut self, seat: &Seat<T>) {
        self.all += 1;
        self.reserved += usize::from(seat.has_lost);
    }

    /// Ends the notification of the future in `seat`, and returns what that may take.
    pub(super) fn remove<T>(&mut self, seat: &Seat<T>) -> Claim {
        self.all -= 1;
        self.reserved -= usize::from(seat.has_lost);
        self.overtakes = 0;
        if seat.has_lost { Claim::Any } else { Claim::Unreserved }
    }

    /// Counts a value or a place that a running call takes from a notified future.
    pub(super) fn overtake(&mut self) {
        self.overtakes = self.all.min(self.overtakes + 1);
    }

    /// Returns the number of values or places that a call with `claim` must leave.
    #[inline]
    pub(super) fn withheld(&self, claim: Claim) -> usize {
        match claim {
            _ if self.is_strict => self.all,
            Claim::Spare => self.all,
            // The running call may be on the very worker that must poll those futures.
            Claim::Unreserved if self.overtakes == self.all => self.all,
            Claim::Unreserved => self.reserved,
            Claim::Any => 0,
        }
    }
}
