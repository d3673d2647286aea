//! The outcome of a check.

use std::fmt;
use std::process::ExitCode;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stateright::Expectation;

use crate::{Engine, Fault, Untyped, UntypedAction};

/// An [`Outcome`] whose states and actions are type-erased.
pub type UntypedOutcome = Outcome<Untyped, UntypedAction>;

// Trace files store these names, so `Truncated` keeps its name although it covers every undecided
// check.
/// The overall verdict of a check. The variants are listed from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The search explored every state within the bounds, took every action and found no violation.
    Holds,
    /// No violation was found, but an action was never enabled, a `sometimes` property was never
    /// reached, or the model has no property.
    Vacuous,
    /// A property is undecided: the search ended early, or cannot decide a temporal property.
    Truncated,
    /// A property is violated, or an implementation diverges from its model.
    Violated,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Holds => "holds",
            Self::Vacuous => "vacuous",
            Self::Truncated => "truncated",
            Self::Violated => "violated",
        })
    }
}

/// Converts to the exit code of `bisim check`: 0 holds, 2 violated, 3 vacuous, 4 truncated.
impl From<Verdict> for ExitCode {
    fn from(verdict: Verdict) -> Self {
        Self::from(match verdict {
            Verdict::Holds => 0,
            Verdict::Violated => 2,
            Verdict::Vacuous => 3,
            Verdict::Truncated => 4,
        })
    }
}

/// The reason why a search ended early. If several apply, the one listed last is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Cut {
    /// The search met a [`Fault`], such as a panic of the model.
    Fault,
    /// States deeper than `max_depth` exist.
    Depth,
    /// The search has [decided every property](crate::Check::until_decided).
    Decided,
    /// The search has [reached its goals](crate::Check::until_reached).
    Goal,
    /// The search found a violation, and stopped without exploring deeper states.
    Violation,
    /// The search has reached `max_states`.
    States,
    /// The search ran out of memory for more states.
    Memory,
    /// The [time limit](crate::Check::timeout) has expired.
    TimeLimit,
    /// A signal or another thread has set the [interrupt flag](crate::Options::interrupt).
    Interrupt,
}

/// The verdict on one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PropertyVerdict {
    /// The search was complete, and found no violation of this invariant or temporal property.
    Holds,
    /// The search found a counterexample: a path that ends in a violation of an invariant, or an
    /// infinite behaviour that violates a temporal property.
    Violated,
    /// The search found a state or a behaviour that satisfies this `sometimes` property.
    Reached,
    /// The search was complete, and no state or behaviour satisfies this `sometimes` property.
    Unreached,
    /// The search has neither confirmed nor refuted the property, for example because it ended
    /// early.
    Undecided,
    /// The model declares that its bounds rule out this `sometimes` property, so the check does not
    /// require it.
    Inapplicable,
}

impl PropertyVerdict {
    /// Returns the verdict on a property of the kind `expectation`. `found` says whether the search
    /// found a counterexample or, for `sometimes`, a state that satisfies the property.
    pub fn of(expectation: &Expectation, found: bool) -> Self {
        match (expectation, found) {
            (Expectation::Sometimes, true) => Self::Reached,
            (Expectation::Sometimes, false) => Self::Unreached,
            (_, true) => Self::Violated,
            (_, false) => Self::Holds,
        }
    }
}

/// A path of the model: an initial state, and the steps from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path<S, A> {
    /// The initial state.
    pub initial: S,
    /// Each action with the state it leads to.
    pub steps: Vec<(A, S)>,
}

impl<S, A> Path<S, A> {
    /// Returns the last state, which is the initial state if the path has no steps.
    pub fn last(&self) -> &S {
        self.steps.last().map_or(&self.initial, |(_, state)| state)
    }
}

/// Formats one line for the initial state, and one for each step.
impl<S: fmt::Debug, A: fmt::Debug> fmt::Display for Path<S, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "   0  {:?}", self.initial)?;
        let mut steps = (1..).zip(&self.steps);
        steps.try_for_each(|(n, (action, state))| write!(f, "\n{n:>4}  {action:?} → {state:?}"))
    }
}

/// The outcome of a check for one property.
#[derive(Clone, Debug)]
pub struct PropertyOutcome<S, A> {
    /// The property's name.
    pub name: &'static str,
    /// The kind of the property: `Always` or `Sometimes`. A temporal property is `Eventually`, or
    /// `Sometimes` if it asks for a behaviour to exist.
    pub expectation: Expectation,
    /// The verdict on the property.
    pub verdict: PropertyVerdict,
    /// The path to a violation of an invariant, or to a state that satisfies a `sometimes`
    /// property, if one was found. For a temporal property, it is the path to the cycle.
    pub path: Option<Path<S, A>>,
    /// For a temporal property, the steps that repeat for ever after `path` and lead back to its
    /// last state. The list is empty if that state stays for ever. `None` for a finite trace.
    pub cycle: Option<Vec<(A, S)>>,
}

impl<S, A> PropertyOutcome<S, A> {
    /// The outcome for a property of states or of steps, without its path.
    pub(crate) fn of(name: &'static str, expectation: &Expectation, found: bool) -> Self {
        Self {
            name,
            expectation: expectation.clone(),
            verdict: PropertyVerdict::of(expectation, found),
            path: None,
            cycle: None,
        }
    }

    /// The outcome for a temporal property that is not decided.
    pub(crate) fn undecided(name: &'static str) -> Self {
        let verdict = PropertyVerdict::Undecided;
        Self { verdict, ..Self::of(name, &Expectation::Eventually, false) }
    }
}

/// Statistics of the state graph on which the temporal properties were decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GraphFigures {
    /// The number of edges: steps that change the state. Steps between the same two states count
    /// once if they belong to the same fairness conditions.
    pub edges: u64,
    /// The time that it took to build the graph and to decide the properties.
    pub elapsed: Duration,
    /// Whether some step leads outside the model's boundary, where the graph ends.
    pub left_boundary: bool,
}

/// The number of times that the actions of one class were taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ActionCount {
    /// The name of the class.
    pub name: &'static str,
    /// The number of transitions that the actions of this class took.
    pub taken: u64,
}

/// The raw result of a check: the verdict on each property, and the statistics of the search. `S`
/// and `A` are the model's types of states and actions.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Outcome<S, A> {
    /// The number of distinct states that were found within the model's boundary.
    pub distinct: u64,
    /// The number of states that were generated, with duplicates: initial states plus transitions.
    pub generated: u64,
    /// The length, in states, of the longest of the shortest paths; an initial state has depth 1.
    /// After a depth-first search it is the length of the longest path that the search took: see
    /// [`CheckReport::depth`](crate::report::CheckReport::depth).
    pub depth: u32,
    /// The reason why the search ended early, if it did.
    pub cut: Option<Cut>,
    /// The result for each property: first state properties, then step properties, then temporal
    /// properties, each group in the model's order.
    pub properties: Vec<PropertyOutcome<S, A>>,
    /// The fault that has kept the search from deciding the properties, if there is one.
    pub fault: Option<Fault>,
    /// The path to the state in which the fault occurred, if it is known.
    pub fault_path: Option<Path<S, A>>,
    /// Statistics of the graph on which temporal properties were decided; `None` if none were.
    pub graph: Option<GraphFigures>,
    /// The number of steps that each class of actions took, in the model's order.
    pub actions: Vec<ActionCount>,
    /// The search engine that produced this outcome.
    pub engine: Engine,
    /// The number of worker threads.
    pub workers: usize,
    /// The time that the search took.
    pub elapsed: Duration,
    /// The peak memory of the search in bytes, or 0 if the operating system does not report it.
    pub peak_bytes: u64,
    /// An upper bound on the probability that two distinct states shared a fingerprint, so that the
    /// search missed one: at most n^2 / 2^65 for n states.
    pub omission_probability: f64,
}

impl<S, A> Outcome<S, A> {
    /// The outcome of a search that has not run.
    pub(crate) fn empty(engine: Engine) -> Self {
        Self {
            distinct: 0,
            generated: 0,
            depth: 0,
            cut: None,
            properties: Vec::new(),
            fault: None,
            fault_path: None,
            graph: None,
            actions: Vec::new(),
            engine,
            workers: 0,
            elapsed: Duration::ZERO,
            peak_bytes: 0,
            omission_probability: 0.0,
        }
    }

    /// Merges `cut` into the reason why the search ended early. If there is such a reason, each
    /// verdict that needs a complete search becomes `Undecided`.
    pub(crate) fn cut_by(&mut self, cut: Option<Cut>) {
        self.cut = self.cut.max(cut);
        if self.complete() {
            return;
        }
        for property in &mut self.properties {
            if matches!(property.verdict, PropertyVerdict::Holds | PropertyVerdict::Unreached) {
                property.verdict = PropertyVerdict::Undecided;
            }
        }
    }

    /// Returns the properties that the search has neither confirmed nor refuted.
    pub fn undecided(&self) -> impl Iterator<Item = &PropertyOutcome<S, A>> {
        self.properties.iter().filter(|property| property.verdict == PropertyVerdict::Undecided)
    }

    /// Asserts that the verdict is [`Verdict::Holds`].
    ///
    /// # Panics
    /// If the verdict is any other. The message names the properties and actions that caused it.
    #[track_caller]
    pub fn assert_holds(&self)
    where
        S: fmt::Debug,
        A: fmt::Debug,
    {
        let verdict = self.verdict();
        let why = if let Some(violated) = self.violated() {
            let PropertyOutcome { name, path, cycle, .. } = &self.properties[violated];
            let path = path.as_ref().map(|path| format!("\n{path}")).unwrap_or_default();
            let cycle = cycle.as_ref().map(|cycle| format!("\nthen for ever: {cycle:?}"));
            format!("{name}{path}{}", cycle.unwrap_or_default())
        } else if let Some(fault) = &self.fault {
            let path = self.fault_path.as_ref().map(|path| format!("\n{path}"));
            format!("{fault}{}", path.unwrap_or_default())
        } else {
            let open = self.properties.iter().filter(|property| {
                matches!(property.verdict, PropertyVerdict::Unreached | PropertyVerdict::Undecided)
            });
            let dead = self.actions.iter().filter(|action| action.taken == 0);
            let names: Vec<_> = open.map(|p| p.name).chain(dead.map(|a| a.name)).collect();
            format!("undecided or not reached: {names:?}")
        };
        assert!(verdict == Verdict::Holds, "{verdict}: {why}");
    }

    /// Converts the states and actions in the outcome's paths to other types.
    pub(crate) fn map<T, B>(
        self,
        state: impl Fn(S) -> T,
        action: impl Fn(A) -> B,
    ) -> Outcome<T, B> {
        let steps = |steps: Vec<(A, S)>| -> Vec<(B, T)> {
            steps.into_iter().map(|(a, s)| (action(a), state(s))).collect()
        };
        let path =
            |path: Path<S, A>| Path { initial: state(path.initial), steps: steps(path.steps) };
        let properties = self.properties.into_iter().map(|found| PropertyOutcome {
            name: found.name,
            expectation: found.expectation,
            verdict: found.verdict,
            path: found.path.map(path),
            cycle: found.cycle.map(steps),
        });
        Outcome {
            properties: properties.collect(),
            fault: self.fault,
            fault_path: self.fault_path.map(path),
            distinct: self.distinct,
            generated: self.generated,
            depth: self.depth,
            cut: self.cut,
            graph: self.graph,
            actions: self.actions,
            engine: self.engine,
            workers: self.workers,
            elapsed: self.elapsed,
            peak_bytes: self.peak_bytes,
            omission_probability: self.omission_probability,
        }
    }

    /// Removes from `actions` each class for whose index `out` returns `true`. A removed class that
    /// was never taken no longer makes the verdict `Vacuous`.
    pub fn leave_out(&mut self, out: impl Fn(usize) -> bool) {
        let mut class = 0..;
        self.actions.retain(|_| !class.next().is_some_and(&out));
    }

    /// Returns the index in `properties` of the violated property with the shortest counterexample,
    /// if any.
    pub fn violated(&self) -> Option<usize> {
        let violated = self.properties.iter().enumerate();
        let violated = violated.filter(|(_, found)| found.verdict == PropertyVerdict::Violated);
        // Stateright's searches decide some properties without a path.
        let length = |found: &PropertyOutcome<S, A>| match &found.path {
            None => usize::MAX,
            Some(path) => path.steps.len() + found.cycle.as_ref().map_or(0, Vec::len),
        };
        // If a violation ended the search, report it in preference to a lasso in the explored part.
        let is_aside = |is_lasso| is_lasso && self.cut == Some(Cut::Violation);
        let rank = |found: &PropertyOutcome<S, A>| (is_aside(found.cycle.is_some()), length(found));
        violated.min_by_key(|(_, found)| rank(found)).map(|(place, _)| place)
    }

    /// Returns whether every reachable state was explored.
    pub fn complete(&self) -> bool {
        self.cut.is_none()
    }

    /// Returns the overall verdict, which is the worst of all findings. If the search ended early,
    /// an unreached state or action gives `Truncated`, not `Vacuous`. A complete search of a model
    /// without properties is `Vacuous`.
    pub fn verdict(&self) -> Verdict {
        let any = |verdict| self.properties.iter().any(|p| p.verdict == verdict);
        if any(PropertyVerdict::Violated) || self.fault.as_ref().is_some_and(Fault::is_violation) {
            Verdict::Violated
        } else if self.cut.is_some() || any(PropertyVerdict::Undecided) {
            Verdict::Truncated
        } else if self.properties.is_empty()
            || any(PropertyVerdict::Unreached)
            || self.actions.iter().any(|a| a.taken == 0)
        {
            Verdict::Vacuous
        } else {
            Verdict::Holds
        }
    }
}
