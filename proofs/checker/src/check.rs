//! A check in one line, in place of Stateright's `checker()`.

mod run;

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use bisim_models::common::{Fairness, Plain, Spec};
use stateright::actor::{Actor, ActorModel};
use stateright::{Model, Representative};

use crate::report::CheckReport;
use crate::search::options::Strategy;
use crate::{Classes, Instance, Options, PlainAction};

/// Checks a Stateright model, and returns a report like that of `bisim check`, with `name` as its
/// title. A [`Fault`](crate::Fault) of the model, such as a panic, is part of the report.
///
/// Prefer [`Check`], unless you need one of the [`Options`] that it lacks, such as an interrupt
/// flag from [`on_signals`](crate::on_signals).
pub fn report<M>(
    name: &'static str,
    model: M,
    classes: Classes<M>,
    options: &Options,
) -> CheckReport
where
    M: Model<State: Plain, Action: PlainAction> + Send + Sync + 'static,
{
    let (options, later) = (options.clone(), Later::default());
    Check { model, classes, later, options, strategy: Strategy::default(), timeout: None }
        .run_as(name)
}

/// A builder that checks a Stateright model: `Check::of(model).run().assert_holds()`.
///
/// By default the check uses all cores, and reports a deadlock only if a property of the model
/// does. For a model of the suite, use [`of_spec`](Self::of_spec).
///
/// If a number or a time is set twice, the last call wins. Calls of [`fairness`](Self::fairness),
/// [`until_reached`](Self::until_reached) and [`history_only`](Self::history_only) accumulate. An
/// option that has no effect gets a note in the report, and the check runs without it.
#[must_use = "a check does nothing until it is run"]
pub struct Check<M: Model> {
    model: M,
    classes: Classes<M>,
    later: Later<M>,
    options: Options,
    strategy: Strategy,
    timeout: Option<Duration>,
}

/// The options that are applied to the classes only when the check runs, so that a later call of
/// [`Check::classes`] cannot discard them.
struct Later<M: Model> {
    /// Builds the instance of a [`Spec`], which knows the origins of its properties and the actions
    /// that its parameters rule out. `None` unless `Check::of_spec` created the check.
    instance: Option<fn(M, Classes<M>) -> Instance>,
    symmetry: Option<fn(Classes<M>) -> Classes<M>>,
    only_within: bool,
    fairness: Vec<Fairness<M>>,
    of_history: Vec<&'static str>,
}

impl<M: Model> Default for Later<M> {
    fn default() -> Self {
        Self {
            instance: None,
            symmetry: None,
            only_within: false,
            fairness: Vec::new(),
            of_history: Vec::new(),
        }
    }
}

impl<M: Model<State: Debug, Action: Clone + Debug>> Check<M> {
    /// Creates a check of `model`. For an `ActorModel`, [`of_actors`](Self::of_actors) is much
    /// faster.
    ///
    /// The check sees only `Model::properties`, which lacks the temporal properties of a [`Spec`]
    /// and its `sometimes` properties of steps. [`of_spec`](Self::of_spec) decides those too.
    pub fn of(model: M) -> Self {
        let options = Options { examples: false, ..Options::on_all_cores() };
        let classes = Classes { is_final: None, defers_deadlock: true, ..Classes::one("step") };
        let later = Later::default();
        Self { model, classes, later, options, strategy: Strategy::default(), timeout: None }
    }

    /// Creates a check of all that a [`Spec`] claims, as `bisim check` does: its properties of
    /// states and of steps, its temporal properties, and that it has no deadlock.
    ///
    /// The trace files of the report do not record the parameters, so replay them with
    /// [`Instance::replay`].
    pub fn of_spec(spec: M) -> Self
    where
        M: Spec,
    {
        let later = Later { instance: Some(Instance::with_classes), ..Later::default() };
        Self { classes: Classes::of_spec(&spec), later, ..Self::of(spec) }
    }

    /// Sets the number of worker threads. A value of 0 counts as 1.
    pub fn threads(mut self, workers: usize) -> Self {
        self.options.workers = workers;
        self
    }

    /// Limits the search to states of at most this depth; an initial state has depth 1. With the
    /// same `target_max_depth`, Stateright counts the same states, but does not check the deepest
    /// ones.
    pub fn max_depth(mut self, depth: u32) -> Self {
        self.options.max_depth = Some(depth);
        self
    }

    /// Stops the search after it has found `states` distinct states.
    pub fn max_states(mut self, states: u64) -> Self {
        self.options.max_states = Some(states);
        self
    }

    /// Continues the search after a violation, instead of stopping at the first one.
    pub fn keep_going(mut self) -> Self {
        self.options.keep_going = true;
        self
    }

    /// Enables symmetry reduction: of all states with the same [`Representative`], the search
    /// explores only one. `eventually` properties then stay undecided. [Random walks](Self::walks)
    /// store no states, so this has no effect on them.
    pub fn symmetry(mut self) -> Self
    where
        M::State: Representative + Hash,
    {
        self.options.symmetry = true;
        self.later.symmetry = Some(Classes::with_representative);
        self
    }

    /// Ignores states outside the model's `within_boundary`, as Stateright does. By default the
    /// first states outside are checked too: see [`Classes::within_boundary_only`].
    pub fn within_boundary_only(mut self) -> Self {
        self.later.only_within = true;
        self
    }

    /// Stops the search once each property has an example or a counterexample, as Stateright does.
    /// If all have an example, the verdict is `Holds`, although the model may have more states. An
    /// invariant that holds is decided only by a complete search; to stop without waiting for that,
    /// use [`until_reached`](Self::until_reached).
    ///
    /// Temporal properties are examined after 2^10, 2^14 and 2^18 states, and at the end.
    pub fn until_decided(mut self) -> Self {
        self.strategy.until_decided = true;
        self
    }

    /// Stops the search once it reaches the `sometimes` property named `goal`. After several calls,
    /// it stops once it has reached all goals. This replaces Stateright's `finish_when`.
    ///
    /// The invariants are then undecided, so the verdict is `Truncated`, unless every property was
    /// reached. Test the report with [`assert_reached`](CheckReport::assert_reached).
    ///
    /// If the model has no such property, nothing is explored, and the report lists the valid
    /// names.
    pub fn until_reached(mut self, goal: &'static str) -> Self {
        self.strategy.goals.push(goal);
        self
    }

    /// Ends the search, or the random walks, after `limit`. Temporal properties are then examined
    /// on the explored states, which takes additional time.
    pub fn timeout(self, limit: Duration) -> Self {
        Self { timeout: Some(limit), ..self }
    }

    /// Searches depth first. Verdicts and the number of states stay the same, but counterexamples
    /// are not the shortest, and with several workers they vary between runs. The report gives the
    /// length of the longest path that the search took, instead of the [depth](CheckReport::depth).
    ///
    /// This saves memory if all paths are short, as when each step makes progress. If cycles let
    /// one path pass through much of the graph, it can take more memory than the default search.
    ///
    /// With [`max_depth`](Self::max_depth), the search can miss states within the bound. Temporal
    /// properties need the graph of all states in memory, as in breadth-first search.
    pub fn depth_first(mut self) -> Self {
        self.strategy.depth_first = true;
        self
    }

    /// Adds a fairness assumption to each `eventually` property of the model: see
    /// [`Classes::with_fairness`]. If the model has no such property, the report has a note.
    pub fn fairness(mut self, fairness: &Fairness<M>) -> Self
    where
        M: Model<State: 'static, Action: 'static> + 'static,
    {
        self.later.fairness.push(fairness.clone());
        self
    }

    /// Applies `change` to the check's [`Classes`], as in `.classes(Classes::comparing_states)`. A
    /// second call gets the result of the first. The other methods of `Check` keep their effect,
    /// whatever `change` does.
    pub fn classes(self, change: impl FnOnce(Classes<M>) -> Classes<M>) -> Self {
        Self { classes: change(self.classes), ..self }
    }
}

impl<A: Actor<Msg: Ord, Timer: Ord>, C, H: Clone + Debug + Hash> Check<ActorModel<A, C, H>> {
    /// Creates a check of an actor system. It stores each local state and message only once, which
    /// is much faster than [`of`](Self::of): see [`Classes::of_actors`].
    pub fn of_actors(model: ActorModel<A, C, H>) -> Self {
        Self { classes: Classes::of_actors(&model), ..Self::of(model) }
    }

    /// Declares that `property` reads only `state.history`, so that the search can cache its value:
    /// see [`Classes::history_only`]. The report has a note if no property has this name.
    pub fn history_only(mut self, property: &'static str) -> Self {
        self.later.of_history.push(property);
        self
    }
}
