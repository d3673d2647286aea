//! Three locks with one specification: an exclusive lock is a read-write lock without readers.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use bisim_shuttle::lock::{RawMutex, RawRwLock, RawTicketLock};

use crate::specification::{NOW, SOON, System, THREADS, check, locked};
use Call::{Downgrade, IsLocked, IsWritten, Lock, Read, TryLock, TryRead, Unlock, UnlockRead};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Lock,
    TryLock(Duration),
    Unlock,
    IsLocked,
    Read,
    TryRead(Duration),
    UnlockRead,
    Downgrade,
    IsWritten,
}

trait RawLock: Default + Send + Sync + 'static {
    /// Makes a call, and returns its result, or `true` if it has none.
    fn call(&self, call: Call) -> bool;
}

impl RawLock for RawMutex {
    fn call(&self, call: Call) -> bool {
        match call {
            Lock => self.lock(),
            Unlock => self.unlock(),
            TryLock(NOW) => return self.try_lock(),
            TryLock(timeout) => return self.try_lock_for(timeout),
            IsLocked => return self.is_locked(),
            _ => unreachable!("a mutex has no {call:?}"),
        }
        true
    }
}

impl RawLock for RawTicketLock {
    fn call(&self, call: Call) -> bool {
        match call {
            Lock => self.lock(),
            Unlock => self.unlock(),
            TryLock(NOW) => return self.try_lock(),
            IsLocked => return self.is_locked(),
            _ => unreachable!("a ticket lock has no {call:?}"),
        }
        true
    }
}

impl RawLock for RawRwLock {
    fn call(&self, call: Call) -> bool {
        match call {
            Lock => self.write(),
            Unlock => self.unlock_write(),
            Read => self.read(),
            UnlockRead => self.unlock_read(),
            Downgrade => self.downgrade(),
            TryLock(timeout) => return self.try_write_for(timeout),
            TryRead(timeout) => return self.try_read_for(timeout),
            IsLocked => return self.is_locked(),
            IsWritten => return self.is_written(),
        }
        true
    }
}

#[derive(Default)]
struct Holders<L> {
    lock: L,
    /// For each thread that holds the lock, the call that releases it.
    unlocks: Mutex<[Option<Call>; THREADS]>,
}

impl<L: RawLock> System for Holders<L> {
    type Call = Call;
    type Reply = bool;
    /// The number of readers, whether a writer holds the lock, and the ids of the waiting writers.
    type State = (u8, bool, BTreeSet<u8>);

    fn may_call(&self, thread: usize, call: Call) -> bool {
        let unlock = locked(&self.unlocks)[thread];
        match call {
            Lock | TryLock(_) | Read | TryRead(_) => unlock.is_none(),
            Unlock | Downgrade => unlock == Some(Unlock),
            UnlockRead => unlock == Some(UnlockRead),
            IsLocked | IsWritten => true,
        }
    }

    fn call(&self, thread: usize, call: Call, _: u8) -> bool {
        let reply = self.lock.call(call);
        locked(&self.unlocks)[thread] = match call {
            Lock | TryLock(_) => reply.then_some(Unlock),
            Read | TryRead(_) | Downgrade => reply.then_some(UnlockRead),
            Unlock | UnlockRead => None,
            IsLocked | IsWritten => return reply,
        };
        reply
    }

    fn replies((.., writers): &Self::State, call: Call) -> Vec<bool> {
        match call {
            Read if !writers.is_empty() => Vec::new(),
            Lock | Read => vec![true],
            _ => vec![true, false],
        }
    }

    fn arrives((.., writers): &mut Self::State, call: Call, id: u8) -> bool {
        call == Lock && writers.insert(id)
    }

    fn allows(state: &mut Self::State, call: Call, id: u8, &reply: &bool) -> bool {
        let (readers, is_written) = (state.0, state.1);
        let is_free = readers == 0 && !is_written;
        let (expected, next) = match call {
            Lock | TryLock(_) => (is_free, (0, true)),
            Read | TryRead(_) => (!is_written, (readers + 1, false)),
            Unlock => (true, (0, false)),
            UnlockRead => (readers > 0, (readers.saturating_sub(1), false)),
            Downgrade => (true, (1, false)),
            IsLocked => (!is_free, (readers, is_written)),
            IsWritten => (is_written, (readers, is_written)),
        };
        if reply {
            (state.0, state.1) = next;
        }
        state.2.remove(&id);
        reply == expected
    }
}

#[test]
fn mutex() {
    check::<Holders<RawMutex>>(5_000, &[Lock, TryLock(NOW), TryLock(SOON), Unlock, IsLocked]);
}

#[test]
fn ticket_lock() {
    check::<Holders<RawTicketLock>>(5_000, &[Lock, TryLock(NOW), Unlock, IsLocked]);
}

/// A waiting writer makes `try_read` fail, so no history has both.
#[test]
fn rw_lock() {
    let check = |calls| check::<Holders<RawRwLock>>(10_000, calls);
    check(&[Read, TryRead(NOW), TryRead(SOON), TryLock(NOW), Unlock, UnlockRead, Downgrade]);
    check(&[Read, Lock, TryLock(NOW), TryLock(SOON), Unlock, Downgrade, IsLocked, IsWritten]);
}
