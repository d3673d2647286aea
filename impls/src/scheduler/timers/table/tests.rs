//! The table at chosen times, which no real clock would keep.

use std::time::Duration;

use super::{Polled, Schedule, Table, Task, time_of};

struct Nothing;

impl Task for Nothing {
    fn run(&mut self) -> bool {
        true
    }

    fn wake_joiner(&self) {}
}

const YEAR: Duration = Duration::from_hours(365 * 24);

/// Sleeps as the timer thread does. Returns the time of the next expiry, and the number of sleeps.
fn sleep_until_expiry(table: &mut Table, mut now: Duration) -> (Duration, usize) {
    let mut sleeps = 0;
    while let Polled::Idle { until } = table.poll(now) {
        now = time_of(until.expect("a timer is pending"));
        sleeps += 1;
    }
    (now, sleeps)
}

#[test]
fn a_timer_years_away_expires_on_time_after_a_few_sleeps() {
    let nanosecond = Duration::from_nanos(1);
    for (delay, due) in [
        (100 * YEAR - nanosecond, 100 * YEAR),
        (100 * YEAR, 100 * YEAR + Duration::from_millis(1)),
        (Duration::MAX, Duration::from_millis(u64::MAX)),
    ] {
        let mut table = Table::new();
        table.schedule(nanosecond, Schedule::After(delay), Box::new(Nothing));
        let (expired, sleeps) = sleep_until_expiry(&mut table, nanosecond);
        assert!(expired == due && sleeps <= 11, "{delay:?}: {expired:?} after {sleeps} sleeps");
    }
}

/// The milliseconds at which runs of these lengths begin.
fn runs(period: Duration, lengths: &[Duration]) -> Vec<u128> {
    let (mut table, mut now) = (Table::new(), Duration::from_micros(20));
    let (key, _) = table.schedule(now, Schedule::Every(period), Box::new(Nothing));
    let run = |length: &Duration| {
        let (begun, _) = sleep_until_expiry(&mut table, now);
        let task = table.begin(key).expect("nothing cancels it");
        now = begun + *length;
        table.finish(now, key, task, true);
        begun.as_millis()
    };
    lengths.iter().map(run).collect()
}

#[test]
fn periods_do_not_drift_and_missed_ones_are_skipped() {
    let (short, long) = (Duration::from_micros(100), Duration::from_millis(35));
    assert_eq!(runs(Duration::from_micros(2_500), &[short; 5]), [3, 6, 8, 11, 13]);
    assert_eq!(runs(Duration::from_millis(10), &[short, long, short, short]), [11, 21, 61, 71]);
    assert_eq!(runs(Duration::ZERO, &[short; 3]), [2, 3, 4]);
    assert_eq!(runs(Duration::ZERO, &[YEAR, short]), [2, YEAR.as_millis() + 3]);
}

#[test]
fn a_cancel_frees_the_record_and_the_entry_of_the_wheel() {
    let mut table = Table::new();
    for _ in 0..1_000 {
        let (key, _) = table.schedule(Duration::ZERO, Schedule::Every(YEAR), Box::new(Nothing));
        assert!(table.cancel(key).is_some());
    }
    assert_eq!((table.records.entries(), table.wheel.len()), (1, 0));
}
