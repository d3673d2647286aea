//! The conditions under which a load runs: idle cores, one core, or busy cores.

use std::process::{self, Child, Command, Stdio};
use std::{env, hint, io, thread};

/// The argument that turns a benchmark into a busy process.
const BE_BUSY: &str = "--be-busy";

/// The cores that the threads of a load get.
#[derive(Clone, Copy)]
pub(super) enum Machine {
    /// All cores, with nothing else to run.
    Idle,
    /// One core for all threads, so that a waiting thread delays the one that it waits for.
    #[cfg(target_os = "linux")]
    OneCore,
    /// All cores, each shared with a process that never waits. A yield then costs a time slice.
    Busy,
}

impl Machine {
    pub(super) const ALL: &[Self] = &[
        Self::Idle,
        #[cfg(target_os = "linux")]
        Self::OneCore,
        Self::Busy,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            #[cfg(target_os = "linux")]
            Self::OneCore => "one core",
            Self::Busy => "busy",
        }
    }

    /// Calls `measure` under this condition.
    pub(super) fn run<R>(self, measure: impl FnOnce() -> R) -> R {
        match self {
            Self::Idle => measure(),
            #[cfg(target_os = "linux")]
            Self::OneCore => on_one_core(measure),
            Self::Busy => beside_busy_processes(measure),
        }
    }
}

/// Pins this thread to its core while `measure` runs. The threads that it starts inherit that.
#[cfg(target_os = "linux")]
fn on_one_core<R>(measure: impl FnOnce() -> R) -> R {
    use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};

    let all = sched_getaffinity(None).expect("a thread may read its affinity");
    let mut one = CpuSet::new();
    one.set(sched_getcpu());
    sched_setaffinity(None, &one).expect("a thread may stay on its core");
    let result = measure();
    sched_setaffinity(None, &all).expect("a thread may return to its cores");
    result
}

/// Starts one copy of this program for each core, and keeps them busy while `measure` runs.
fn beside_busy_processes<R>(measure: impl FnOnce() -> R) -> R {
    let start = |_| -> io::Result<Child> {
        Command::new(env::current_exe()?).arg(BE_BUSY).stdin(Stdio::piped()).spawn()
    };
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let children: io::Result<Vec<_>> = (0..cores).map(start).collect();
    let children = children.expect("the benchmark can start copies of itself");
    let result = measure();
    for mut child in children {
        // `wait` closes the child's input.
        child.wait().expect("a busy process ends with its input");
    }
    result
}

/// If this is a busy process, uses a core until the input ends, and then exits. The input also ends
/// if the benchmark is killed.
pub(super) fn be_busy_if_asked() {
    if env::args().any(|word| word == BE_BUSY) {
        thread::spawn(|| {
            loop {
                hint::black_box(());
            }
        });
        _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(0);
    }
}
