//! The verification conditions of a specification.

use std::sync::{Arc, OnceLock};

use super::fragment;
use crate::logic::{Assertion, BOOL, Formula, Specification, Symbol, Transition};

/// The kinds of conditions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    Consistent,
    Starts,
    Total,
    Initially,
    Preserves,
    Fires,
    NeverFires,
    Implied,
}

/// A question for the solver: is the conjunction of the [assertions](Self::assertions) satisfiable?
///
/// There is one for each pair of a transition and an invariant, so it holds no text of its own.
#[derive(Clone)]
pub(super) struct Condition<'a> {
    pub(super) spec: &'a Specification,
    pub(super) claim: Claim,
    /// The formulas that hold in the first state, beside the axioms.
    hypotheses: Arc<[&'a Formula]>,
    pub(super) transition: Option<&'a Transition>,
    /// The formula that must hold in the last state. Without one, the condition checks for vacuity:
    /// it holds if its assertions are satisfiable.
    pub(super) goal: Option<&'a Formula>,
    /// The sorts that have at least two elements.
    pub(super) plural: Vec<usize>,
    cycle: OnceLock<Vec<String>>,
}

impl<'a> Condition<'a> {
    pub(super) fn new(
        spec: &'a Specification,
        claim: Claim,
        hypotheses: Arc<[&'a Formula]>,
        transition: Option<&'a Transition>,
        goal: Option<&'a Formula>,
    ) -> Self {
        let (plural, cycle) = Default::default();
        Self { spec, claim, hypotheses, transition, goal, plural, cycle }
    }

    /// The formula of each derived relation excludes no state.
    pub(super) fn totality(spec: &'a Specification) -> Vec<Self> {
        let goals = spec.derived.iter().filter_map(|derived| derived.is_total.as_ref());
        goals.map(|goal| Self::new(spec, Claim::Total, Arc::from([]), None, Some(goal))).collect()
    }

    /// A safety property follows from the invariants in one state.
    pub(super) fn consequence(spec: &'a Specification, goal: &'a Formula) -> Self {
        Self::new(spec, Claim::Implied, spec.invariants.iter().collect(), None, Some(goal))
    }

    /// An invariant holds in the initial states.
    pub(super) fn initiation(spec: &'a Specification, goal: &'a Formula) -> Self {
        Self::new(spec, Claim::Initially, spec.inits.iter().collect(), None, Some(goal))
    }

    /// A transition preserves each invariant whose symbols it modifies.
    pub(super) fn consecution(
        spec: &'a Specification,
        invariants: &[&'a Formula],
        transition: &'a Transition,
    ) -> Vec<Self> {
        let any = Self::new(spec, Claim::Preserves, invariants.into(), Some(transition), None);
        let affected = invariants.iter().filter(|invariant| transition.affects(invariant));
        affected.map(|goal| Self { goal: Some(goal), ..any.clone() }).collect()
    }

    /// The axioms have a model, and there is an initial state.
    pub(super) fn consistency(spec: &'a Specification) -> [Self; 2] {
        [(Claim::Consistent, Arc::from([])), (Claim::Starts, spec.inits.iter().collect())]
            .map(|(claim, hypotheses)| Self::new(spec, claim, hypotheses, None, None))
    }

    /// Each transition can fire for a first time. The invariants hold then, and so does each
    /// initial condition that no other transition affects.
    pub(super) fn enabledness(spec: &'a Specification, invariants: &[&'a Formula]) -> Vec<Self> {
        let writers = spec.inits.iter().map(|init| {
            (init, spec.transitions.iter().filter(|t| t.affects(init)).take(2).collect())
        });
        let writers: Vec<(_, Vec<_>)> = writers.collect();
        let conditions = spec.transitions.iter().map(|transition| {
            let kept =
                writers.iter().filter(|(_, by)| by.iter().all(|t| t.name == transition.name));
            let hypotheses = kept.map(|(init, _)| *init).chain(invariants.to_vec()).collect();
            Self::new(spec, Claim::Fires, hypotheses, Some(transition), None)
        });
        conditions.collect()
    }

    /// The name of the transition, if there is one.
    pub(super) fn subject(&self) -> &'a str {
        self.transition.map_or("", |transition| &transition.name)
    }

    pub(super) fn name(&self) -> String {
        let (transition, goal) = (self.subject(), self.goal.map_or("", |goal| &goal.name));
        match self.claim {
            Claim::Consistent => "the axioms are consistent".into(),
            Claim::Starts => "there is an initial state".into(),
            Claim::Total => format!("the formula of {goal} defines it in every state"),
            Claim::Initially => format!("{goal} holds initially"),
            Claim::Preserves => format!("{transition} preserves {goal}"),
            Claim::Fires => format!("{transition} can fire"),
            Claim::NeverFires => format!("{transition} never fires"),
            Claim::Implied => format!("the invariants imply {goal}"),
        }
    }

    /// A cycle of sorts that puts the condition outside the decidable fragment, or nothing.
    pub(super) fn cycle(&self) -> &[String] {
        self.cycle.get_or_init(|| fragment::cycle(self.spec, self.transition, &self.assertions()))
    }

    /// The same condition with at least two elements of these sorts.
    pub(super) fn with_two_of(&self, sorts: &[usize]) -> Self {
        Self { plural: sorts.to_vec(), ..self.clone() }
    }

    /// The same condition with fewer invariants as hypotheses, which is easier to solve and implies
    /// this one. It drops those with a function that neither the goal nor the transition reads:
    /// each function multiplies the ground terms. If `strict`, the same goes for relations.
    pub(super) fn focused(&self, strict: bool) -> Option<Self> {
        let mut relevant = self.goal?.reads.clone();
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
        let kept = self.hypotheses.iter().filter(|formula| formula.reads.iter().all(stays));
        let hypotheses: Arc<[_]> = kept.copied().collect();
        (hypotheses.len() < self.hypotheses.len())
            .then(|| Self::new(self.spec, self.claim, hypotheses, self.transition, self.goal))
    }

    /// The assertions. The updates of the transition are definitions, and not among them.
    pub(super) fn assertions(&self) -> Vec<Assertion<'a>> {
        let assert = |term, after| Assertion { term, after, negated: false };
        let Specification { axioms, derived, .. } = self.spec;
        // A formula is no hypothesis for the claim that it can hold.
        let derived = derived.iter().filter(|d| self.claim != Claim::Total || d.is_total.is_none());
        let derived = derived.map(|derived| &derived.formula);
        let before = axioms.iter().chain(derived.clone()).chain(self.hypotheses.iter().copied());
        let mut all: Vec<_> = before.map(|formula| assert(&formula.term, false)).collect();
        if let Some(transition) = self.transition {
            all.extend(transition.guards.iter().map(|guard| assert(&guard.term, false)));
            all.extend(transition.constraints.iter().map(|term| assert(term, false)));
            all.extend(derived.map(|formula| assert(&formula.term, true)));
        }
        all.extend(self.goal.map(|goal| Assertion {
            term: &goal.term,
            after: true,
            negated: true,
        }));
        all
    }
}
