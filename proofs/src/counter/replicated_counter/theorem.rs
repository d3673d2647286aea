//! The steps of the model `replicated-counter` as transitions of its specification.

use bisim_models::counter::replicated_counter::{
    Action, Added, Client, Message, ReplicatedCounter, Seen, State,
};
use bisim_prover::{Shadow, Specification, Universe};

use super::CounterNodes;
use crate::cluster::Nodes;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<ReplicatedCounter>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Nodes<CounterNodes>>,
    )
}

/// Converts a response to a tuple of the specification's relations `answer` and `seen`.
fn tuple(client: Client, seen: Seen) -> [usize; 4] {
    [client, seen.revision, seen.value, seen.last.map_or(0, |last| last.number)].map(usize::from)
}

/// Fires the specification's transition `ask` if the client has a pending add.
fn ask(next: &State, client: Client, shadow: &mut Shadow<'_>) -> Checked {
    let memory = next.clients[usize::from(client)];
    let Some(add) = memory.adding else { return Ok(()) };
    let [client, revision, value, last] = tuple(client, memory.seen);
    shadow.fire("ask", elements![client, revision, value, last, add, value + 1])
}

/// Returns the specification's initial state. A request's count can exceed the last revision by 1.
fn start(spec: &Specification, bounds: [u8; 3]) -> Result<Shadow<'_>, String> {
    let [clients, adds, revision] = bounds.map(usize::from);
    let sizes = [
        ("client", clients),
        ("number", adds + 1),
        ("count", revision + 2),
        ("integer", revision + 2),
    ];
    Universe::new(spec, &sizes)?
        .order("le")?
        .order("nle")?
        .define("next", |[one, other]| one + 1 == other)?
        .define("plus", |[one, other, sum]| one + other == sum)?
        .define("amount", |[_, _]| 1_usize)?
        .start()
}

impl Tie for ReplicatedCounter {
    const WALKED: &'static [Settings] = &[&[("clients", 3), ("adds", 3)]];

    fn start<'a>(&self, spec: &'a Specification, _: &State) -> Result<Shadow<'a>, String> {
        start(spec, [self.clients, self.adds, self.clients * self.adds])
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Begin { client, .. } => ask(next, client, shadow),
            Action::Execute { client, revision, added: Added { number, value } } => {
                if next.revision != state.revision {
                    shadow
                        .fire("apply", elements![client, revision, number, value, next.revision])?;
                }
                shadow.fire("reply", elements![client])
            }
            Action::Learn { client, seen } => {
                shadow.fire("learn", &tuple(client, seen))?;
                ask(next, client, shadow)
            }
            Action::Crash { client } => shadow.fire("crash", elements![client]),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        shadow.equals("revision", &[], state.revision.into())?;
        shadow.equals("value", &[], state.value.into())?;
        shadow.agrees("last", |[c, n]| state.last[c].map_or(0, |last| last.number) == n as u8)?;
        for (client, memory) in (0..).zip(&state.clients) {
            shadow.has("seen", &tuple(client, memory.seen))?;
        }
        state.msgs.iter().try_for_each(|message| match *message {
            Message::Add { client, revision, added } => {
                shadow.has("request", elements![client, revision, added.number, added.value])
            }
            Message::Answer { client, seen } => shadow.has("answer", &tuple(client, seen)),
        })
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let adds = run.iter().flat_map(|state| &state.clients).filter_map(|client| client.adding);
        let revision = run.last().map_or(0, |state| state.revision);
        start(spec, [self.clients, adds.max().unwrap_or(0), revision])
    }
}
