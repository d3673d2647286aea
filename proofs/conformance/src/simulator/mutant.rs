//! Mutants that the simulator must kill.

use std::sync::atomic::AtomicBool;

use serde_json::json;

use super::excerpt::Excerpt;
use super::world::World;
use super::{Cause, Failed, Simulated, Simulation, simulate_for};
use crate::annotations;
use crate::cluster::NodeMutation;
use crate::evidence::{BugOptions, Evidence, Fate, Mutant, Seeded, stale};
use crate::panics::guarded;
use crate::report::{
    NodeEffect, NodeEvent, NodeInput, Replayed, RunKind, Trace, TraceError, TraceFile,
};

/// The simulation that must kill each mutant: 2,000 seeds on clusters of the default size.
const SEEDS: Simulation = Simulation::of(0, 2_000, Simulation::NODES);

struct Broken<S: Simulated> {
    bug: NodeMutation<S::Node>,
    check: &'static str,
    is_rival: Option<fn(&S::Node) -> bool>,
}

/// Creates a mutant with `bug` that the simulator must kill within 2,000 seeds, with an error
/// message that contains `check`.
pub fn simulated<S: Simulated + 'static>(
    bug: NodeMutation<S::Node>,
    check: &'static str,
) -> Mutant {
    Mutant::new(Evidence::Simulated, check, Broken::<S> { bug, check, is_rival: None })
}

/// Like [`simulated`], for a bug that lets two nodes conflict. Its wrong step is not one of the
/// node that acts last, but one of another node whose last state satisfies `is_rival`.
#[doc(hidden)]
pub fn simulated_conflict<S: Simulated + 'static>(
    bug: NodeMutation<S::Node>,
    check: &'static str,
    is_rival: fn(&S::Node) -> bool,
) -> Mutant {
    Mutant::new(Evidence::Simulated, check, Broken::<S> { bug, check, is_rival: Some(is_rival) })
}

impl<S: Simulated> Broken<S> {
    /// Repeats the run of `failed`, and returns the events that show the bug.
    fn trace(&self, failed: &Failed, interrupt: &AtomicBool) -> Option<Trace> {
        let run = |excerpt| {
            let mut world =
                World::<S>::new(failed.seed, &Simulation { lines: 0, ..SEEDS }, Some(self.bug));
            (world.wanted, world.excerpt) = (self.check, Some(excerpt));
            _ = guarded(|| world.run(interrupt));
            Some((world.excerpt.take()?, world.hosts))
        };
        let (first, hosts) = run(Excerpt::default())?;
        let last = first.all.last()?.node;
        let is_suspect = |node: usize| {
            let memory = hosts[node].node.as_ref();
            self.is_rival
                .map_or(node == last, |is_rival| node != last && memory.is_some_and(is_rival))
        };
        let (second, wrong) = first.around(is_suspect, failed.cause != Cause::Stall);
        let mut events = run(second)?.0.shown;
        // Later wrong steps did not cause this failure.
        events.iter_mut().skip(wrong + 1).for_each(|(_, event)| event.correct = None);
        let involved = [events.get(wrong)?.0, last];
        events.retain(|(node, event)| is_relevant(event, involved.contains(node)));

        let lanes = (0..hosts.len()).map(|node| format!("node {node}")).collect();
        let start = json!({ "seed": failed.seed, "settings": failed.subject });
        let mut trace = Trace::new(lanes, start, Vec::new());
        annotations::attach(&mut trace, &|| (RunKind::Nodes, Vec::new()));
        annotations::append(&mut trace, events);
        Some(trace)
    }
}

/// Returns whether an excerpt needs `event`. Of a node that is not involved in the failure, it only
/// needs a timer that changes the node silently, as the expiry of a lease does.
fn is_relevant(event: &NodeEvent, is_involved: bool) -> bool {
    let sends = event.result.effects.iter().any(|it| matches!(it, NodeEffect::Send { .. }));
    match event.input {
        _ if event.correct.is_some() => true,
        NodeInput::Fired(_) if !sends => event.before.node != event.result.node,
        _ => is_involved,
    }
}

impl<S: Simulated + 'static> Seeded for Broken<S> {
    fn name(&self) -> &'static str {
        "simulation"
    }

    fn run(&self, _slug: &'static str, options: &BugOptions) -> Fate {
        // If a seed fails a check other than the expected one, continue with the next seed.
        let from = |first| {
            let rest = Simulation { first, seeds: SEEDS.seeds - first, lines: 0, ..SEEDS };
            simulate_for::<S>(self.check, &rest, Some(self.bug), &options.interrupt).failed
        };
        let next = |last: &Failed| (!last.why.contains(self.check)).then(|| from(last.seed + 1))?;
        match std::iter::successors(from(SEEDS.first), next).last() {
            None => Fate::survived(format!("{} seeds", SEEDS.seeds)),
            Some(failed) => {
                let check = if failed.why.contains(self.check) { self.check } else { "" };
                let by = format!("{}, seed {}", failed.why, failed.seed);
                let fate = Fate::killed(check, by, self.trace(&failed, &options.interrupt), None);
                Fate { reason: Some(failed.why.into()), ..fate }
            }
        }
    }

    fn replay(&self, _file: &TraceFile) -> Result<Replayed, TraceError> {
        Err(stale("a simulation has no trace file to replay; rerun it with `bisim bugs`"))
    }
}
