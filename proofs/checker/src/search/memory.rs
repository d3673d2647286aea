//! Measures the memory that a search uses, and the memory that is still available.

use std::fs;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// Measures the peak growth of the process's resident memory since `start`. The high-water mark is
/// process-wide, so concurrent searches count each other's memory, and reset each other's peak.
pub(crate) struct Watch {
    start: Option<u64>,
}

impl Watch {
    /// Starts to watch: sets the high-water mark of the process back to the present value.
    pub(crate) fn start() -> Self {
        // Writing 5 to this file resets the mark (proc(5)). If that fails, the peak would cover the
        // whole life of the process, so report it as unknown.
        let reset = fs::write("/proc/self/clear_refs", "5");
        Self { start: reset.ok().and_then(|()| status("VmRSS:")) }
    }

    /// Returns the peak growth of resident memory since `start`, in bytes, or 0 if it is unknown.
    pub(crate) fn peak_bytes(&self) -> u64 {
        let peak = self.start.and_then(|start| Some(status("VmHWM:")?.saturating_sub(start)));
        peak.unwrap_or(0)
    }
}

/// Returns the bytes to keep free for paths, reports and other processes: an eighth of the memory
/// that was free at the first call, and at most 256 MiB.
fn reserve() -> u64 {
    static RESERVE: OnceLock<u64> = OnceLock::new();
    *RESERVE.get_or_init(|| free().map_or(0, |free| (free / 8).min(256 << 20)))
}

/// Returns whether the process can allocate `bytes` more and still leave `reserve()` bytes free.
/// Returns `true` if the free memory is unknown.
pub(crate) fn has_room(bytes: u64) -> bool {
    let reserve = reserve();
    free().is_none_or(|free| free > bytes.saturating_add(reserve))
}

/// Detects that the memory is full, by polling the operating system. The next poll is due when the
/// threads could have filled the free memory, but after at least 1 ms and at most 1 s.
pub(crate) struct Gauge {
    threads: u64,
    started: Instant,
    /// The time of the next poll, in microseconds since `started`.
    next: AtomicU64,
    /// The resident bytes of the process at the first poll.
    resident: OnceLock<u64>,
}

impl Gauge {
    /// The assumed maximum number of bytes that one thread fills in a microsecond.
    const FASTEST: u64 = 8 << 10;
    /// The gauge reports no lack of memory until the process has grown by this many bytes, because
    /// the estimate of the free memory can be too low.
    const SMALL: u64 = 16 << 20;

    pub(crate) fn new(threads: usize) -> Self {
        let (next, resident) = Default::default();
        Self { threads: threads as u64, started: Instant::now(), next, resident }
    }

    /// Returns whether the threads may take more memory. After `false`, all of them must stop.
    pub(crate) fn has_room(&self) -> bool {
        let now = self.started.elapsed().as_micros() as u64;
        if now < self.next.load(Relaxed) {
            return true;
        }
        let room = free().map_or(u64::MAX, |free| free.saturating_sub(reserve()));
        let pause = room / (self.threads * Self::FASTEST);
        self.next.store(now + pause.clamp(1_000, 1_000_000), Relaxed);
        let resident = || status("VmRSS:").unwrap_or_default();
        let at_first = *self.resident.get_or_init(resident);
        room > 0 || resident() < at_first + Self::SMALL
    }
}

/// Returns the bytes that the process can still allocate: the minimum that the machine, the control
/// groups (cgroup v2) and the address space limit allow.
fn free() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let group = groups.lines().find_map(|line| line.strip_prefix("0::/")).unwrap_or_default();
    let groups = Path::new(group).ancestors().filter_map(free_in_group);
    groups.chain(field("/proc/meminfo", "MemAvailable:")).chain(free_address_space()).min()
}

/// The address space that the allocator of glibc reserves at once for a thread, in bytes.
const ARENA: u64 = 64 << 20;

/// Returns the bytes of address space that remain if each thread but the main one reserves another
/// allocator arena. Returns `None` if the limit is unknown or there is none.
fn free_address_space() -> Option<u64> {
    let limits = fs::read_to_string("/proc/self/limits").ok()?;
    let limit = limits.lines().find_map(|line| line.strip_prefix("Max address space"))?;
    let most: u64 = limit.split_whitespace().next()?.parse().ok()?;
    // Skip the main thread, which grows its heap in small steps instead of reserving arenas.
    let threads = fs::read_dir("/proc/self/task").ok()?.skip(1).count() as u64;
    Some(most.saturating_sub(status("VmSize:")? + threads * ARENA))
}

/// Returns the number of workers that the free address space allows, at four allocator arenas for
/// each. The result is at least 1, and `usize::MAX` if no limit is known.
pub(crate) fn room_for_workers() -> usize {
    free_address_space().map_or(usize::MAX, |free| (free / (4 * ARENA)).max(1) as usize)
}

/// Returns the bytes that a control group can still allocate. The page cache counts as free,
/// because the kernel reclaims it on demand.
fn free_in_group(group: &Path) -> Option<u64> {
    let folder = Path::new("/sys/fs/cgroup").join(group);
    let read = |file: &str| fs::read_to_string(folder.join(file)).ok();
    let number = |file: &str| -> Option<u64> { read(file)?.trim().parse().ok() };
    let (most, now, stat) =
        (number("memory.max")?, number("memory.current")?, read("memory.stat")?);
    let files = stat.lines().filter_map(|line| {
        let (name, bytes) = line.split_once(' ')?;
        matches!(name, "active_file" | "inactive_file").then(|| bytes.parse::<u64>().ok())?
    });
    Some(most.saturating_sub(now.saturating_sub(files.sum())))
}

/// Returns the value of the field `name` of `/proc/self/status`, in bytes.
fn status(name: &str) -> Option<u64> {
    field("/proc/self/status", name)
}

fn field(file: &str, name: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    let kibibytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kibibytes * 1024)
}

/// Estimates how many more states fit into memory. Assumes that the `distinct` states found so far
/// take all the resident memory of the process.
pub(crate) fn room_for_states(distinct: u64) -> Option<u64> {
    let free = free()?.saturating_sub(reserve());
    let each = status("VmRSS:")?.checked_div(distinct)?.max(LEAST);
    Some(free / each)
}

/// The minimum number of bytes per state that `room_for_states` assumes.
const LEAST: u64 = 32;

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::Watch;

    #[test]
    fn the_peak_includes_a_live_allocation() {
        let watch = Watch::start();
        if watch.start.is_none() {
            return; // This system cannot measure the peak.
        }
        // Keep the block alive until it is measured: parallel tests may reset the mark at any time.
        let block = std::hint::black_box(vec![1u8; 256 << 20]);
        let peak = watch.peak_bytes();
        assert!(peak >= block.len() as u64 / 2, "{peak} bytes");
    }
}
