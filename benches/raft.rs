//! The cores of Raft, Zab and Multi-Paxos beside raft-rs and OmniPaxos: commits per second,
//! messages and allocations.
//!
//! Three nodes in one thread, with storage in memory, no compaction and no ticks; messages are
//! moved, not serialized. One round proposes a batch at the leader and delivers messages until no
//! node has anything left to do. By then all three have carried the batch out. In the end their
//! logs are compared. All subjects are measured in turns, in one run. Ours has pre-vote,
//! check-quorum and client sessions on, and every payload of a batch comes from a client of its
//! own; the peers have no sessions. OmniPaxos is measured with payloads that are copied, and with
//! payloads that are shared as ours are, and its batches are as large as the proposals.
//!
//! Our driver holds effects back until the write that they wait for. `bisim-direct` is the same
//! Raft with a driver that performs each effect at once. A `member` row runs `service::Member`, and
//! the `bytes` row above it a `Replica` with the same commands and answers.
//!
//! `cargo bench -p bisim-benches --bench raft` prints one table. `ratio` is how many times as many
//! commits our Raft makes as the cluster in that row.

mod consensus;

use std::fs;
use std::hint::black_box;
use std::sync::Arc;
use std::thread::available_parallelism;

use bisim::paxos::multi_paxos::Node as MultiPaxos;
use bisim::raft::Node as Raft;
use bisim::replica::Replica;
use bisim::service::Member;
use bisim::zab::Node as Zab;
use bisim_benches::allocations::Counting;

use consensus::CarriedOut;
use consensus::driver::Driver;
use consensus::measure::{Case, Measured, Subject, TURNS, measure};
use consensus::omni_paxos::Omni;
use consensus::ours::{AsBytes, Sum};
use consensus::raft_rs::RaftRs;

type Shared<C> = Driver<Replica<C, Sum<Arc<[u8]>>>>;
type OnBytes<C> = Driver<Replica<C, Sum<AsBytes>>>;
type Members<C> = Driver<Member<C, CarriedOut>>;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

/// The dependencies at the versions that they were built with.
const LOCK: &str = include_str!("../Cargo.lock");

fn main() {
    keep_memory();
    println!("{}", machine());
    let peers = ["raft", "omnipaxos"].map(|name| format!("{name} {}", version(name)));
    println!("{}; medians of {TURNS} turns, all nodes together\n", peers.join(", "));
    println!(
        "{:>5} {:>5}  {:<24} {:>22} {:>9} {:>9} {:>9} {:>6}",
        "batch", "bytes", "", "thousand commits/s", "messages", "allocs", "alloc B", "ratio"
    );
    for payload in [16, 256] {
        for batch in [1, 16, 256] {
            compare(Case { batch, payload });
        }
    }
}

/// Lets the allocator keep freed memory for the next turn, as it does in a server that has run for
/// a while. Otherwise a third of the time goes to the system, which hands out fresh pages for logs
/// that only grow here. (glibc keeps blocks up to the size of the largest that was freed, and
/// 32 MiB at most.)
fn keep_memory() {
    drop(black_box(Vec::<u8>::with_capacity(31 << 20)));
}

/// Measures one case, and prints its rows.
fn compare(case: Case) {
    let subjects = [
        Subject::new("bisim", Shared::<Raft<_>>::holding),
        Subject::new("bisim-direct", Shared::<Raft<_>>::direct),
        Subject::new("bisim-zab", Shared::<Zab<_>>::holding),
        Subject::new("bisim-multi-paxos", Shared::<MultiPaxos<_>>::holding),
        Subject::new("bisim-bytes", OnBytes::<Raft<_>>::holding),
        Subject::new("bisim-member", Members::<Raft<_>>::holding),
        Subject::new("bisim-zab-bytes", OnBytes::<Zab<_>>::holding),
        Subject::new("bisim-zab-member", Members::<Zab<_>>::holding),
        Subject::new("bisim-multi-paxos-bytes", OnBytes::<MultiPaxos<_>>::holding),
        Subject::new("bisim-multi-paxos-member", Members::<MultiPaxos<_>>::holding),
        Subject::new("raft-rs", RaftRs::new),
        Subject::new("omnipaxos", move || Omni::<Vec<u8>>::new(case.batch)),
        Subject::new("omnipaxos-shared", move || Omni::<Arc<[u8]>>::new(case.batch)),
    ];
    let measured = measure(case, &subjects);
    let ours = measured[0].nanoseconds;
    for (subject, measured) in subjects.iter().zip(&measured) {
        let Measured { nanoseconds, range: [quickest, slowest], .. } = measured;
        let thousands = |nanoseconds: &f64| 1e6 / nanoseconds;
        let range = format!("({:.0}-{:.0})", thousands(slowest), thousands(quickest));
        println!(
            "{:>5} {:>5}  {:<24} {:>8.0} {range:>13} {:>9.3} {:>9.2} {:>9.0} {:>6.2}",
            case.batch,
            case.payload,
            subject.name,
            thousands(nanoseconds),
            measured.messages,
            measured.allocations,
            measured.bytes,
            nanoseconds / ours,
        );
    }
}

/// The version of a dependency.
fn version(name: &str) -> &'static str {
    let mut lines = LOCK.lines().skip_while(|line| *line != format!("name = \"{name}\""));
    let version = lines.nth(1).and_then(|line| line.split('"').nth(1));
    version.expect("a dependency is in the lock file, and its version follows its name")
}

/// The processor of this machine, if it is known.
fn machine() -> String {
    let cpus = available_parallelism().map_or(0, usize::from);
    let info = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = info.lines().find_map(|line| line.strip_prefix("model name"));
    let model =
        model.map_or("unknown processor", |model| model.trim_start_matches([' ', '\t', ':']));
    format!("{model}, {cpus} cores")
}
