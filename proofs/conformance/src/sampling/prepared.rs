//! An exhaustive refinement check from a scripted state that is too deep for a full search.

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim::protocol::NodeId;
use bisim_models::common::Spec;
use stateright::Model;

use super::evidence::FULL;
use super::walk::divergence;
use super::{Scheduled, Walk};
use crate::checker::{Verdict, fingerprint_with_sets};
use crate::cluster::{Checked, ClusterAction, Move, NodeMutation, Scope};
use crate::evidence::{ConformOptions, ConformReport, Conformance, Evidence};
use crate::explorer::{Explorer, Id, Visit};
use crate::refinement::{Claim, ConcreteAction, ConcreteState, MOST_STATES, replayed};
use crate::report::{Replayed, TraceError, TraceFile};

/// One instruction of the setup script, which leads to the state where the search starts.
enum Cue<I: Scheduled> {
    Take(ClusterAction<I::Node>),
    TakeOwn(ConcreteAction<I>),
    Settle(Vec<NodeId>),
    LoseAll,
}

/// An exhaustive refinement check that starts from the state that a setup script reaches. The
/// script is a fixed sequence of steps of the cluster.
///
/// The search tries the deliveries, the writes and the [given events](Self::exploring) in every
/// order. Each message arrives at most once. Every step, including those of the script, is checked
/// against the model, and a counterexample starts at the initial state. The search runs as part of
/// an exhaustive check, and of a sample of 1,000 cases or more.
pub struct Prepared<I: Scheduled> {
    name: &'static str,
    title: &'static str,
    scope: I::Scope,
    goal: fn(&ConcreteState<I>) -> bool,
    script: Vec<Cue<I>>,
    events: Vec<ClusterAction<I::Node>>,
    bug: Option<NodeMutation<I::Node>>,
}

/// The reasons why a search ends early.
enum Stop<A> {
    /// A check fails at the end of these actions.
    Failed(Vec<A>),
    /// The setup script cannot run to its end, for the given reason.
    Unprepared(String),
    Cut,
}

/// The numbers of states, transitions and goal states that a search has visited.
#[derive(Default)]
struct Counts {
    states: u64,
    edges: u64,
    goals: u64,
}

impl<I: Scheduled> Prepared<I> {
    const NAME: &'static str = "prepared nodes";
    /// The maximum number of setup steps, so that nodes that keep sending cannot hang the script.
    const LONGEST: usize = 10_000;

    /// Creates an exhaustive check of a cluster with the bounds `scope`, with no setup steps yet.
    /// Reports call it `title`. The check is vacuous unless the search reaches a state that
    /// satisfies `goal`.
    pub fn new(title: &'static str, scope: I::Scope, goal: fn(&ConcreteState<I>) -> bool) -> Self {
        Self {
            name: Self::NAME,
            title,
            scope,
            goal,
            script: Vec::new(),
            events: Vec::new(),
            bug: None,
        }
    }

    /// Adds a cluster action, such as a timeout, to the setup steps that run before the search.
    #[must_use]
    pub fn take(mut self, action: ClusterAction<I::Node>) -> Self {
        self.script.push(Cue::Take(action));
        self
    }

    /// Adds an action that is not a [`ClusterAction`] to the setup steps before the search.
    #[must_use]
    pub fn take_own(mut self, action: ConcreteAction<I>) -> Self {
        self.script.push(Cue::TakeOwn(action));
        self
    }

    /// Sets the name of this check in trace files. Checks of different types need different names.
    #[must_use]
    pub fn traced_as(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    /// Adds setup steps before the search, in which `nodes` complete their writes and exchange
    /// messages until none is left.
    #[must_use]
    pub fn settle(mut self, nodes: &[NodeId]) -> Self {
        self.script.push(Cue::Settle(nodes.to_vec()));
        self
    }

    /// Adds a setup step before the search, in which the network drops all messages in flight.
    #[must_use]
    pub fn lose_all(mut self) -> Self {
        self.script.push(Cue::LoseAll);
        self
    }

    /// Sets the timeouts, requests and faults that the search may inject, each at most once.
    #[must_use]
    pub fn exploring(self, events: impl IntoIterator<Item = ClusterAction<I::Node>>) -> Self {
        Self { events: events.into_iter().collect(), ..self }
    }

    /// Seeds `bug` in every node, during both the fixed setup steps and the search after them.
    #[must_use]
    pub fn mutated(self, bug: NodeMutation<I::Node>) -> Self {
        Self { bug: Some(bug), ..self }
    }

    /// Runs the setup script from the initial state, and checks each step against the model.
    fn prepare<'r>(&self, nodes: &'r I) -> Result<Walk<'r, I>, Stop<ConcreteAction<I>>> {
        let mut walk = Walk::begin(nodes).map_err(|_| Stop::Failed(Vec::new()))?;
        for cue in &self.script {
            if let Some(action) = cue.single_action() {
                if !Self::take_first(nodes, &mut walk, cue)? {
                    return Err(Stop::Unprepared(format!(
                        "the setup script's action {action:?} is not enabled"
                    )));
                }
                continue;
            }
            while Self::take_first(nodes, &mut walk, cue)? {
                if walk.actions().len() > Self::LONGEST {
                    return Err(Stop::Unprepared(
                        "the setup script exceeds 10,000 steps: the nodes keep sending".to_owned(),
                    ));
                }
            }
        }
        Ok(walk)
    }

    /// Takes the first enabled action that matches `cue`. Returns `false` if there is none.
    fn take_first(
        nodes: &I,
        walk: &mut Walk<'_, I>,
        cue: &Cue<I>,
    ) -> Result<bool, Stop<ConcreteAction<I>>> {
        for action in offered(nodes, walk.state()) {
            if cue.matches(&action)
                && walk.take(action).map_err(|_| Stop::Failed(walk.actions().to_vec()))?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the indices of the `events` that are still unused after `action`, given those `left`
    /// before it. Deliveries and writes use none. Returns `None` if the search must skip `action`.
    fn left_after(&self, left: &[usize], action: &ConcreteAction<I>) -> Option<Vec<usize>> {
        let action = I::cluster_action(action)?;
        if progress(action).is_some() {
            return Some(left.to_vec());
        }
        let used = left.iter().find(|event| self.events[**event] == *action)?;
        Some(left.iter().copied().filter(|event| event != used).collect())
    }

    fn search(
        &self,
        nodes: &I,
        counts: &mut Counts,
        interrupt: &AtomicBool,
    ) -> Result<(), Stop<ConcreteAction<I>>> {
        let mut walk = self.prepare(nodes)?;
        let script = walk.actions().to_vec();
        let start = (walk.state().clone(), (0..self.events.len()).collect::<Vec<_>>());
        let mut states = Explorer::new(MOST_STATES);
        states.visit(fingerprint_with_sets(&start), start, None);
        // For each state, its parent and the action that leads from there.
        let mut origins: Vec<Option<(Id, ConcreteAction<I>)>> = vec![None];
        while counts.states < states.count() as u64 {
            for (id, (state, left)) in states.next_level() {
                if interrupt.load(Ordering::Relaxed) {
                    return Err(Stop::Cut);
                }
                counts.states += 1;
                counts.goals += u64::from((self.goal)(&state));
                for action in offered(nodes, &state) {
                    let Some(left) = self.left_after(&left, &action) else { continue };
                    walk.resume(state.clone(), Vec::new());
                    let Ok(changed) = walk.take(action.clone()) else {
                        let back = |(id, _): &(Id, _)| origins[*id as usize].clone();
                        let path: Vec<_> =
                            std::iter::successors(Some((id, action)), back).collect();
                        let path = path.into_iter().rev().map(|(_, action)| action);
                        return Err(Stop::Failed(script.into_iter().chain(path).collect()));
                    };
                    counts.edges += u64::from(changed);
                    if changed && nodes.concrete().within_boundary(walk.state()) {
                        let next = (walk.state().clone(), left);
                        match states.visit(fingerprint_with_sets(&next), next, Some(id)) {
                            Visit::New(_) => origins.push(Some((id, action))),
                            Visit::Known(_) => {}
                            Visit::Full => return Err(Stop::Cut),
                        }
                    }
                }
            }
        }
        Ok(())
    }
}

impl<I: Scheduled> Conformance for Prepared<I> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Refined]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.weaken || !(options.exhaustive || u64::from(options.cases) >= FULL) {
            return Vec::new();
        }
        let nodes = I::new(self.scope, self.bug).memoized();
        let scope = format!("{}, from a scripted start state: {}", nodes.name(), self.title);
        let mut report = ConformReport::new(I::Abstract::NAME, Evidence::Refined, scope);
        let mut counts = Counts::default();
        let ended = self.search(&nodes, &mut counts, &options.interrupt);
        report.figure("states", counts.states);
        report.figure("edges", counts.edges);
        report.figure("goal states", counts.goals);
        report.figure("divergences", u32::from(matches!(ended, Err(Stop::Failed(_)))));
        report.exhaustive = ended.is_ok();
        report.verdict = match ended {
            Ok(()) if counts.goals > 0 => Verdict::Holds,
            Ok(()) => {
                report.notes.push(format!("the search \"{}\" never reaches its goal", self.title));
                Verdict::Vacuous
            }
            Err(Stop::Cut) => Verdict::Truncated,
            Err(Stop::Unprepared(why)) => {
                report.notes.push(why);
                Verdict::Vacuous
            }
            Err(Stop::Failed(actions)) => {
                let claim = Claim::new(&nodes, &self.scope.params(), None);
                let claim = Claim { system: self.name, ..claim };
                claim.add(&mut report, divergence(&nodes, &actions).as_ref());
                Verdict::Violated
            }
        };
        vec![report]
    }

    fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        replayed::<I>(self.bug, file)
    }
}

impl<I: Scheduled> Cue<I> {
    fn single_action(&self) -> Option<&dyn Debug> {
        match self {
            Self::Take(action) => Some(action),
            Self::TakeOwn(action) => Some(action),
            Self::Settle(_) | Self::LoseAll => None,
        }
    }

    fn matches(&self, own: &ConcreteAction<I>) -> bool {
        let action = I::cluster_action(own);
        match self {
            Self::Take(wanted) => action == Some(wanted),
            Self::TakeOwn(wanted) => fingerprint_with_sets(own) == fingerprint_with_sets(wanted),
            Self::Settle(nodes) => action
                .and_then(progress)
                .is_some_and(|ends| ends.iter().all(|end| nodes.contains(end))),
            Self::LoseAll => matches!(action, Some(ClusterAction::Network(Move::Drop(_)))),
        }
    }
}

/// Returns the nodes that a delivery or a write involves, and `None` for any other action.
fn progress<P: Checked>(action: &ClusterAction<P>) -> Option<[NodeId; 2]> {
    match action {
        ClusterAction::Network(Move::Deliver(envelope)) => Some([envelope.from, envelope.to]),
        ClusterAction::Network(Move::Tell { node, .. }) | ClusterAction::Durable { node } => {
            Some([*node; 2])
        }
        _ => None,
    }
}

fn offered<I: Scheduled>(nodes: &I, state: &ConcreteState<I>) -> Vec<ConcreteAction<I>> {
    let mut actions = Vec::new();
    nodes.concrete().actions(state, &mut actions);
    actions
}
