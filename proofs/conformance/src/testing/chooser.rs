//! The random choice of the next action, from the model's list of actions or from a strategy.

use std::cell::RefCell;
use std::rc::Rc;

use proptest::strategy::{BoxedStrategy, Strategy as _, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::choices::{Choice, Draw};
use super::runs::{Outlook, System};
use crate::rng::Rng;

/// The maximum number of actions that are drawn from a strategy to find one that is enabled.
pub(super) const DRAWS: usize = 10_000;

/// The reason why a strategy has ended a case early.
pub(super) enum Stop {
    /// Every drawn action was refused and the model lists none, so it is assumed to have ended.
    PresumedEnd,
    /// The strategy failed, or drew no enabled action although the model has one.
    Stuck(String),
}

/// The offered actions of one kind that have not been tried in the current state.
struct Group<S: System> {
    kind: S::Kind,
    /// The relative probability of choosing this kind of action in the current test case.
    weight: u64,
    actions: Vec<S::Action>,
}

/// The random choices of one case. Among offered actions it picks first a kind, and then an action
/// of that kind. Each case scales the weights of the kinds in its own way, so that one fills a
/// queue and another drains it.
pub(super) struct Chooser<S: System> {
    rng: Rng,
    groups: Vec<Group<S>>,
    /// The index in `groups` of the kind that was last tried in the current state.
    group: Option<usize>,
    /// The strategy of the current state, and the number of its draws so far.
    strategy: Option<(BoxedStrategy<S::Action>, usize)>,
    runner: Option<TestRunner>,
    pub(super) stop: Option<Stop>,
}

impl<S: System> Chooser<S> {
    pub(super) fn new(rng: Rng) -> Self {
        Self { rng, groups: Vec::new(), group: None, strategy: None, runner: None, stop: None }
    }

    /// Returns an action to try. If the last one `was_refused`, the state is still the same.
    pub(super) fn choose(
        &mut self,
        system: &S,
        run: &S::Run,
        was_refused: bool,
    ) -> Option<Choice<S::Action>> {
        if !was_refused {
            self.strategy = system.strategy(run).map(|strategy| (strategy, 0));
            if self.strategy.is_none() {
                self.sort(system.offered(run));
            }
        }
        if self.strategy.is_none() {
            return self.pick().map(Choice::offered);
        }
        let failure = match self.draw() {
            Ok(choice) => return Some(choice),
            Err(failure) => failure,
        };
        self.stop = match (system.outlook(run), failure) {
            (Outlook::AtBoundary | Outlook::Ended, _) => None,
            (_, Some(why)) => Some(Stop::Stuck(why)),
            (Outlook::Unknown, None) => Some(Stop::PresumedEnd),
            (Outlook::Open, None) => Some(Stop::Stuck(format!(
                "the model has refused {DRAWS} actions of the strategy in a row: let the strategy \
                 draw what the state allows"
            ))),
        };
        None
    }

    fn sort(&mut self, offered: Vec<S::Action>) {
        self.group = None;
        self.groups.iter_mut().for_each(|group| group.actions.clear());
        for action in offered {
            let (kind, weight) = S::kind(&action);
            match self.groups.iter_mut().find(|group| group.kind == kind) {
                Some(group) => group.actions.push(action),
                None => {
                    let weight = weight << (2 * self.rng.below(4));
                    self.groups.push(Group { kind, weight, actions: vec![action] });
                }
            }
        }
    }

    /// Removes and returns a random untried action. After a refusal it tries the same kind again,
    /// so that a kind whose actions are mostly disabled is still taken as often as its weight says.
    fn pick(&mut self) -> Option<S::Action> {
        if self.group.is_none_or(|at| self.groups[at].actions.is_empty()) {
            let weight = |group: &Group<S>| if group.actions.is_empty() { 0 } else { group.weight };
            let point = self.rng.below(self.groups.iter().map(weight).sum::<u64>().max(1));
            let mut sum = 0;
            self.group = self.groups.iter().position(|group| {
                sum += weight(group);
                sum > point
            });
        }
        let actions = &mut self.groups[self.group?].actions;
        Some(actions.swap_remove(self.rng.below(actions.len() as u64) as usize))
    }

    /// Draws an action. Fails with the strategy's error, or with `None` after `DRAWS` attempts.
    fn draw(&mut self) -> Result<Choice<S::Action>, Option<String>> {
        let Some((strategy, draws @ ..DRAWS)) = &mut self.strategy else { return Err(None) };
        *draws += 1;
        let runner = self.runner.get_or_insert_with(|| {
            let seed = [(); 32].map(|()| self.rng.below(256) as u8);
            let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
            TestRunner::new_with_rng(Config::default(), rng)
        });
        let rng = runner.rng().clone();
        let tree = strategy.new_tree(runner);
        let tree = tree.map_err(|why| format!("the strategy fails ({why}): loosen its filter"))?;
        let action = tree.current();
        Ok(Choice { action, draw: Some(Rc::new(Draw { tree: RefCell::new(tree), rng })) })
    }
}
