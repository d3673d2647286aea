//! The steps of the model `reconfiguration` as transitions of its specification.

use bisim_models::service::reconfiguration::{Action, Entry, Reconfiguration, State};
use bisim_prover::{Shadow, Specification, Universe};

use crate::service::sampled::Members;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<Reconfiguration>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Members<Reconfiguration>>,
    )
}

impl Tie for Reconfiguration {
    const WALKED: &'static [Settings] =
        &[&[("nodes", 3), ("founders", 2), ("commands", 2), ("max_entries", 10), ("max_stops", 5)]];
    const CHOICES: usize = 200;

    fn start<'a>(&self, spec: &'a Specification, _: &State) -> Result<Shadow<'a>, String> {
        let commands = usize::from(self.commands);
        let sizes = [
            ("node", self.nodes),
            ("config", self.max_stops + 1),
            ("index", self.max_entries + 1),
            ("entry", commands + (1 << self.nodes) - 1),
        ];
        let universe = Universe::new(spec, &sizes)?.order("le")?.order("cle")?;
        let is_next = |[one, other]: [usize; 2]| one + 1 == other;
        let universe = universe.define("next", is_next)?.define("cnext", is_next)?;
        universe.define("stop", |[entry]| entry >= commands)?.start()
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        let n = action.node();
        let (node, applied) = (&state.nodes[n], &next.nodes[n].applied);
        let own = node.configuration();
        let arguments = |c: usize, index: usize, entry: Entry| {
            [n, c, index, element(self, entry), c + usize::from(entry.stop().is_some())]
        };
        match *action {
            Action::Decide(_, entry) => {
                shadow.fire("decide", &arguments(own, node.base() + next.log(own).len(), entry))
            }
            Action::Apply(_, configuration) => {
                let entry = *applied.last().ok_or("the node has applied nothing")?;
                shadow.fire("apply", &arguments(configuration, applied.len(), entry))
            }
            Action::Serve(_) => shadow.fire("serve", &[n]),
            Action::Fetch(_, entry) => shadow.fire("fetch", &arguments(own, applied.len(), entry)),
            Action::Install(_, index) => shadow.fire("install", &[n, index]),
            Action::Store(_, index) => shadow.fire("store", &[n, index]),
            Action::Crash(_) => shadow.fire("crash", &[n]),
            _ => Ok(()),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { nodes, served, .. } = state;
        let at = |log: &[Entry], base: usize, index: usize| {
            Some(element(self, *log.get(index.checked_sub(base + 1)?)?))
        };
        let stops = (1..).zip(state.chain()).filter(|(_, entry)| entry.stop().is_some());
        let bases: Vec<_> = [0].into_iter().chain(stops.map(|(index, _)| index)).collect();
        shadow.agrees("decided", |[c, i, e]| {
            bases.get(c).is_some_and(|base| at(state.log(c), *base, i) == Some(e))
        })?;
        shadow.agrees("applied", |[n, i, e]| at(&nodes[n].applied, 0, i) == Some(e))?;
        shadow.agrees("after", |[n, i, c]| {
            i <= nodes[n].applied.len() && nodes[n].configuration_at(i) == c
        })?;
        shadow.agrees("last", |[n]| nodes[n].applied.len())?;
        shadow.agrees("stored", |[n]| nodes[n].stored)?;
        served.iter().try_for_each(|&(i, entry)| shadow.has("served", &[i, element(self, entry)]))
    }

    /// Makes the many possible stop entries rare, so that nodes get to apply and store entries.
    fn weight(_: &State, action: &Action) -> u64 {
        match action {
            Action::Decide(_, Entry::Stop(_)) | Action::Announce(_) => 1,
            Action::Decide(..) | Action::Crash(_) => 4,
            Action::Serve(_) | Action::Install(..) => 8,
            _ => 40,
        }
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let (mut model, logs) = (self.clone(), &run[run.len() - 1].decided);
        (model.max_entries, model.max_stops) = (logs.iter().flatten().count(), logs.len());
        model.start(spec, &run[0])
    }
}

/// Returns the index of `entry` in the specification's sort: commands first, then stop entries.
fn element(model: &Reconfiguration, entry: Entry) -> usize {
    if let Entry::Command(command) = entry {
        return command.into();
    }
    let mask: usize = entry.stop().unwrap_or_default().iter().map(|voter| 1 << voter).sum();
    usize::from(model.commands) + mask - 1
}
