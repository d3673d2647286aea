//! One round of a load: its threads, their work, and the figures that they yield.

use std::hint::black_box;
use std::sync::{Barrier, LazyLock};
use std::thread;
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

/// The duration of one round of a load. It spans dozens of time slices.
const ROUND: Duration = Duration::from_millis(200);

/// The steps of `compute` that take one microsecond on this machine.
static STEPS_A_MICROSECOND: LazyLock<u64> = LazyLock::new(|| {
    const STEPS: u64 = 100_000;
    let time = |_| {
        let start = Instant::now();
        compute(STEPS);
        start.elapsed()
    };
    // The fastest run was not interrupted.
    let fastest = (0..100).map(time).min().expect("there are runs");
    (STEPS as f64 / micros(fastest)) as u64
});

/// Computes for about `microseconds`. The amount of work is fixed, so the time during which the
/// thread is preempted does not count.
pub fn work(microseconds: u64) {
    compute(microseconds * *STEPS_A_MICROSECOND);
}

/// Runs a chain of multiplications in which each needs the result of the one before.
#[inline(never)]
fn compute(steps: u64) {
    black_box((0..steps).fold(black_box(3_u64), |number, step| number.wrapping_mul(number) ^ step));
}

/// The results of one round. All times are in microseconds.
#[derive(Clone, Copy, Debug)]
pub struct Figures {
    /// The operations of all threads in one millisecond.
    pub throughput: f64,
    /// The CPU time of the process for one operation.
    pub cpu: f64,
    /// The median of the waits.
    pub median_wait: f64,
    /// The 99th percentile of the waits.
    pub tail_wait: f64,
    /// The 99.9th percentile of the waits.
    pub far_tail_wait: f64,
}

/// One thread's record of its operations and waits.
#[derive(Debug)]
pub struct Meter {
    end: Instant,
    operations: u64,
    waits: Vec<Duration>,
}

impl Meter {
    /// Returns whether the round still lasts.
    pub fn runs(&self) -> bool {
        Instant::now() < self.end
    }

    /// Counts finished operations.
    pub fn count(&mut self, operations: u64) {
        self.operations += operations;
    }

    /// Records a wait.
    pub fn waited(&mut self, wait: Duration) {
        self.waits.push(wait);
    }

    /// Makes a call, and records its duration as a wait.
    pub fn time<R>(&mut self, call: impl FnOnce() -> R) -> R {
        let start = Instant::now();
        let result = call();
        self.waited(start.elapsed());
        result
    }
}

/// The body of one thread of a load.
pub type Thread<'a> = Box<dyn FnOnce(&mut Meter) + Send + 'a>;

/// Runs one round in which `threads` threads call `body` with their numbers.
pub fn run_each(threads: usize, body: impl Fn(usize, &mut Meter) + Sync) -> Figures {
    let body = &body;
    let thread = |number| -> Thread<'_> { Box::new(move |meter| body(number, meter)) };
    run((0..threads).map(thread).collect())
}

/// Runs one round of these threads. They begin together, and must end soon after the round does.
pub fn run(threads: Vec<Thread<'_>>) -> Figures {
    LazyLock::force(&STEPS_A_MICROSECOND);
    let barrier = &Barrier::new(threads.len());
    let (start, cpu_at_start) = (Instant::now(), cpu_time());
    let meters: Vec<_> = thread::scope(|scope| {
        let threads = threads.into_iter().map(|body| {
            scope.spawn(move || {
                let waits = Vec::with_capacity(1 << 17);
                let mut meter = Meter { end: start + ROUND, operations: 0, waits };
                barrier.wait();
                body(&mut meter);
                meter
            })
        });
        let threads: Vec<_> = threads.collect();
        threads.into_iter().map(|thread| thread.join().expect("no load panics")).collect()
    });
    let (elapsed, cpu) = (start.elapsed(), cpu_time() - cpu_at_start);

    let operations = meters.iter().map(|meter| meter.operations).sum::<u64>() as f64;
    let mut waits: Vec<_> = meters.into_iter().flat_map(|meter| meter.waits).collect();
    waits.sort_unstable();
    let per_mille = |rank| waits.get(waits.len() * rank / 1_000).copied().map_or(f64::NAN, micros);
    Figures {
        throughput: 1e3 * operations / micros(elapsed),
        cpu: micros(cpu) / operations,
        median_wait: per_mille(500),
        tail_wait: per_mille(990),
        far_tail_wait: per_mille(999),
    }
}

/// Returns the CPU time that all threads of this process have used, in user and kernel mode.
pub fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().expect("a CPU time is not negative")
}

fn micros(time: Duration) -> f64 {
    time.as_secs_f64() * 1e6
}
