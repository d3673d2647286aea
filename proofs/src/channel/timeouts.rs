//! The timed calls of the channels, on the real clock.

use std::sync::Arc;

use bisim::channel::{Receiver, Select, Sender, bounded};
use bisim::lock::TokenLock;

use crate::shared::real_threads::{RealThreads, Timed};

pub(super) const CHANNEL: RealThreads = RealThreads {
    target: "channel",
    scope: Timed::SCOPE,
    case: |number, _| {
        let case = Timed::case(number, 3);
        if case.call < 2 {
            return send_or_receive(case, 1);
        }
        let lock = Arc::new(TokenLock::new());
        let token = lock.wait();
        let call = |lock: &TokenLock, timeout| lock.wait_for(timeout).is_some();
        case.check("TokenLock::wait_for", &lock, call, || drop(token))
    },
};

pub(super) const RENDEZVOUS: RealThreads = RealThreads {
    target: "rendezvous",
    scope: Timed::SCOPE,
    case: |number, _| send_or_receive(Timed::case(number, 2), 0),
};

pub(super) const SELECT: RealThreads = RealThreads {
    target: "select",
    scope: Timed::SCOPE,
    case: |number, _| {
        let channels = Arc::new([bounded::<()>(1), bounded(1)]);
        let call = |[(_, one), (_, other)]: &[Ends; 2], timeout| {
            let select = Select::new().recv(one, |_| false).recv(other, |value| value.is_ok());
            select.wait_timeout(timeout) == Some(true)
        };
        let allow = || _ = channels[1].0.try_send(());
        Timed::case(number, 1).check("wait_timeout", &channels, call, allow)
    },
};

type Ends = (Sender<()>, Receiver<()>);

/// Checks a timed send into a full channel, or a timed receive from an empty one.
fn send_or_receive(case: Timed, capacity: usize) -> Result<usize, String> {
    let ends = Arc::new(bounded(capacity));
    let (sender, receiver) = &*ends;
    if case.call == 0 {
        let call = |(_, receiver): &Ends, timeout| receiver.recv_timeout(timeout).is_ok();
        let allow = || Timed::retry(|| sender.try_send(()).is_ok());
        return case.check("recv_timeout", &ends, call, allow);
    }
    _ = sender.try_send(());
    let call = |(sender, _): &Ends, timeout| sender.send_timeout((), timeout).is_ok();
    case.check("send_timeout", &ends, call, || Timed::retry(|| receiver.try_recv().is_ok()))
}
