//! The bounded buffer of the textbooks: a mutex and two condition variables.

use std::collections::VecDeque;

use crate::lock::{Condvar, Mutex};
use crate::sync;

/// A bounded FIFO buffer that any number of threads share by reference.
///
/// ```
/// static QUEUE: bisim::channel::BlockingQueue<u32> = bisim::channel::BlockingQueue::new(2);
///
/// std::thread::spawn(|| (1..=4).for_each(|number| QUEUE.put(number)));
/// assert_eq!([(); 4].map(|()| QUEUE.get()), [1, 2, 3, 4]);
/// ```
///
/// It has no time-outs and cannot be closed, and a running thread may overtake a notified one. A
/// [`bounded`](super::bounded) channel has timeouts, can be closed, and serves its queued calls in
/// order.
///
/// Sources: Hoare, "Monitors: An Operating System Structuring Concept", 1974, section 4; Markus
/// Kuppe, `BlockingQueue.tla`.
#[derive(Debug)]
pub struct BlockingQueue<T> {
    /// At most `capacity` values, the oldest first.
    buffer: Mutex<VecDeque<T>>,
    /// At least 1.
    capacity: usize,
    /// Only producers wait on it.
    not_full: Condvar,
    /// Only consumers wait on it.
    not_empty: Condvar,
}

impl<T> BlockingQueue<T> {
    sync::constructor! {
        /// An empty buffer with room for `capacity` values. It allocates as the values come.
        ///
        /// # Panics
        /// If `capacity` is 0.
        pub fn new(capacity: usize) -> Self {
            assert!(capacity > 0, "a blocking queue needs room: for capacity 0 use `rendezvous`");
            let buffer = Mutex::new(VecDeque::new());
            Self { buffer, capacity, not_full: Condvar::new(), not_empty: Condvar::new() }
        }
    }

    /// Appends a value, and waits while the buffer is full.
    pub fn put(&self, value: T) {
        let mut buffer = self.buffer.lock();
        self.not_full.wait_while(&mut buffer, |buffer| buffer.len() == self.capacity);
        buffer.push_back(value);
        self.not_empty.notify_one();
    }

    /// Removes the oldest value, and waits while the buffer is empty.
    pub fn get(&self) -> T {
        let mut buffer = self.buffer.lock();
        loop {
            if let Some(value) = buffer.pop_front() {
                self.not_full.notify_one();
                return value;
            }
            self.not_empty.wait(&mut buffer);
        }
    }
}

#[cfg(all(test, not(any(model_loom, model_shuttle))))]
mod tests {
    use std::panic::catch_unwind;

    use super::BlockingQueue;
    use crate::sync::watchdog::watched;

    #[test]
    fn each_value_of_a_blocking_queue_arrives_once_and_in_order() {
        watched(|| {
            let queue = &BlockingQueue::new(1);
            let received = std::thread::scope(|scope| {
                for producer in 0..3 {
                    scope.spawn(move || (0..50).for_each(|number| queue.put((producer, number))));
                }
                let consumers = [(); 3].map(|()| scope.spawn(|| [(); 50].map(|()| queue.get())));
                consumers.map(|consumer| consumer.join().unwrap())
            });
            for (values, producer) in received.iter().flat_map(|all| (0..3).map(move |p| (all, p)))
            {
                assert!(values.iter().filter(|value| value.0 == producer).is_sorted());
            }
            let mut all = received.concat();
            all.sort_unstable();
            assert!(all.into_iter().eq((0..150).map(|number| (number / 50, number % 50))));
        });
    }

    #[test]
    fn a_blocking_queue_takes_every_capacity_but_zero() {
        assert!(catch_unwind(|| BlockingQueue::<u8>::new(0)).is_err());
        let queue = BlockingQueue::new(usize::MAX);
        queue.put(7);
        assert_eq!(queue.get(), 7);
    }
}
