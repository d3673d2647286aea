//! The coverage check: can the system take each action that the model enables in a state's image
//! (the model state that it maps to), either immediately or after stuttering steps?

use std::collections::HashMap;

use bisim_models::common::Spec;

use super::edge::allowed;
use super::stutters::Reversed;
use super::{
    AbstractAction, AbstractState, ConcreteState, Coverage, Exception, ExceptionCount,
    MOST_EXCEPTIONS, Refinement,
};
use crate::checker::ByFingerprint;
use crate::explorer::Id;

/// The distinct model states (images) that concrete states map to, each with its enabled actions.
pub(super) struct Images<R: Refinement> {
    ids: HashMap<u64, u32, ByFingerprint>,
    allowed: Vec<Box<[AbstractAction<R>]>>,
}

impl<R: Refinement> Images<R> {
    pub(super) fn new() -> Self {
        Self { ids: HashMap::default(), allowed: Vec::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.allowed.len()
    }

    /// Returns the id of the model state `image`. If it is new, also stores its enabled actions.
    pub(super) fn intern(
        &mut self,
        specification: &R::Abstract,
        (image, fingerprint): &(AbstractState<R>, u64),
    ) -> u32 {
        let new = u32::try_from(self.len()).expect("there are fewer images than states");
        let id = *self.ids.entry(*fingerprint).or_insert(new);
        if id == new {
            self.allowed.push(allowed(specification, image).into());
        }
        id
    }

    /// Returns the actions that are enabled in, and change, the model state with the id `image`.
    pub(super) fn allowed(&self, image: u32) -> &[AbstractAction<R>] {
        &self.allowed[image as usize]
    }

    /// Returns whether some stored model state enables an action of the class with index `class`.
    pub(super) fn ever_allow(&self, class: usize) -> bool {
        let actions = self.allowed.iter().flatten();
        actions.into_iter().any(|action| R::Abstract::class_of(action) == class)
    }
}

/// The coverage result for one pair of a concrete state and an action that the model enables there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pair {
    /// The system can take the action in its next transition.
    AtOnce,
    /// The system can take the action after some stuttering steps.
    AfterStutters,
    /// The system cannot take the action, and only the `Exception` with this index excuses that.
    Excepted(u8),
    /// The system cannot take the action, and more than one `Exception` excuses that.
    Ambiguous,
    /// The system cannot take the action, and no `Exception` excuses that.
    Unexplained,
}

/// The coverage results of all (concrete state, enabled model action) pairs, ordered by state id
/// and then as in [`Images::allowed`].
pub(super) struct Pairs<R: Refinement> {
    exceptions: Vec<Exception<R>>,
    /// For each concrete state, the id of the model state that it maps to.
    images: Vec<u32>,
    /// For each concrete state, the index of its first entry in `pairs`.
    starts: Vec<u32>,
    pairs: Vec<Pair>,
}

impl<R: Refinement> Pairs<R> {
    pub(super) fn new(exceptions: Vec<Exception<R>>) -> Self {
        assert!(exceptions.len() <= MOST_EXCEPTIONS, "too many exception classes: merge some");
        Self { exceptions, images: Vec::new(), starts: Vec::new(), pairs: Vec::new() }
    }

    /// Appends the coverage results of `state`, which must have the next id. `offered[i]` says
    /// whether a transition of `state` takes the model action `allowed[i]`.
    pub(super) fn push(
        &mut self,
        refinement: &R,
        state: &ConcreteState<R>,
        image: u32,
        allowed: &[AbstractAction<R>],
        offered: &[bool],
    ) {
        self.images.push(image);
        self.starts.push(u32::try_from(self.pairs.len()).expect("pairs fit in 32 bits"));
        for (action, &offered) in allowed.iter().zip(offered) {
            let pair = match offered {
                true => Pair::AtOnce,
                false => self.explain(refinement, state, action),
            };
            self.pairs.push(pair);
        }
    }

    fn explain(
        &self,
        refinement: &R,
        state: &ConcreteState<R>,
        action: &AbstractAction<R>,
    ) -> Pair {
        let mut applying = self.applying(refinement, state, action);
        match (applying.next(), applying.next()) {
            (None, _) => Pair::Unexplained,
            (Some(class), None) => {
                Pair::Excepted(u8::try_from(class).expect("MOST_EXCEPTIONS is below 256"))
            }
            (Some(_), Some(_)) => Pair::Ambiguous,
        }
    }

    /// Returns the indices of the exceptions that let the system omit `action` in `state`.
    fn applying(
        &self,
        refinement: &R,
        state: &ConcreteState<R>,
        action: &AbstractAction<R>,
    ) -> impl Iterator<Item = usize> {
        let classes = self.exceptions.iter().enumerate();
        classes
            .filter(move |(_, class)| (class.applies)(refinement, state, action))
            .map(|(index, _)| index)
    }

    /// Returns the names of the exceptions that let the system omit `action` in `state`.
    pub(super) fn names_of_applying(
        &self,
        refinement: &R,
        state: &ConcreteState<R>,
        action: &AbstractAction<R>,
    ) -> Vec<&'static str> {
        let classes = self.applying(refinement, state, action);
        classes.map(|class| self.exceptions[class].name).collect()
    }

    /// Returns the range of indices in `pairs` that belongs to the state `id`.
    fn places(&self, id: Id) -> std::ops::Range<usize> {
        let start = |id: usize| self.starts.get(id).map_or(self.pairs.len(), |&s| s as usize);
        start(id as usize)..start(id as usize + 1)
    }

    /// Propagates coverage backward along stuttering steps, until nothing changes: a state covers
    /// each model action that it can take after such steps.
    pub(super) fn spread(&mut self, reversed: &Reversed) {
        let states = u32::try_from(self.starts.len()).expect("states are numbered in 32 bits");
        let mut changed: Vec<Id> = (0..states).collect();
        while let Some(target) = changed.pop() {
            for &source in reversed.sources(target) {
                if self.images[source as usize] == self.images[target as usize]
                    && self.offer_from(target, source)
                {
                    changed.push(source);
                }
            }
        }
    }

    /// Marks the model actions that `target` covers as covered in `source` too, which reaches
    /// `target` by a stuttering step. Returns whether anything changed.
    fn offer_from(&mut self, target: Id, source: Id) -> bool {
        let offers = |pair: Pair| matches!(pair, Pair::AtOnce | Pair::AfterStutters);
        let mut more = false;
        for (there, here) in self.places(target).zip(self.places(source)) {
            if offers(self.pairs[there]) && !offers(self.pairs[here]) {
                self.pairs[here] = Pair::AfterStutters;
                more = true;
            }
        }
        more
    }

    /// Counts the (state, model action) pairs with each coverage result.
    pub(super) fn count(&self) -> Coverage {
        let class = |class: &Exception<R>| ExceptionCount {
            name: class.name,
            reason: class.reason,
            pairs: 0,
        };
        let mut coverage = Coverage {
            pairs: self.pairs.len() as u64,
            excepted: self.exceptions.iter().map(class).collect(),
            ..Coverage::default()
        };
        for pair in &self.pairs {
            match *pair {
                Pair::AtOnce => coverage.at_once += 1,
                Pair::AfterStutters => coverage.after_stutters += 1,
                Pair::Excepted(class) => coverage.excepted[usize::from(class)].pairs += 1,
                Pair::Ambiguous => coverage.ambiguous += 1,
                Pair::Unexplained => coverage.unexplained += 1,
            }
        }
        coverage
    }

    /// Finds the first omitted model action that has no exception, or several. Returns the ids of
    /// the concrete and the model state, the action's index in `Images::allowed`, and the result.
    pub(super) fn first_gap(&self) -> Option<(Id, u32, usize, Pair)> {
        let gap = |pair: &Pair| matches!(pair, Pair::Ambiguous | Pair::Unexplained);
        let place = self.pairs.iter().position(gap)?;
        let state = self.starts.partition_point(|&start| start as usize <= place) - 1;
        let id = Id::try_from(state).expect("states are numbered in 32 bits");
        Some((id, self.images[state], place - self.starts[state] as usize, self.pairs[place]))
    }
}
