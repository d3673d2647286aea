//! Temporal properties, which are decided on the graph of all states.
//!
//! The search [records](recording) that graph as it goes. Where it has no recording (with
//! Stateright's engines, with several processes, after `max_states`), one worker explores the model
//! again. Both ways give the same graph, and so the same counterexamples. A [`shortcut`] needs
//! no graph at all.
//!
//! A search that ends early leaves a part of the graph. Each state in it has all its enabled
//! actions, so a lasso in that part is a counterexample.
//!
//! Only a model that has temporal properties pays for this. Edges between the same states that
//! belong to the same conditions are one.

mod builder;
pub(crate) mod lasso;
mod linked;
pub mod liveness;
mod numbering;
mod recording;
mod shortcut;

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::liveness::Graph;
use crate::model::fault::Failure;
use crate::{
    Cut, GraphFigures, Options, PropertyOutcome, PropertyVerdict, Untyped, UntypedAction,
    UntypedModel, UntypedOutcome,
};
use builder::{Builder, Instance, PathAndCycle};
use linked::Linked;
use recording::Property;
pub(crate) use recording::{Recorder, Recording};
pub(crate) use shortcut::{OUTSIDE, Shortcut};

type Decided = PropertyOutcome<Untyped, UntypedAction>;

/// The maximum number of states to explore for the graph, if the search left no recording and
/// stopped early for a reason other than `max_states` or `max_depth`, such as a violation.
const EXPLORED_AGAIN: u64 = 1 << 16;

/// Decides the temporal properties, which are the last ones of the outcome of a search. Returns
/// the index in the outcome of each `leads_to` whose cause is true in no state of the graph.
pub(crate) fn decide(
    model: &UntypedModel,
    properties: &[Property],
    options: &Options,
    recording: Option<&Recording>,
    outcome: &mut UntypedOutcome,
) -> Result<Vec<usize>, Failure> {
    // Discard the recording if `max_states` ended the search: which states it holds then depends on
    // how the workers were scheduled.
    let recording = recording.filter(|_| outcome.cut != Some(Cut::States));
    let started = Instant::now();
    let is_complete = outcome.cut.is_none();
    let mut options = options.clone();
    let has_stopped = match outcome.cut {
        None | Some(Cut::Depth | Cut::States) => false,
        Some(Cut::Decided | Cut::Goal) => options.max_depth.is_none(),
        Some(Cut::Fault | Cut::Violation | Cut::Memory | Cut::TimeLimit | Cut::Interrupt) => true,
    };
    if has_stopped {
        options.max_states = Some(outcome.distinct.min(EXPLORED_AGAIN));
        options.interrupt = Arc::default();
    }
    let first = outcome.properties.len() - properties.len();
    let outcomes = &mut outcome.properties[first..];
    let decided = match recording.and_then(|it| it.shortcut.as_ref()) {
        Some(shortcut) => Ok(decide_by_shortcut(shortcut, properties, outcomes)),
        None => {
            let linked = recording.map(|it| Linked::new(it.take(), is_complete));
            decide_in_groups(model, properties, &options, linked, outcomes)
        }
    };
    let Findings { figures, cut, lacks_cause } = match decided {
        // Ignore a failure to build the graph if `has_stopped` is set. The early stop already
        // explains why the temporal properties are undecided.
        Err(_) if has_stopped => return Ok(Vec::new()),
        decided => decided?,
    };
    // If a violation or a panic ended the search, report only the violated temporal properties, and
    // leave the others undecided.
    if matches!(outcome.cut, Some(Cut::Violation | Cut::Fault)) {
        for found in outcomes.iter_mut().filter(|it| it.verdict != PropertyVerdict::Violated) {
            *found = PropertyOutcome::undecided(found.name);
        }
        return Ok(Vec::new());
    }
    outcome.cut = outcome.cut.max(cut);
    outcome.graph = Some(GraphFigures { elapsed: started.elapsed(), ..figures });
    Ok((first..).zip(lacks_cause).filter_map(|(index, lacks)| lacks.then_some(index)).collect())
}

/// The results of deciding the temporal properties, other than their verdicts.
struct Findings {
    figures: GraphFigures,
    /// The reason why the graph lacks states, if it does.
    cut: Option<Cut>,
    /// For each property, true if it is a `leads_to` whose cause is false in every state of the
    /// graph.
    lacks_cause: Vec<bool>,
}

/// Records for each property that no lasso was found. The graph-free check in `Shortcut` has ruled
/// one out among the states that the search has explored.
fn decide_by_shortcut(
    shortcut: &Shortcut,
    properties: &[Property],
    outcomes: &mut [Decided],
) -> Findings {
    for (found, property) in outcomes.iter_mut().zip(properties) {
        *found = outcome(property, None);
    }
    let edges = shortcut.edges();
    let figures = GraphFigures { edges, elapsed: Duration::ZERO, left_boundary: false };
    Findings { figures, cut: None, lacks_cause: Vec::new() }
}

/// Overwrites the outcome of each property that the graph decides.
///
/// A graph has room for a fixed number of predicates and of fairness conditions. Instances that
/// need more are decided in groups, each on a graph of its own.
fn decide_in_groups(
    model: &UntypedModel,
    properties: &[Property],
    options: &Options,
    mut linked: Option<Linked>,
    outcomes: &mut [Decided],
) -> Result<Findings, Failure> {
    let instances = properties.iter().enumerate().flat_map(|(of, property)| {
        (0..property.instances).map(move |number| Instance { of, property, number })
    });
    let instances: Vec<_> = instances.collect();
    let mut groups: Vec<_> = instances.chunks(Graph::MOST / 2).rev().collect();
    let mut figures = GraphFigures { edges: 0, elapsed: Duration::ZERO, left_boundary: false };
    let (mut open, mut cut) = (vec![false; properties.len()], None);
    let mut lacks_cause: Vec<_> = properties.iter().map(|it| it.instances > 0).collect();
    while let Some(group) = groups.pop() {
        let mut builder = Builder::new(model, group, options.max_states.unwrap_or(u64::MAX));
        let built = match linked.take() {
            Some(linked) => builder.build_from(&linked),
            None => builder.build(options),
        };
        match built {
            Err(_) if builder.is_overfull() && group.len() > 1 => {
                groups.extend(group.chunks(group.len().div_ceil(2)).rev());
                continue;
            }
            built => built?,
        }
        cut = cut.max(builder.cut);
        figures.edges = figures.edges.max(builder.graph.edges() as u64);
        figures.left_boundary |= !builder.exits.is_empty();
        for (index, &Instance { of, property, .. }) in group.iter().enumerate() {
            let claim = builder.claim(index);
            lacks_cause[of] &= builder.graph.lacks_cause(&claim);
            match builder.graph.lasso(&claim) {
                None => open[of] |= builder.may_break_outside(&claim, property),
                // Of the lassos for a property's instances, keep the shortest, and the first among
                // equals.
                Some(lasso) if lasso.stem.len() + lasso.cycle.len() < length(&outcomes[of]) => {
                    let found = builder.path(&lasso)?;
                    outcomes[of] = outcome(property, Some(found));
                }
                Some(_) => {}
            }
        }
    }
    for (of, property) in properties.iter().enumerate() {
        if !open[of] && outcomes[of].path.is_none() {
            outcomes[of] = outcome(property, None);
        }
    }
    Ok(Findings { figures, cut, lacks_cause })
}

fn outcome(property: &Property, found: Option<PathAndCycle>) -> Decided {
    let plain = PropertyOutcome::of(property.name, &property.expectation(), found.is_some());
    let (path, cycle) = found.unzip();
    PropertyOutcome { path, cycle, ..plain }
}

/// The number of states in the lasso of an outcome.
fn length(outcome: &Decided) -> usize {
    let lasso = outcome.path.as_ref().zip(outcome.cycle.as_ref());
    lasso.map_or(usize::MAX, |(path, cycle)| 1 + path.steps.len() + cycle.len())
}
