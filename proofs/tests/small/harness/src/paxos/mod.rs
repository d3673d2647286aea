//! The properties of the one-file Paxos, on random runs with loss, duplication and restarts.
//!
//! All nodes learn the same value (agreement), some client has proposed it (validity), and a node
//! that keeps proposing learns it once a majority can communicate (progress).

mod cluster;

use std::any::Any;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::mem;
use std::rc::Rc;

use bisim_conformance::simulation::Rng;

use crate::{Answer, Sampling, watched};
use cluster::{Action, Cluster, Event, Harm, PROGRESS};

const CASES: u32 = 5_000;
const PROPOSALS: usize = 7;
/// The sizes of the clusters, which take turns. Some wrong majorities show only with an even size.
const SIZES: [usize; 16] = [3, 3, 3, 3, 3, 3, 5, 3, 3, 3, 3, 3, 3, 4, 2, 1];
const GOALS: [&str; 2] =
    ["a proposal that faults interrupt", "a value that is learned despite faults"];

/// A message of any version of the file.
pub trait Message: Any + Debug {}

impl<M: Any + Debug> Message for M {}

/// Messages, each with its receiver.
pub type Sent = Vec<(usize, Rc<dyn Message>)>;

/// A node under test. [`check_paxos!`](crate::check_paxos) implements this for a file.
pub trait Subject {
    /// Calls `propose`.
    fn propose(&mut self, value: char) -> Sent;
    /// Calls `receive` with a message that a node of the same file has sent.
    fn receive(&mut self, message: &dyn Any) -> Sent;
    /// Replaces the node by a new one with the same durable state.
    fn restart(&mut self, id: usize, nodes: usize);
    /// Returns the field `chosen`.
    fn chosen(&self) -> Option<char>;
}

/// Starts a node for the first time.
pub type New = fn(id: usize, nodes: usize) -> Box<dyn Subject>;

/// Checks the properties of the Paxos in a module. Returns an [`Answer`].
#[macro_export]
macro_rules! check_paxos {
    ($file:ident, $sampling:expr) => {{
        use $crate::paxos::{New, Sent, Subject};
        use $file::{Durable, Message, Node};

        fn sent(messages: Vec<Message<char>>) -> Sent {
            messages.into_iter().map(|it| (it.to, ::std::rc::Rc::new(it) as _)).collect()
        }
        struct Adapter(Node<char>);
        impl Subject for Adapter {
            fn propose(&mut self, value: char) -> Sent {
                sent(self.0.propose(value))
            }
            fn receive(&mut self, message: &dyn ::std::any::Any) -> Sent {
                let message: &Message<char> = message.downcast_ref().expect("a node has sent it");
                sent(self.0.receive(message.clone()))
            }
            fn restart(&mut self, id: usize, nodes: usize) {
                self.0 = Node::new(id, nodes, self.0.durable.clone());
            }
            fn chosen(&self) -> Option<char> {
                self.0.chosen
            }
        }
        let new: New = |id, nodes| Box::new(Adapter(Node::new(id, nodes, Durable::default())));
        $crate::paxos::check(new, $sampling)
    }};
}

/// Checks clusters of one to five nodes, and shrinks the first run that fails.
pub fn check(new: New, sampling: Sampling) -> Answer {
    watched(move || {
        let (cases, mut missed) = (sampling.cases(CASES), BTreeSet::from(GOALS));
        for seed in (0..cases).map(|case| sampling.seed.wrapping_add(case.into())) {
            let size = SIZES[seed as usize % SIZES.len()];
            let mut cluster = Cluster::new(new, size);
            let faults = run_with_faults(&mut cluster, &mut Rng::new(seed), &mut missed);
            if let Err(harm) = faults.and_then(|()| cluster.run_without_faults()) {
                let counterexample = shrink(new, size, cluster, harm);
                return Answer::Violated(format!(
                    "cluster of {size}\nreplay: BISIM_SEED={seed} cargo test\n{counterexample}"
                ));
            }
        }
        Answer::unless_vacuous(format!("{cases} runs"), &Vec::from_iter(missed))
    })
}

/// Draws and applies events. Each run has its own rates of faults, in thousandths.
///
/// Uniform faults would rarely let one ballot finish while another is half done. So a proposal
/// spreads in waves of messages, each of which reaches another majority, and may stop early.
/// The other messages are delayed, and some of them arrive between later waves.
fn run_with_faults(
    cluster: &mut Cluster,
    rng: &mut Rng,
    missed: &mut BTreeSet<&str>,
) -> Result<(), Harm> {
    let (size, late) = (cluster.size() as u64, rng.one_of([100, 100, 250]));
    let (restart, duplicate) = (rng.one_of([0, 100, 300]), rng.one_of([0, 0, 300]));
    let mut delayed = Vec::new();
    for _ in 0..PROPOSALS {
        let mut wave = Vec::from_iter(cluster.apply(cluster.proposal(rng.below(size) as usize))?);
        for _ in 0..rng.one_of([2, 2, 3, 4]) {
            let members = rng.one_of([size / 2 + 1, size / 2 + 1, size / 2 + 1, size.div_ceil(3)]);
            let group = rng.choose(members, size);
            for index in mem::take(&mut wave) {
                let reaches = cluster.is_reply(index) || group.contains(&cluster.receiver(index));
                if reaches && !rng.permille(late / 5) {
                    wave.extend(cluster.apply(cluster.delivery(index))?);
                    delayed.extend(rng.permille(duplicate).then_some(index));
                } else {
                    delayed.push(index);
                }
            }
            if rng.permille(restart) {
                cluster.apply(Action::Restart(rng.below(size) as usize))?;
            }
            for index in Vec::from_iter(delayed.extract_if(.., |_| rng.permille(late))) {
                delayed.extend(cluster.apply(cluster.delivery(index))?);
            }
        }
        delayed.append(&mut wave);
        missed.remove(GOALS[usize::from(cluster.has_decided())]);
    }
    Ok(())
}

/// Removes events as long as the same property is violated, and describes the remaining run.
fn shrink(new: New, size: usize, failed: Cluster, harm: Harm) -> String {
    // Only the fault-free end can show a lack of progress, so each replay must run it again.
    let needs_end = harm.property == PROGRESS;
    let replay = |events: &[Event]| {
        let mut cluster = Cluster::new(new, size);
        let faults = events.iter().try_for_each(|&event| cluster.replay(event));
        let end =
            faults.and_then(|()| if needs_end { cluster.run_without_faults() } else { Ok(()) });
        end.err().filter(|it| it.property == harm.property).map(|harm| (cluster, harm))
    };
    let mut smallest = (failed, harm.clone());
    for width in [64, 16, 8, 4, 3, 2, 1, 1] {
        let mut start = 0;
        while start < smallest.0.events(needs_end).len() {
            let mut fewer = smallest.0.events(needs_end).to_vec();
            fewer.drain(start..fewer.len().min(start + width));
            match replay(&fewer) {
                Some(failure) => smallest = failure,
                None => start += 1,
            }
        }
    }
    let (cluster, Harm { property, why }) = smallest;
    format!("counterexample:\n{}{why}\nviolated: {property}", cluster.describe(needs_end))
}
