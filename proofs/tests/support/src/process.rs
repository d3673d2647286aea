//! Child processes that never outlive their test.

use std::collections::BTreeMap;
use std::io::Read;
use std::ops::{Deref, DerefMut};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Arc, Once};
use std::thread::{JoinHandle, sleep, spawn};
use std::time::{Duration, Instant};
use std::{fs, io, iter};

use rustix::process::{Pid, Signal, kill_process};
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};

/// The processor time after which Linux kills a child. A busy machine does not use it up sooner.
const PROCESSOR_TIME: Duration = Duration::from_secs(1_800);
/// The time for which a child and its descendants may use no processor before a test that waits for
/// the child fails.
const IDLE_TIME: Duration = Duration::from_secs(120);

/// A child process. It is killed with its descendants when this value is dropped, and also when the
/// test's process ends without unwinding.
#[derive(Debug)]
pub struct Process {
    child: Child,
    /// A shell that leads the child's process group, and kills that group when its input ends. Only
    /// this process holds the other end of that pipe.
    watchdog: Child,
    /// The command, for messages.
    line: String,
}

impl Process {
    /// Starts a command, with no signal ignored.
    ///
    /// # Panics
    /// If the program cannot be started.
    pub fn spawn(command: &mut Command) -> Self {
        stop_inheriting_ignored_signals();
        let line = format!("{command:?}");
        let mut shell = Command::new("/bin/sh");
        // An orphaned group with a stopped member is sent SIGHUP.
        shell.args(["-c", "trap '' HUP; read -r line; kill -s KILL 0"]).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut watchdog = shell.spawn().expect("there is a shell");
        let child = command.process_group(watchdog.id().cast_signed()).spawn();
        let child = child.unwrap_or_else(|why| {
            _ = watchdog.wait();
            panic!("{line} cannot be started: {why}")
        });
        #[cfg(target_os = "linux")]
        {
            use rustix::process::{Resource, Rlimit, prlimit};
            let seconds = Some(PROCESSOR_TIME.as_secs());
            // This fails if the child has ended, or has inherited a lower limit.
            let limit = Rlimit { current: seconds, maximum: seconds };
            _ = prlimit(Some(Pid::from_child(&child)), Resource::Cpu, limit);
        }
        Self { child, watchdog, line }
    }

    /// Sends the signal with this name, such as `TERM`, to the child alone.
    ///
    /// # Panics
    /// If the name is unknown, or the child has been waited for.
    pub fn signal(&self, name: &str) {
        let signal = match name {
            "HUP" => Signal::HUP,
            "INT" => Signal::INT,
            "TERM" => Signal::TERM,
            "KILL" => Signal::KILL,
            "STOP" => Signal::STOP,
            "CONT" => Signal::CONT,
            _ => panic!("no test sends SIG{name}"),
        };
        kill_process(Pid::from_child(&self.child), signal).expect("the child exists");
    }

    /// Returns whether the child has not ended yet.
    pub fn runs(&mut self) -> bool {
        self.child.try_wait().expect("it is a child").is_none()
    }

    /// Waits until a condition holds, however slow the machine is.
    ///
    /// # Panics
    /// If the child meanwhile uses more than `work` of processor time, or stays idle for long.
    pub fn wait_until(&mut self, work: Duration, holds: impl FnMut(&mut Self) -> bool) {
        self.wait_with_limits(work, IDLE_TIME, holds);
    }

    fn wait_with_limits(
        &mut self,
        work: Duration,
        idle: Duration,
        mut holds: impl FnMut(&mut Self) -> bool,
    ) {
        let mut group_used = None;
        let first = self.processor_time();
        let (mut used, mut since, mut pause) = (first, Instant::now(), Duration::from_millis(1));
        while !holds(self) {
            let now = self.processor_time();
            if now != used {
                (used, since) = (now, Instant::now());
            }
            // An idle child may be waiting for a busy descendant, as cargo waits for the compiler.
            // Reading the time of every process is slow, so it begins only after a while.
            if since.elapsed() > idle / 2 {
                let group_now = self.group_processor_time();
                if group_used.replace(group_now).is_some_and(|before| before != group_now) {
                    (group_used, since) = (None, Instant::now());
                }
            }
            // Without a figure, the clock is the only bound.
            let idle = if now.is_some() { idle } else { idle + work };
            let worked = now.unwrap_or_default().saturating_sub(first.unwrap_or_default());
            assert!(worked <= work, "{} has worked for over {work:?}", self.line);
            assert!(since.elapsed() < idle, "{} has done nothing for {idle:?}", self.line);
            sleep(pause);
            pause = (pause * 5 / 4).min(Duration::from_millis(50));
        }
    }

    /// Waits until the child has used this much processor time, or has ended.
    pub fn let_work(&mut self, time: Duration) {
        let start = Instant::now();
        self.wait_until(PROCESSOR_TIME, |process| {
            !process.runs() || process.processor_time().unwrap_or(start.elapsed() / 4) >= time
        });
    }

    /// Waits until the child ends by itself, and returns what it has written to its pipes.
    ///
    /// # Panics
    /// As [`wait_until`](Self::wait_until).
    pub fn ends_within(mut self, work: Duration) -> Output {
        drop(self.child.stdin.take());
        let pipes = [self.child.stdout.take().map(read), self.child.stderr.take().map(read)];
        self.wait_until(work, |process| !process.runs());
        let status = self.child.wait().expect("it has ended");
        // A descendant may hold the pipes open.
        drop(self);
        let [stdout, stderr] = pipes.map(|pipe| {
            pipe.map_or_else(Vec::new, |pipe| pipe.join().expect("no panic").expect("it is a pipe"))
        });
        Output { status, stdout, stderr }
    }

    /// Returns the processor time of the child and its ended descendants, where `/proc` tells it.
    fn processor_time(&self) -> Option<Duration> {
        Some(Stat::read(self.child.id())?.time)
    }

    /// Returns the processor time of the child's process group and of its members' descendants, or
    /// zero without `/proc`. A descendant leaves the group if it gets a terminal of its own.
    fn group_processor_time(&self) -> Duration {
        let folders = fs::read_dir("/proc").into_iter().flatten().flatten();
        let ids = folders.filter_map(|folder| folder.file_name().to_str()?.parse().ok());
        let all: BTreeMap<u32, Stat> = ids.filter_map(|id| Some((id, Stat::read(id)?))).collect();
        let descends_from_group = |process: &&Stat| {
            let ancestors = iter::successors(Some(*process), |it| all.get(&it.parent));
            // An id that was reused between two readings could close a cycle.
            ancestors.take(all.len()).any(|it| it.group == self.watchdog.id())
        };
        all.values().filter(descends_from_group).map(|process| process.time).sum()
    }
}

/// The fields that we need of a process's file `stat` in `/proc`.
struct Stat {
    parent: u32,
    group: u32,
    /// The processor time of the process and its ended descendants.
    time: Duration,
}

impl Stat {
    fn read(id: u32) -> Option<Self> {
        let status = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        // The fields follow the name, which may hold spaces.
        let fields = status.rsplit_once(") ")?.1.split(' ');
        let parent = fields.clone().nth(1)?.parse().ok()?;
        let group = fields.clone().nth(2)?.parse().ok()?;
        // utime, stime, cutime and cstime, in hundredths of a second.
        let times = fields.skip(11).take(4);
        let ticks: u64 = times.map(|ticks| ticks.parse::<u64>().ok()).sum::<Option<_>>()?;
        Some(Self { parent, group, time: Duration::from_millis(10 * ticks) })
    }
}

impl Deref for Process {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.child
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.child
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The child may have ended, or left its group. `wait` closes the watchdog's input.
        _ = self.child.kill();
        _ = self.watchdog.wait();
        _ = self.child.wait();
    }
}

/// Runs a command without input to its end, like [`Command::output`].
///
/// # Panics
/// If the program cannot be started, or stays idle for long.
pub fn output(command: &mut Command) -> Output {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Process::spawn(command).ends_within(PROCESSOR_TIME)
}

fn read(mut pipe: impl Read + Send + 'static) -> JoinHandle<io::Result<Vec<u8>>> {
    let mut all = Vec::new();
    spawn(move || pipe.read_to_end(&mut all).map(|_| all))
}

/// `nohup` and a shell's `&` start the tests with some signals ignored, and a child would inherit
/// that. A handler that does nothing has the same effect here, and is not inherited.
fn stop_inheriting_ignored_signals() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
        let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
        let ignored = ignored.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
        for signal in [SIGHUP, SIGINT, SIGQUIT, SIGTERM] {
            if ignored.is_some_and(|mask| mask >> (signal - 1) & 1 == 1) {
                signal_hook::flag::register(signal, Arc::default()).expect("it can be handled");
            }
        }
    });
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::{Command, Duration, PROCESSOR_TIME, Process};

    /// Waits for a shell that is idle while its own child runs `script`.
    fn wait_for_grandchild(script: &str) {
        let mut shell = Command::new("/bin/sh");
        let mut process = Process::spawn(shell.args(["-c", "sh -c \"$0\"; exit", script]));
        process.wait_with_limits(PROCESSOR_TIME, Duration::from_secs(4), |it| !it.runs());
    }

    #[test]
    fn a_child_that_waits_for_a_busy_descendant_is_not_idle() {
        wait_for_grandchild("ulimit -t 5; while :; do :; done");
    }

    #[test]
    fn a_busy_descendant_counts_in_a_session_of_its_own() {
        wait_for_grandchild("setsid --wait sh -c 'ulimit -t 5; while :; do :; done'");
    }

    #[test]
    #[should_panic = "has done nothing"]
    fn a_child_that_waits_for_an_idle_descendant_is_idle() {
        wait_for_grandchild("sleep 600");
    }
}
