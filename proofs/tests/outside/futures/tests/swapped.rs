//! Races inside one call. `.ci/deep outside` runs these on copies of the crates, in which it has
//! swapped one import.

use bisim_conformance::ready::Channel;
use crossfire::{TryRecvError, mpsc};

use crate::faults::finds;

/// `try_recv` finds no value, the last sender sends one and is dropped, and `try_recv` then sees
/// the close. The report is <https://github.com/frostyplanet/crossfire-rs/issues/70>.
#[test]
#[ignore = "it needs swapped imports"]
fn deep_crossfire_reports_a_close_before_the_last_value() {
    finds("reports a close, although", |test| {
        let channel = Channel::mpsc(mpsc::bounded_async::<u8>)
            .try_send(|tx, value| tx.try_send(value).is_ok())
            .try_recv_or_closed(|rx| rx.try_recv().map_err(|it| it == TryRecvError::Disconnected));
        test.channel(channel)
    });
}

/// A send falls between a woken receive's attempt and its return to the queue.
#[test]
#[ignore = "it needs swapped imports"]
fn deep_flume_loses_a_wake_up() {
    finds("recv() of task 3 waits for ever", |test| {
        test.channel(channel!(Channel::mpmc(flume::bounded), send_async, recv_async, ok))
    });
}
