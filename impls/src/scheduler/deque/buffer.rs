//! The circular buffer behind a work-stealing deque.

use std::ptr;

use super::Pointer;
use crate::sync::AtomicPtr;
use crate::sync::Ordering::Relaxed;

/// A circular array of task pointers, whose length is a power of two.
///
/// The slots are atomic because a thief may read one while the owner writes it. That thief then
/// loses the race for `top`, and discards the value that it read.
pub(super) struct Buffer<P: Pointer> {
    slots: Box<[AtomicPtr<P::Target>]>,
    /// The buffer that this one has replaced, which thieves may still read; null for the first.
    older: *mut Self,
}

impl<P: Pointer> Buffer<P> {
    /// Creates a buffer with at least `capacity` slots, and at least one.
    ///
    /// # Panics
    /// Panics if the slots cannot be allocated.
    pub(super) fn new(capacity: usize) -> Box<Self> {
        // Use checked rounding: if the capacity wrapped to 0, `slot` would index out of bounds.
        let capacity = capacity.max(1).checked_next_power_of_two();
        let mut slots = Vec::new();
        let capacity = capacity.filter(|capacity| slots.try_reserve_exact(*capacity).is_ok());
        let capacity = capacity.expect("no memory has so many slots");
        slots.resize_with(capacity, || AtomicPtr::new(ptr::null_mut()));
        Box::new(Self { slots: slots.into_boxed_slice(), older: ptr::null_mut() })
    }

    /// Creates a buffer twice as large as `older`, and copies the tasks at the indices `from..to`
    /// into it. The new buffer takes ownership of `older`.
    ///
    /// Aborts if the allocation fails, because a panic would unwind a `join` whose job is still in
    /// the deque.
    ///
    /// # Safety
    /// `older` must come from a `Box`, be alive, and not be owned by another buffer.
    pub(super) unsafe fn larger(older: *mut Self, from: u64, to: u64) -> Box<Self> {
        // SAFETY: the caller guarantees that `older` is alive.
        let source = unsafe { &*older };
        let capacity = 2 * source.capacity() as u64;
        let slots = (0..capacity).map(|index| {
            // The distance from `from` to the first index that maps to this slot.
            let after = index.wrapping_sub(from) & (capacity - 1);
            let used = after < to.wrapping_sub(from);
            let task = used.then(|| source.slot(from.wrapping_add(after)).load(Relaxed));
            AtomicPtr::new(task.unwrap_or(ptr::null_mut()))
        });
        Box::new(Self { slots: slots.collect(), older })
    }

    /// Returns the number of slots.
    #[inline]
    pub(super) fn capacity(&self) -> usize {
        self.slots.len()
    }

    /// Returns the slot for the deque index `place`, modulo the capacity.
    #[inline]
    pub(super) fn slot(&self, place: u64) -> &AtomicPtr<P::Target> {
        let index = place as usize & (self.slots.len() - 1);
        // SAFETY: the length is a nonzero power of two, so the mask keeps the index in bounds.
        unsafe { self.slots.get_unchecked(index) }
    }
}

impl<P: Pointer> Drop for Buffer<P> {
    fn drop(&mut self) {
        if !self.older.is_null() {
            // SAFETY: `larger` took ownership of this boxed buffer, and no thread can read it once
            // the deque is being dropped.
            drop(unsafe { Box::from_raw(self.older) });
        }
    }
}
