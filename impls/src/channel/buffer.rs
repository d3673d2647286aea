//! The values in a channel, oldest first.

use std::collections::VecDeque;

/// A buffer of more bytes than this gives memory back when it is mostly empty.
const LARGE: usize = 1 << 20;

/// A FIFO queue of values that does not keep the memory of a large burst.
pub(super) struct Buffer<T> {
    values: VecDeque<T>,
}

impl<T> Buffer<T> {
    pub(super) fn new() -> Self {
        Self { values: VecDeque::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.values.len()
    }

    /// The values for which there is memory.
    #[cfg(all(test, not(any(model_loom, model_shuttle))))]
    pub(super) fn room(&self) -> usize {
        self.values.capacity()
    }

    pub(super) fn push(&mut self, value: T) {
        self.values.push_back(value);
    }

    /// Puts a value back as the oldest.
    pub(super) fn push_front(&mut self, value: T) {
        self.values.push_front(value);
    }

    pub(super) fn pop(&mut self) -> Option<T> {
        self.shrink();
        self.values.pop_front()
    }

    /// Gives back half of a large buffer of which three quarters are empty. It moves no more values
    /// than were received since the last time.
    fn shrink(&mut self) {
        let room = self.values.capacity();
        if room * size_of::<T>() > LARGE && self.values.len() <= room / 4 {
            self.values.shrink_to(room / 2);
        }
    }
}
