//! The guard of every lock, and the macros that define the methods which the locks share.

use std::fmt;
use std::ops::{Deref, DerefMut};

use crate::scheduler::Hold;

/// A guard of the lock `L`, around parking_lot's guard `G`. Code names it by an alias, such as
/// [`MutexGuard`](super::MutexGuard).
#[must_use = "the lock is released when its guard is dropped"]
pub struct Guard<'a, L: ?Sized, G> {
    /// This is `None` only within a method that unlocks for a while.
    pub(super) held: Option<(G, Hold)>,
    pub(super) lock: &'a L,
}

const HELD: &str = "a guard holds its lock";

impl<'a, L: ?Sized, G> Guard<'a, L, G> {
    pub(super) fn new(lock: &'a L, inner: G, hold: Hold) -> Self {
        Self { held: Some((inner, hold)), lock }
    }

    pub(super) fn inner(&mut self) -> &mut G {
        &mut self.held.as_mut().expect(HELD).0
    }

    pub(super) fn take(&mut self) -> (G, Hold) {
        self.held.take().expect(HELD)
    }
}

impl<L: ?Sized, G: Deref> Deref for Guard<'_, L, G> {
    type Target = G::Target;

    fn deref(&self) -> &G::Target {
        &self.held.as_ref().expect(HELD).0
    }
}

impl<L: ?Sized, G: DerefMut> DerefMut for Guard<'_, L, G> {
    fn deref_mut(&mut self) -> &mut G::Target {
        self.inner()
    }
}

impl<L: ?Sized, G: Deref<Target: fmt::Debug>> fmt::Debug for Guard<'_, L, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<L: ?Sized, G: Deref<Target: fmt::Display>> fmt::Display for Guard<'_, L, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Defines a lock, with the methods that return no guard.
macro_rules! lock {
    ($lock:ident, $noun:literal) => {
        #[doc = concat!("The stand-in for `parking_lot::", stringify!($lock), "`.")]
        pub struct $lock<T: ?Sized> {
            id: Id,
            inner: parking_lot::$lock<T>,
        }

        #[expect(missing_docs, reason = "the methods are parking_lot's")]
        impl<T> $lock<T> {
            #[track_caller]
            pub const fn new(value: T) -> Self {
                Self { id: Id::new(), inner: parking_lot::$lock::new(value) }
            }

            pub fn into_inner(self) -> T {
                self.inner.into_inner()
            }
        }

        #[expect(missing_docs, reason = "the methods are parking_lot's")]
        impl<T: ?Sized> $lock<T> {
            pub const fn get_mut(&mut self) -> &mut T {
                self.inner.get_mut()
            }

            pub const fn data_ptr(&self) -> *mut T {
                self.inner.data_ptr()
            }

            #[track_caller]
            pub fn is_locked(&self) -> bool {
                self.is_held(|_| true).unwrap_or_else(|| self.inner.is_locked())
            }

            #[track_caller]
            fn is_held(&self, matches: fn(Mode) -> bool) -> Option<bool> {
                scheduler::switch();
                scheduler::with(|world| world.claims.is_held(self.object(), matches))
            }

            pub(super) fn object(&self) -> scheduler::Object {
                self.id.object($noun)
            }
        }

        impl<T: Default> Default for $lock<T> {
            #[track_caller]
            fn default() -> Self {
                Self::new(T::default())
            }
        }

        impl<T> From<T> for $lock<T> {
            #[track_caller]
            fn from(value: T) -> Self {
                Self::new(value)
            }
        }

        impl<T: ?Sized + std::fmt::Debug> std::fmt::Debug for $lock<T> {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                self.inner.fmt(f)
            }
        }
    };
}

/// Defines a guard of `$lock`, and the four methods that return it. The guard's method `$owner`
/// returns the lock.
macro_rules! guard {
    (
        $guard:ident, $lock:ident, $owner:ident, $mode:ident:
        $take:ident $try_take:ident $try_for:ident $try_until:ident
    ) => {
        #[doc = concat!("The stand-in for `parking_lot::", stringify!($guard), "`.")]
        pub type $guard<'a, T> = Guard<'a, $lock<T>, parking_lot::$guard<'a, T>>;

        #[expect(missing_docs, reason = "the methods are parking_lot's")]
        impl<T: ?Sized> $lock<T> {
            #[track_caller]
            pub fn $take(&self) -> $guard<'_, T> {
                let hold = scheduler::acquire(self.object(), Mode::$mode);
                Guard::new(self, self.inner.$take(), hold)
            }

            #[track_caller]
            pub fn $try_take(&self) -> Option<$guard<'_, T>> {
                let hold = scheduler::acquire_within(self.object(), Mode::$mode, Duration::ZERO)?;
                Some(Guard::new(self, self.inner.$try_take()?, hold))
            }

            #[track_caller]
            pub fn $try_for(&self, timeout: Duration) -> Option<$guard<'_, T>> {
                let hold = scheduler::acquire_within(self.object(), Mode::$mode, timeout)?;
                Some(Guard::new(self, self.inner.$try_for(timeout)?, hold))
            }

            #[track_caller]
            pub fn $try_until(&self, deadline: Instant) -> Option<$guard<'_, T>> {
                self.$try_for(deadline - Instant::now())
            }
        }

        #[expect(missing_docs, reason = "the methods are parking_lot's")]
        impl<'a, T: ?Sized> $guard<'a, T> {
            pub fn $owner(this: &Self) -> &'a $lock<T> {
                this.lock
            }

            pub fn unlock_fair(mut this: Self) {
                let (inner, hold) = this.take();
                parking_lot::$guard::unlock_fair(inner);
                hold.release_fairly();
            }

            #[track_caller]
            pub fn unlocked<F: FnOnce() -> U, U>(this: &mut Self, body: F) -> U {
                this.held = None;
                // The guard must hold its lock again even if `body` panics.
                let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(body));
                *this = this.lock.$take();
                result.unwrap_or_else(|payload| std::panic::resume_unwind(payload))
            }

            #[track_caller]
            pub fn unlocked_fair<F: FnOnce() -> U, U>(this: &mut Self, body: F) -> U {
                Self::unlock_fair(Self { held: this.held.take(), lock: this.lock });
                Self::unlocked(this, body)
            }

            #[track_caller]
            pub fn bump(this: &mut Self) {
                Self::unlocked_fair(this, || ());
            }
        }
    };
}

/// Defines the guard `$mapped` of a part of a lock's value, which both it and `$guard` map to.
macro_rules! mapped {
    ($guard:ident, $mapped:ident $(, $mut:tt)?) => {
        #[doc = concat!("The stand-in for `parking_lot::", stringify!($mapped), "`.")]
        pub type $mapped<'a, T> = Guard<'a, (), parking_lot::$mapped<'a, T>>;

        mapped!(@methods $guard, $mapped $(, $mut)?);
        mapped!(@methods $mapped, $mapped $(, $mut)?);
    };
    (@methods $guard:ident, $mapped:ident $(, $mut:tt)?) => {
        #[expect(missing_docs, reason = "the methods are parking_lot's")]
        impl<'a, T: ?Sized> $guard<'a, T> {
            pub fn map<U: ?Sized, F>(mut this: Self, part: F) -> $mapped<'a, U>
            where
                F: FnOnce(&$($mut)? T) -> &$($mut)? U,
            {
                let (inner, hold) = this.take();
                Guard::new(&(), parking_lot::$guard::map(inner, part), hold)
            }

            pub fn try_map<U: ?Sized, F>(mut this: Self, part: F) -> Result<$mapped<'a, U>, Self>
            where
                F: FnOnce(&$($mut)? T) -> Option<&$($mut)? U>,
            {
                let (inner, hold) = this.take();
                match parking_lot::$guard::try_map(inner, part) {
                    Ok(inner) => Ok(Guard::new(&(), inner, hold)),
                    Err(inner) => Err(Guard::new(this.lock, inner, hold)),
                }
            }
        }
    };
}

pub(super) use {guard, lock, mapped};
