//! Mutants that the simulator must kill.

use std::marker::PhantomData;

use super::{Failed, Simulated, Simulation, simulate_for};
use crate::cluster::NodeMutation;
use crate::evidence::{BugOptions, Evidence, Fate, Mutant, Seeded, stale};
use crate::report::{Replayed, TraceError, TraceFile};

/// The simulation that must kill each mutant: 2,000 seeds on clusters of the default size.
const SEEDS: Simulation = Simulation::of(0, 2_000, Simulation::NODES);

struct Broken<S: Simulated>(NodeMutation<S::Node>, &'static str, PhantomData<fn() -> S>);

/// Creates a mutant with `bug` that the simulator must kill within 2,000 seeds, with an error
/// message that contains `check`.
pub fn simulated<S: Simulated + 'static>(
    bug: NodeMutation<S::Node>,
    check: &'static str,
) -> Mutant {
    Mutant::new(Evidence::Simulated, check, Broken::<S>(bug, check, PhantomData))
}

impl<S: Simulated + 'static> Seeded for Broken<S> {
    fn name(&self) -> &'static str {
        "simulation"
    }

    fn run(&self, _slug: &'static str, options: &BugOptions) -> Fate {
        // If a seed fails a check other than the expected one, continue with the next seed.
        let from = |first| {
            let rest = Simulation { first, seeds: SEEDS.seeds - first, lines: 0, ..SEEDS };
            simulate_for::<S>(self.1, &rest, Some(self.0), &options.interrupt).failed
        };
        let next = |last: &Failed| (!last.why.contains(self.1)).then(|| from(last.seed + 1))?;
        match std::iter::successors(from(SEEDS.first), next).last() {
            None => Fate::survived(format!("{} seeds", SEEDS.seeds)),
            Some(Failed { seed, why, .. }) => {
                Fate::killed(format!("{why}, seed {seed}"), None, None)
            }
        }
    }

    fn replay(&self, _file: &TraceFile) -> Result<Replayed, TraceError> {
        Err(stale("a simulation has no trace file to replay; rerun it with `bisim bugs`"))
    }
}
