//! The atomics. Each operation is std's, after a point at which the thread may be preempted.

use std::fmt;
use std::sync::atomic::{self, Ordering};

use crate::scheduler::{self, Id, Value, What, tell};

/// Defines an atomic. `$shown` turns its value into that of a report, and `$update` names the
/// methods that take an operand and return the previous value.
macro_rules! atomic {
    ($atomic:ident $(<$T:ident>)?, $value:ty, $shown:expr, $($update:ident)*) => {
        #[doc = concat!("The stand-in for [`std::sync::atomic::", stringify!($atomic), "`].")]
        pub struct $atomic$(<$T>)?(atomic::$atomic$(<$T>)?, Id);

        #[expect(missing_docs, reason = "the methods are std's")]
        impl$(<$T>)? $atomic$(<$T>)? {
            #[track_caller]
            pub const fn new(value: $value) -> Self {
                Self(atomic::$atomic::new(value), Id::new())
            }

            pub fn get_mut(&mut self) -> &mut $value {
                self.0.get_mut()
            }

            pub const fn into_inner(self) -> $value {
                self.0.into_inner()
            }

            /// A check does not see the accesses through this pointer.
            pub const fn as_ptr(&self) -> *mut $value {
                self.0.as_ptr()
            }

            #[track_caller]
            pub fn load(&self, order: Ordering) -> $value {
                scheduler::switch();
                let value = self.0.load(order);
                tell(What::Loads(self.1.object("atomic"), $shown(value)));
                scheduler::switch_if_task();
                value
            }

            #[track_caller]
            pub fn store(&self, value: $value, order: Ordering) {
                self.write(|| self.0.store(value, order));
            }

            $(
            #[track_caller]
            pub fn $update(&self, value: $value, order: Ordering) -> $value {
                self.write(|| self.0.$update(value, order))
            }
            )*

            #[track_caller]
            pub fn compare_exchange(
                &self, current: $value, new: $value, success: Ordering, failure: Ordering,
            ) -> Result<$value, $value> {
                self.write(|| self.0.compare_exchange(current, new, success, failure))
            }

            #[deprecated = "use `compare_exchange` or `compare_exchange_weak`"]
            #[expect(deprecated, reason = "it stands in for a deprecated method")]
            #[track_caller]
            pub fn compare_and_swap(
                &self, current: $value, new: $value, order: Ordering,
            ) -> $value {
                self.write(|| self.0.compare_and_swap(current, new, order))
            }

            /// In a check, this sometimes fails although the value is `current`.
            #[track_caller]
            pub fn compare_exchange_weak(
                &self, current: $value, new: $value, success: Ordering, failure: Ordering,
            ) -> Result<$value, $value> {
                if scheduler::with(|world| world.chance(8)) != Some(true) {
                    return self.compare_exchange(current, new, success, failure);
                }
                scheduler::switch();
                tell(What::Does("fails spuriously in a weak exchange on", self.1.object("atomic")));
                Err(self.0.load(failure))
            }

            #[track_caller]
            pub fn fetch_update<F: FnMut($value) -> Option<$value>>(
                &self, set: Ordering, fetch: Ordering, mut update: F,
            ) -> Result<$value, $value> {
                let mut old = self.load(fetch);
                while let Some(new) = update(old) {
                    match self.compare_exchange(old, new, set, fetch) {
                        Ok(old) => return Ok(old),
                        Err(current) => old = current,
                    }
                }
                Err(old)
            }

            #[track_caller]
            pub fn try_update(
                &self, set: Ordering, fetch: Ordering, update: impl FnMut($value) -> Option<$value>,
            ) -> Result<$value, $value> {
                self.fetch_update(set, fetch, update)
            }

            #[track_caller]
            pub fn update(
                &self, set: Ordering, fetch: Ordering, mut update: impl FnMut($value) -> $value,
            ) -> $value {
                self.fetch_update(set, fetch, |old| Some(update(old))).unwrap_or_else(|old| old)
            }

            #[track_caller]
            fn write<R>(&self, operation: impl FnOnce() -> R) -> R {
                if !scheduler::switch() {
                    return operation();
                }
                let value = || $shown(self.0.load(Ordering::Relaxed));
                let (old, result) = (value(), operation());
                tell(What::Writes(self.1.object("atomic"), old, value()));
                // The write may publish plain memory that the thread has yet to fill.
                scheduler::switch();
                result
            }
        }

        impl$(<$T>)? Default for $atomic$(<$T>)? {
            #[track_caller]
            fn default() -> Self {
                Self(Default::default(), Id::new())
            }
        }

        impl$(<$T>)? From<$value> for $atomic$(<$T>)? {
            #[track_caller]
            fn from(value: $value) -> Self {
                Self::new(value)
            }
        }

        impl$(<$T>)? fmt::Debug for $atomic$(<$T>)? {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

macro_rules! integers {
    ($($atomic:ident $value:ty),*) => {$(
        atomic!($atomic, $value, |value| Value::Integer(value as i128),
            swap fetch_add fetch_sub fetch_and fetch_nand fetch_or fetch_xor fetch_max fetch_min);
    )*};
}

integers!(AtomicU8 u8, AtomicU16 u16, AtomicU32 u32, AtomicU64 u64, AtomicUsize usize);
integers!(AtomicI8 i8, AtomicI16 i16, AtomicI32 i32, AtomicI64 i64, AtomicIsize isize);
atomic!(AtomicBool, bool, Value::Bool, swap fetch_and fetch_nand fetch_or fetch_xor);
atomic!(AtomicPtr<T>, *mut T, |pointer: *mut T| Value::Pointer(pointer.addr()), swap);

impl AtomicBool {
    /// Negates the value, and returns the previous one.
    #[track_caller]
    pub fn fetch_not(&self, order: Ordering) -> bool {
        self.fetch_xor(true, order)
    }
}

/// Defines the methods of `AtomicPtr` that change its address.
macro_rules! address_updates {
    ($($update:ident)*) => {
        #[expect(missing_docs, reason = "the methods are std's")]
        impl<T> AtomicPtr<T> {$(
            #[track_caller]
            pub fn $update(&self, value: usize, order: Ordering) -> *mut T {
                self.write(|| self.0.$update(value, order))
            }
        )*}
    };
}

address_updates!(fetch_ptr_add fetch_ptr_sub fetch_byte_add fetch_byte_sub);
address_updates!(fetch_and fetch_or fetch_xor);

impl<T> fmt::Pointer for AtomicPtr<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

macro_rules! initial_values {
    ($($name:ident: $atomic:ident = $value:literal),*) => {$(
        #[doc = concat!("The stand-in for [`std::sync::atomic::", stringify!($name), "`].")]
        #[deprecated = "use `new`"]
        #[expect(clippy::declare_interior_mutable_const, reason = "std declares it so")]
        pub const $name: $atomic = $atomic::new($value);
    )*};
}

initial_values!(
    ATOMIC_BOOL_INIT: AtomicBool = false,
    ATOMIC_ISIZE_INIT: AtomicIsize = 0,
    ATOMIC_USIZE_INIT: AtomicUsize = 0
);
