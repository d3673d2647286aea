//! Mutants that follow one chosen run, for bugs whose other counterexamples are too long, or
//! stop before the harm.

use bisim_models::common::Spec as _;
use stateright::Model as _;

use crate::checker::Verdict;
use crate::cluster::{Checked, Cluster, ClusterState, Network, NodeMutation};
use crate::evidence::{BugOptions, Evidence, Fate, Mutant, Seeded, stale};
use crate::report::{
    Annotation, Annotations, Replayed, RunKind, Trace, TraceError, TraceFile, to_value,
};
use crate::sequences::{Bounds, Sequences, Sequential};

const CHECK: &str = "a scripted run ends without harm";

/// A schedule that kills a mutant if it ends in harm with the bug, and not without it.
pub(crate) struct Script<P: Checked, N: Network<P::Message>> {
    pub(crate) cluster: fn() -> Cluster<P, N>,
    pub(crate) bug: NodeMutation<P>,
    /// Commands that semicolons separate. `show 2 Deliver to:1` takes the first enabled action
    /// whose JSON has these words, at most twice. `hide` leaves its steps out of the trace, and a
    /// word after `!` must be absent.
    pub(crate) steps: &'static str,
    pub(crate) is_harmed: fn(&ClusterState<P, N>) -> bool,
}

impl<P: Checked, N: Network<P::Message> + 'static> Script<P, N> {
    pub(crate) fn mutant(self) -> Mutant {
        Mutant::new(Evidence::Sampled, CHECK, self)
    }

    /// Returns the trace of the schedule if it ends in harm. Only its first wrong step is marked.
    fn harm(&self, bug: Option<NodeMutation<P>>) -> Option<Trace> {
        let cluster = (self.cluster)().writing_at_once().mutated(bug);
        let mut state = cluster.init_states().pop()?;
        let (initial, mut shown, mut steps) = (to_value(&state), Vec::new(), Vec::new());
        for command in self.steps.split(';') {
            let words = Vec::from_iter(command.split_whitespace());
            for _ in 0..words[1].parse().expect("a command has a count") {
                let mut offered = Vec::new();
                cluster.actions(&state, &mut offered);
                offered.retain(|action| {
                    let json = to_value(action).to_string().replace('"', "");
                    words[2..]
                        .iter()
                        .all(|it| json.contains(it.trim_start_matches('!')) != it.starts_with('!'))
                });
                let mut enabled =
                    offered.iter().filter_map(|it| cluster.run(&state, it).zip(Some(it)));
                let Some((next, action)) = enabled.next() else { break };
                if words[0] == "show" {
                    let lane = action.node().map(|node| node.0 as usize);
                    shown.push((to_value(action), lane, to_value(&next.state)));
                    let event = cluster.node_event(&state, action);
                    steps.push(Annotation { event, ..Annotation::default() });
                }
                state = next.state;
            }
        }

        let wrong = steps.iter_mut().flat_map(|it| &mut it.event).filter(|it| it.correct.is_some());
        wrong.skip(1).for_each(|event| event.correct = None);
        let lanes = (0..cluster.len()).map(|node| format!("node {node}")).collect();
        let annotations = Some(Box::new(Annotations { kind: RunKind::Nodes, steps }));
        let trace = Trace { annotations, ..Trace::new(lanes, initial, shown) };
        (self.is_harmed)(&state).then_some(trace)
    }
}

impl<P: Checked, N: Network<P::Message> + 'static> Seeded for Script<P, N> {
    fn name(&self) -> &'static str {
        "script"
    }

    fn run(&self, _slug: &'static str, _options: &BugOptions) -> Fate {
        match (self.harm(Some(self.bug)), self.harm(None)) {
            (trace @ Some(_), None) => Fate::killed(CHECK, CHECK.to_owned(), trace, None),
            _ => Fate::survived("a scripted run".to_owned()),
        }
    }

    fn replay(&self, _file: &TraceFile) -> Result<Replayed, TraceError> {
        Err(stale("a script has no trace file to replay; rerun it with `bisim bugs`"))
    }
}

/// Operations on a data structure that kill a mutant if the last one fails `check`.
pub(crate) struct Operations<S: Sequential> {
    pub(crate) bounds: Bounds,
    pub(crate) bug: S::Bug,
    pub(crate) steps: Vec<S::Operation>,
    pub(crate) check: &'static str,
}

impl<S: Sequential> Operations<S> {
    pub(crate) fn mutant(self) -> Mutant {
        Mutant::new(Evidence::Sampled, self.check, self)
    }
}

impl<S: Sequential> Seeded for Operations<S> {
    fn name(&self) -> &'static str {
        S::SYSTEM_NAME
    }

    fn run(&self, slug: &'static str, _options: &BugOptions) -> Fate {
        let both = S::begin(&self.bounds, Some(self.bug), Some(self.check));
        let mut both = both.expect("the bounds are valid");
        let initial = to_value(both.state());
        self.steps.iter().for_each(|operation| _ = both.take(operation));
        let file = TraceFile {
            schema: TraceFile::SCHEMA,
            target: S::Model::NAME.to_owned(),
            system: self.name().to_owned(),
            params: self.bounds.clone(),
            bug: Some(slug.to_owned()),
            property: self.check.to_owned(),
            verdict: Verdict::Violated,
            initial,
            steps: self.steps.iter().map(to_value).collect(),
            last: to_value(both.state()),
            cycle: None,
        };
        match self.replay(&file) {
            Ok(Replayed { trace, why: Some(why), .. }) => {
                let fate = Fate::killed(self.check, why.to_string(), Some(trace), Some(file));
                Fate { reason: Some(why), ..fate }
            }
            _ => Fate::survived("a scripted run".to_owned()),
        }
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        Sequences::<S>::mutant(self.bug, self.check).system.replay(file)
    }
}
