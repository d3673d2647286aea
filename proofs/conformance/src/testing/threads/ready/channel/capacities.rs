//! The default capacities that a channel refuses, as a ring does that demands a power of two.

use std::sync::Arc;

use super::Channel;
use crate::scheduler::{Case, Name, PATIENCE, Run, Settings, What, run_some, with};

impl<S: 'static, R: 'static> Channel<S, R> {
    /// Removes the default capacities at which `new` panics, and returns a line on each. If it
    /// panics at all of them, they stay, so that the check reports the panic.
    pub(super) fn skip_refused_capacities(&mut self) -> Vec<String> {
        if self.has_own_capacities {
            return Vec::new();
        }
        let runs = self.construct_at_each_capacity();
        let refusals = runs.iter().zip(self.model.capacities.clone());
        let refusals: Vec<_> = refusals.filter_map(|(run, at)| Some((at, refusal(run)?))).collect();
        if refusals.len() == self.model.capacities.len() {
            return Vec::new();
        }
        self.model.capacities.retain(|capacity| refusals.iter().all(|(at, _)| at != capacity));
        let line = |(at, panic)| format!("capacity {at} was not checked, because `new` {panic}");
        refusals.into_iter().map(line).collect()
    }

    /// Calls `new` in a check, where it may use stand-ins, and returns a run for each capacity.
    fn construct_at_each_capacity(&self) -> Vec<Run> {
        let (new, capacities) = (Arc::clone(&self.new), self.model.capacities.clone());
        let case = |initial| Case {
            seed: 0,
            initial,
            calls: Vec::new(),
            record: None,
            patience: PATIENCE,
            settings: Settings::DEFAULT,
        };
        let cases = (0..capacities.len()).map(case).collect();
        let main: Arc<dyn Fn() + Send + Sync> = Arc::new(move || {
            let _ends = with(|world| world.case.initial).map(|at| new(capacities[at]));
            with(|world| world.tell(What::Drops, None));
        });
        run_some(cases, &main)
    }
}

/// Returns the first line of the panic that has kept `new` from returning in `run`, if any.
fn refusal(run: &Run) -> Option<&str> {
    let has_returned = run.events.iter().any(|event| matches!(event.what, What::Drops));
    let (_, panic) = run.panics.iter().find(|(thread, _)| *thread == Name::Main)?;
    if has_returned { None } else { panic.lines().next() }
}
