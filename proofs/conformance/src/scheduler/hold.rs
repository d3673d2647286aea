//! Acquires and releases the scheduler's locks.
//!
//! A stand-in keeps its value in a real lock. A thread takes that only after the scheduler has
//! granted its own, and releases it first, so no thread of a check ever waits for a real lock.

use std::time::Duration;

use super::claims::{Claim, Mode};
use super::{Object, Wake, What, sleep, switch, switch_if_task, tell, with};

/// A thread's hold on a lock, which ends when this is dropped. Outside a check it is empty.
#[derive(Default)]
pub(crate) struct Hold {
    claim: Option<Claim>,
    /// Whether the thread was already unwinding when it locked, and so poisons nothing.
    was_unwinding: bool,
}

/// Acquires a lock, and waits for it without a limit.
#[track_caller]
pub(crate) fn acquire(lock: Object, mode: Mode) -> Hold {
    acquire_within(lock, mode, Duration::MAX).expect("that timeout never expires")
}

/// Acquires a lock. Returns `None` if it is still taken after `timeout`, which may be zero.
#[track_caller]
pub(crate) fn acquire_within(lock: Object, mode: Mode, timeout: Duration) -> Option<Hold> {
    switch();
    let begun = with(|world| {
        let claim = Claim { lock, thread: world.name(), mode, is_held: false };
        world.claims.all.push(claim);
        (claim, world.claims.grant(claim), world.is_unwinding())
    });
    let Some((waiting, mut is_granted, was_unwinding)) = begun else {
        return Some(Hold::default());
    };

    if !is_granted && !timeout.is_zero() {
        tell(What::Waits("waits for", lock));
        let mut wake = Wake::Notified;
        while !is_granted && wake != Wake::TimedOut {
            wake = sleep(lock, Some(timeout), false);
            is_granted = with(|world| world.claims.grant(waiting))?;
        }
        if !is_granted {
            tell(What::Wakes(wake));
            // Readers may have waited behind this claim.
            with(|world| world.notify(lock, true));
        }
    }
    if !is_granted {
        with(|world| world.claims.remove(waiting));
        tell(What::Does("fails to lock", lock));
        return None;
    }

    let verb = match mode {
        Mode::Shared | Mode::Upgradable => "read-locks",
        Mode::Upgraded => "upgrades",
        Mode::Exclusive => "locks",
    };
    tell(What::Locks(verb, lock));
    Some(Hold { claim: Some(Claim { is_held: true, ..waiting }), was_unwinding })
}

impl Hold {
    /// Changes to a weaker mode, without letting a writer in.
    pub(crate) fn downgrade(&mut self, mode: Mode) {
        let Some(held) = &mut self.claim else { return };
        switch();
        with(|world| {
            world.claims.remove(*held);
            held.mode = mode;
            world.claims.all.push(*held);
            world.notify(held.lock, true);
        });
    }

    /// Releases the lock, and hands it to the thread that has waited longest.
    pub(crate) fn release_fairly(mut self) {
        if let Some(lock) = self.release() {
            with(|world| world.claims.hand_over(lock));
        }
    }

    /// Releases the lock, and returns it. No other thread runs between the release and the return.
    pub(crate) fn release(&mut self) -> Option<Object> {
        let held = self.claim.take()?;
        switch();
        with(|world| {
            world.claims.remove(held);
            let has_panicked = !self.was_unwinding && world.is_unwinding();
            if held.mode == Mode::Exclusive && has_panicked && !world.unwinding.is_uncertain {
                world.claims.poisoned.push(held.lock);
            }
            world.notify(held.lock, true);
            held.lock
        })
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        if self.release().is_some() {
            switch_if_task();
        }
    }
}
