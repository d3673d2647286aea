//! One slot of a timing wheel: a FIFO queue that supports removal at any position.

/// The tombstone that a removed timer leaves. No timer has this index.
const HOLE: u32 = u32::MAX;
/// The capacity that an empty slot may keep.
const KEPT: usize = 64;

/// The slab indices of the timers in one slot, oldest first.
///
/// The paper uses a doubly linked list. Cascading such a list incurs one cache miss after another,
/// whereas with an array the processor overlaps them.
#[derive(Clone, Default)]
pub(super) struct Slot {
    /// The timers' indices and the holes between them. At most half of the entries are holes.
    indices: Vec<u32>,
    /// Only holes lie before this position.
    front: u32,
    /// The number of timers, excluding holes.
    len: u32,
}

impl Slot {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the number of indices that the slot can hold without reallocating.
    #[cfg(all(test, not(any(model_loom, model_shuttle))))]
    pub(super) fn capacity(&self) -> usize {
        self.indices.capacity()
    }

    /// Appends a timer, and returns its position.
    #[inline]
    pub(super) fn push(&mut self, index: u32) -> u32 {
        self.indices.push(index);
        self.len += 1;
        self.indices.len() as u32 - 1
    }

    /// Returns the oldest timer of a slot that is not empty.
    #[inline]
    pub(super) fn oldest(&mut self) -> u32 {
        while self.indices[self.front as usize] == HOLE {
            self.front += 1;
        }
        self.indices[self.front as usize]
    }

    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        self.indices.iter().copied().filter(|&index| index != HOLE)
    }

    /// Removes the timer at `position`. If the holes then outnumber the timers, compacts the slot,
    /// and calls `moved` with the index and the new position of each timer. There are fewer such
    /// calls than holes, so the amortized cost is constant.
    #[inline]
    pub(super) fn remove(&mut self, position: u32, mut moved: impl FnMut(u32, u32)) {
        self.indices[position as usize] = HOLE;
        self.len -= 1;
        if self.is_empty() {
            self.clear();
        } else if self.indices.len() > 2 * self.len as usize {
            self.indices.retain(|&index| index != HOLE);
            self.indices.shrink_to(KEPT.max(2 * self.indices.len()));
            self.front = 0;
            self.indices.iter().zip(0..).for_each(|(&index, position)| moved(index, position));
        }
    }

    #[inline]
    pub(super) fn clear(&mut self) {
        self.indices.clear();
        self.indices.shrink_to(KEPT);
        (self.front, self.len) = (0, 0);
    }
}
