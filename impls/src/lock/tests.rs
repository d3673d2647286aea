//! The marker traits that all locks have. The property tests that compare the locks with their
//! models are in the repository's `proofs/tests/properties/lock.rs`.

use std::cell::Cell;
use std::panic::{RefUnwindSafe, UnwindSafe};

use super::{
    ActorLock, LockClient, Mutex, RawMutex, RawRwLock, RawTicketLock, RwLock, Semaphore,
    TicketLock, TokenLock, WaitGroup, Working,
};

#[test]
fn locks_can_be_used_where_a_panic_is_caught() {
    fn safe<T: UnwindSafe + RefUnwindSafe>() {}
    safe::<(RawMutex, RawRwLock, RawTicketLock)>();
    safe::<(Mutex<Cell<u32>>, RwLock<Cell<u32>>, TicketLock<Cell<u32>>)>();
    safe::<(Semaphore, WaitGroup, Working<'_>)>();
    safe::<super::Condvar>();
    safe::<(ActorLock, LockClient, TokenLock)>();
}
