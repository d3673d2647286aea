//! Many runs, with the choices of proptest as the schedule.

use std::cell::RefCell;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim_models::common::Spec;
use proptest::strategy::Strategy;
use proptest::{collection, num, strategy};
use stateright::Model;

use super::walk::{divergence, shortest};
use super::{Scheduled, Walk};
use crate::cases::Cases;
use crate::checker::ActionCount;
use crate::refinement::{ConcreteAction, ConcreteState, Divergence, Failure};

/// The choice of the next action: its kind, and its number among the possible actions of that kind,
/// counted modulo their number. A choice of a kind without a possible action is passed over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Choice {
    /// An index into [`Scheduled::KINDS`].
    pub kind: usize,
    /// The number of the action.
    pub which: u16,
}

/// The size of a sample.
#[derive(Clone, Debug)]
pub struct Sampling {
    /// The seed, which decides everything.
    pub seed: u64,
    /// The number of schedules.
    pub cases: u32,
    /// The length of the longest schedule, in choices.
    pub longest: usize,
    /// Set from outside to end the run.
    pub interrupt: Arc<AtomicBool>,
}

/// The result of the sampled schedules.
pub struct Sampled<C, R: Scheduled> {
    /// Schedules run.
    pub cases: u64,
    /// Actions that changed the state: each is an edge that was checked.
    pub edges: u64,
    /// Steps that the model took beside them.
    pub steps: u64,
    /// The same by class of the model's actions.
    pub actions: Vec<ActionCount>,
    /// For each class, whether some configuration leaves room for it.
    pub has: Vec<bool>,
    /// The number of actions of each kind.
    pub kinds: Vec<(&'static str, u64)>,
    /// Schedules at whose end, in spite of the faults, the nodes had reached their purpose.
    pub done: u64,
    /// True if the run was interrupted.
    pub interrupted: bool,
    /// The first failure, shrunk.
    pub failed: Option<Failed<C, R>>,
}

/// A schedule that fails.
pub struct Failed<C, R: Scheduled> {
    /// The configuration.
    pub config: C,
    /// Its implementation and model.
    pub refinement: R,
    /// The actions.
    pub actions: Vec<ConcreteAction<R>>,
    /// The failure at their end.
    pub divergence: Divergence<ConcreteState<R>, ConcreteAction<R>>,
}

/// The number of smaller inputs that proptest may try after a failure. It finds the smaller
/// cluster; [`shortest`] then leaves out most of a long schedule.
const SHRINKS: u32 = 512;

/// Runs random schedules of random configurations. `make` gives the implementation with its
/// model for a configuration.
pub fn sample<C, R>(
    sampling: &Sampling,
    configs: impl Strategy<Value = C>,
    make: impl Fn(&C) -> R,
) -> Sampled<C, R>
where
    C: Clone + Debug,
    R: Scheduled,
{
    let (seed, number, interrupt) = (sampling.seed, sampling.cases, &*sampling.interrupt);
    let cases = Cases { seed, number, shrinks: SHRINKS, interrupt };
    let sampled = RefCell::new(Sampled::new());
    let schedules = collection::vec(choices::<R>(), 1..=sampling.longest);
    let failing = cases.failing(&(configs, schedules), |(config, choices), is_sampled| {
        let refinement = make(&config);
        let run = Run::of(&refinement, &choices);
        if is_sampled {
            sampled.borrow_mut().add(&run, refinement.specification());
        }
        run.failed.map_or(Ok(()), |(failure, _)| Err(failure.to_string()))
    });
    let mut sampled = sampled.into_inner();
    sampled.interrupted = interrupt.load(Ordering::Relaxed);
    let mut weights = R::KINDS.iter().map(|(_, weight)| *weight);
    sampled.kinds.retain(|_| weights.next() > Some(0));
    if let Some((config, choices)) = failing {
        let refinement = make(&config);
        let actions = shortest(&refinement, Run::of(&refinement, &choices).actions);
        let divergence = divergence(&refinement, &actions)
            .expect("a schedule that fails does so again: nothing in it is random");
        sampled.failed = Some(Failed { config, refinement, actions, divergence });
    }
    sampled
}

fn choices<R: Scheduled>() -> impl Strategy<Value = Choice> {
    let kinds = R::KINDS.iter().enumerate().filter(|(_, (_, weight))| *weight > 0);
    let kinds = kinds.map(|(kind, (_, weight))| (*weight, strategy::Just(kind))).collect();
    (strategy::Union::new_weighted(kinds), num::u16::ANY)
        .prop_map(|(kind, which)| Choice { kind, which })
}

/// One schedule, run to its first failure or to its end.
struct Run<R: Scheduled> {
    actions: Vec<ConcreteAction<R>>,
    kinds: Vec<u64>,
    steps: u64,
    taken: Vec<u64>,
    done: bool,
    failed: Option<(Failure, String)>,
}

impl<R: Scheduled> Run<R> {
    fn of(refinement: &R, choices: &[Choice]) -> Self {
        let mut run = Self {
            actions: Vec::new(),
            kinds: vec![0; R::KINDS.len()],
            steps: 0,
            taken: Vec::new(),
            done: false,
            failed: None,
        };
        match Walk::begin(refinement) {
            Err(failed) => run.failed = Some(failed),
            Ok(mut walk) => {
                run.failed = run.go(refinement, &mut walk, choices).err();
                run.done = R::done(refinement, walk.state());
                (run.steps, run.taken) = (walk.steps, std::mem::take(&mut walk.taken));
                run.actions = walk.into_actions();
            }
        }
        run
    }

    fn go(
        &mut self,
        refinement: &R,
        walk: &mut Walk<'_, R>,
        choices: &[Choice],
    ) -> Result<(), (Failure, String)> {
        let mut offered = Vec::new();
        for choice in choices {
            offered.clear();
            refinement.concrete().actions(walk.state(), &mut offered);
            offered.retain(|action| R::kind_of(action) == choice.kind);
            if let Some(which) = usize::from(choice.which).checked_rem(offered.len())
                && walk.take(offered.swap_remove(which))?
            {
                self.kinds[choice.kind] += 1;
            }
        }
        Ok(())
    }
}

impl<C, R: Scheduled> Sampled<C, R> {
    fn new() -> Self {
        let actions = R::Abstract::ACTIONS.iter();
        Self {
            cases: 0,
            edges: 0,
            steps: 0,
            actions: actions.map(|class| ActionCount { name: class.name, taken: 0 }).collect(),
            has: vec![false; R::Abstract::ACTIONS.len()],
            kinds: R::KINDS.iter().map(|(name, _)| (*name, 0)).collect(),
            done: 0,
            interrupted: false,
            failed: None,
        }
    }

    fn add(&mut self, run: &Run<R>, specification: &R::Abstract) {
        self.cases += 1;
        self.edges += run.actions.len() as u64;
        self.steps += run.steps;
        self.done += u64::from(run.done);
        self.actions.iter_mut().zip(&run.taken).for_each(|(total, taken)| total.taken += taken);
        let has = self.has.iter_mut().zip(R::Abstract::ACTIONS);
        has.for_each(|(has, class)| *has |= specification.has(class.name));
        self.kinds.iter_mut().zip(&run.kinds).for_each(|((_, total), count)| *total += count);
    }
}
