//! Fault-free rounds at the end of a sampled run.
//!
//! A model allows a node to do nothing, so it cannot notice code that is stuck. Here a bare
//! majority must decide while the other nodes are cut off, and then all nodes must decide.

use std::ops::Range;

use bisim_small_harness::beat;
use bisim_small_proofs::cluster::{Cluster, Difference, Event, Id, MessageName, ModelRun, Step};

use super::Checked;

/// The most events in which the network must become empty.
const PATIENCE: usize = 3_000;
/// The number of last events that a failure shows.
const SHOWN: usize = 12;

/// A cluster whose network delivers every message between the connected nodes, in order.
pub(crate) struct Calm<'a, A: Checked> {
    model: &'a A::Model,
    run: &'a mut dyn ModelRun<A::Model>,
    cluster: &'a mut Cluster<A>,
    /// The nodes that are not cut off.
    pub(super) connected: Range<Id>,
    /// The steps of the connected nodes so far.
    pub(super) steps: Vec<Step<A>>,
}

pub(super) fn run<A: Checked>(
    model: &A::Model,
    cluster: &mut Cluster<A>,
    run: &mut dyn ModelRun<A::Model>,
) -> Result<(), String> {
    let nodes = cluster.nodes().len();
    let mut calm = Calm { model, run, cluster, connected: 0..0, steps: Vec::new() };
    for connected in [nodes / 2 + 1, nodes] {
        calm.connected = 0..connected;
        A::make_progress(&mut calm).map_err(|difference| calm.report(&difference))?;
    }
    Ok(())
}

impl<A: Checked> Calm<'_, A> {
    /// Returns the connected nodes.
    pub(super) fn nodes(&self) -> &[A::Node] {
        &self.cluster.nodes()[self.connected.clone()]
    }

    /// Applies an event, and then delivers messages until none is left.
    pub(super) fn settle(&mut self, event: Event) -> Result<(), Difference> {
        self.apply(event)?;
        for _ in 0..PATIENCE {
            let Some(route) = self.cluster.network().first().map(A::route) else { return Ok(()) };
            let newer = self.cluster.network()[1..].iter().filter(|it| A::route(it) == route);
            let name = MessageName { route, age: newer.count() };
            let arrives = [route.from, route.to].iter().all(|id| self.connected.contains(id));
            self.apply(if arrives { Event::Deliver(name) } else { Event::Drop(name) })?;
        }
        let rule = self.steps.last().map_or("", A::rule);
        Err(Difference { what: format!("the {}s never stop sending", A::NODE), rule })
    }

    fn apply(&mut self, event: Event) -> Result<(), Difference> {
        beat("a call of a node");
        let step = self.cluster.apply(event).expect("the node or the message exists");
        let result = A::follow(self.model, self.run, &step, self.cluster);
        if !matches!(event, Event::Drop(_)) {
            self.steps.push(step);
        }
        result
    }

    fn report(&self, difference: &Difference) -> String {
        let (node, last) = (A::NODE, self.connected.end - 1);
        let mut lines = vec![format!("the faults end, and {node}s 0 to {last} are connected")];
        let skipped = self.steps.len().saturating_sub(SHOWN);
        if skipped > 0 {
            lines.push(format!("      ({skipped} events are left out)"));
        }
        lines.extend(self.steps[skipped..].iter().map(|it| format!("      {}", A::describe(it))));
        let states = self.nodes().iter().map(A::describe_node).enumerate();
        lines.extend(states.map(|(id, state)| format!("  {node} {id} {state}")));
        lines.push(difference.to_string());
        lines.join("\n")
    }
}
