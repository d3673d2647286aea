//! The seeded bugs of the mutex.

use super::Edit;

pub(super) const EDITS: &[Edit] = &[
    Edit {
        slug: "try-lock-erases-the-mark",
        from: "self.state.compare_exchange(UNLOCKED, LOCKED, Acquire, Relaxed).ok()?",
        to: "(self.state.swap(LOCKED, Acquire) == UNLOCKED).then_some(())?",
        rule: "Take a free lock in one step",
        says: "A failed attempt erases the mark of a sleeping thread.",
        only_progress: true,
    },
    Edit {
        slug: "sleeps-without-a-mark",
        from: "swap(CONTENDED, Acquire)",
        to: "swap(LOCKED, Acquire)",
        rule: "Mark the word before sleeping",
        says: "A waiter does not tell the holder that it waits.",
        only_progress: true,
    },
    Edit {
        slug: "enters-after-one-wait",
        from: "while self.state.swap",
        to: "if self.state.swap",
        rule: "Mark the word before sleeping",
        says: "A woken thread enters without taking the lock.",
        only_progress: false,
    },
    Edit {
        slug: "waits-for-any-state",
        from: "wait(&self.state, CONTENDED)",
        to: "wait(&self.state, self.state.load(Relaxed))",
        rule: "Avoid lost wake-ups",
        says: "A waiter misses an unlock after its swap, and sleeps on a free lock.",
        only_progress: true,
    },
    Edit {
        slug: "wakes-nobody",
        from: "atomic_wait::wake_one(&self.mutex.state);",
        to: "",
        rule: "Unlock first, then wake one",
        says: "The holder of a contended lock does not wake a sleeping thread.",
        only_progress: true,
    },
    Edit {
        slug: "relaxed-unlock",
        from: "swap(UNLOCKED, Release)",
        to: "swap(UNLOCKED, Relaxed)",
        rule: "Publish the data to the next holder",
        says: "The next holder may miss the writes of this one.",
        only_progress: false,
    },
    Edit {
        slug: "relaxed-slow-path",
        from: "swap(CONTENDED, Acquire)",
        to: "swap(CONTENDED, Relaxed)",
        rule: "Publish the data to the next holder",
        says: "A thread that has had to wait may miss the writes of the previous holder.",
        only_progress: false,
    },
];
