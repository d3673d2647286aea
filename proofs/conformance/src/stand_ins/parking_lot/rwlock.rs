//! `RwLock`, with its upgrades and downgrades.

use std::time::Duration;

use parking_lot::{RwLockUpgradableReadGuard as Upgradable, RwLockWriteGuard as Write};

use super::guard::{Guard, guard, lock, mapped};
use crate::scheduler::{self, Id, Mode};
use crate::stand_ins::time::Instant;

lock!(RwLock, "RwLock");
guard!(RwLockReadGuard, RwLock, rwlock, Shared: read try_read try_read_for try_read_until);
guard!(RwLockWriteGuard, RwLock, rwlock, Exclusive: write try_write try_write_for try_write_until);
guard!(RwLockUpgradableReadGuard, RwLock, rwlock, Upgradable:
    upgradable_read try_upgradable_read try_upgradable_read_for try_upgradable_read_until);
mapped!(RwLockReadGuard, MappedRwLockReadGuard);
mapped!(RwLockWriteGuard, MappedRwLockWriteGuard, mut);

#[expect(missing_docs, reason = "the methods are parking_lot's")]
impl<T: ?Sized> RwLock<T> {
    #[track_caller]
    pub fn is_locked_exclusive(&self) -> bool {
        let is_held = self.is_held(|mode| matches!(mode, Mode::Exclusive | Mode::Upgraded));
        is_held.unwrap_or_else(|| self.inner.is_locked_exclusive())
    }
}

impl<'a, L: ?Sized, G> Guard<'a, L, G> {
    fn weaken<H>(mut self, mode: Mode, downgrade: fn(G) -> H) -> Guard<'a, L, H> {
        let (inner, mut hold) = self.take();
        hold.downgrade(mode);
        Guard::new(self.lock, downgrade(inner), hold)
    }
}

#[expect(missing_docs, reason = "the methods are parking_lot's")]
impl<'a, T: ?Sized> RwLockWriteGuard<'a, T> {
    pub fn downgrade(this: Self) -> RwLockReadGuard<'a, T> {
        this.weaken(Mode::Shared, Write::downgrade)
    }

    pub fn downgrade_to_upgradable(this: Self) -> RwLockUpgradableReadGuard<'a, T> {
        this.weaken(Mode::Upgradable, Write::downgrade_to_upgradable)
    }
}

#[expect(missing_docs, reason = "the methods are parking_lot's")]
impl<'a, T: ?Sized> RwLockUpgradableReadGuard<'a, T> {
    pub fn downgrade(this: Self) -> RwLockReadGuard<'a, T> {
        this.weaken(Mode::Shared, Upgradable::downgrade)
    }

    #[track_caller]
    pub fn upgrade(mut this: Self) -> RwLockWriteGuard<'a, T> {
        let hold = scheduler::acquire(this.lock.object(), Mode::Upgraded);
        Guard::new(this.lock, Upgradable::upgrade(this.take().0), hold)
    }

    #[track_caller]
    pub fn try_upgrade(this: Self) -> Result<RwLockWriteGuard<'a, T>, Self> {
        Self::try_upgrade_for(this, Duration::ZERO)
    }

    #[track_caller]
    pub fn try_upgrade_for(
        mut this: Self,
        timeout: Duration,
    ) -> Result<RwLockWriteGuard<'a, T>, Self> {
        let Some(upgraded) = scheduler::acquire_within(this.lock.object(), Mode::Upgraded, timeout)
        else {
            return Err(this);
        };
        let (inner, hold) = this.take();
        match Upgradable::try_upgrade_for(inner, timeout) {
            Ok(inner) => Ok(Guard::new(this.lock, inner, upgraded)),
            Err(inner) => Err(Guard::new(this.lock, inner, hold)),
        }
    }

    #[track_caller]
    pub fn with_upgraded<U, F: FnOnce(&mut T) -> U>(&mut self, body: F) -> U {
        let _hold = scheduler::acquire(self.lock.object(), Mode::Upgraded);
        self.inner().with_upgraded(body)
    }
}
