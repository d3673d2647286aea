//! `Mutex`.

use std::time::Duration;

use super::guard::{Guard, guard, lock, mapped};
use crate::scheduler::{self, Id, Mode};
use crate::stand_ins::time::Instant;

lock!(Mutex, "mutex");
guard!(MutexGuard, Mutex, mutex, Exclusive: lock try_lock try_lock_for try_lock_until);
mapped!(MutexGuard, MappedMutexGuard, mut);
