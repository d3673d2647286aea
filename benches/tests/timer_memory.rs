//! A stopped timer frees its memory. The test is a program of its own, because the allocations of
//! all threads count.

use std::pin::pin;
use std::task::{Context, Waker};
use std::time::Duration;

use bisim::task::{after, every, sleep};
use bisim_benches::allocations::{Counting, counted};

#[global_allocator]
static ALLOCATOR: Counting = Counting;

#[test]
fn a_dropped_timer_frees_its_memory() {
    const TIMERS: u64 = 100_000;
    let timers: [fn(Duration); 3] = [
        |delay| drop(after(delay)),
        |period| drop(every(period)),
        |delay| _ = pin!(sleep(delay)).poll(&mut Context::from_waker(Waker::noop())),
    ];
    for start_and_drop in timers {
        let allocated =
            counted(|| (0..TIMERS).for_each(|_| start_and_drop(Duration::from_hours(1))));
        assert!(allocated.peak < TIMERS, "{allocated:?}");
    }
}
