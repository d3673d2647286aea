//! The calls that wait to send, or to receive, in the order in which they came.

use std::ptr;
use std::sync::Arc;

use super::seat::{Caller, Seat};
use super::sleepers::Sleepers;
use super::waiter::Waiter;

/// A doubly linked list of seats in a vector. A call joins it, and leaves it from any place, in
/// constant time. It keeps as many seats as calls have waited at once, and uses them again.
pub(super) struct Queue<T> {
    waiting: List,
    /// The other places. The first has been free for longest, so its last call has probably gone.
    free: List,
    places: Places<T>,
}

#[cfg(not(all(test, not(any(model_loom, model_shuttle)))))]
type Places<T> = Vec<Place<T>>;
/// The tests count the steps of a queue.
#[cfg(all(test, not(any(model_loom, model_shuttle))))]
type Places<T> = super::tests::Visited<Place<T>>;

/// A node of the linked list.
struct Place<T> {
    seat: Arc<Seat<T>>,
    /// True if it is in the list `waiting`, false if it is in `free`.
    is_taken: bool,
    /// Its neighbours in that list, which is a ring.
    before: usize,
    after: usize,
}

/// A ring of places.
#[derive(Default)]
struct List {
    len: usize,
    /// It means nothing in an empty list.
    first: usize,
}

impl<T> Queue<T> {
    pub(super) fn new() -> Self {
        Self { waiting: List::default(), free: List::default(), places: Places::new() }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.waiting.len
    }

    /// Appends a waiting call to the queue, and returns its seat, through which the call and its
    /// partner exchange the value. `value` is `Some` for a sender and `None` for a receiver.
    /// A future that `has_lost` was first before, so it rejoins at the front.
    pub(super) fn join(
        &mut self,
        caller: Caller,
        has_lost: bool,
        value: Option<T>,
    ) -> Arc<Seat<T>> {
        // `places` holds the nodes of the linked list. Reuse a free node, or else add one.
        let index = self.free.first().unwrap_or(self.places.len());
        let seat = Seat::new(caller, index, has_lost, value);
        if index == self.places.len() {
            self.places.push(Place {
                seat: Arc::new(seat),
                is_taken: false,
                before: index,
                after: index,
            });
        } else {
            self.free.remove(&mut self.places, index);
            let old_seat = &mut self.places[index].seat;
            match Arc::get_mut(old_seat) {
                // The previous call has left and taken its value, so this drops no `T` or waker.
                Some(unused) => *unused = seat,
                // That call has yet to read its outcome, or to be woken. It keeps the old seat.
                None => *old_seat = Arc::new(seat),
            }
        }

        self.waiting.push(&mut self.places, index);
        if has_lost {
            // The list is a ring, so its last place lies just before the first.
            self.waiting.first = index;
        }
        self.places[index].is_taken = true;
        Arc::clone(&self.places[index].seat)
    }

    /// Takes a seat out, unless another thread has.
    pub(super) fn leave(&mut self, seat: &Seat<T>) {
        let place = &self.places[seat.place];
        if place.is_taken && ptr::eq(&*place.seat, seat) {
            self.vacate(seat.place);
        }
    }

    /// Takes out the seat of the call that has waited longest.
    pub(super) fn pop(&mut self) -> Option<&Arc<Seat<T>>> {
        let index = self.waiting.first()?;
        self.vacate(index);
        Some(&self.places[index].seat)
    }

    fn vacate(&mut self, index: usize) {
        self.waiting.remove(&mut self.places, index);
        self.free.push(&mut self.places, index);
        self.places[index].is_taken = false;
    }

    /// Completes the first call that still waits, and swaps `value` with the value in its seat: a
    /// receiver takes the value, and a sender supplies one. Removes that seat and those before it.
    ///
    /// Returns that call's waiter, or `None` if no call waits.
    pub(super) fn swap_with_first(
        &mut self,
        value: &mut Option<T>,
        to_wake: &mut Sleepers<T>,
    ) -> Option<&Waiter> {
        loop {
            let seat = self.pop()?;
            if to_wake.add(seat, seat.meet(value)) {
                let index = seat.place;
                return Some(self.places[index].seat.waiter());
            }
        }
    }

    /// Returns whether a call other than `own` waits.
    pub(super) fn has_other_than(&self, own: Option<&Waiter>) -> bool {
        let ring =
            std::iter::successors(self.waiting.first(), |&index| Some(self.places[index].after));
        let mut waiters = ring.take(self.len()).map(|index| self.places[index].seat.waiter());
        waiters.any(|waiter| waiter.waits() && own.is_none_or(|own| !ptr::eq(waiter, own)))
    }
}

impl List {
    fn first(&self) -> Option<usize> {
        (self.len > 0).then_some(self.first)
    }

    /// Appends a place that is in no list.
    fn push<T>(&mut self, places: &mut Places<T>, index: usize) {
        let (last, first) =
            self.first().map_or((index, index), |first| (places[first].before, first));
        (places[index].before, places[index].after) = (last, first);
        (places[last].after, places[first].before) = (index, index);
        (self.first, self.len) = (first, self.len + 1);
    }

    /// Removes a place that is in this list.
    fn remove<T>(&mut self, places: &mut Places<T>, index: usize) {
        let Place { before, after, .. } = places[index];
        (places[before].after, places[after].before) = (after, before);
        if self.first == index {
            self.first = after;
        }
        self.len -= 1;
    }
}
