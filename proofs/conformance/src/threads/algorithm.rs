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

/// A concurrent algorithm: its model, the calls that threads make, and the scenarios that are run.
pub trait Algorithm: Sized + Send + Sync + 'static {
    /// The model.
    type Model: Spec;
    /// The values that the shared object is made with.
    type Setup: Setup;
    /// The calls that threads make.
    type Call: Value + Copy;
    /// The results of calls.
    type Outcome: Value + Copy;
    /// The steps that an observer sees.
    type Step: Step;
    /// The map from these steps to those of the model.
    type Mapping: Mapping<Self>;
    /// The shipped code on loom's types.
    type OnLoom: System<Self, Runtime = Loom>;
    /// The shipped code on shuttle's types.
    type OnShuttle: System<Self, Runtime = Shuttle>;

    /// The name of the shipped code in trace files.
    const NAME: &'static str = Self::Model::NAME;
    /// The calls, for scenarios that combine all of them.
    const CALLS: &'static [Self::Call] = &[];
    /// The part of the source whose memory orderings are the algorithm's own. Those of the locks
    /// and channels that it is built on are weakened with them.
    const SOURCE: &'static str = "";
    /// The orderings that may be weakened without loom noticing, each with the reason. A survivor
    /// that is not here fails, and so does an entry that is killed or names no ordering.
    const SURVIVORS: &'static [Survivor] = &[];
    /// True if a scenario decides which steps of the model are possible ([`begins`](Self::begins)).
    /// Then each scenario has to cover its own; otherwise a group covers the model together.
    const SCRIPTED: bool = false;
    /// The bound on the choices of a sampled schedule. After the last one no thread is preempted.
    const CHOICES: usize = 200;
    /// The number of further cases, for each sampled one, whose schedules stall threads. They reach
    /// the states in which one thread stays in a critical section while several others queue,
    /// sleep and time out. Ordinary schedules switch threads too often for that.
    const STALLED_CASES: u32 = 0;

    /// The constants of the model for these scenarios. The others are those of the standard preset.
    fn constants(scenarios: &[ScenarioOf<Self>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max();
        let rounds = scenarios.iter().map(Scenario::rounds).max();
        vec![("threads", threads.unwrap_or(1)), ("rounds", rounds.unwrap_or(1))]
    }

    /// The initial state of the model for a scenario, if the model has several.
    fn initial(model: &Self::Model, _scenario: &ScenarioOf<Self>) -> Option<StateOf<Self>> {
        model.initial().pop()
    }

    /// The names of the threads of a scenario. Those behind the threads that make calls are started
    /// by the system itself.
    fn lanes(scenario: &ScenarioOf<Self>) -> Vec<String> {
        (0..scenario.threads()).map(|thread| format!("thread {thread}")).collect()
    }

    /// The groups of scenarios that are explored with loom: in seconds, or in minutes. By default
    /// there are none.
    fn groups(_quick: bool) -> Vec<Group<Self>> {
        Vec::new()
    }

    /// The groups in which memory orderings are weakened.
    fn weakened_in() -> Vec<Group<Self>> {
        Self::groups(true)
    }

    /// The sampled scenarios, each strategy for a report of its own.
    fn sampled() -> Vec<Samples<Self>> {
        let calls = vec(vec(select(Self::CALLS), 1..=4), 2..=4);
        let scenarios = calls.prop_map(|calls| Scenario { setup: Self::Setup::default(), calls });
        vec![Samples::new("2 to 4 threads, 1 to 4 calls each", scenarios)]
    }

    /// The thread whose next call an action of the model begins; none for a later step of a call.
    fn begins(_state: &StateOf<Self>, _action: &ActionOf<Self>) -> Option<usize> {
        None
    }

    /// Returns whether an action that begins a call can be the first step of this one.
    fn is_first(_call: Self::Call, _state: &StateOf<Self>, _action: &ActionOf<Self>) -> bool {
        true
    }

    /// The reason why the code cannot take a step of the model; none if this state has none.
    fn reason(
        _group: &Group<Self>,
        _state: &StateOf<Self>,
        _action: &ActionOf<Self>,
    ) -> Option<&'static str> {
        None
    }
}

/// An ordering as it displays itself, with `, made Release` and the like after it if that weakening
/// is meant and no other; and the reason why it makes no difference.
pub type Survivor = (&'static str, &'static str);

/// Scenarios that are sampled.
pub struct Samples<A: Algorithm> {
    /// The scenarios in words.
    pub what: &'static str,
    /// The strategy that makes them.
    pub scenarios: BoxedStrategy<ScenarioOf<A>>,
}

impl<A: Algorithm> Samples<A> {
    /// The scenarios of a strategy.
    pub fn new(
        what: &'static str,
        scenarios: impl Strategy<Value = ScenarioOf<A>> + 'static,
    ) -> Self {
        Self { what, scenarios: scenarios.boxed() }
    }
}

/// The model of an algorithm for these scenarios.
///
/// # Errors
/// When it has no room for them: the constants have ranges.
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

/// Tells the observer a step of a thread that no explorer sees.
pub type Tell<A> = Arc<dyn Fn(usize, <A as Algorithm>::Step) + Send + Sync>;

/// A system under test: the object that threads call.
pub trait System<A: Algorithm>: Sized + Send + Sync + 'static {
    /// The runtime that its threads and its memory are of.
    type Runtime: Runtime;

    /// Makes the object.
    fn new(scenario: &ScenarioOf<A>, tell: &Tell<A>) -> Self;

    /// Makes a call of a thread.
    ///
    /// # Panics
    /// If the thread sees something that the algorithm rules out.
    fn call(&self, thread: usize, call: A::Call) -> A::Outcome;

    /// Judges the results of the calls, and the object as they have left it. No thread uses it any
    /// more.
    ///
    /// # Errors
    /// The first mistake.
    fn end(self, results: &[(A::Call, A::Outcome)]) -> Result<(), String>;
}

/// The place of a step in an execution.
pub struct At<'a, A: Algorithm> {
    /// The scenario.
    pub scenario: &'a ScenarioOf<A>,
    /// The thread.
    pub thread: usize,
    /// The call that the thread is in.
    pub call: Option<A::Call>,
    /// The state of the model before the step.
    pub state: &'a StateOf<A>,
}

impl<A: Algorithm> At<'_, A> {
    /// The thread, as models number theirs.
    ///
    /// # Panics
    /// If an explorer runs more threads than it can.
    pub fn number(&self) -> u8 {
        u8::try_from(self.thread).expect("an explorer runs few threads")
    }

    /// The call that the thread is in.
    ///
    /// # Errors
    /// When it is in none.
    pub fn call(&self) -> Result<A::Call, String> {
        self.call.ok_or_else(|| "a step outside of any call".to_owned())
    }
}

/// The map from the steps of the code to those of the model. It may keep notes on the execution so
/// far; each execution begins with a new one.
pub trait Mapping<A: Algorithm>: Default + Send + 'static {
    /// True if loads are steps of the model. Then each execution is taken as a whole, in the order
    /// in which every load sees the latest value, if there is one.
    const LOADS: bool = false;

    /// The actions that a step is, in their order; none for a step that the model does not see. The
    /// step itself names them, by its kind, the values that it saw, and the call that it is part
    /// of.
    ///
    /// # Errors
    /// The reason why the step is none of the model's, or the value that it saw and the model does
    /// not have.
    fn actions(&mut self, at: &At<'_, A>, step: &A::Step) -> Result<Vec<ActionOf<A>>, String>;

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

    /// Compares the state of the model after the step with the values that the step shows.
    ///
    /// # Errors
    /// The difference.
    fn agrees(&mut self, _at: &At<'_, A>, _step: &A::Step) -> Result<(), String> {
        Ok(())
    }

    /// The actions that the beginning of a call is. None where the model does not see it, as by
    /// default.
    fn begins(&mut self, _at: &At<'_, A>, _call: A::Call) -> Vec<ActionOf<A>> {
        Vec::new()
    }

    /// The actions that the end of a call is. None where the model does not see it, as by default.
    fn ends(&mut self, _at: &At<'_, A>, _outcome: A::Outcome) -> Vec<ActionOf<A>> {
        Vec::new()
    }

    /// Compares the result of a call with the state of the model, and with the last action of the
    /// thread in this call and the state before it.
    ///
    /// # Errors
    /// The difference.
    fn returned(
        &mut self,
        _at: &At<'_, A>,
        _last: Option<&(StateOf<A>, ActionOf<A>)>,
        _outcome: A::Outcome,
    ) -> Result<(), String> {
        Ok(())
    }
}

/// The mapping of code that is judged by the results of its calls alone.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unmapped;

impl<A: Algorithm> Mapping<A> for Unmapped {
    fn actions(&mut self, _at: &At<'_, A>, _step: &A::Step) -> Result<Vec<ActionOf<A>>, String> {
        Err("the code is not compared with a model".to_owned())
    }
}

/// The system of an algorithm on a runtime on which nothing is run.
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
