//! Puts a shadow into any state, to test single steps.

use std::sync::Arc;

use super::{Element, Shadow, call, symbol};

impl Shadow<'_> {
    /// Sets the mutable symbol `name` to `value` at `arguments`, without executing a transition.
    /// For a relation, `value` is 0 (false) or 1 (true). The resulting state may be unreachable,
    /// and may violate the invariants.
    ///
    /// # Errors
    /// Fails if the symbol is immutable, or an argument or `value` is out of range for its sort.
    pub fn assume(&mut self, name: &str, arguments: &[usize], value: usize) -> Result<(), String> {
        let symbol = symbol(&self.state, name, arguments.len())?;
        let (declared, sizes) = (&self.state.spec.symbols[symbol], &self.state.sizes);
        if !declared.mutable {
            return Err(format!("{name} is immutable: set it with `Universe::define`"));
        }
        let entry =
            arguments.iter().zip(&declared.arguments).try_fold(0, |entry, (element, sort)| {
                (*element < sizes[*sort]).then(|| entry * sizes[*sort] + element)
            });
        let entry = entry.filter(|_| value < sizes[declared.sort]);
        let entry = entry.ok_or_else(|| {
            format!("{}: an argument or the value is out of range", call(name, arguments))
        })?;
        Arc::make_mut(&mut self.state.tables[symbol])[entry] = value as Element;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::{Specification, Universe};

    #[test]
    fn guards_read_what_was_assumed() {
        let text = "sort thread
            immutable relation vip(thread)
            mutable relation holds(thread)
            init !holds(T)
            transition unlock(t: thread)
              modifies holds
              & holds(t)
              & !new(holds(T))
            safety holds(A) & holds(B) -> A = B";
        let spec = Specification::read(text).unwrap();
        let mut shadow = Universe::new(&spec, &[("thread", 2)]).unwrap().start().unwrap();
        shadow.assume("holds", &[1], 1).unwrap();
        assert!(shadow.fire("unlock", &[0]).is_err());
        shadow.fire("unlock", &[1]).unwrap();
        for (name, thread, value) in [("holds", 2, 1), ("holds", 0, 2), ("vip", 0, 1)] {
            assert!(shadow.assume(name, &[thread], value).is_err());
        }
    }
}
