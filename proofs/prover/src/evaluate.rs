//! Evaluates one-state terms in a finite structure.
//!
//! Variables get their values one at a time, and the logic has a third value for "not known yet".
//! So a quantifier or an update skips all tuples that the first few variables already decide.

use std::ops::Range;
use std::sync::Arc;

use crate::logic::{Specification, Term, Update};

/// An element of a sort, numbered from 0. False is 0, and true is 1.
pub(crate) type Element = u16;

/// The value of a term that depends on a variable without a value.
const UNKNOWN: Element = Element::MAX;
/// An unknown value that equals the old value of the symbol under update.
const UNCHANGED: Element = UNKNOWN - 1;
/// The limit for the entries of one table.
const MAX_ENTRIES: usize = 1 << 26;

/// Finite sorts, and for each symbol its values in the lexicographic order of the arguments.
#[derive(Clone, Debug)]
pub(crate) struct Structure<'a> {
    pub(crate) spec: &'a Specification,
    pub(crate) sizes: Arc<[usize]>,
    pub(crate) tables: Vec<Arc<[Element]>>,
}

impl<'a> Structure<'a> {
    /// The structure in which every value is 0; `None` if a sort is empty or too large.
    pub(crate) fn new(spec: &'a Specification, sizes: Vec<usize>) -> Option<Self> {
        if !sizes.iter().all(|size| (1..UNCHANGED.into()).contains(size)) {
            return None;
        }
        let tables = spec.symbols.iter().map(|symbol| {
            let entries = symbol.arguments.iter().try_fold(1, |n, s| sizes[*s].checked_mul(n))?;
            (entries <= MAX_ENTRIES).then(|| vec![0; entries].into())
        });
        Some(Self { spec, tables: tables.collect::<Option<_>>()?, sizes: sizes.into() })
    }

    /// Calls `visit` with each tuple of arguments of a symbol, and with its value there.
    pub(crate) fn each_entry(&self, symbol: usize, visit: &mut dyn FnMut(&[usize], usize)) {
        let sorts = &self.spec.symbols[symbol].arguments;
        let mut tuple = vec![0; sorts.len()];
        for value in self.tables[symbol].iter() {
            visit(&tuple, (*value).into());
            for (element, sort) in tuple.iter_mut().zip(sorts).rev() {
                *element += 1;
                if *element < self.sizes[*sort] {
                    break;
                }
                *element = 0;
            }
        }
    }

    /// Changes the tables. One that a clone shares is copied first.
    pub(crate) fn apply(&mut self, writes: Vec<Write>) {
        for Write { symbol, entries, value } in writes {
            Arc::make_mut(&mut self.tables[symbol])[entries].fill(value);
        }
    }

    /// An evaluator in which these variables have these values.
    pub(crate) fn with(&self, variables: &[usize], elements: &[usize]) -> Evaluator<'_> {
        let mut values = vec![UNKNOWN; self.spec.variables.len()];
        for (variable, element) in variables.iter().zip(elements) {
            values[*variable] = *element as Element;
        }
        Evaluator { structure: self, values, updating: None }
    }
}

/// A new value for adjacent entries of a table.
pub(crate) struct Write {
    symbol: usize,
    entries: Range<usize>,
    value: Element,
}

pub(crate) struct Evaluator<'a> {
    structure: &'a Structure<'a>,
    values: Vec<Element>,
    updating: Option<&'a Update>,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn holds(&mut self, formula: &Term) -> bool {
        self.value(formula) == 1
    }

    /// Computes the effect of an update, for [`Structure::apply`].
    pub(crate) fn writes(&mut self, update: &'a Update) -> Vec<Write> {
        let (entries, mut writes) = (self.structure.tables[update.symbol].len(), Vec::new());
        self.updating = Some(update);
        self.fill(update, &update.variables, 0..entries, &mut writes);
        self.updating = None;
        writes
    }

    fn size_of(&self, variable: usize) -> usize {
        self.structure.sizes[self.structure.spec.variables[variable].sort]
    }

    fn fill(
        &mut self,
        update: &Update,
        open: &[usize],
        entries: Range<usize>,
        writes: &mut Vec<Write>,
    ) {
        match self.value(&update.value) {
            UNCHANGED => {}
            UNKNOWN => {
                let length = entries.len() / self.size_of(open[0]);
                for (element, start) in (0..).zip(entries.step_by(length)) {
                    self.values[open[0]] = element;
                    self.fill(update, &open[1..], start..start + length, writes);
                }
                self.values[open[0]] = UNKNOWN;
            }
            value => writes.push(Write { symbol: update.symbol, entries, value }),
        }
    }

    fn known(&mut self, term: &Term) -> Option<Element> {
        let value = match term {
            Term::Variable(variable) => self.values[*variable],
            _ => self.value(term),
        };
        (value < UNCHANGED).then_some(value)
    }

    fn value(&mut self, term: &Term) -> Element {
        match term {
            Term::Bool(value) => (*value).into(),
            Term::Variable(variable) => self.values[*variable],
            Term::Apply { symbol, arguments, .. } => self.apply(*symbol, arguments),
            Term::Not(term) => self.known(term).map_or(UNKNOWN, |value| 1 - value),
            Term::And(terms) => self.junction(terms, 1),
            Term::Or(terms) => self.junction(terms, 0),
            Term::Equal(sides) => match (self.known(&sides[0]), self.known(&sides[1])) {
                (Some(left), Some(right)) => (left == right).into(),
                _ => UNKNOWN,
            },
            Term::If(parts) => match self.known(&parts[0]) {
                Some(1) => self.value(&parts[1]),
                Some(_) => self.value(&parts[2]),
                None => UNKNOWN,
            },
            Term::Quantified { all, variables, body } => {
                self.quantified((*all).into(), variables, body)
            }
        }
    }

    fn apply(&mut self, symbol: usize, arguments: &[Term]) -> Element {
        let Structure { spec, sizes, tables } = self.structure;
        let mut index = 0;
        for (argument, sort) in arguments.iter().zip(&spec.symbols[symbol].arguments) {
            let Some(element) = self.known(argument) else {
                let is_old_value = self.updating.is_some_and(|update| {
                    let mut pairs = arguments.iter().zip(&update.variables);
                    update.symbol == symbol
                        && pairs.all(|(a, v)| matches!(a, Term::Variable(a) if a == v))
                });
                return if is_old_value { UNCHANGED } else { UNKNOWN };
            };
            index = index * sizes[*sort] + usize::from(element);
        }
        tables[symbol][index]
    }

    /// A conjunction if `neutral` is 1, and a disjunction if it is 0.
    fn junction(&mut self, terms: &[Term], neutral: Element) -> Element {
        let mut result = neutral;
        for term in terms {
            match self.value(term) {
                value if value == neutral => {}
                open @ (UNCHANGED | UNKNOWN) => result = result.max(open),
                decisive => return decisive,
            }
        }
        result
    }

    fn quantified(&mut self, neutral: Element, variables: &[usize], body: &Term) -> Element {
        let known = self.known(body);
        let (None, [first, rest @ ..]) = (known, variables) else {
            return known.unwrap_or(UNKNOWN);
        };
        let mut results = (0..self.size_of(*first)).map(|element| {
            self.values[*first] = element as Element;
            self.quantified(neutral, rest, body)
        });
        let result = results.find(|result| *result != neutral).unwrap_or(neutral);
        self.values[*first] = UNKNOWN;
        result
    }
}
