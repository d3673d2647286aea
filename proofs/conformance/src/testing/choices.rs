//! A randomly chosen action, with the proptest state that is needed to shrink it.

use std::cell::RefCell;
use std::fmt::Debug;
use std::rc::Rc;

use proptest::strategy::{BoxedStrategy, Strategy as _, ValueTree};
use proptest::test_runner::{Config, TestRng, TestRunner};

use super::kinds::kind_name;

/// The maximum number of values sampled from a strategy to test whether it can generate an action.
const PROBES: usize = 128;
/// The number of distinct sampled actions of one variant beyond which a strategy is assumed to
/// generate every action of that variant.
const MANY: usize = 8;

/// The proptest state from which an action was generated.
pub(super) struct Draw<A> {
    /// The value tree that shrinks the action.
    pub(super) tree: RefCell<Box<dyn ValueTree<Value = A>>>,
    /// The random number generator before the draw.
    pub(super) rng: TestRng,
}

/// An action that a run tries next.
#[derive(Clone)]
pub(super) struct Choice<A> {
    pub(super) action: A,
    /// The state for shrinking, shared by all clones. `None` if no strategy generated the action.
    pub(super) draw: Option<Rc<Draw<A>>>,
}

impl<A: Debug + PartialEq> Choice<A> {
    pub(super) fn offered(action: A) -> Self {
        Self { action, draw: None }
    }

    /// Estimates whether `strategy` can generate this action, by sampling values (probes) from it.
    ///
    /// It cannot if no probe has the action's kind, or if the probes of that kind only repeat a few
    /// other actions. The first probe repeats the original draw, so an unchanged strategy passes
    /// however rare the action is.
    pub(super) fn fits(&self, strategy: &BoxedStrategy<A>) -> bool {
        let Some(draw) = &self.draw else { return true };
        let mut runner = TestRunner::new_with_rng(Config::default(), draw.rng.clone());
        let kind = kind_name(&self.action);
        let probes =
            (0..PROBES).map_while(|_| Some(strategy.new_tree(&mut runner).ok()?.current()));
        // The other sampled actions of this variant, each with whether it was sampled twice.
        let mut others: Vec<(A, bool)> = Vec::new();
        for probe in probes.filter(|probe| kind_name(probe) == kind) {
            if probe == self.action || others.len() == MANY {
                return true;
            }
            match others.iter_mut().find(|(other, _)| *other == probe) {
                Some((_, is_repeated)) => *is_repeated = true,
                None => others.push((probe, false)),
            }
        }
        others.iter().any(|(_, is_repeated)| !is_repeated)
    }
}
