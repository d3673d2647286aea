//! The calls that wait to send, or to receive, in the order in which they came.

use std::ptr;
use std::sync::Arc;

use super::seat::{Caller, Seat};
use super::waiter::Waiter;

/// The seat of a call whose wait has ended, if its thread sleeps and must be woken.
pub(super) type Sleeper<T> = Option<Arc<Seat<T>>>;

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

    /// Seats a call behind the others. A sender brings its value.
    pub(super) fn join(&mut self, caller: Caller, value: Option<T>) -> Arc<Seat<T>> {
        let at = self.free.first().unwrap_or(self.places.len());
        let seat = Seat::new(caller, at, value);
        if at == self.places.len() {
            self.places.push(Place {
                seat: Arc::new(seat),
                is_taken: false,
                before: at,
                after: at,
            });
        } else {
            self.free.remove(&mut self.places, at);
            let old = &mut self.places[at].seat;
            match Arc::get_mut(old) {
                // Its last call has taken the value, so no code of `T` runs here.
                Some(unused) => *unused = seat,
                // That call has yet to read its outcome, or to be woken. It keeps the old seat.
                None => *old = Arc::new(seat),
            }
        }
        self.waiting.push(&mut self.places, at);
        self.places[at].is_taken = true;
        Arc::clone(&self.places[at].seat)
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
        let at = self.waiting.first()?;
        self.vacate(at);
        Some(&self.places[at].seat)
    }

    fn vacate(&mut self, at: usize) {
        self.waiting.remove(&mut self.places, at);
        self.free.push(&mut self.places, at);
        self.places[at].is_taken = false;
    }

    /// Exchanges `value` for that of the first call whose wait has not ended, and ends it. Takes
    /// out that seat and those before it. `None` if no call waits.
    pub(super) fn meet_first(&mut self, value: &mut Option<T>) -> Option<Sleeper<T>> {
        loop {
            let seat = self.pop()?;
            if let Some(asleep) = seat.meet(value) {
                return Some(asleep.then(|| Arc::clone(seat)));
            }
        }
    }

    /// Returns whether a call other than `own` waits.
    pub(super) fn has_other_than(&self, own: Option<&Waiter>) -> bool {
        let ring = std::iter::successors(self.waiting.first(), |&at| Some(self.places[at].after));
        let mut waiters = ring.take(self.len()).map(|at| self.places[at].seat.waiter());
        waiters.any(|waiter| waiter.waits() && own.is_none_or(|own| !ptr::eq(waiter, own)))
    }
}

impl List {
    fn first(&self) -> Option<usize> {
        (self.len > 0).then_some(self.first)
    }

    /// Appends a place that is in no list.
    fn push<T>(&mut self, places: &mut Places<T>, at: usize) {
        let (last, first) = self.first().map_or((at, at), |first| (places[first].before, first));
        (places[at].before, places[at].after) = (last, first);
        (places[last].after, places[first].before) = (at, at);
        (self.first, self.len) = (first, self.len + 1);
    }

    /// Removes a place that is in this list.
    fn remove<T>(&mut self, places: &mut Places<T>, at: usize) {
        let Place { before, after, .. } = places[at];
        (places[before].after, places[after].before) = (after, before);
        if self.first == at {
            self.first = after;
        }
        self.len -= 1;
    }
}
