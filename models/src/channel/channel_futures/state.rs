//! The channel with its futures, and the actions.

use serde::{Deserialize, Serialize};

use crate::channel::channel::{self, Outcome, Pc};

/// The way in which a send or a receive waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Kind {
    /// It does not wait.
    Try,
    /// Its thread blocks.
    Blocking,
    /// Its thread blocks until a deadline.
    Timed,
    /// It is a future.
    Future,
    /// It is a case of a task's select.
    Select,
}

/// A step of a thread, or of its future.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Action {
    /// A send begins. It returns at once, or joins its queue.
    Send {
        /// The thread.
        thread: u8,
        /// The way in which it waits.
        kind: Kind,
    },
    /// A receive begins. It returns at once, or joins its queue.
    Receive {
        /// The thread.
        thread: u8,
        /// The way in which it waits.
        kind: Kind,
    },
    /// A notified future tries again.
    Poll {
        /// The thread.
        thread: u8,
    },
    /// A future is dropped.
    Drop {
        /// The thread.
        thread: u8,
    },
    /// The channel is closed.
    Close {
        /// The thread.
        thread: u8,
    },
    /// The deadline of a waiting thread passes.
    Expire {
        /// The thread.
        thread: u8,
    },
    /// A call that another one has completed returns.
    Return {
        /// The thread.
        thread: u8,
    },
}

impl Action {
    /// Returns the thread that takes the step.
    pub fn thread(&self) -> u8 {
        match *self {
            Self::Send { thread, .. }
            | Self::Receive { thread, .. }
            | Self::Poll { thread }
            | Self::Drop { thread }
            | Self::Close { thread }
            | Self::Expire { thread }
            | Self::Return { thread } => thread,
        }
    }
}

/// The progress of a future. The channel's [`Pc`] says whether another call has completed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Stage {
    /// It has joined its queue.
    Waiting,
    /// It has left its queue with a notification, and has not been polled since.
    Notified,
    /// It is a select that has just lost, and is still within that poll.
    Rejoining,
}

/// A future that has been polled, and has not returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Future {
    /// Its progress.
    pub stage: Stage,
    /// True if it has found nothing after a notification, so that its next one reserves.
    pub has_lost: bool,
    /// True if it is a case of a select.
    pub is_select: bool,
}

impl Future {
    /// Returns the future of a call of this kind that joins its queue, or `None` for a thread.
    pub(super) fn of(kind: Kind) -> Option<Self> {
        let is_select = kind == Kind::Select;
        let future = Self { stage: Stage::Waiting, has_lost: false, is_select };
        (is_select || kind == Kind::Future).then_some(future)
    }
}

/// The state of the channel, and of all threads and futures.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct State {
    /// The most values in the buffer. It never changes.
    pub capacity: u8,
    /// True if no call may overtake a waiting sender, as in a lock. It never changes.
    pub is_lock: bool,
    /// The buffer, the queues and each thread's call. A future at `Received` has a lent value.
    pub channel: channel::State,
    /// The future of each thread, if its call is one.
    pub futures: Vec<Option<Future>>,
    /// The places and the values that running calls have taken from notified futures, since one of
    /// those was last polled or dropped.
    pub overtakes: [usize; 2],
    /// A history variable: the result of the call that the last step has ended, if any.
    pub result: Option<Outcome>,
}

impl State {
    /// Returns the place of `thread` in its call.
    pub fn pc(&self, thread: u8) -> Pc {
        self.channel.thread(thread).pc
    }

    /// Returns the future of `thread`, if its call is one.
    pub fn future(&self, thread: u8) -> Option<Future> {
        self.futures[usize::from(thread)]
    }

    /// Returns the future of `thread`, to be changed.
    pub fn future_mut(&mut self, thread: u8) -> &mut Option<Future> {
        &mut self.futures[usize::from(thread)]
    }

    /// Returns the queue of the calls at `pc`, which is `Sending` or `Receiving`.
    pub fn queue_mut(&mut self, pc: Pc) -> &mut Vec<u8> {
        if pc == Pc::Sending { &mut self.channel.senders } else { &mut self.channel.receivers }
    }

    /// Returns the overtakes of the futures at `pc`.
    pub fn overtakes(&self, pc: Pc) -> usize {
        self.overtakes[usize::from(pc == Pc::Receiving)]
    }

    pub(super) fn overtakes_mut(&mut self, pc: Pc) -> &mut usize {
        &mut self.overtakes[usize::from(pc == Pc::Receiving)]
    }

    /// Restarts the count of overtakes, if the future of `thread` is notified.
    pub(super) fn end_notification(&mut self, thread: u8) {
        if self.future(thread).is_some_and(|future| future.stage == Stage::Notified) {
            *self.overtakes_mut(self.pc(thread)) = 0;
        }
    }

    /// Returns the numbers of the threads.
    pub fn threads(&self) -> impl Iterator<Item = u8> + use<> {
        (0..).take(self.futures.len())
    }

    /// Returns whether the call of `thread` cannot go on before another call serves it.
    pub fn waits(&self, thread: u8) -> bool {
        matches!(self.pc(thread), Pc::Sending | Pc::Receiving)
            && self.future(thread).is_none_or(|future| future.stage == Stage::Waiting)
    }

    /// Returns the notified futures at `pc`.
    pub fn notified(&self, pc: Pc) -> impl Iterator<Item = Future> {
        let futures = self.threads().filter(move |it| self.pc(*it) == pc);
        futures.filter_map(|it| self.future(it)).filter(|it| it.stage == Stage::Notified)
    }

    /// Returns the value that is lent to the future of `thread`, if any.
    pub fn lent(&self, thread: u8) -> Option<channel::Value> {
        match (self.pc(thread), self.future(thread)) {
            (Pc::Received(value), Some(_)) => Some(value),
            _ => None,
        }
    }

    /// Returns whether the channel is closed, and no value is buffered or lent.
    pub fn is_drained(&self) -> bool {
        let is_lending = self.threads().any(|thread| self.lent(thread).is_some());
        self.channel.closed && self.channel.buffer.is_empty() && !is_lending
    }

    /// Returns whether the buffer has more than `withheld` free places.
    pub(super) fn has_room(&self, withheld: usize) -> bool {
        self.channel.buffer.len() + withheld < self.capacity.into()
    }

    /// Returns whether the buffer has more than `withheld` values. A closed channel withholds none.
    pub(super) fn has_value(&self, withheld: usize) -> bool {
        self.channel.buffer.len() > if self.channel.closed { 0 } else { withheld }
    }

    /// Returns whether a call at `pc` finds more than `withheld` places or values.
    pub(super) fn can_take(&self, pc: Pc, withheld: usize) -> bool {
        match pc {
            Pc::Sending => !self.channel.closed && self.has_room(withheld),
            _ => self.has_value(withheld),
        }
    }

    pub(super) fn without_result(&self) -> Self {
        Self { result: None, ..self.clone() }
    }
}
