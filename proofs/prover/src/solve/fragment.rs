//! Decides whether a condition is in the decidable fragment: EPR with stratified functions (Padon
//! et al. 2017, Paxos Made EPR).
//!
//! A function leads from the sorts of the universal variables in its arguments to the sort of its
//! value. So does an existential quantifier, as a Skolem function. Without a cycle of sorts there
//! are finitely many ground terms to try.

use std::collections::{BTreeMap, BTreeSet};

use crate::logic::{Assertion, BOOL, Specification, Term, Transition};

type Sorts = BTreeSet<usize>;

/// A cycle of sorts that ends where it begins; empty if the condition is in the fragment.
pub(super) fn cycle(
    spec: &Specification,
    transition: Option<&Transition>,
    assertions: &[Assertion<'_>],
) -> Vec<String> {
    let sorts = &spec.sorts;
    let edges = vec![Sorts::new(); sorts.len()];
    let mut graph = Graph { spec, transition, edges, sources: BTreeMap::new() };
    for assertion in assertions {
        graph.walk(assertion.term, Some(!assertion.negated), assertion.after);
    }
    let mut visited = Sorts::new();
    let found = (0..sorts.len()).find_map(|sort| graph.search(sort, &mut Vec::new(), &mut visited));
    found.into_iter().flatten().map(|sort| sorts[sort].clone()).collect()
}

struct Graph<'a> {
    spec: &'a Specification,
    transition: Option<&'a Transition>,
    edges: Vec<Sorts>,
    /// For each bound variable, the sorts of the universal variables on which it depends.
    sources: BTreeMap<usize, Sorts>,
}

impl Graph<'_> {
    fn sources_of(&self, term: &Term) -> Sorts {
        let free = term.free_variables();
        free.iter().filter_map(|variable| self.sources.get(variable)).flatten().copied().collect()
    }

    fn connect(&mut self, from: &Sorts, to: usize) {
        if to != BOOL {
            from.iter().for_each(|from| _ = self.edges[*from].insert(to));
        }
    }

    /// Adds the edges of a term. `positive` is its polarity, or `None` if it has both.
    fn walk(&mut self, term: &Term, positive: Option<bool>, after: bool) {
        let Self { spec, transition, .. } = *self;
        match term {
            Term::Bool(_) | Term::Variable(_) => {}
            Term::Not(term) => self.walk(term, positive.map(|positive| !positive), after),
            Term::And(terms) | Term::Or(terms) => self.walk_all(terms, positive, after),
            Term::Equal(sides) => self.walk_all(&**sides, None, after),
            Term::If(parts) => {
                self.walk(&parts[0], None, after);
                self.walk_all(&parts[1..], positive, after);
            }
            Term::Apply { symbol, new, arguments } => {
                self.walk_all(arguments, None, after);
                match transition.filter(|_| *new || after).and_then(|t| t.update_of(*symbol)) {
                    Some(update) => {
                        let outer = self.sources.clone();
                        let given: Vec<_> = arguments.iter().map(|a| self.sources_of(a)).collect();
                        self.sources.extend(update.variables.iter().copied().zip(given));
                        self.walk(&update.value, positive, false);
                        self.sources = outer;
                    }
                    None if spec.symbols[*symbol].sort == BOOL => {}
                    None => self.connect(&self.sources_of(term), spec.symbols[*symbol].sort),
                }
            }
            Term::Quantified { all, variables, body } => {
                let (universal, existential) = (positive != Some(!all), positive != Some(*all));
                let outer = if existential { self.sources_of(term) } else { Sorts::new() };
                for variable in variables {
                    let sort = spec.variables[*variable].sort;
                    self.connect(&outer, sort);
                    let sources = outer.iter().copied().chain(universal.then_some(sort));
                    self.sources.insert(*variable, sources.collect());
                }
                self.walk(body, positive, after);
                variables.iter().for_each(|variable| _ = self.sources.remove(variable));
            }
        }
    }

    fn walk_all(&mut self, terms: &[Term], positive: Option<bool>, after: bool) {
        terms.iter().for_each(|term| self.walk(term, positive, after));
    }

    fn search(
        &self,
        sort: usize,
        path: &mut Vec<usize>,
        visited: &mut Sorts,
    ) -> Option<Vec<usize>> {
        if let Some(start) = path.iter().position(|earlier| *earlier == sort) {
            return Some([&path[start..], &[sort]].concat());
        }
        if !visited.insert(sort) {
            return None;
        }
        path.push(sort);
        let found = self.edges[sort].iter().find_map(|next| self.search(*next, path, visited));
        path.pop();
        found
    }
}
