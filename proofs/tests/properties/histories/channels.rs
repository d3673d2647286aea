//! Two bounded channels, and selects over both.

use std::collections::VecDeque;
use std::time::Duration;

use bisim_shuttle::channel::{self, Receiver, RecvTimeoutError, Select, SendTimeoutError, Sender};

use crate::specification::{NOW, SOON, System, check};
use Call::{Close, IsClosed, IsEmpty, Len, Recv, RecvAny, Send, SendAny, SendOrRecv};
use Reply::{Drained, Is, Length, NotReady, Received, Rejected, Sent};

/// A call, with the index of its channel and its timeout. Channel 0 is the default.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Send(usize, Duration),
    Recv(usize, Duration),
    SendAny(Duration),
    RecvAny(Duration),
    SendOrRecv,
    Len,
    IsEmpty,
    Close,
    IsClosed,
}

#[derive(Clone, Debug, PartialEq)]
enum Reply {
    Sent(usize),
    Rejected(usize),
    Received(usize, u8),
    Drained(usize),
    NotReady,
    Length(usize),
    Is(bool),
}

struct Channels<const CAPACITY: usize>([(Sender<u8>, Receiver<u8>); 2]);

impl<const CAPACITY: usize> Default for Channels<CAPACITY> {
    fn default() -> Self {
        Self([CAPACITY; 2].map(channel::bounded))
    }
}

impl<const CAPACITY: usize> System for Channels<CAPACITY> {
    type Call = Call;
    type Reply = Reply;
    /// The values in each channel, and whether it is closed.
    type State = ([VecDeque<u8>; 2], [bool; 2]);

    fn call(&self, thread: usize, call: Call, id: u8) -> Reply {
        let [(to_a, a), (to_b, b)] = &self.0;
        let [one, other] = &mut [Some(id); 2];
        let sent = |c| move |result: Result<(), _>| result.map_or(Rejected(c), |()| Sent(c));
        let got = |c| move |result: Result<u8, _>| result.map_or(Drained(c), |it| Received(c, it));
        let select = Select::new();
        let reply = match call {
            Send(c, timeout) => match self.0[c].0.send_timeout(id, timeout) {
                Ok(()) => Some(Sent(c)),
                Err(SendTimeoutError::Closed(_)) => Some(Rejected(c)),
                Err(SendTimeoutError::Timeout(_)) => None,
            },
            Recv(c, timeout) => match self.0[c].1.recv_timeout(timeout) {
                Ok(value) => Some(Received(c, value)),
                Err(RecvTimeoutError::Closed) => Some(Drained(c)),
                Err(RecvTimeoutError::Timeout) => None,
            },
            SendAny(timeout) => {
                select.send(to_a, one, sent(0)).send(to_b, other, sent(1)).wait_timeout(timeout)
            }
            RecvAny(NOW) => select.recv(a, got(0)).recv(b, got(1)).try_now(),
            // The reverse order of the cases must not cause a deadlock.
            RecvAny(timeout) => select.recv(b, got(1)).recv(a, got(0)).wait_timeout(timeout),
            SendOrRecv => select.send(to_a, one, sent(0)).recv(a, got(0)).try_now(),
            // Both ends have the remaining calls.
            Len => Some(Length(if thread == 0 { a.len() } else { to_a.len() })),
            IsEmpty => Some(Is(if thread == 0 { a.is_empty() } else { to_a.is_empty() })),
            Close => Some(Is(if thread == 0 { a.close() } else { to_a.close() })),
            IsClosed => Some(Is(if thread == 0 { a.is_closed() } else { to_a.is_closed() })),
        };
        reply.unwrap_or(NotReady)
    }

    fn replies((values, closed): &Self::State, call: Call) -> Vec<Reply> {
        let sent = |c| [Sent(c), Rejected(c)];
        let got = |c: usize| [values[c].front().map_or(Drained(c), |&value| Received(c, value))];
        match call {
            Send(c, _) => [&sent(c)[..], &[NotReady]].concat(),
            Recv(c, _) => [&got(c)[..], &[NotReady]].concat(),
            SendAny(_) => [&sent(0)[..], &sent(1), &[NotReady]].concat(),
            RecvAny(_) => [got(0), got(1), [NotReady]].concat(),
            SendOrRecv => [&sent(0)[..], &got(0), &[NotReady]].concat(),
            Len => vec![Length(values[0].len())],
            IsEmpty => vec![Is(values[0].is_empty())],
            Close => vec![Is(!closed[0])],
            IsClosed => vec![Is(closed[0])],
        }
    }

    fn allows((values, closed): &mut Self::State, call: Call, id: u8, reply: &Reply) -> bool {
        let send_waits = |c: usize| !closed[c] && values[c].len() == CAPACITY;
        let recv_waits = |c: usize| !closed[c] && values[c].is_empty();
        match (call, reply) {
            (_, &Sent(c)) => {
                values[c].push_back(id);
                !closed[c] && values[c].len() <= CAPACITY
            }
            (_, &Rejected(c)) => closed[c],
            (_, &Received(c, value)) => values[c].pop_front() == Some(value),
            (_, &Drained(c)) => closed[c] && values[c].is_empty(),
            (Send(c, _), _) => send_waits(c),
            (Recv(c, _), _) => recv_waits(c),
            (SendAny(_), _) => send_waits(0) && send_waits(1),
            (RecvAny(_), _) => recv_waits(0) && recv_waits(1),
            (SendOrRecv, _) => send_waits(0) && recv_waits(0),
            (Len | IsEmpty | Close | IsClosed, _) => {
                closed[0] |= call == Close;
                true
            }
        }
    }
}

#[test]
fn channel() {
    check::<Channels<2>>(5_000, &[Send(0, NOW), Send(0, SOON), Recv(0, SOON), Len, IsEmpty]);
    let calls = &[Send(0, NOW), Send(0, SOON), Recv(0, NOW), Recv(0, SOON), Len, Close, IsClosed];
    check::<Channels<1>>(10_000, calls);
}

#[test]
fn select() {
    check::<Channels<1>>(15_000, &[Send(0, NOW), Send(1, NOW), Recv(0, NOW), RecvAny(NOW)]);
    check::<Channels<1>>(15_000, &[Send(0, NOW), Recv(0, NOW), Recv(1, NOW), SendAny(NOW)]);
}

#[test]
fn select_with_timeouts_and_closing() {
    let calls = &[SendAny(SOON), RecvAny(SOON), SendAny(NOW), RecvAny(NOW), SendOrRecv, Close];
    check::<Channels<1>>(10_000, calls);
}
