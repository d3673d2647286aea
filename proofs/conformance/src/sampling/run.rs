//! The loop that runs many random schedules, and shrinks the first that fails.

use std::cell::{Cell, RefCell};
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim_models::common::Spec;
use proptest::num;
use proptest::strategy::Strategy;

use super::Scheduled;
use super::case::Case;
use super::corpus::Corpus;
use super::walk::{divergence, shortest};
use crate::cases::Cases;
use crate::checker::ActionCount;
use crate::cluster::Situation;
use crate::refinement::{ConcreteAction, ConcreteState, Divergence, Failure};
use crate::rng::Rng;

/// The options of a check on random schedules.
#[derive(Clone, Debug)]
pub struct Sampling {
    /// The random seed. The same seed gives the same schedules.
    pub seed: u64,
    /// The number of schedules to run.
    pub cases: u32,
    /// The maximum length of a schedule, in choices of an action.
    pub longest: usize,
    /// A flag that another thread can set to stop the run early.
    pub interrupt: Arc<AtomicBool>,
}

/// The result of a check on random schedules: its counts, and its failure if it found one.
pub struct Sampled<C, R: Scheduled> {
    /// The number of schedules that were run.
    pub cases: u64,
    /// The number of steps of the implementation that were checked against the model.
    pub edges: u64,
    /// The number of steps that the model took to match those of the implementation.
    pub steps: u64,
    /// The number of steps that the model took, for each class of its actions.
    pub actions: Vec<ActionCount>,
    /// For each class of model actions in `actions`, whether the model has that class in some
    /// tested configuration.
    pub has: Vec<bool>,
    /// The name of each kind of action, such as "crashes", and how often the schedules took it.
    pub kinds: Vec<(&'static str, u64)>,
    /// The number of schedules that ended with the goal of [`Scheduled::done`] reached.
    pub done: u64,
    /// True if the run was interrupted.
    pub interrupted: bool,
    /// The shrunk failing schedule, or `None` if all schedules passed.
    pub failed: Option<Failed<C, R>>,
}

/// A shrunk schedule on which the implementation fails a check.
pub struct Failed<C, R: Scheduled> {
    /// The generated configuration of the cluster in which the failure occurs.
    pub config: C,
    /// The implementation and the model that were built for `config`.
    pub refinement: R,
    /// The implementation's actions from the initial state to the failure.
    pub actions: Vec<ConcreteAction<R>>,
    /// The check that failed at the last action, with its explanation and trace.
    pub divergence: Divergence<ConcreteState<R>, ConcreteAction<R>>,
}

/// The number of shrinking attempts that proptest gets after a failure. Proptest shrinks only the
/// cluster's configuration; [`shortest`] then removes actions from the schedule.
const SHRINKS: u32 = 512;

/// The number of fresh schedules that are tried after a failure, to find a shorter counterexample.
const SHORTER: u64 = 100;

/// Checks an implementation against its model on random schedules. `configs` generates a
/// configuration for each schedule, and `make` builds the implementation and the model for it.
pub fn sample<C, R>(
    sampling: &Sampling,
    configs: impl Strategy<Value = C>,
    make: impl Fn(&C) -> R,
) -> Sampled<C, R>
where
    C: Clone + Debug,
    R: Scheduled,
{
    sample_for(None, sampling, 0, configs, make).0
}

/// Like [`sample`], but also returns the number of cases that reached each coverage goal. If
/// `wanted` is given, only that failure ends the sample; another is reported only as a fallback.
///
/// While a coverage goal is unreached, sampling continues up to a total of `patience` cases.
pub(super) fn sample_for<C: Clone + Debug, R: Scheduled>(
    wanted: Option<Failure>,
    sampling: &Sampling,
    patience: u32,
    configs: impl Strategy<Value = C>,
    make: impl Fn(&C) -> R,
) -> (Sampled<C, R>, Vec<u64>) {
    let (situations, longest) = (R::situations(), sampling.longest);
    let number = if situations.is_empty() { sampling.cases } else { sampling.cases.max(patience) };
    let (seed, interrupt) = (sampling.seed, &*sampling.interrupt);
    let cases = Cases { seed, number, shrinks: SHRINKS, interrupt };
    let corpus = Corpus::new(situations.len(), longest / 2);
    let sampler = RefCell::new(Sampler { situations, longest, corpus, sampled: Sampled::new() });
    // After the first failure, the smaller cases must fail the same check.
    let (smallest, wanted) = (RefCell::new(None), Cell::new(wanted));
    cases.failing(&(configs, num::u64::ANY.no_shrink()), |(config, seed), is_sampled| {
        if is_sampled && sampler.borrow().is_complete(sampling.cases) {
            return Ok(());
        }
        let Err(failing) = sampler.borrow_mut().run(config, &make, seed, is_sampled) else {
            return Ok(());
        };
        let check = failing.check;
        if wanted.get().is_some_and(|wanted| wanted != check) {
            smallest.borrow_mut().get_or_insert(failing);
            return Ok(());
        }
        wanted.set(Some(check));
        smallest.replace(Some(failing));
        Err(check.name())
    });
    let mut sampler = sampler.into_inner();
    let smallest = smallest.into_inner().map(|failing| sampler.shorter(failing, &make, interrupt));
    let Sampler { mut sampled, corpus, .. } = sampler;
    sampled.interrupted = interrupt.load(Ordering::Relaxed);
    let mut weights = R::KINDS.iter().map(|(_, weight)| *weight);
    sampled.kinds.retain(|_| weights.next() > Some(0));
    if let Some(Failing { config, actions, check }) = smallest {
        let refinement = make(&config);
        let actions = shortest(&refinement, actions, check);
        let divergence = divergence(&refinement, &actions)
            .expect("a schedule that fails does so again: nothing in it is random");
        sampled.failed = Some(Failed { config, refinement, actions, divergence });
    }
    (sampled, corpus.cases)
}

/// A case that fails, before its actions are shrunk.
struct Failing<C, R: Scheduled> {
    config: C,
    actions: Vec<ConcreteAction<R>>,
    check: Failure,
}

/// The coverage goals, saved prefixes and statistics that carry over from one schedule to the next.
struct Sampler<C, R: Scheduled> {
    situations: Vec<Situation<R::Node>>,
    longest: usize,
    corpus: Corpus<C, R>,
    sampled: Sampled<C, R>,
}

impl<C: Clone, R: Scheduled> Sampler<C, R> {
    /// Returns whether at least `cases` schedules have run, and every coverage goal was reached.
    fn is_complete(&self, cases: u32) -> bool {
        self.sampled.cases >= cases.into() && !self.corpus.cases.contains(&0)
    }

    /// Tries fresh schedules for a shorter run that fails the same check as `best`. Removing
    /// actions is not enough, because later messages may carry terms that those actions started.
    fn shorter(
        &mut self,
        mut best: Failing<C, R>,
        make: impl Fn(&C) -> R,
        interrupt: &AtomicBool,
    ) -> Failing<C, R> {
        for seed in (0..SHORTER).take_while(|_| !interrupt.load(Ordering::Relaxed)) {
            // Allow three choices for each action of `best`, because most choices take no action.
            self.longest = self.longest.min(3 * best.actions.len());
            if let Err(other) = self.run(best.config.clone(), &make, seed, false)
                && other.check == best.check
                && other.actions.len() < best.actions.len()
            {
                best = other;
            }
        }
        best
    }

    /// Runs one schedule. `is_sampled` is `false` during shrinking: the run then starts from the
    /// initial state, has the maximum length, and is not counted.
    fn run(
        &mut self,
        config: C,
        make: impl Fn(&C) -> R,
        seed: u64,
        is_sampled: bool,
    ) -> Result<(), Failing<C, R>> {
        let mut rng = Rng::new(seed);
        let (config, prefix) = match self.corpus.draw(&mut rng).filter(|_| is_sampled) {
            Some((config, prefix)) => (config.clone(), Some(prefix)),
            None => (config, None),
        };
        let left = (self.longest - prefix.map_or(0, |prefix| prefix.actions.len())) as u64;
        let choices = 1 + rng.below(left);
        let refinement = make(&config);
        self.sampled.cases += u64::from(is_sampled);
        let mut case = match Case::begin(&refinement, &self.situations, prefix, rng) {
            Ok(case) => case,
            Err((check, _)) => return Err(Failing { config, actions: Vec::new(), check }),
        };
        let ended = case.run(if is_sampled { choices } else { left });
        if is_sampled {
            self.sampled.add(&case, &refinement);
            self.sampled.edges += u64::from(ended.is_err());
            self.corpus.add(&config, case.reached);
        }
        ended.map_err(|(check, _)| Failing { config, actions: case.walk.into_actions(), check })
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

    fn add(&mut self, case: &Case<'_, R>, refinement: &R) {
        let (walk, specification) = (&case.walk, refinement.specification());
        self.edges += case.kinds.iter().sum::<u64>();
        self.steps += walk.steps;
        self.done += u64::from(refinement.done(walk.state()));
        self.actions.iter_mut().zip(&walk.taken).for_each(|(total, taken)| total.taken += taken);
        let has = self.has.iter_mut().zip(R::Abstract::ACTIONS);
        has.for_each(|(has, class)| *has |= specification.has(class.name));
        self.kinds.iter_mut().zip(&case.kinds).for_each(|((_, total), count)| *total += count);
    }
}
