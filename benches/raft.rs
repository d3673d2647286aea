//! The cores of Raft, Zab and Multi-Paxos beside raft-rs and OmniPaxos: commits per second,
//! messages and allocations.
//!
//! Three nodes in one thread, with storage in memory, no compaction and no ticks; messages are
//! moved, not serialized. One round proposes a batch at the leader and delivers messages until no
//! node has anything left to do. By then all three have carried the batch out. In the end their
//! logs are compared. Ours has pre-vote, check-quorum and client sessions on, and every payload of
//! a batch comes from a client of its own; the peers have no sessions. OmniPaxos is measured with
//! payloads that are copied, and with payloads that are shared as ours are, and its batches are as
//! large as the proposals. raft-rs gets each batch in one message, as ours does in one request.
//!
//! Our driver holds effects back until the write that they wait for. `bisim-direct` is the same
//! Raft with a driver that performs each effect at once. A `member` row runs `service::Member`, and
//! the `bytes` row above it a `Replica` with the same commands and answers.
//!
//! criterion measures the time, and counts each commit as an element. It takes its usual arguments,
//! as in `cargo bench -p bisim-benches --bench raft -- 'batch 16, 16 bytes'`.

mod consensus;

use std::hint::black_box;
use std::sync::Arc;

use bisim::paxos::multi_paxos::Node as MultiPaxos;
use bisim::raft::Node as Raft;
use bisim::replica::Replica;
use bisim::service::Member;
use bisim::zab::Node as Zab;
use bisim_benches::allocations::Counting;
use bisim_benches::few_samples;
use criterion::Criterion;

use consensus::CarriedOut;
use consensus::driver::Driver;
use consensus::measure::{Case, Subject, measure};
use consensus::omni_paxos::Omni;
use consensus::ours::{AsBytes, Sum};
use consensus::raft_rs::RaftRs;

type Shared<C> = Driver<Replica<C, Sum<Arc<[u8]>>>>;
type OnBytes<C> = Driver<Replica<C, Sum<AsBytes>>>;
type Members<C> = Driver<Member<C, CarriedOut>>;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

fn main() {
    keep_memory();
    let mut criterion = few_samples().sample_size(10).configure_from_args();
    for payload in [16, 256] {
        for batch in [1, 16, 256] {
            compare(&mut criterion, Case { batch, payload });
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

/// Measures all subjects in one case.
fn compare(criterion: &mut Criterion, case: Case) {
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
    measure(criterion, case, &subjects);
}
