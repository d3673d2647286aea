//! Processes that are equal but for their names.

use std::fmt;
use std::sync::Arc;

/// The processes of a model that could take each other's names: of all states that differ in these
/// names only, a search needs to explore one.
pub struct Symmetry<S> {
    /// The number of these processes.
    pub processes: usize,
    /// Gives the processes other names: the one that was `order[i]` is now `i`.
    pub rename: fn(&S, order: &[usize]) -> S,
    representative: Arc<dyn Fn(&S) -> S + Send + Sync>,
}

impl<S: 'static> Symmetry<S> {
    /// Processes that are equal. `facts` is all that a state says of one of them, without its name.
    ///
    /// A state may say something of each process, but nothing of two of them: it does not say that
    /// one has voted for the other, for example.
    pub fn new<F: Ord + 'static>(
        processes: usize,
        facts: fn(&S, usize) -> F,
        rename: fn(&S, &[usize]) -> S,
    ) -> Self {
        let representative = move |state: &S| {
            let mut order: Vec<_> = (0..processes).collect();
            order.sort_by_cached_key(|process| facts(state, *process));
            rename(state, &order)
        };
        Self::with_representative(processes, rename, representative)
    }

    /// Processes that are equal, with any function that picks the representative of a state. States
    /// with one representative must be bisimilar, and agree in every property.
    pub fn with_representative(
        processes: usize,
        rename: fn(&S, &[usize]) -> S,
        representative: impl Fn(&S) -> S + Send + Sync + 'static,
    ) -> Self {
        Self { processes, rename, representative: Arc::new(representative) }
    }

    /// The state that stands for all those that differ from this one in the names only.
    pub fn representative(&self, state: &S) -> S {
        (self.representative)(state)
    }
}

impl<S> fmt::Debug for Symmetry<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} equal processes", self.processes)
    }
}
