//! A task's `select!` allocates nothing if a case is ready. The test is a program of its own,
//! because the allocations of all threads count.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use bisim::channel::bounded;
use bisim::select;
use bisim_benches::allocations::{Counting, counted};

#[global_allocator]
static ALLOCATOR: Counting = Counting;

#[test]
fn a_select_with_a_ready_case_allocates_nothing() {
    let ((sender, receiver), (_open, never)) = (bounded(1), bounded::<u8>(1));
    let round = || {
        let selects = pin!(async {
            select! { recv(never) => {} send(sender, 7) -> _ => {} }
            select! { recv(never) => None, recv(receiver) -> value => value.ok(), default => None }
        });
        assert_eq!(selects.poll(&mut Context::from_waker(Waker::noop())), Poll::Ready(Some(7)));
    };
    // The first round allocates the buffer. The test harness may allocate during some others.
    assert!(counted(round).times > 0);
    assert_eq!((0..100).map(|_| counted(round).times).min(), Some(0));
}
