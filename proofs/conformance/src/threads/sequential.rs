//! The sequentially consistent order of an execution, if it has one.
//!
//! Under loom a load may return a stale value, but in a model it always returns the latest one. So
//! the events are reordered before they are compared with the model. An order is valid if it keeps
//! each thread's program order and each atomic's modification order, and puts each load between the
//! write that it read and the next write (Shasha and Snir, "Efficient and Correct Execution of
//! Parallel Programs that Share Memory", TOPLAS 10(2), 1988). This module computes the valid order
//! that is closest to loom's, without consulting the model.

use std::collections::{BTreeMap, BTreeSet};

use super::{Atomic, Event, Operation, Step, What};

/// A graph of "must come before" constraints between events, which are identified by index.
struct Before {
    /// For each event, the events that must come after it.
    after: Vec<Vec<usize>>,
    /// For each event, the number of its incoming constraints (its in-degree).
    waits: Vec<usize>,
}

impl Before {
    fn new(events: usize) -> Self {
        Self { after: vec![Vec::new(); events], waits: vec![0; events] }
    }

    fn edge(&mut self, first: usize, then: usize) {
        self.after[first].push(then);
        self.waits[then] += 1;
    }

    /// Sorts the events topologically, preferring lower indices. Returns `None` if there is a
    /// cycle.
    fn order(mut self) -> Option<Vec<usize>> {
        let events = self.waits.len();
        let mut free: BTreeSet<_> = (0..events).filter(|event| self.waits[*event] == 0).collect();
        let mut order = Vec::with_capacity(events);
        while let Some(event) = free.pop_first() {
            order.push(event);
            for &then in &self.after[event] {
                self.waits[then] -= 1;
                if self.waits[then] == 0 {
                    free.insert(then);
                }
            }
        }
        (order.len() == events).then_some(order)
    }
}

/// Returns whether `operation` is a store, a swap to a new value, or a successful compare-exchange.
fn changes(operation: Operation) -> bool {
    match operation {
        Operation::Store { .. } => true,
        Operation::Swap { old, new } => old != new,
        Operation::CompareExchange { old, expected, .. } => old == expected,
        _ => false,
    }
}

/// Returns the indices of `events` in an order in which every load reads the latest write, or
/// `None` if there is no such order.
pub(super) fn sequential<C, S: Step, O>(events: &[Event<C, S, O>]) -> Option<Vec<usize>> {
    let atomics = events.iter().map(|event| match &event.what {
        What::Step(step) => (event.thread, step.atomic()),
        _ => (event.thread, None),
    });
    order(&atomics.collect::<Vec<_>>())
}

/// Does the work of `sequential`, given each event's thread and its atomic operation, if any.
fn order(events: &[(usize, Option<&Atomic>)]) -> Option<Vec<usize>> {
    let mut before = Before::new(events.len());
    // `threads` holds each thread's latest event, and `words` each atomic's latest event other than
    // a `Look` (a load that may be stale). `written` lists each atomic's writes.
    let (mut threads, mut words) = (BTreeMap::new(), BTreeMap::new());
    let mut written: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    let mut woken: BTreeMap<usize, usize> = BTreeMap::new();
    // The atomic on which each sleeping thread waits.
    let mut asleep: BTreeMap<usize, usize> = BTreeMap::new();
    for (place, &(thread, atomic)) in events.iter().enumerate() {
        if let Some(last) = threads.insert(thread, place) {
            before.edge(last, place);
        }
        if let Some(waker) = woken.remove(&thread) {
            before.edge(waker, place);
        }
        let Some(Atomic { object, operation, .. }) = atomic else { continue };
        if !matches!(operation, Operation::Look { .. }) {
            if let Some(last) = words.insert(*object, place) {
                before.edge(last, place);
            }
            if changes(*operation) {
                written.entry(*object).or_default().push(place);
            }
        }
        match operation {
            Operation::Sleep { .. } => _ = asleep.insert(thread, *object),
            Operation::Expire => _ = asleep.remove(&thread),
            Operation::Wake { woken: Some(thread) } => {
                asleep.remove(thread);
                woken.insert(*thread, place);
            }
            Operation::WakeAll { .. } => {
                let sleepers = asleep.extract_if(.., |_, awaited| awaited == object);
                woken.extend(sleepers.map(|(thread, _)| (thread, place)));
            }
            _ => {}
        }
    }
    for (place, (_, atomic)) in events.iter().enumerate() {
        let Some(Atomic { object, operation: Operation::Look { change, .. }, .. }) = atomic else {
            continue;
        };
        let written = written.get(object).map_or(&[][..], Vec::as_slice);
        let change = *change as usize;
        if let Some(seen) = change.checked_sub(1) {
            before.edge(*written.get(seen)?, place);
        }
        if let Some(next) = written.get(change) {
            before.edge(place, *next);
        }
    }
    before.order()
}

#[cfg(test)]
mod tests {
    use super::{Atomic, Operation, order};

    fn atomic(object: usize, operation: Operation) -> Atomic {
        Atomic { object, operation, word: 0, sleepers: Vec::new() }
    }

    fn write(object: usize) -> Atomic {
        atomic(object, Operation::Swap { old: 0, new: 1 })
    }

    fn look(object: usize, change: u32) -> Atomic {
        atomic(object, Operation::Look { value: change, change })
    }

    /// Returns the sequentially consistent order of (thread, operation) pairs, if they have one.
    fn order_of(events: &[(usize, Atomic)]) -> Option<Vec<usize>> {
        order(&events.iter().map(|(thread, atomic)| (*thread, Some(atomic))).collect::<Vec<_>>())
    }

    #[test]
    fn a_load_of_an_old_value_comes_before_the_write_that_it_missed() {
        let events = [(0, write(0)), (1, look(0, 0)), (1, look(0, 1))];
        assert_eq!(order_of(&events), Some(vec![1, 0, 2]));
    }

    #[test]
    fn each_thread_missing_the_write_of_the_other_has_no_order() {
        let events = [(0, write(0)), (1, write(1)), (0, look(1, 0)), (1, look(0, 0))];
        assert_eq!(order_of(&events), None);
        let events = [(0, write(0)), (1, write(1)), (0, look(1, 1)), (1, look(0, 0))];
        assert!(order_of(&events).is_some());
    }

    #[test]
    fn a_woken_thread_goes_on_after_its_waker() {
        let sleep = atomic(0, Operation::Sleep { word: 0, timed: false });
        let wake = atomic(0, Operation::Wake { woken: Some(0) });
        let steps = |last| [(0, sleep.clone()), (1, write(1)), (1, wake.clone()), (0, last)];
        assert_eq!(order_of(&steps(look(1, 1))), Some(vec![0, 1, 2, 3]));
        assert_eq!(order_of(&steps(look(1, 0))), None, "the load would come before the wake-up");
    }

    #[test]
    fn waking_all_orders_only_the_threads_that_sleep_on_that_atomic() {
        let sleep = (0, atomic(0, Operation::Sleep { word: 0, timed: true }));
        let expire = (0, atomic(0, Operation::Expire));
        let wake_all = |object, woken| (1, atomic(object, Operation::WakeAll { woken }));
        let (store, stale_load) = ((1, write(2)), (0, look(2, 0)));

        let timed_out = [&sleep, &expire, &store, &wake_all(0, 0), &stale_load].map(Clone::clone);
        assert_eq!(order_of(&timed_out), Some(vec![0, 1, 4, 2, 3]));

        let elsewhere = [&sleep, &store, &wake_all(1, 0), &expire, &stale_load].map(Clone::clone);
        assert_eq!(order_of(&elsewhere), Some(vec![0, 3, 4, 1, 2]));

        let woken = [sleep, wake_all(1, 0), store, wake_all(0, 1), stale_load];
        assert_eq!(order_of(&woken), None, "the load would come before the wake-up");
    }
}
