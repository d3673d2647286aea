//! A chosen action, with the draw that produced it.

use std::cell::RefCell;
use std::fmt::Debug;
use std::rc::Rc;

use proptest::strategy::{BoxedStrategy, Strategy as _, ValueTree};
use proptest::test_runner::{Config, TestRng, TestRunner};

use super::kinds::kind_name;

/// The most draws with which shrinking asks whether a strategy has an action.
const PROBES: usize = 128;
/// The number of distinct actions of one kind from which the probes cannot list that kind.
const MANY: usize = 8;

/// The origin of a drawn action.
pub(super) struct Draw<A> {
    /// The simpler forms of the action.
    pub(super) tree: RefCell<Box<dyn ValueTree<Value = A>>>,
    /// The random number generator before the draw.
    pub(super) rng: TestRng,
}

/// An action that a run tries next.
#[derive(Clone)]
pub(super) struct Choice<A> {
    pub(super) action: A,
    /// `None` if the action was offered, and not drawn. All copies of a choice share it.
    pub(super) draw: Option<Rc<Draw<A>>>,
}

impl<A: Debug + PartialEq> Choice<A> {
    pub(super) fn offered(action: A) -> Self {
        Self { action, draw: None }
    }

    /// Returns whether a strategy can draw this action, as far as some probes can tell.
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
        // The other actions of the kind, each with whether it has come again.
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
