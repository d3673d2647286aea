//! Measuring clusters beside each other.

use std::hint::black_box;

use criterion::{BatchSize, Criterion, SamplingMode, Throughput};

use super::{Cluster, NODES};
use bisim_benches::allocations::{Allocated, counted};

/// The payloads that each cluster commits after its election, each time it is measured.
pub(crate) const COMMITS: usize = 32_768;

/// The commands that are proposed: the number in a batch, and the size of each payload.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Case {
    /// Payloads proposed at once.
    pub(crate) batch: usize,
    /// Bytes of each.
    pub(crate) payload: usize,
}

/// A way to make a cluster, with its name.
pub(crate) struct Subject {
    /// The name of the cluster.
    pub(crate) name: &'static str,
    /// Makes a cluster that has elected its leader.
    pub(crate) make: Box<dyn Fn() -> Box<dyn Cluster>>,
}

impl Subject {
    /// A subject.
    pub(crate) fn new<C: Cluster + 'static>(
        name: &'static str,
        make: impl Fn() -> C + 'static,
    ) -> Self {
        Self { name, make: Box::new(move || Box::new(make())) }
    }
}

/// Times each subject that criterion's filter selects, and prints its counts for one commit.
pub(crate) fn measure(criterion: &mut Criterion, case: Case, subjects: &[Subject]) {
    let payloads = payloads(case);
    let batches = slices(&payloads);
    let name = format!("consensus/batch {}, {} bytes", case.batch, case.payload);
    let mut group = criterion.benchmark_group(name);
    group.throughput(Throughput::Elements(COMMITS as u64)).sampling_mode(SamplingMode::Flat);
    for subject in subjects {
        let mut is_selected = false;
        group.bench_function(subject.name, |bencher| {
            is_selected = true;
            let commit = |cluster: &mut Box<dyn Cluster>| run(cluster.as_mut(), &batches);
            bencher.iter_batched_ref(&subject.make, commit, BatchSize::PerIteration);
        });
        if is_selected {
            let (messages, allocated) = count(subject, &payloads);
            let [messages, allocations, bytes] =
                [messages, allocated.times, allocated.bytes].map(|sum| sum as f64 / COMMITS as f64);
            println!(
                "Each commit: {messages:.3} messages, {allocations:.2} allocations of {bytes:.0} \
                 bytes in all\n"
            );
        }
    }
}

/// Batches of payloads, each of which begins with its number.
fn payloads(case: Case) -> Vec<Vec<Vec<u8>>> {
    let payload = |number: usize| {
        let mut bytes = vec![0x55; case.payload];
        let number = number.to_le_bytes();
        bytes[..number.len()].copy_from_slice(&number);
        bytes
    };
    let numbers: Vec<_> = (0..COMMITS).collect();
    let batch = |numbers: &[usize]| numbers.iter().map(|number| payload(*number)).collect();
    numbers.chunks(case.batch).map(batch).collect()
}

fn run(cluster: &mut dyn Cluster, batches: &[Vec<&[u8]>]) {
    for batch in batches {
        cluster.commit(black_box(batch));
    }
}

fn slices(batches: &[Vec<Vec<u8>>]) -> Vec<Vec<&[u8]>> {
    batches.iter().map(|batch| batch.iter().map(Vec::as_slice).collect()).collect()
}

/// Counts messages and allocations, and makes sure that every node has everything.
fn count(subject: &Subject, payloads: &[Vec<Vec<u8>>]) -> (u64, Allocated) {
    let batches = slices(payloads);
    let mut cluster = (subject.make)();
    let before = cluster.messages();
    let allocated = counted(|| run(cluster.as_mut(), &batches));
    let messages = cluster.messages() - before;
    let expected: Vec<_> = payloads.iter().flatten().cloned().collect();
    for node in 0..NODES {
        let name = subject.name;
        assert!(cluster.log(node) == expected, "{name}: node {node} has another log");
        assert_eq!(cluster.carried_out(node), cluster.carried_out(0), "{name}: node {node}");
        assert_eq!(cluster.carried_out(node).commands, COMMITS as u64, "{name}: node {node}");
    }
    (messages, allocated)
}
