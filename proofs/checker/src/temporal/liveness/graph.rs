//! The states and the steps between them.

use crate::temporal::numbering::Numbering;

/// A bit set of fairness conditions, or of facts (predicates that are true of a state).
pub type Conditions = u128;

/// A state's number: its index in the order in which the states were found, breadth first.
pub(super) type Id = u32;

/// A step that changes the state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    /// The state that it leads to.
    pub(super) target: Id,
    /// The index in `Graph::sets` of the fairness conditions that the step belongs to.
    label: u32,
}

/// A state graph for liveness checking. Build it breadth first: add each initial state with
/// [`begin`](Graph::begin), then [`explore`](Graph::explore) the states in the order of their
/// numbers, and add each new successor with [`find`](Graph::find).
#[derive(Debug, Default)]
pub struct Graph {
    /// For each explored state, the index of its first edge in `edges`.
    first_edges: Vec<usize>,
    edges: Vec<Edge>,
    /// For each explored state, the index in `sets` of the fairness conditions enabled in it.
    enabled: Vec<u32>,
    /// For each state, the index in `sets` of the predicates that are true in it.
    facts: Vec<u32>,
    /// For each state, the state from which it was first reached. An initial state is its own
    /// parent.
    parents: Vec<Id>,
    /// For each state, the number of steps on a shortest path from an initial state.
    pub(super) depths: Vec<u32>,
    sets: Numbering<Conditions>,
}

/// The states from which a liveness property requires its goal to be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// The initial states, as in `<>goal`.
    Initial,
    /// All states, as in `[]<>goal` and `<>[]stays`.
    Anywhere,
    /// The states that satisfy the predicate `p` with this bit, as in `p ~> goal`.
    Where(Conditions),
}

/// A liveness property with its fairness assumptions, in terms of the bit sets of a [`Graph`].
#[derive(Clone, Copy, Debug)]
pub struct Claim {
    /// The states from which the goal must be reached.
    pub start: Start,
    /// The bit of the state predicate that must eventually become true; 0 for none.
    pub goal: Conditions,
    /// The bit of the state predicate that must eventually stay true for ever; 0 for none. A
    /// behaviour violates the claim if this predicate is false infinitely often.
    pub stays: Conditions,
    /// The conditions (sets of steps) for which weak fairness is assumed.
    pub weak: Conditions,
    /// The conditions (sets of steps) for which strong fairness is assumed.
    pub strong: Conditions,
}

/// A counterexample to a liveness property: a path, followed by a cycle that repeats for ever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lasso {
    /// The numbers of the states from an initial state to the first state of the cycle.
    pub stem: Vec<u32>,
    /// The steps of the cycle, each as its fairness conditions and the number of its next state.
    /// The last step leads back to the end of the stem. Empty if that state stays for ever.
    pub cycle: Vec<(Conditions, u32)>,
}

impl Graph {
    /// A pseudo-condition that every step belongs to. It is disabled only in a terminal state.
    const STEP: Conditions = 1 << 127;
    /// The maximum number of fairness conditions, and of state predicates, in one graph.
    pub const MOST: usize = 127;

    /// Adds an initial state that satisfies the predicates in `facts`, and returns its number.
    ///
    /// # Panics
    /// If the number does not fit in 32 bits.
    pub fn begin(&mut self, facts: Conditions) -> u32 {
        let id = self.next_id();
        self.push(id, 0, facts)
    }

    /// Adds a state that was first reached from the state `parent`, and in which `facts` are true.
    /// Returns its number.
    ///
    /// # Panics
    /// If the number does not fit in 32 bits, or `parent` is not a state of the graph.
    pub fn find(&mut self, parent: u32, facts: Conditions) -> u32 {
        self.push(parent, self.depths[parent as usize] + 1, facts)
    }

    fn next_id(&self) -> Id {
        let id = u32::try_from(self.facts.len()).ok().filter(|&id| id < u32::MAX);
        id.expect("states are numbered in 32 bits")
    }

    fn push(&mut self, parent: Id, depth: u32, facts: Conditions) -> Id {
        let id = self.next_id();
        self.parents.push(parent);
        self.depths.push(depth);
        let facts = self.sets.number(&facts);
        self.facts.push(facts);
        id
    }

    /// Adds the outgoing steps of the lowest-numbered unexplored state. Each step has its fairness
    /// conditions and the number of its next state, or `None` if that state is outside the graph.
    /// Do not pass steps that leave the state unchanged.
    pub fn explore(&mut self, steps: impl IntoIterator<Item = (Conditions, Option<u32>)>) {
        let first = self.edges.len();
        self.first_edges.push(first);
        let mut enabled = 0;
        for (conditions, target) in steps {
            enabled |= conditions | Self::STEP;
            let Some(target) = target else { continue };
            let label = self.sets.number(&conditions);
            self.edges.push(Edge { target, label });
        }
        let enabled = self.sets.number(&enabled);
        self.enabled.push(enabled);
        // Merge the edges that have the same target and the same conditions.
        self.edges[first..].sort_unstable_by_key(|edge| (edge.target, edge.label));
        let mut last = first;
        for index in first..self.edges.len() {
            let edge = self.edges[index];
            let same = |other: Edge| (other.target, other.label) == (edge.target, edge.label);
            if index == first || !same(self.edges[last - 1]) {
                self.edges[last] = edge;
                last += 1;
            }
        }
        self.edges.truncate(last);
    }

    /// Removes the unexplored states and the edges to them. Those steps still count as enabled.
    pub(crate) fn drop_unexplored(&mut self) {
        let explored = self.explored();
        if explored == self.states() {
            return;
        }
        let mut kept = 0;
        for state in 0..explored {
            let end = self.first_edges.get(state + 1).copied().unwrap_or(self.edges.len());
            for index in std::mem::replace(&mut self.first_edges[state], kept)..end {
                self.edges[kept] = self.edges[index];
                kept += usize::from((self.edges[kept].target as usize) < explored);
            }
        }
        self.edges.truncate(kept);
        self.facts.truncate(explored);
        self.parents.truncate(explored);
        self.depths.truncate(explored);
    }

    /// Returns the number of states in the graph.
    pub fn states(&self) -> usize {
        self.facts.len()
    }

    /// Returns the number of edges in the graph.
    pub fn edges(&self) -> usize {
        self.edges.len()
    }

    /// Returns the number of states whose outgoing steps have been added.
    pub fn explored(&self) -> usize {
        self.enabled.len()
    }

    /// The edges of a state.
    pub(super) fn edges_of(&self, state: Id) -> &[Edge] {
        let state = state as usize;
        let end = self.first_edges.get(state + 1).copied().unwrap_or(self.edges.len());
        &self.edges[self.first_edges[state]..end]
    }

    /// Returns the fairness conditions that `edge` belongs to.
    pub(super) fn conditions(&self, edge: Edge) -> Conditions {
        self.sets.values[edge.label as usize]
    }

    /// Returns the fairness conditions that are enabled in `state`.
    pub(super) fn enabled(&self, state: Id) -> Conditions {
        self.sets.values[self.enabled[state as usize] as usize]
    }

    /// Returns whether no step leads away from a state.
    pub(super) fn is_terminal(&self, state: Id) -> bool {
        self.enabled(state) & Self::STEP == 0
    }

    /// Returns whether any of the predicates in the bit set `fact` is true in `state`.
    pub(super) fn has(&self, state: Id, fact: Conditions) -> bool {
        self.sets.values[self.facts[state as usize] as usize] & fact != 0
    }

    /// Returns whether the claim has a cause that is true in no state.
    pub(crate) fn lacks_cause(&self, claim: &Claim) -> bool {
        let Start::Where(cause) = claim.start else { return false };
        !(0..self.states() as Id).any(|state| self.has(state, cause))
    }

    /// Returns whether `state` starts a wait for the claim's goal: it matches `claim.start`, and
    /// the goal is false in it.
    pub(super) fn starts(&self, state: Id, claim: &Claim) -> bool {
        !self.has(state, claim.goal)
            && match claim.start {
                Start::Initial => self.depths[state as usize] == 0,
                Start::Anywhere => true,
                Start::Where(cause) => self.has(state, cause),
            }
    }

    /// Returns the states of a shortest path from an initial state to `state`.
    pub(super) fn path_to(&self, state: Id) -> Vec<Id> {
        let mut path = vec![state];
        let mut at = state;
        while self.parents[at as usize] != at {
            at = self.parents[at as usize];
            path.push(at);
        }
        path.reverse();
        path
    }
}
