//! Mappings and models with one mistake: the shipped code diverges from them.

use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::channel::channel as channel_model;
use bisim_models::common::{Disabled, Spec as _};
use bisim_models::counter::striped::{self, Look};
use bisim_models::lock::actor_lock::{self, Request};
use bisim_models::lock::mutex::Call::Lock;
use bisim_models::lock::mutex::{self, Pc, Word};
use bisim_models::scheduler::{executor, sleep_protocol, task_queue, work_stealing};
use bisim_proofs::channel::channel::{ChannelAlgorithm, on};
use bisim_proofs::checker::Mutation;
use bisim_proofs::counter::striped_counter::{self, StripedAlgorithm};
use bisim_proofs::lock::actor_lock::{ActorLockAlgorithm, clients};
use bisim_proofs::lock::mutex::MutexAlgorithm;
use bisim_proofs::report::Reason;
use bisim_proofs::scheduler::executor::ExecutorAlgorithm;
use bisim_proofs::scheduler::sleep_protocol::{Call as Sleeper, SleepAlgorithm};
use bisim_proofs::scheduler::task_queue::QueueAlgorithm;
use bisim_proofs::scheduler::work_stealing::{Call as Deque, DequeAlgorithm};
use bisim_proofs::threads::{
    ActionOf, Algorithm, At, Bounds, Check, Choices, Lockstep, Mapping, Scenario, ScenarioOf,
    StateOf, What, counterexample, explore, model_of, sample, sampled,
};

type Channel = ChannelAlgorithm<channel_model::Channel>;

/// A mistake in the mapping of an algorithm.
trait Mistake<A: Algorithm>: Send + 'static {
    /// Puts another action in the place of one; none to leave it out.
    fn action(action: ActionOf<A>) -> Option<ActionOf<A>> {
        Some(action)
    }

    /// Changes the state that the code is compared with.
    fn state(_state: &mut StateOf<A>) {}

    /// Changes the result of a call.
    fn outcome(outcome: A::Outcome) -> A::Outcome {
        outcome
    }
}

/// The mapping of an algorithm with a mistake.
struct Wrong<A: Algorithm, E>(A::Mapping, PhantomData<E>);

impl<A: Algorithm, E> Default for Wrong<A, E> {
    fn default() -> Self {
        Self(A::Mapping::default(), PhantomData)
    }
}

fn mistaken<A: Algorithm, E: Mistake<A>>(actions: Vec<ActionOf<A>>) -> Vec<ActionOf<A>> {
    actions.into_iter().filter_map(E::action).collect()
}

impl<A: Algorithm, E: Mistake<A>> Mapping<A> for Wrong<A, E> {
    const LOADS: bool = A::Mapping::LOADS;

    fn actions(&mut self, at: &At<'_, A>, step: &A::Step) -> Result<Vec<ActionOf<A>>, Reason> {
        self.0.actions(at, step).map(mistaken::<A, E>)
    }

    fn last_attempt(
        &mut self,
        at: &At<'_, A>,
        previous: &ActionOf<A>,
        actions: &[ActionOf<A>],
    ) -> Option<(StateOf<A>, Vec<ActionOf<A>>)> {
        self.0.last_attempt(at, previous, actions)
    }

    fn agrees(&mut self, at: &At<'_, A>, step: &A::Step) -> Result<(), Reason> {
        let mut state = at.state.clone();
        E::state(&mut state);
        let At { scenario, thread, call, .. } = *at;
        self.0.agrees(&At { scenario, thread, call, state: &state }, step)
    }

    fn begins(&mut self, at: &At<'_, A>, call: A::Call) -> Vec<ActionOf<A>> {
        mistaken::<A, E>(self.0.begins(at, call))
    }

    fn ends(&mut self, at: &At<'_, A>, outcome: A::Outcome) -> Vec<ActionOf<A>> {
        mistaken::<A, E>(self.0.ends(at, outcome))
    }

    fn returned(
        &mut self,
        at: &At<'_, A>,
        last: Option<&(StateOf<A>, ActionOf<A>)>,
        outcome: A::Outcome,
    ) -> Result<(), Reason> {
        self.0.returned(at, last, E::outcome(outcome))
    }
}

/// Explores the shipped code, whose comparison must fail with this message.
fn diverges<A: Algorithm, P: Mapping<A>>(
    scenario: &ScenarioOf<A>,
    bug: Option<Mutation<A::Model>>,
    message: &str,
) {
    let model = model_of::<A>(std::slice::from_ref(scenario)).expect("the scenario has a model");
    let mut lockstep = Lockstep::<A, P>::new(scenario, Arc::new(model));
    if let Some(bug) = bug {
        lockstep = lockstep.with_bug(bug);
    }
    let bounds = Bounds { preemptions: Some(3), ..Bounds::default() };
    let failure = explore::<A, A::OnLoom>(scenario, &bounds, None, lockstep).failure;
    let failure = failure.expect("the mistake shows");
    assert_eq!(failure.check(), "a path of the model", "{}", failure.what);
    assert!(failure.what.contains(message), "{}", failure.what);
}

/// A mistake that puts one action in the place of another, or leaves it out.
macro_rules! wrong_actions {
    ($($name:ident of $algorithm:ty: $right:pat => $wrong:expr;)*) => {$(
        struct $name;

        impl Mistake<$algorithm> for $name {
            fn action(action: ActionOf<$algorithm>) -> Option<ActionOf<$algorithm>> {
                match action {
                    $right => $wrong,
                    other => Some(other),
                }
            }
        }
    )*};
}

wrong_actions! {
    RefuseIsSleep of MutexAlgorithm:
        mutex::Action::Refuse { thread } => Some(mutex::Action::Sleep { thread });
    HandIsPut of Channel:
        channel_model::Action::Hand { thread } => Some(channel_model::Action::Put { thread });
    NoRestore of DequeAlgorithm: work_stealing::Action::RestoreBottom => None;
    LowerIsRestore of DequeAlgorithm:
        work_stealing::Action::LowerBottom => Some(work_stealing::Action::RestoreBottom);
    RecheckIsNote of SleepAlgorithm:
        sleep_protocol::Action::Recheck(worker) => Some(sleep_protocol::Action::Note(worker));
    NoNote of SleepAlgorithm: sleep_protocol::Action::Note(_) => None;
    ReleaseIsAcquire of ActorLockAlgorithm:
        actor_lock::Action::Ask { client, .. } =>
            Some(actor_lock::Action::Ask { client, request: Request::Acquire });
    NoServe of ActorLockAlgorithm: actor_lock::Action::Serve => None;
    PanicIsFinish of ExecutorAlgorithm:
        executor::Action::Panic(worker) => Some(executor::Action::Finish(worker));
    CancelIsDrain of ExecutorAlgorithm:
        executor::Action::Cancel => Some(executor::Action::Drain);
    NoBegin of ExecutorAlgorithm: executor::Action::Begin { .. } => None;
    QueuePanicIsFinish of QueueAlgorithm:
        task_queue::Action::Panic(executor) => Some(task_queue::Action::Finish(executor));
    NoCancel of QueueAlgorithm: task_queue::Action::Cancel => None;
    NoTake of QueueAlgorithm: task_queue::Action::Take(_) => None;
}

/// Two values of the word are mixed up.
struct MarkedIsTaken;

impl Mistake<MutexAlgorithm> for MarkedIsTaken {
    fn state(state: &mut mutex::State) {
        state.word = match state.word {
            Word::Locked => Word::Contended,
            Word::Contended => Word::Locked,
            Word::Unlocked => Word::Unlocked,
        };
    }
}

/// A call that had the lock is taken for one that failed.
struct AllFail;

impl Mistake<MutexAlgorithm> for AllFail {
    fn outcome(_: bool) -> bool {
        false
    }
}

/// The channel is taken for closed.
struct Closed;

impl Mistake<Channel> for Closed {
    fn state(state: &mut channel_model::State) {
        state.closed = true;
    }
}

#[test]
fn a_wrong_mapping_diverges() {
    fn wrong<A: Algorithm, E: Mistake<A>>(scenario: &ScenarioOf<A>, message: &str) {
        diverges::<A, Wrong<A, E>>(scenario, None, message);
    }
    let locks = Scenario::new([&[Lock], &[Lock]]);
    wrong::<_, MarkedIsTaken>(&locks, "the word is Locked, in the model Contended");
    wrong::<_, RefuseIsSleep>(&locks, "Sleep { thread: 1 } is not enabled");
    wrong::<_, AllFail>(&locks, "the lock was taken: false, in the model true");

    use bisim_proofs::channel::channel::Call::{Recv, Send, TrySend};
    let sends = on(1, [&[Send, TrySend], &[Recv]]);
    wrong::<Channel, HandIsPut>(&sends, "Put { thread: 0 } is not enabled");
    wrong::<Channel, Closed>(&sends, "closed: true");

    let steals = Scenario::new([&[Deque::Push, Deque::Take], &[Deque::Steal]]);
    wrong::<_, NoRestore>(&steals, "divergence");
    wrong::<_, LowerIsRestore>(&steals, "RestoreBottom is not enabled");

    let serves = Scenario::new([&[Sleeper::Push], &[Sleeper::Stop], &[Sleeper::Serve]]);
    wrong::<_, RecheckIsNote>(&serves, "is not enabled");
    wrong::<_, NoNote>(&serves, "divergence");

    let asks = clients([&[Request::Acquire, Request::Release]]);
    wrong::<_, ReleaseIsAcquire>(&asks, "Hear");
    wrong::<_, NoServe>(&asks, "the actor did");
}

/// If loads are steps, the model takes the events only when the execution has ended.
#[test]
fn a_trace_ends_at_the_step_that_diverged() {
    type Wrongly = Lockstep<DequeAlgorithm, Wrong<DequeAlgorithm, NoRestore>>;
    type Code = <DequeAlgorithm as Algorithm>::OnLoom;
    let scenario = Scenario::new([&[Deque::Push, Deque::Take], &[Deque::Steal]]);
    let model = model_of::<DequeAlgorithm>(std::slice::from_ref(&scenario)).unwrap();
    let observer = Wrongly::new(&scenario, Arc::new(model));
    let seen = explore::<DequeAlgorithm, Code>(&scenario, &Bounds::default(), None, observer);
    // The events are a whole execution of the right code. Let its first push begin as a take.
    let mut failure = seen.failure.unwrap();
    let push = failure.events.iter().position(|event| event.what == What::Begin(Deque::Push));
    failure.events[push.unwrap()].what = What::Begin(Deque::Take);
    (failure.kind, failure.reason) = (Check::LostWakeUp, "lost wake-up".into());
    let (reason, trace) = counterexample::<DequeAlgorithm>(&scenario, &failure, true);
    let text = reason.to_string();
    assert!(text.starts_with("divergence") && text.contains("later fails: lost wake-up"), "{text}");
    assert!(text.contains(&trace.stem.last().unwrap().title()), "{text}");
    assert!(trace.len() < failure.events.len(), "{trace:?}");
}

#[test]
fn a_changed_model_diverges() {
    type Right<A> = <A as Algorithm>::Mapping;
    let locks = Scenario::new([&[Lock], &[Lock]]);
    let wrong = |bug: Mutation<mutex::Mutex>, message: &str| {
        diverges::<MutexAlgorithm, Right<MutexAlgorithm>>(&locks, Some(bug), message);
    };
    let missing_action = Mutation::new(|_, _, action| match action {
        mutex::Action::Refuse { .. } => Some(Err(Disabled("a sleep is never refused"))),
        _ => None,
    });
    wrong(missing_action, "Refuse { thread: 1 } is not enabled");
    let changed_guard = Mutation::new(|_, state: &mutex::State, action| match *action {
        mutex::Action::Acquire { thread } if state.thread(thread).pc == Pc::Spinning => {
            Some(Err(Disabled("a thread that has found the lock taken must mark it")))
        }
        _ => None,
    });
    wrong(changed_guard, "Acquire { thread: 1 } is not enabled");
    let changed_effect = Mutation::new(|model: &mutex::Mutex, state, action| match action {
        mutex::Action::Mark { .. } => Some(model.step(state, action).map(|mut next| {
            next.word = state.word.max(Word::Locked);
            next
        })),
        _ => None,
    });
    wrong(changed_effect, "the word is Contended, in the model Locked");

    use bisim_proofs::channel::channel::Call::{Recv, Send, TrySend};
    let keeps = Mutation::new(|model: &channel_model::Channel, state, action| match action {
        channel_model::Action::Take { .. } => Some(model.step(state, action).map(|mut next| {
            next.buffer.clone_from(&state.buffer);
            next
        })),
        _ => None,
    });
    let sends = on(1, [&[Send, TrySend], &[Recv]]);
    diverges::<Channel, Right<Channel>>(&sends, Some(keeps), "in the model Seen");
}

/// A model whose look skips the first stripe, beside one schedule of the code.
#[test]
fn a_sampled_schedule_diverges_from_a_changed_model() {
    use striped_counter::Call::{Get, Increment};
    let skips = Mutation::new(|model: &striped::StripedCounter, state, action| {
        let begun = (*action == striped::Action::Begin).then(|| model.step(state, action))?;
        Some(begun.and_then(|state| {
            assert!(matches!(state.look, Look::Reading { .. }));
            model.step(&state, &striped::Action::Read)
        }))
    });
    let scenario = Scenario::new([&[Increment, Get], &[Increment]]);
    let model = model_of::<StripedAlgorithm>(std::slice::from_ref(&scenario));
    let model = Arc::new(model.expect("the scenario has a model"));
    type Right = <StripedAlgorithm as Algorithm>::Mapping;
    let lockstep = Lockstep::<StripedAlgorithm, Right>::new(&scenario, model).with_bug(skips);
    type OnShuttle = <StripedAlgorithm as Algorithm>::OnShuttle;
    let choices = Choices(Vec::new());
    let (result, ..) = sample::<StripedAlgorithm, OnShuttle>(&scenario, &choices, lockstep);
    let what = result.expect_err("the code reads the first stripe").what;
    assert!(what.contains("it reads stripe 0, in the model 1 is next"), "{what}");
}

/// The same for threads that only shuttle runs.
#[test]
fn a_wrong_mapping_diverges_on_sampled_schedules() {
    fn wrong<A: Algorithm, E: Mistake<A>>() {
        let never = AtomicBool::new(false);
        let scenarios = &A::sampled()[0].scenarios;
        let seen = sampled::<A, A::OnShuttle, Wrong<A, E>>(scenarios, 0, 500, &never);
        let (scenario, _, failure) = seen.failure.expect("the mistake shows");
        println!("{scenario}: {}", failure.what);
        assert_eq!(failure.check(), "a path of the model", "{}", failure.what);
    }
    wrong::<ExecutorAlgorithm, PanicIsFinish>();
    wrong::<ExecutorAlgorithm, CancelIsDrain>();
    wrong::<ExecutorAlgorithm, NoBegin>();
    wrong::<QueueAlgorithm, QueuePanicIsFinish>();
    wrong::<QueueAlgorithm, NoCancel>();
    wrong::<QueueAlgorithm, NoTake>();
}
