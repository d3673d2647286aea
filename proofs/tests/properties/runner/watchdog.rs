//! Tells a check that hangs from one that is slow.
//!
//! Wall time is no evidence, because the machine may be busy or the process paused. So the watchdog
//! counts what the process has done since the check's last heartbeat: its CPU time, its new memory,
//! and the samples in which none of its threads was runnable.

use std::time::Duration;
use std::{fs, thread};

use bisim_proofs::checker::heartbeat;

/// The time between two samples.
const TICK: Duration = Duration::from_millis(100);

/// The amounts that a check may use between two heartbeats.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    pub(super) cpu_seconds: u64,
    pub(super) blocked_seconds: u64,
    pub(super) mebibytes: u64,
}

impl Limits {
    /// A case, a seed or an execution usually takes milliseconds. The checks of timeouts give up on
    /// a call after 20 s, and then know more than the watchdog.
    pub(super) const QUICK: Self = Self { cpu_seconds: 20, blocked_seconds: 30, mebibytes: 1_024 };
    /// A large search grows its tables and analyses its graph without a heartbeat.
    pub(super) const LONG: Self = Self { cpu_seconds: 300, blocked_seconds: 60, mebibytes: 8_192 };
}

/// A sample of the process.
#[derive(Clone, Copy, Default)]
struct Usage {
    /// The CPU time of all threads, in hundredths of a second.
    cpu: u64,
    kibibytes: u64,
    /// True if a thread other than the watchdog runs, or waits for a core or a disk.
    is_busy: bool,
}

impl Usage {
    /// Reads Linux's `/proc`. Returns `None` on other systems.
    fn sample() -> Option<Self> {
        let times = stat("/proc/self/stat")?.into_iter().skip(11).take(2);
        let cpu = times.map(|time| time.parse::<u64>().ok()).sum::<Option<u64>>()?;
        let status = fs::read_to_string("/proc/self/status").ok()?;
        let resident = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
        let kibibytes = resident.split_whitespace().next()?.parse().ok()?;
        let threads = fs::read_dir("/proc/self/task").ok()?.flatten();
        let threads = threads.filter_map(|thread| stat(thread.path().join("stat")));
        // The watchdog itself is running.
        let busy = threads.filter(|fields| fields.first().is_some_and(|state| state != "S"));
        Some(Self { cpu, kibibytes, is_busy: busy.count() > 1 })
    }
}

/// Returns the fields of a `stat` file that follow the name, beginning with the state.
fn stat(path: impl AsRef<std::path::Path>) -> Option<Vec<String>> {
    let text = fs::read_to_string(path).ok()?;
    Some(text.rsplit_once(')')?.1.split_whitespace().map(str::to_owned).collect())
}

/// Blocks until the check of this process hangs, and then returns the evidence as a sentence.
pub(super) fn wait_for_hang(limits: Limits) -> String {
    let Limits { cpu_seconds, blocked_seconds, mebibytes } = limits;
    let (mut last, mut blocked) = (Usage::sample().unwrap_or_default(), Duration::ZERO);
    loop {
        thread::sleep(TICK);
        let now = Usage::sample();
        if heartbeat::take_beat() {
            (last, blocked) = (now.unwrap_or(last), Duration::ZERO);
            continue;
        }
        let Some(now) = now else {
            // Only the samples can be counted, so the limit allows for a busy machine.
            blocked += TICK;
            if blocked.as_secs() >= 10 * cpu_seconds {
                return format!("the code hangs: it made no progress for {} s", blocked.as_secs());
            }
            continue;
        };
        if !now.is_busy {
            blocked += TICK;
        }
        if blocked.as_secs() >= blocked_seconds {
            return format!("deadlock: all threads were blocked for {blocked_seconds} s");
        } else if now.cpu >= last.cpu + 100 * cpu_seconds {
            return format!(
                "endless loop: the code made no progress in {cpu_seconds} s of CPU time"
            );
        } else if now.kibibytes >= last.kibibytes + 1_024 * mebibytes {
            return format!("endless loop: the code allocated {mebibytes} MiB without progress");
        }
    }
}
