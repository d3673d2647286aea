//! Checks that the formula of a derived relation defines it, and says nothing else.
//!
//! The prover assumes that formula in every state. If no value of the relation satisfied it in some
//! state, the proof would skip that state, and every step that leads there.

use std::collections::{BTreeMap, BTreeSet};

use super::Read;
use super::syntax::File;
use crate::logic::{Formula, Specification, Term, Variable};

/// Refuses a formula that is no definition. One that may be, in another form than
/// `r(X) <-> formula`, gets a condition for the solver.
pub(super) fn check(spec: &mut Specification, file: &File<'_>) -> Read<()> {
    let symbols = (0..file.symbols.len()).filter(|symbol| file.symbols[*symbol].derived);
    // For each relation, the symbols that it reads, and those through which it must not recur.
    let (mut reads, mut strict) = (BTreeMap::new(), Vec::new());
    for (index, symbol) in symbols.enumerate() {
        let (token, formula) = (file.symbols[symbol].name, spec.derived[index].formula.clone());
        let (name, mut barred) = (token.text, BTreeSet::new());
        if let Some((arguments, value)) = definition(symbol, &formula.term) {
            if let Some(free) = value.free_variables().difference(&arguments).next() {
                let free = &spec.variables[*free].name;
                return Err(token.error(format!(
                    "`{free}` is not an argument of the derived relation `{name}`: bind it on the \
                     right side with `exists {free}.` or `forall {free}.`"
                )));
            }
            // A monotone recursion has a fixed point in every state.
            not_positive(value, Some(true), &mut barred);
        } else {
            let Some(term) = has_a_value(spec, symbol, &formula.term) else {
                let cure = format!("write it as `{name}(X, ...) <-> formula`");
                return Err(token.error(format!("the formula does not define `{name}`: {cure}")));
            };
            spec.derived[index].is_total = Some(Formula::new(name.into(), formula.text, term));
            barred.extend(formula.reads.iter().filter(|other| **other != symbol));
        }
        reads.insert(symbol, formula.reads);
        strict.push((symbol, barred));
    }
    for (symbol, mut reached) in strict {
        let mut open = Vec::from_iter(reached.iter().copied());
        while let Some(next) = open.pop() {
            open.extend(reads.get(&next).into_iter().flatten().filter(|s| reached.insert(**s)));
        }
        if reached.contains(&symbol) {
            let token = file.symbols[symbol].name;
            let why = "a recursive derived relation may be undefined: remove the recursion";
            return Err(token.error(format!("`{}` depends on itself; {why}", token.text)));
        }
    }
    Ok(())
}

/// Splits a formula into its leading universal variables and the rest.
fn opened(mut term: &Term) -> (Vec<usize>, &Term) {
    let mut bound = Vec::new();
    while let Term::Quantified { all: true, variables, body } = term {
        bound.extend(variables);
        term = body;
    }
    (bound, term)
}

/// Recognizes `r(X, Y) <-> value` in either order. Returns the variables and the value.
fn definition(relation: usize, formula: &Term) -> Option<(BTreeSet<usize>, &Term)> {
    let Term::Equal(sides) = opened(formula).1 else { return None };
    [(&sides[0], &sides[1]), (&sides[1], &sides[0])].into_iter().find_map(|(target, value)| {
        let Term::Apply { symbol, arguments, .. } = target else { return None };
        let mut variables = BTreeSet::new();
        let is_new =
            |argument: &Term| matches!(argument, Term::Variable(v) if variables.insert(*v));
        (*symbol == relation && arguments.iter().all(is_new)).then_some((variables, value))
    })
}

/// Collects the symbols that occur negated, or with both polarities.
fn not_positive(term: &Term, positive: Option<bool>, found: &mut BTreeSet<usize>) {
    if let Term::Apply { symbol, .. } = term
        && positive != Some(true)
    {
        found.insert(*symbol);
    }
    for (index, child) in term.children().iter().enumerate() {
        let positive = match term {
            Term::Not(_) => positive.map(|positive| !positive),
            Term::And(_) | Term::Or(_) | Term::Quantified { .. } => positive,
            Term::If(_) if index > 0 => positive,
            _ => None,
        };
        not_positive(child, positive, found);
    }
}

/// Returns the claim that at each tuple true or false satisfies the formula. There is no such claim
/// if a conjunct relates two tuples.
fn has_a_value(spec: &mut Specification, relation: usize, formula: &Term) -> Option<Term> {
    let (first, sorts) = (spec.variables.len(), &spec.symbols[relation].arguments);
    spec.variables.extend(sorts.iter().map(|&sort| Variable { name: "X".into(), sort }));
    let tuple = Vec::from_iter(first..spec.variables.len());
    let mut cases = [Vec::new(), Vec::new()];
    for conjunct in formula.clone().conjuncts() {
        let (variables, body) = opened(&conjunct);
        for (case, value) in cases.iter_mut().zip([false, true]) {
            let (mut body, mut uses) = (body.clone(), Vec::new());
            assign(&mut body, relation, value, &mut uses);
            let arguments = uses.first().map_or(&[][..], Vec::as_slice);
            let is_plain = |argument: &Term| {
                argument.free_variables().iter().all(|variable| variables.contains(variable))
                    && !argument.symbols(false).contains(&relation)
            };
            if uses.iter().any(|other| other != arguments) || !arguments.iter().all(is_plain) {
                return None;
            }
            let elsewhere = tuple.iter().zip(arguments).map(|(variable, argument)| {
                Term::Equal(Box::new([Term::Variable(*variable), argument.clone()])).negated()
            });
            case.push(Term::Or(elsewhere.chain([body]).collect()).quantified(true, &variables));
        }
    }
    Some(Term::Or(cases.map(Term::And).into()).quantified(true, &tuple))
}

/// Replaces each use of a relation by a truth value, and collects the arguments of the uses.
fn assign(term: &mut Term, relation: usize, value: bool, uses: &mut Vec<Vec<Term>>) {
    let children: &mut [Term] = match term {
        Term::Apply { symbol, arguments, .. } if *symbol == relation => {
            uses.push(std::mem::take(arguments));
            *term = Term::Bool(value);
            return;
        }
        Term::Bool(_) | Term::Variable(_) => &mut [],
        Term::Apply { arguments: terms, .. } | Term::And(terms) | Term::Or(terms) => terms,
        Term::Not(body) | Term::Quantified { body, .. } => std::slice::from_mut(body),
        Term::Equal(terms) => &mut **terms,
        Term::If(terms) => &mut **terms,
    };
    children.iter_mut().for_each(|child| assign(child, relation, value, uses));
}
