//! Finds the strongly connected components in which a behaviour can stay for ever and be fair.

use super::graph::{Claim, Conditions, Graph, Id};
use super::region::Region;

/// A strongly connected set of states, or a single state, in which a fair behaviour can stay.
pub(super) struct Component {
    pub(super) states: Vec<Id>,
    /// The key by which a component is chosen for the report, lowest first: whether it is a single
    /// state that has an enabled step, and then the length of the shortest stem that leads to it.
    rank: (bool, u32),
}

/// Returns the fair component to report, if any. Prefers a cycle or a dead end to a state that
/// stutters although a step is enabled, and then the component with the shortest stem.
pub(super) fn first(graph: &Graph, claim: &Claim, region: &Region) -> Option<Component> {
    let mut search = Search::new(graph, claim, region);
    search.pending.push(region.states().collect());
    while let Some(states) = search.pending.pop() {
        search.split(&states);
    }
    search.best
}

/// The data that Tarjan's algorithm (*Depth-first search and linear graph algorithms*, 1972) keeps
/// for a state. `met` is its discovery index, and `back` is its lowlink.
#[derive(Clone, Copy, Default)]
struct Visit {
    /// The serial number of the last call of `split` whose set contained this state.
    of: u32,
    /// The discovery index, or 0 if the state has not been visited.
    met: u32,
    back: u32,
    /// The serial number of the state's strongly connected component; 0 while it has none.
    component: u32,
}

struct Search<'g> {
    graph: &'g Graph,
    claim: &'g Claim,
    region: &'g Region,
    visits: Vec<Visit>,
    /// The number of calls of `split` so far. `met` and `components` count the discovered states
    /// and the completed components, over all those calls.
    sets: u32,
    met: u32,
    components: u32,
    /// Tarjan's stack: the visited states that have no component yet.
    open: Vec<Id>,
    /// The depth-first path, each state with the index of its next edge.
    path: Vec<(Id, usize)>,
    /// The sets of states that must still be split into strongly connected components.
    pending: Vec<Vec<Id>>,
    best: Option<Component>,
}

impl<'g> Search<'g> {
    fn new(graph: &'g Graph, claim: &'g Claim, region: &'g Region) -> Self {
        Self {
            graph,
            claim,
            region,
            visits: vec![Visit::default(); graph.states()],
            sets: 0,
            met: 0,
            components: 0,
            open: Vec::new(),
            path: Vec::new(),
            pending: Vec::new(),
            best: None,
        }
    }

    /// Splits `states` into strongly connected components, and tests each for fairness.
    fn split(&mut self, states: &[Id]) {
        self.sets += 1;
        for &state in states {
            self.visits[state as usize] = Visit { of: self.sets, ..Visit::default() };
        }
        for &state in states {
            if self.visits[state as usize].met == 0 {
                self.meet(state);
                self.follow();
            }
        }
    }

    fn meet(&mut self, state: Id) {
        self.met += 1;
        let visit = &mut self.visits[state as usize];
        (visit.met, visit.back) = (self.met, self.met);
        self.open.push(state);
        self.path.push((state, 0));
    }

    fn follow(&mut self) {
        while let Some((state, next)) = self.path.last_mut() {
            let state = *state;
            if let Some(edge) = self.graph.edges_of(state).get(*next) {
                *next += 1;
                let target = self.visits[edge.target as usize];
                if target.of != self.sets || target.component != 0 {
                    continue;
                }
                if target.met == 0 {
                    self.meet(edge.target);
                } else {
                    let visit = &mut self.visits[state as usize];
                    visit.back = visit.back.min(target.met);
                }
                continue;
            }
            self.path.pop();
            let visit = self.visits[state as usize];
            if let Some(&(before, _)) = self.path.last() {
                let before = &mut self.visits[before as usize];
                before.back = before.back.min(visit.back);
            }
            if visit.back == visit.met {
                self.close(state);
            }
        }
    }

    /// Pops the component whose root is `first` off the stack, and tests it for fairness.
    fn close(&mut self, first: Id) {
        let start = self.open.iter().rposition(|&state| state == first);
        let start = start.expect("a state that is left is open");
        let mut open = std::mem::take(&mut self.open);
        self.components += 1;
        for &state in &open[start..] {
            self.visits[state as usize].component = self.components;
        }
        self.judge(&open[start..]);
        open.truncate(start);
        self.open = open;
    }

    fn judge(&mut self, states: &[Id]) {
        let Claim { weak, strong, .. } = *self.claim;
        let mut sums = Sums { always: !0, ever: 0, taken: 0 };
        for &state in states {
            let enabled = self.graph.enabled(state);
            sums.always &= enabled;
            sums.ever |= enabled;
            for &edge in self.graph.edges_of(state) {
                let target = self.visits[edge.target as usize];
                if target.component == self.components && target.of == self.sets {
                    sums.taken |= self.graph.conditions(edge);
                }
            }
        }
        if weak & sums.always & !sums.taken != 0 {
            // The component violates weak fairness. So does every subset of it, where the condition
            // is also always enabled and never taken.
            return;
        }
        let unfair = strong & sums.ever & !sums.taken;
        if unfair != 0 {
            let mut rest = states.to_vec();
            rest.retain(|&state| self.graph.enabled(state) & unfair == 0);
            if !rest.is_empty() {
                self.pending.push(rest);
            }
            return;
        }
        self.keep(states);
    }

    fn keep(&mut self, states: &[Id]) {
        let stays = self.claim.stays;
        if stays != 0 && states.iter().all(|&state| self.graph.has(state, stays)) {
            // The predicate of the `<>[]` claim holds in every state of the component, so the
            // component is no counterexample.
            return;
        }
        let stops = states.len() == 1 && !self.graph.is_terminal(states[0]);
        let distances = states.iter().map(|&state| self.region.distances[state as usize]);
        let rank = (stops, distances.min().expect("a component has a state"));
        if self.best.as_ref().is_none_or(|best| rank < best.rank) {
            self.best = Some(Component { states: states.to_vec(), rank });
        }
    }
}

/// A summary of the fairness conditions in one strongly connected component.
struct Sums {
    /// The conditions that are enabled in every state of the component.
    always: Conditions,
    /// The conditions that are enabled in some state.
    ever: Conditions,
    /// The conditions that some edge within the component belongs to.
    taken: Conditions,
}
