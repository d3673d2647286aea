//! Executes a specification on finite sorts. The elements of a sort are the numbers from 0.

mod assume;

use crate::evaluate::{Element, Structure};
use crate::logic::{BOOL, Formula, Specification, Update};

/// A builder for a [`Shadow`], which fixes the size of each sort of a specification and the values
/// of its immutable symbols (relations, functions and constants).
///
/// The elements of a sort of size `n` are `0..n`. An undefined symbol is 0 or false everywhere.
#[derive(Clone, Debug)]
pub struct Universe<'a>(Structure<'a>);

impl<'a> Universe<'a> {
    /// Creates a universe for `spec`. `sizes` gives each sort's name and number of elements.
    ///
    /// # Errors
    /// Fails if a sort is missing from `sizes`, empty or too large, or `spec` has derived
    /// relations.
    pub fn new(spec: &'a Specification, sizes: &[(&str, usize)]) -> Result<Self, String> {
        if !spec.derived.is_empty() {
            return Err("a derived relation cannot be executed: use a `definition` instead".into());
        }
        let sizes = spec.sorts.iter().map(|sort| {
            let size = [("bool", 2)].iter().chain(sizes).find(|(name, _)| name == sort);
            size.map(|(_, size)| *size)
                .ok_or_else(|| format!("give `Universe::new` a size for the sort {sort}"))
        });
        let structure = Structure::new(spec, sizes.collect::<Result<_, _>>()?);
        structure.map(Self).ok_or_else(|| "a sort is empty or too large: change its size".into())
    }

    /// Defines the relation, function or constant `name` by calling `value` on every tuple of
    /// arguments. `value` returns a `bool` for a relation, and an element's number otherwise.
    ///
    /// # Errors
    /// Fails if there is no symbol `name` with `N` arguments, or a value is out of range.
    pub fn define<const N: usize, T: Into<usize>>(
        mut self,
        name: &str,
        value: impl Fn([usize; N]) -> T,
    ) -> Result<Self, String> {
        let (symbol, mut values) = (symbol(&self.0, name, N)?, Vec::new());
        self.0.each_entry(symbol, &mut |tuple, _| values.push(value(array(tuple)).into()));
        self.set(symbol, &values).map(|()| self)
    }

    /// Defines the binary relation `name` as the order `<=` on the numbers of the elements.
    ///
    /// # Errors
    /// Fails in the same cases as [`define`](Self::define).
    pub fn order(self, name: &str) -> Result<Self, String> {
        self.define(name, |[left, right]| left <= right)
    }

    /// Assigns the elements 0, 1, 2 and so on to the named constants, in the order given.
    ///
    /// # Errors
    /// Fails in the same cases as [`define`](Self::define).
    pub fn enumerate(self, constants: &[&str]) -> Result<Self, String> {
        let mut constants = constants.iter().enumerate();
        constants.try_fold(self, |universe, (element, name)| universe.define(name, |[]| element))
    }

    fn set(&mut self, symbol: usize, values: &[usize]) -> Result<(), String> {
        let declared = &self.0.spec.symbols[symbol];
        if values.iter().any(|value| *value >= self.0.sizes[declared.sort]) {
            return Err(format!("a value of {} is out of range for its sort", declared.name));
        }
        self.0.tables[symbol] = values.iter().map(|value| *value as Element).collect();
        Ok(())
    }

    /// Returns a [`Shadow`] in the specification's initial state. It computes that state from the
    /// `init` declarations that assign a value, such as `!r(X)` or `r(X) <-> formula`.
    ///
    /// # Errors
    /// Fails if an axiom or an `init` declaration is false in that state, and names it.
    pub fn start(self) -> Result<Shadow<'a>, String> {
        let Self(mut state) = self;
        let spec = state.spec;
        let conjuncts = spec.inits.iter().flat_map(|init| init.term.clone().conjuncts());
        let updates = conjuncts.filter_map(|conjunct| Update::of(&conjunct, false));
        for update in updates.filter(|update| spec.symbols[update.symbol].mutable) {
            state.apply(state.with(&[], &[]).writes(&update));
        }
        let shadow = Shadow { state, fired: Vec::new() };
        shadow.check(&spec.axioms)?;
        shadow.check(&spec.inits).map(|()| shadow)
    }
}

/// An interpreter that executes a specification on finite sorts, one transition at a time and
/// without a solver. Tests compare its state with that of a model or an implementation.
///
/// The state is always reachable, unless [`assume`](Self::assume) has changed it. The elements of a
/// sort are numbered from 0. Cloning is cheap.
///
/// A method that takes a name fails if the name is unknown or the arguments do not match it.
#[derive(Clone, Debug)]
pub struct Shadow<'a> {
    state: Structure<'a>,
    fired: Vec<&'a str>,
}

impl<'a> Shadow<'a> {
    /// Executes the transition `name` with `arguments`: checks its guards, and applies its updates.
    ///
    /// # Errors
    /// Fails without changing the state if a guard is false, or the transition constrains the next
    /// state in another way than by assignments such as `new(r(X)) <-> formula`.
    pub fn fire(&mut self, name: &str, arguments: &[usize]) -> Result<(), String> {
        let spec = self.state.spec;
        let fail = |why: &str| Err(format!("{}: {why}", call(name, arguments)));
        let Some(transition) = spec.transitions.iter().find(|t| t.name == name) else {
            return fail("the specification has no transition of this name");
        };
        let sizes = transition.parameters.iter().map(|p| self.state.sizes[spec.variables[*p].sort]);
        if sizes.len() != arguments.len() || sizes.zip(arguments).any(|(size, a)| *a >= size) {
            return fail("the number of arguments is wrong, or an argument is out of range");
        }
        if !transition.constraints.is_empty() {
            return fail("only guards and updates `new(r(X)) <-> formula` can be executed");
        }
        let mut before = self.state.with(&transition.parameters, arguments);
        if let Some(guard) = transition.guards.iter().find(|guard| !before.holds(&guard.term)) {
            return fail(&format!("the guard {} is false", guard.text));
        }
        let writes = transition.updates.iter().flat_map(|u| before.writes(u)).collect();
        self.state.apply(writes);
        self.fired.push(&transition.name);
        Ok(())
    }

    /// Returns the names of the transitions executed since the previous call, oldest first.
    pub fn take_fired(&mut self) -> Vec<&'a str> {
        std::mem::take(&mut self.fired)
    }

    /// The values of a symbol whose arguments begin with `prefix`, and the sorts of the others.
    fn row(&self, name: &str, prefix: &[usize], rest: usize) -> Result<Row<'_>, String> {
        let symbol = symbol(&self.state, name, prefix.len() + rest)?;
        let (given, open) = self.state.spec.symbols[symbol].arguments.split_at(prefix.len());
        let mut row = &*self.state.tables[symbol];
        for (element, sort) in prefix.iter().zip(given) {
            let part = row.chunks(row.len() / self.state.sizes[*sort]).nth(*element);
            row = part.ok_or_else(|| {
                format!("{}: an argument is out of range for its sort", call(name, prefix))
            })?;
        }
        Ok((row, open))
    }

    /// Returns the current value of the symbol `name` at `arguments`: the number of an element for
    /// a function or constant, and 0 (false) or 1 (true) for a relation.
    ///
    /// # Errors
    /// Fails if `name` is unknown, or the arguments do not match its declaration.
    pub fn value(&self, name: &str, arguments: &[usize]) -> Result<usize, String> {
        Ok(self.row(name, arguments, 0)?.0[0].into())
    }

    /// Checks that the symbol `name` currently has the value `expected` at `arguments`.
    ///
    /// # Errors
    /// Fails with a message that gives both values if they differ.
    pub fn equals(&self, name: &str, arguments: &[usize], expected: usize) -> Result<(), String> {
        let found = self.value(name, arguments)?;
        if found == expected {
            return Ok(());
        }
        let sort = self.state.spec.symbols[symbol(&self.state, name, arguments.len())?].sort;
        let [found, expected] = [found, expected]
            .map(|value| if sort == BOOL { (value == 1).to_string() } else { value.to_string() });
        Err(format!("{} is {found} in the specification, not {expected}", call(name, arguments)))
    }

    /// Checks that the relation `name` is true for `tuple` in the current state.
    ///
    /// # Errors
    /// Fails if the relation is false for `tuple`.
    pub fn has(&self, name: &str, tuple: &[usize]) -> Result<(), String> {
        self.equals(name, tuple, 1)
    }

    /// Finds the lexicographically greatest tuple of the relation `name` that starts with `prefix`,
    /// and returns its remaining `N` elements.
    ///
    /// # Errors
    /// Fails if the relation has no tuple that starts with `prefix`.
    pub fn find<const N: usize>(&self, name: &str, prefix: &[usize]) -> Result<[usize; N], String> {
        let (row, sorts) = self.row(name, prefix, N)?;
        let missing = || format!("the relation {name} has no tuple that starts with {prefix:?}");
        let mut index = row.iter().rposition(|value| *value == 1).ok_or_else(missing)?;
        let mut tuple = [0; N];
        for (element, sort) in tuple.iter_mut().zip(sorts).rev() {
            (index, *element) = (index / self.state.sizes[*sort], index % self.state.sizes[*sort]);
        }
        Ok(tuple)
    }

    /// Checks that the symbol `name` equals the function `expected` on every tuple of arguments.
    /// `expected` returns a `bool` for a relation, and an element's number otherwise.
    ///
    /// # Errors
    /// Fails with a message that describes the first difference.
    pub fn agrees<const N: usize, T: Into<usize>>(
        &self,
        name: &str,
        expected: impl Fn([usize; N]) -> T,
    ) -> Result<(), String> {
        self.compare(name, N, &|tuple| expected(array(tuple)).into())
    }

    fn compare(
        &self,
        name: &str,
        arity: usize,
        expected: &dyn Fn(&[usize]) -> usize,
    ) -> Result<(), String> {
        let mut result = Ok(());
        self.state.each_entry(symbol(&self.state, name, arity)?, &mut |tuple, value| {
            if value != expected(tuple) && result.is_ok() {
                result = self.equals(name, tuple, expected(tuple));
            }
        });
        result
    }

    /// Checks that every `safety` and `invariant` declaration is true in the current state.
    ///
    /// # Errors
    /// Fails with a message that names the first false declaration.
    pub fn check_invariants(&self) -> Result<(), String> {
        self.check(&self.state.spec.safety)?;
        self.check(&self.state.spec.invariants)
    }

    fn check(&self, formulas: &[Formula]) -> Result<(), String> {
        let mut state = self.state.with(&[], &[]);
        let violated = formulas.iter().find(|formula| !state.holds(&formula.term));
        violated.map_or(Ok(()), |formula| Err(format!("{} is false", formula.name)))
    }
}

type Row<'a> = (&'a [Element], &'a [usize]);

fn symbol(structure: &Structure<'_>, name: &str, arity: usize) -> Result<usize, String> {
    let mut symbols = structure.spec.symbols.iter();
    let found = symbols.position(|symbol| symbol.arguments.len() == arity && symbol.name == name);
    found.ok_or_else(|| format!("the specification has no symbol {name} with {arity} argument(s)"))
}

fn array<const N: usize>(tuple: &[usize]) -> [usize; N] {
    *tuple.first_chunk().expect("the arity was checked")
}

fn call(name: &str, arguments: &[usize]) -> String {
    crate::report::call(name, &arguments.iter().map(usize::to_string).collect::<Vec<_>>())
}
