//! The calls of a channel: their steps under its lock, and how they wait outside of it.

use std::time::Duration;

use super::queue::{Queue, Sleeper};
use super::seat::{Caller, Seat};
use super::state::{Readiness, State};
use super::waiter::{Outcome, Waiter};
use super::{Note, Step};
use super::{RecvTimeoutError, SendTimeoutError, TryRecvError, TrySendError};
use crate::lock::{Mutex, MutexGuard};
use crate::sync::{self, Deadline};

/// The state that the handles of a channel share.
pub(super) struct Shared<T> {
    state: Mutex<State<T>>,
    /// A number that no other channel has. (Its address would do as well, but under an explorer it
    /// is another one in each execution.)
    pub(super) serial: u64,
}

impl<T> Shared<T> {
    pub(super) fn new(capacity: Option<usize>) -> Self {
        Self { state: Mutex::new(State::new(capacity)), serial: sync::serial() }
    }

    #[inline]
    pub(super) fn lock(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock()
    }

    /// Locks the channel, and returns a guard whose type does not depend on `T`.
    pub(super) fn lock_untyped(&self) -> MutexGuard<'_, dyn Readiness + '_> {
        Mutex::<dyn Readiness>::lock(&self.state)
    }

    #[inline]
    pub(super) fn try_send(&self, value: T) -> Result<(), TrySendError<T>> {
        self.send_now(self.lock(), value)
    }

    #[inline]
    pub(super) fn try_recv(&self) -> Result<T, TryRecvError> {
        self.recv_now(self.lock())
    }

    /// Sends if that is possible at this moment, and frees the lock.
    #[inline]
    pub(super) fn send_now(
        &self,
        mut state: MutexGuard<'_, State<T>>,
        value: T,
    ) -> Result<(), TrySendError<T>> {
        let result = state.send(value);
        if let Err(TrySendError::Full(_)) = result {
            state.note(Step::Full);
        }
        drop(state);
        result.map(wake)
    }

    /// Receives if that is possible at this moment, and frees the lock.
    #[inline]
    pub(super) fn recv_now(&self, mut state: MutexGuard<'_, State<T>>) -> Result<T, TryRecvError> {
        let result = state.recv();
        if let Err(TryRecvError::Empty) = result {
            state.note(Step::Empty);
        }
        drop(state);
        let (value, to_wake) = result?;
        wake(to_wake);
        Ok(value)
    }

    /// Sends a value, or else waits in the queue of senders: for at most `timeout`, if there is
    /// one.
    pub(super) fn send_or_wait(
        &self,
        value: T,
        timeout: Option<Duration>,
    ) -> Result<(), SendTimeoutError<T>> {
        let mut state = self.lock();
        let value = match state.send(value) {
            Ok(to_wake) => {
                drop(state);
                wake(to_wake);
                return Ok(());
            }
            Err(TrySendError::Closed(value)) => return Err(SendTimeoutError::Closed(value)),
            Err(TrySendError::Full(value)) => value,
        };
        // No other thread can come between the look and the queue, because the lock is held.
        let seat = state.senders.join(Caller::Plain(Waiter::new()), Some(value));
        state.note(Step::WaitToSend { timed: timeout.is_some() });
        drop(state);
        match self.wait(&seat, timeout, |state| &mut state.senders) {
            Some(Outcome::Met) => Ok(()),
            Some(Outcome::Closed) => Err(SendTimeoutError::Closed(seat.take())),
            None => Err(SendTimeoutError::Timeout(seat.take())),
        }
    }

    /// Receives a value, or else waits in the queue of receivers: for at most `timeout`, if there
    /// is one.
    pub(super) fn recv_or_wait(&self, timeout: Option<Duration>) -> Result<T, RecvTimeoutError> {
        let mut state = self.lock();
        match state.recv() {
            Ok((value, to_wake)) => {
                drop(state);
                wake(to_wake);
                return Ok(value);
            }
            Err(TryRecvError::Closed) => return Err(RecvTimeoutError::Closed),
            Err(TryRecvError::Empty) => {}
        }
        let seat = state.receivers.join(Caller::Plain(Waiter::new()), None);
        state.note(Step::WaitToReceive { timed: timeout.is_some() });
        drop(state);
        match self.wait(&seat, timeout, |state| &mut state.receivers) {
            Some(Outcome::Met) => Ok(seat.take()),
            Some(Outcome::Closed) => Err(RecvTimeoutError::Closed),
            None => Err(RecvTimeoutError::Timeout),
        }
    }

    /// Sleeps until another thread completes the call in `seat` or closes the channel, and returns
    /// which of them happened. On timeout, removes the seat from its queue and returns `None`.
    fn wait(
        &self,
        seat: &Seat<T>,
        timeout: Option<Duration>,
        queue_of: fn(&mut State<T>) -> &mut Queue<T>,
    ) -> Option<Outcome> {
        let waiter = seat.waiter();
        let (_, outcome) = match waiter.sleep(timeout.map_or(Deadline::NEVER, Deadline::after)) {
            Some(completed) => completed,
            None => {
                let mut state = self.lock();
                // The deadline has passed, but another thread may still end the wait first.
                if waiter.give_up() {
                    queue_of(&mut state).leave(seat);
                    state.note(Step::Expire);
                    return None;
                }
                // Another thread won that race, so its outcome counts instead of the timeout.
                waiter.expect_outcome()
            }
        };

        sync::note(|| Note { step: Step::Return, seen: None });
        Some(outcome)
    }

    /// Closes the channel, and says whether it was open.
    pub(super) fn close(&self) -> bool {
        let mut state = self.lock();
        let was_open = !state.is_closed();
        let to_wake = state.close();
        drop(state);
        to_wake.iter().for_each(|seat| seat.waiter().wake());
        was_open
    }

    /// Drops one sending handle. The last one closes the channel.
    pub(super) fn drop_sender(&self) {
        let mut state = self.lock();
        state.sending_handles -= 1;
        let last = state.sending_handles == 0;
        drop(state);
        if last {
            self.close();
        }
    }

    /// Drops one receiving handle. The last one closes the channel, and drops the values in it.
    pub(super) fn drop_receiver(&self) {
        let mut state = self.lock();
        state.receiving_handles -= 1;
        let last = state.receiving_handles == 0;
        drop(state);
        if last {
            self.close();
            // The values are dropped when the lock is free again: their `drop` may do anything,
            // also use this channel, or panic.
            let discarded = self.lock().discard();
            drop(discarded);
        }
    }
}

#[inline]
fn wake<T>(to_wake: Sleeper<T>) {
    if let Some(seat) = to_wake {
        seat.waiter().wake();
    }
}
