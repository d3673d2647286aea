//! An implementation whose map, labels or exceptions are wrong.

use bisim_proofs::cluster::{NodeMutation, NodeRefinement, Situation};
use bisim_proofs::evidence::ConformOptions;
use bisim_proofs::refinement::{
    AbstractAction, AbstractState, ConcreteAction, ConcreteState, Exception, Refinement,
};
use bisim_proofs::sampling::Scheduled;
use proptest::prelude::Strategy;

/// The right implementation, with its map and its labels exchanged, and one of its classes of
/// exceptions left out.
pub(crate) struct Wrong<I: Refinement> {
    pub(crate) right: I,
    pub(crate) map: fn(&ConcreteState<I>, AbstractState<I>) -> AbstractState<I>,
    pub(crate) label: fn(Vec<AbstractAction<I>>) -> Vec<AbstractAction<I>>,
    pub(crate) without: &'static str,
}

impl<I: NodeRefinement> NodeRefinement for Wrong<I> {
    type Node = I::Node;
    type Scope = I::Scope;

    /// Nothing is wrong yet.
    fn new(scope: I::Scope, bug: Option<NodeMutation<I::Node>>) -> Self {
        Self { right: I::new(scope, bug), map: |_, image| image, label: |label| label, without: "" }
    }

    fn memoized(self) -> Self {
        Self { right: self.right.memoized(), ..self }
    }

    fn scope(&self) -> &I::Scope {
        self.right.scope()
    }

    fn bounds(options: &ConformOptions) -> Vec<I::Scope> {
        I::bounds(options)
    }
}

impl<I: NodeRefinement> Refinement for Wrong<I> {
    type Concrete = I::Concrete;
    type Abstract = I::Abstract;

    fn name(&self) -> &'static str {
        self.right.name()
    }

    fn concrete(&self) -> &I::Concrete {
        self.right.concrete()
    }

    fn specification(&self) -> &I::Abstract {
        self.right.specification()
    }

    fn map(&self, state: &ConcreteState<I>) -> AbstractState<I> {
        (self.map)(state, self.right.map(state))
    }

    fn label(
        &self,
        before: &ConcreteState<I>,
        action: &ConcreteAction<I>,
        after: &ConcreteState<I>,
    ) -> Vec<AbstractAction<I>> {
        (self.label)(self.right.label(before, action, after))
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        let applies = [
            class::<I, 0>,
            class::<I, 1>,
            class::<I, 2>,
            class::<I, 3>,
            class::<I, 4>,
            class::<I, 5>,
            class::<I, 6>,
            class::<I, 7>,
            class::<I, 8>,
            class::<I, 9>,
            class::<I, 10>,
            class::<I, 11>,
        ];
        let classes = self.right.exceptions();
        assert!(classes.len() <= applies.len(), "extend `applies`");
        let kept = classes.into_iter().zip(applies).filter(|(class, _)| class.name != self.without);
        kept.map(|(Exception { name, reason, .. }, applies)| Exception { name, reason, applies })
            .collect()
    }
}

/// A class of the right implementation: conditions are plain functions, so that the place has to
/// be part of the type.
fn class<I: NodeRefinement, const PLACE: usize>(
    wrong: &Wrong<I>,
    state: &ConcreteState<I>,
    action: &AbstractAction<I>,
) -> bool {
    (wrong.right.exceptions()[PLACE].applies)(&wrong.right, state, action)
}

impl<I: Scheduled> Scheduled for Wrong<I> {
    const SAMPLED: &'static str = I::SAMPLED;
    const DONE: &'static str = I::DONE;
    const KINDS: &'static [(&'static str, u32)] = I::KINDS;

    fn kind_of(action: &ConcreteAction<I>) -> usize {
        I::kind_of(action)
    }

    fn scopes() -> impl Strategy<Value = I::Scope> {
        I::scopes()
    }

    fn situations() -> Vec<Situation<I::Node>> {
        vec![Situation::new("never", |_| false)]
    }

    fn done(&self, state: &ConcreteState<I>) -> bool {
        self.right.done(state)
    }
}
