//! The verification conditions of a specification.

use crate::logic::{BOOL, Formula, Specification, Symbol, Term, Transition};

/// A question for the solver: is the conjunction of the [assertions](Self::assertions) satisfiable?
#[derive(Clone)]
pub(super) struct Condition<'a> {
    pub(super) spec: &'a Specification,
    pub(super) name: String,
    /// The formulas that hold in the first state, beside the axioms.
    hypotheses: Vec<&'a Formula>,
    pub(super) transition: Option<&'a Transition>,
    /// The formula that must hold in the last state. Without one, the condition checks for vacuity:
    /// it holds if its assertions are satisfiable.
    pub(super) goal: Option<&'a Formula>,
}

pub(super) struct Assertion<'a> {
    pub(super) term: &'a Term,
    /// True if the whole formula is read in the state after the transition.
    pub(super) after: bool,
    pub(super) negated: bool,
}

impl<'a> Condition<'a> {
    /// A safety property follows from the invariants in one state.
    pub(super) fn consequence(spec: &'a Specification, goal: &'a Formula) -> Self {
        let name = format!("the invariants imply {}", goal.name);
        let hypotheses = spec.invariants.iter().collect();
        Self { spec, name, hypotheses, transition: None, goal: Some(goal) }
    }

    /// An invariant holds in the initial states.
    pub(super) fn initiation(spec: &'a Specification, goal: &'a Formula) -> Self {
        let (name, hypotheses) = (format!("{} holds initially", goal.name), spec.inits.iter());
        Self { spec, name, hypotheses: hypotheses.collect(), transition: None, goal: Some(goal) }
    }

    /// A transition preserves each invariant whose symbols it modifies.
    pub(super) fn consecution(
        spec: &'a Specification,
        invariants: &[&'a Formula],
        transition: &'a Transition,
    ) -> Vec<Self> {
        let affected = invariants.iter().filter(|invariant| transition.affects(&invariant.term));
        let conditions = affected.map(|goal| Self {
            spec,
            name: format!("{} preserves {}", transition.name, goal.name),
            hypotheses: invariants.to_vec(),
            transition: Some(transition),
            goal: Some(goal),
        });
        conditions.collect()
    }

    /// The axioms have a model, and there is an initial state.
    pub(super) fn consistency(spec: &'a Specification) -> [Self; 2] {
        let inits = spec.inits.iter().collect();
        [("the axioms are consistent", Vec::new()), ("there is an initial state", inits)].map(
            |(name, hypotheses)| Self {
                spec,
                name: name.into(),
                hypotheses,
                transition: None,
                goal: None,
            },
        )
    }

    /// Each transition can fire for a first time. The invariants hold then, and so does each
    /// initial condition that no other transition affects.
    pub(super) fn enabledness(spec: &'a Specification, invariants: &[&'a Formula]) -> Vec<Self> {
        let writers = spec.inits.iter().map(|init| {
            (init, spec.transitions.iter().filter(|t| t.affects(&init.term)).take(2).collect())
        });
        let writers: Vec<(_, Vec<_>)> = writers.collect();
        let conditions = spec.transitions.iter().map(|transition| {
            let kept =
                writers.iter().filter(|(_, by)| by.iter().all(|t| t.name == transition.name));
            let hypotheses = kept.map(|(init, _)| *init).chain(invariants.to_vec()).collect();
            let name = format!("{} can fire", transition.name);
            Self { spec, name, hypotheses, transition: Some(transition), goal: None }
        });
        conditions.collect()
    }

    /// The same condition with fewer invariants as hypotheses, which is easier to solve and implies
    /// this one. It drops those with a function that neither the goal nor the transition reads:
    /// each function multiplies the ground terms. If `strict`, the same goes for relations.
    pub(super) fn focused(&self, strict: bool) -> Option<Self> {
        let mut relevant = self.goal?.term.symbols(false);
        if let Some(Transition { guards, updates, constraints, .. }) = self.transition {
            let updates = updates.iter().filter(|update| relevant.contains(&update.symbol));
            let mut terms: Vec<_> = updates.map(|update| &update.value).collect();
            terms.extend(guards.iter().map(|guard| &guard.term).chain(constraints));
            relevant.extend(terms.iter().flat_map(|term| term.symbols(false)));
        }
        let stays = |index: &usize| {
            let Symbol { mutable, sort, arguments, .. } = &self.spec.symbols[*index];
            !mutable
                || relevant.contains(index)
                || !strict && (*sort == BOOL || arguments.is_empty())
        };
        let mut focused = self.clone();
        focused.hypotheses.retain(|formula| formula.term.symbols(false).iter().all(stays));
        (focused.hypotheses.len() < self.hypotheses.len()).then_some(focused)
    }

    /// The assertions. The updates of the transition are definitions, and not among them.
    pub(super) fn assertions(&self) -> Vec<Assertion<'a>> {
        let assert = |term, after| Assertion { term, after, negated: false };
        let Specification { axioms, derived, .. } = self.spec;
        let before = axioms.iter().chain(derived).chain(self.hypotheses.iter().copied());
        let mut all: Vec<_> = before.map(|formula| assert(&formula.term, false)).collect();
        if let Some(transition) = self.transition {
            all.extend(transition.guards.iter().map(|guard| assert(&guard.term, false)));
            all.extend(transition.constraints.iter().map(|term| assert(term, false)));
            all.extend(derived.iter().map(|formula| assert(&formula.term, true)));
        }
        all.extend(self.goal.map(|goal| Assertion {
            term: &goal.term,
            after: true,
            negated: true,
        }));
        all
    }
}
