//! The traits that describe an algorithm for threads: [`Algorithm`] names its types and its
//! scenarios, [`System`] is its code, and [`Mapping`] maps the steps of the code to the model.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::sync::Arc;

use bisim_models::common::{ParameterError, Params, Preset, Spec, Value};
use proptest::collection::vec;
use proptest::prelude::{BoxedStrategy, Strategy};
use proptest::sample::select;

use super::{ActionOf, Group, Loom, Runtime, Scenario, ScenarioOf, Setup, Shuttle, StateOf, Step};
use crate::report::Reason;

/// A concurrent algorithm: its model, the calls that threads make, and the scenarios that are run.
pub trait Algorithm: Sized + Send + Sync + 'static {
    /// The model that the implementation is checked against.
    type Model: Spec;
    /// The constructor arguments of the shared object, such as a capacity.
    type Setup: Setup;
    /// An operation that a thread calls on the shared object, such as `Lock`.
    type Call: Value + Copy;
    /// The value that a call returns.
    type Outcome: Value + Copy;
    /// An observable step of the implementation, such as an atomic operation.
    type Step: Step;
    /// The refinement mapping from the implementation's steps to the model's actions.
    type Mapping: Mapping<Self>;
    /// The implementation, compiled with loom's threads and atomics.
    type OnLoom: System<Self, Runtime = Loom>;
    /// The implementation, compiled with shuttle's threads and atomics.
    type OnShuttle: System<Self, Runtime = Shuttle>;

    /// The name that identifies the implementation in trace files.
    const NAME: &'static str = Self::Model::NAME;
    /// All calls, from which the default scenarios are generated.
    const CALLS: &'static [Self::Call] = &[];
    /// A substring of the paths of the algorithm's own source files. Only the memory orderings in
    /// those files are weakened, not those of the locks and channels that it uses.
    const SOURCE: &'static str = "";
    /// The memory orderings that loom is expected to pass when they are weakened, with the reasons.
    /// The check fails if an unlisted one passes, or if a listed one fails or does not exist.
    const SURVIVORS: &'static [Survivor] = &[];
    /// Whether each scenario must by itself cover the model steps that its calls allow (see
    /// [`begins`](Self::begins)). If `false`, the scenarios of a group cover the model together.
    const SCRIPTED: bool = false;
    /// The limit on the number of scheduling choices in a random schedule. No thread is preempted
    /// after the last choice.
    const CHOICES: usize = 200;
    /// The number of extra cases, per random case, whose schedules pause threads for many steps.
    /// They reach states in which one thread stays in a critical section while others queue, sleep
    /// and time out. Ordinary schedules switch threads too often for that.
    const STALLED_CASES: u32 = 0;

    /// Returns the model parameters, by name, that are needed to run `scenarios`. All other
    /// parameters keep the values of the standard preset.
    fn constants(scenarios: &[ScenarioOf<Self>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max();
        let rounds = scenarios.iter().map(Scenario::rounds).max();
        vec![("threads", threads.unwrap_or(1)), ("rounds", rounds.unwrap_or(1))]
    }

    /// Returns the model's initial state for a scenario. Override it if the model has several.
    fn initial(model: &Self::Model, _scenario: &ScenarioOf<Self>) -> Option<StateOf<Self>> {
        model.initial().pop()
    }

    /// Returns the names of a scenario's threads: first those that make calls, then those that the
    /// system under test starts itself.
    fn lanes(scenario: &ScenarioOf<Self>) -> Vec<String> {
        (0..scenario.threads()).map(|thread| format!("thread {thread}")).collect()
    }

    /// Returns the groups of scenarios that loom explores; by default none. With `quick` they
    /// should take seconds, otherwise minutes.
    fn groups(_quick: bool) -> Vec<Group<Self>> {
        Vec::new()
    }

    /// Returns the scenarios that test each weakened memory ordering: by default the quick groups.
    fn weakened_in() -> Vec<Group<Self>> {
        Self::groups(true)
    }

    /// Returns the generators of the random scenarios for shuttle. Each gets its own report.
    fn sampled() -> Vec<Samples<Self>> {
        let calls = vec(vec(select(Self::CALLS), 1..=4), 2..=4);
        let scenarios = calls.prop_map(|calls| Scenario { setup: Self::Setup::default(), calls });
        vec![Samples::new("2 to 4 threads, 1 to 4 calls each", scenarios)]
    }

    /// Returns the index of the thread that starts a new call with this model action, or `None` if
    /// the action does not start a call.
    fn begins(_state: &StateOf<Self>, _action: &ActionOf<Self>) -> Option<usize> {
        None
    }

    /// Returns whether a model action that starts some call can be the first step of the given
    /// call.
    fn is_first(_call: Self::Call, _state: &StateOf<Self>, _action: &ActionOf<Self>) -> bool {
        true
    }

    /// Returns why the implementation never takes this model action in this state, which exempts it
    /// from the coverage check. Returns `None` if the implementation must be able to take it.
    fn reason(
        _group: &Group<Self>,
        _state: &StateOf<Self>,
        _action: &ActionOf<Self>,
    ) -> Option<&'static str> {
        None
    }
}

/// A memory ordering that can be weakened without failing a test, and the reason why.
///
/// The first string is the ordering as [`Ordered`](super::Ordered) displays it. A suffix such as `,
/// made Release` limits the entry to that one weakening.
pub type Survivor = (&'static str, &'static str);

/// A generator of random scenarios for shuttle, with a description for its report.
pub struct Samples<A: Algorithm> {
    /// A description of the generated scenarios, such as `2 to 4 threads, 1 to 4 calls each`.
    pub what: &'static str,
    /// The proptest strategy that generates the scenarios.
    pub scenarios: BoxedStrategy<ScenarioOf<A>>,
}

impl<A: Algorithm> Samples<A> {
    /// Creates a generator from the proptest strategy `scenarios` and its description `what`.
    pub fn new(
        what: &'static str,
        scenarios: impl Strategy<Value = ScenarioOf<A>> + 'static,
    ) -> Self {
        Self { what, scenarios: scenarios.boxed() }
    }
}

/// Builds the model of the algorithm `A` with parameters large enough for `scenarios`.
///
/// # Errors
/// If the scenarios need a value outside a parameter's range, such as too many threads.
pub fn model_of<A: Algorithm>(scenarios: &[ScenarioOf<A>]) -> Result<A::Model, ParameterError> {
    let mut params = Params::preset(A::Model::PARAMETERS, Preset::Standard);
    for (name, value) in A::constants(scenarios) {
        let mut parameters = A::Model::PARAMETERS.iter();
        let parameter = parameters.find(|parameter| parameter.name == name);
        let parameter = parameter.expect("the constants are those of the model");
        params = params.with(name, parameter.parse(&value.to_string())?);
    }
    A::Model::new(&params)
}

/// A callback with which a system reports a step that loom and shuttle cannot observe. Its
/// arguments are the thread's index and the step.
pub type Tell<A> = Arc<dyn Fn(usize, <A as Algorithm>::Step) + Send + Sync>;

/// A system under test: the shared object, such as a lock, that the threads of a scenario call.
pub trait System<A: Algorithm>: Sized + Send + Sync + 'static {
    /// The runtime that provides its threads and atomics: std, loom or shuttle.
    type Runtime: Runtime;

    /// Creates the shared object for one execution of `scenario`. It may report steps with `tell`.
    fn new(scenario: &ScenarioOf<A>, tell: &Tell<A>) -> Self;

    /// Performs `call` on behalf of the thread with index `thread`, and returns its result.
    ///
    /// # Panics
    /// If the thread observes a violation, such as a second thread in the critical section.
    fn call(&self, thread: usize, call: A::Call) -> A::Outcome;

    /// Checks the results of all calls and the final state of the object, after all threads end.
    ///
    /// # Errors
    /// Returns a description of the first violation.
    fn end(self, results: &[(A::Call, A::Outcome)]) -> Result<(), String>;
}

/// The context of a step, which a [`Mapping`] receives: its thread, its call and the model's state.
pub struct At<'a, A: Algorithm> {
    /// The scenario that is running.
    pub scenario: &'a ScenarioOf<A>,
    /// The index of the thread that takes the step.
    pub thread: usize,
    /// The thread's current call, or `None` outside a call.
    pub call: Option<A::Call>,
    /// The state of the model before the step.
    pub state: &'a StateOf<A>,
}

impl<A: Algorithm> At<'_, A> {
    /// Returns the thread's index as a `u8`, the type that models use for threads.
    ///
    /// # Panics
    /// If the index exceeds 255.
    pub fn number(&self) -> u8 {
        u8::try_from(self.thread).expect("an explorer runs few threads")
    }

    /// Returns the thread's current call.
    ///
    /// # Errors
    /// If the step is not part of any call.
    pub fn call(&self) -> Result<A::Call, Reason> {
        self.call.ok_or_else(|| "a step outside of any call".into())
    }
}

/// The refinement mapping from the steps of multithreaded code to the actions of its model.
///
/// It may keep state about the execution so far. Each execution starts with `Default::default()`.
pub trait Mapping<A: Algorithm>: Default + Send + 'static {
    /// Whether atomic loads map to model actions. If so, each execution is compared after it ends,
    /// in a sequentially consistent order. An execution without such an order skips the model.
    const LOADS: bool = false;

    /// Returns the model actions that `step` maps to, in order, or an empty list for a stutter.
    /// Derive them from the kind of the step, the values that it read, and its call.
    ///
    /// # Errors
    /// If the step has no counterpart in the model, or read a value that the model does not have.
    fn actions(&mut self, at: &At<'_, A>, step: &A::Step) -> Result<Vec<ActionOf<A>>, Reason>;

    /// Maps the last attempt of a call whose deadline has passed, if the model lets such a call
    /// give up without one. Returns `None` for any other step, as by default.
    ///
    /// `previous` is the thread's latest action in this call, and `actions` are those of the step.
    /// The result is a state in which the thread may try again, and the actions to take there
    /// instead. That state must differ only in this thread's bound on calls or its program counter.
    /// A call gets at most one last attempt.
    fn last_attempt(
        &mut self,
        _at: &At<'_, A>,
        _previous: &ActionOf<A>,
        _actions: &[ActionOf<A>],
    ) -> Option<(StateOf<A>, Vec<ActionOf<A>>)> {
        None
    }

    /// Checks that the model's state after the step matches the values that the step observed. The
    /// default checks nothing.
    ///
    /// # Errors
    /// Returns a description of the difference.
    fn agrees(&mut self, _at: &At<'_, A>, _step: &A::Step) -> Result<(), Reason> {
        Ok(())
    }

    /// Returns the model actions that the start of a call maps to. The default has none.
    fn begins(&mut self, _at: &At<'_, A>, _call: A::Call) -> Vec<ActionOf<A>> {
        Vec::new()
    }

    /// Returns the model actions that the return of a call maps to. The default has none.
    fn ends(&mut self, _at: &At<'_, A>, _outcome: A::Outcome) -> Vec<ActionOf<A>> {
        Vec::new()
    }

    /// Checks the result of a call against the model. `last` is the thread's last model action in
    /// this call, with the state before that action. The default checks nothing.
    ///
    /// # Errors
    /// Returns a description of the difference.
    fn returned(
        &mut self,
        _at: &At<'_, A>,
        _last: Option<&(StateOf<A>, ActionOf<A>)>,
        _outcome: A::Outcome,
    ) -> Result<(), Reason> {
        Ok(())
    }
}

/// A placeholder [`Mapping`] for code that is checked only by the results of its calls. It rejects
/// every step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unmapped;

impl<A: Algorithm> Mapping<A> for Unmapped {
    fn actions(&mut self, _at: &At<'_, A>, _step: &A::Step) -> Result<Vec<ActionOf<A>>, Reason> {
        Err("the code is not compared with a model".into())
    }
}

/// A placeholder [`System`] for a runtime `R` that the algorithm does not use. Creating it panics.
pub struct Absent<R>(Infallible, PhantomData<fn() -> R>);

impl<A: Algorithm, R: Runtime> System<A> for Absent<R> {
    type Runtime = R;

    fn new(_scenario: &ScenarioOf<A>, _tell: &Tell<A>) -> Self {
        unreachable!("{} has no scenarios for {:?}", A::NAME, R::default())
    }

    fn call(&self, _thread: usize, _call: A::Call) -> A::Outcome {
        match self.0 {}
    }

    fn end(self, _results: &[(A::Call, A::Outcome)]) -> Result<(), String> {
        match self.0 {}
    }
}
