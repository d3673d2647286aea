//! Builds a lasso through a fair component.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::fair::Component;
use super::graph::{Claim, Conditions, Edge, Graph, Id, Lasso};
use super::region::Region;

/// Returns a lasso that enters the component `fair` by the shortest stem, and then stays in it.
pub(super) fn lasso(graph: &Graph, claim: &Claim, region: &Region, fair: &Component) -> Lasso {
    let entry = fair.states.iter().min_by_key(|&&state| (region.distances[state as usize], state));
    let entry = *entry.expect("a component has a state");
    let stem = region.path_to(graph, entry);
    if fair.states.len() == 1 {
        return Lasso { stem, cycle: Vec::new() };
    }
    let mut round = Round::new(graph, claim, fair, entry);
    while round.is_open() {
        round.walk_to(|round, edge| round.settles(edge));
    }
    // Close the cycle by returning to the entry. If fairness required no step, take any cycle.
    if round.at != entry || round.steps.is_empty() {
        round.walk_to(|_, edge| edge.target == entry);
    }
    let steps = round.steps.iter().map(|&edge| (graph.conditions(edge), edge.target));
    Lasso { stem, cycle: steps.collect() }
}

/// A cycle under construction, with the fairness obligations that it has yet to meet.
struct Round<'g> {
    graph: &'g Graph,
    states: BTreeSet<Id>,
    at: Id,
    steps: Vec<Edge>,
    /// The weak fairness conditions that are not yet satisfied. The cycle satisfies one by taking a
    /// step of it, or by visiting a state in which it is disabled.
    weak: Conditions,
    /// The strong fairness conditions that the cycle must still take.
    strong: Conditions,
    /// For a `<>[]` claim, the bit of the predicate that the cycle must still falsify in some
    /// state. It is 0 for other claims, and after the cycle has passed such a state.
    stays: Conditions,
}

impl<'g> Round<'g> {
    fn new(graph: &'g Graph, claim: &Claim, fair: &Component, entry: Id) -> Self {
        let ever = fair.states.iter().fold(0, |ever, &state| ever | graph.enabled(state));
        let states = fair.states.iter().copied().collect();
        let strong = claim.strong & ever;
        let weak = claim.weak & graph.enabled(entry) & !strong;
        let stays = if graph.has(entry, claim.stays) { claim.stays } else { 0 };
        Self { graph, states, at: entry, steps: Vec::new(), weak, strong, stays }
    }

    /// Returns whether the cycle must still satisfy a fairness condition or falsify `stays`.
    fn is_open(&self) -> bool {
        self.weak | self.strong | self.stays != 0
    }

    /// Returns whether taking `edge` satisfies a pending fairness condition or falsifies `stays`.
    fn settles(&self, edge: Edge) -> bool {
        let taken = self.graph.conditions(edge);
        (self.weak | self.strong) & taken != 0
            || self.weak & !self.graph.enabled(edge.target) != 0
            || self.stays != 0 && !self.graph.has(edge.target, self.stays)
    }

    /// Extends the walk by a shortest path within the component whose last edge is `wanted`.
    fn walk_to(&mut self, wanted: impl Fn(&Self, Edge) -> bool) {
        let mut before: BTreeMap<Id, (Id, Edge)> = BTreeMap::new();
        let mut queue = VecDeque::from([self.at]);
        while let Some(state) = queue.pop_front() {
            for &edge in self.graph.edges_of(state) {
                if !self.states.contains(&edge.target) {
                    continue;
                }
                if wanted(self, edge) {
                    let mut way = vec![edge];
                    let mut at = state;
                    while at != self.at {
                        let (from, edge) = before[&at];
                        way.push(edge);
                        at = from;
                    }
                    way.into_iter().rev().for_each(|edge| self.take(edge));
                    return;
                }
                if edge.target != self.at && !before.contains_key(&edge.target) {
                    before.insert(edge.target, (state, edge));
                    queue.push_back(edge.target);
                }
            }
        }
        unreachable!("the component is strongly connected, and fair to the remaining conditions");
    }

    fn take(&mut self, edge: Edge) {
        let taken = self.graph.conditions(edge);
        self.strong &= !taken;
        self.weak &= !taken & self.graph.enabled(edge.target);
        if !self.graph.has(edge.target, self.stays) {
            self.stays = 0;
        }
        self.at = edge.target;
        self.steps.push(edge);
    }
}
