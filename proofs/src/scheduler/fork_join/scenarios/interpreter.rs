//! Runs a program on an executor, and reports each step.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bisim_models::scheduler::fork_join::Kind;

use super::executors::{Forks, InScope};
use super::program::{Call, Case, FLAGS, Op, Program, Script};
use crate::scheduler::fork_join::mapping::{ForkJoinAlgorithm, ForkStep};
use crate::threads::{Check, Plain as _, Runtime, System, Tell, Word as _};

/// The payload of a panic that a script asks for: the number of its task.
struct Panicked(u8);

/// The payload of a panic in a destructor, which must never reach a caller. Dropping it panics too.
struct Unwanted;

impl Drop for Unwanted {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            resume_unwind(Box::new("the payload of a panic in a drop is dropped"));
        }
    }
}

/// A function that runs the two tasks of a join.
type Join<E> = for<'s> fn(&E, Job<E>, Job<E>, InScope<'s, E>);

/// A record of the calls, tasks and shutdowns that the program has made so far.
#[derive(Default)]
struct Ledger {
    calls: u8,
    /// For each task, the number of the call that it belongs to.
    tasks: Vec<u8>,
    /// The calls whose tasks have handles.
    with_handles: Vec<u8>,
    /// The threads in which a shutdown that cancels has returned.
    cancellers: Vec<usize>,
    /// True once a shutdown has been reported.
    closed: bool,
}

/// The state that all threads of a program share.
struct Shared<E: Forks> {
    executor: E,
    /// Whether a shutdown cancels the queued tasks instead of running them.
    cancels: bool,
    join: Join<E>,
    tell: Tell<ForkJoinAlgorithm>,
    /// Stays locked while a new call or task is reported, so that the model gives it the same
    /// number. Loom and shuttle do not model this lock.
    ledger: Mutex<Ledger>,
    flags: [<E::Runtime as Runtime>::Word; FLAGS],
    /// For each task, 1 once it has ended. Only the executor synchronizes access to these cells.
    over: Vec<<E::Runtime as Runtime>::Plain>,
}

/// A task, which reports whether it is run or dropped.
pub(in super::super) struct Job<E: Forks> {
    shared: Arc<Shared<E>>,
    task: u8,
    /// The task's script, or `None` once the task has started.
    script: Option<Script>,
}

impl<E: Forks> Job<E> {
    pub(in super::super) fn run(mut self, scope: InScope<'_, E>) {
        let script = self.script.take().expect("a job runs once");
        self.shared.report(ForkStep::Begins { task: self.task });
        let body = || {
            Check::Tasks.assert(
                !self.is_cancelled(),
                format_args!("task {} runs after its cancellation", self.task),
            );
            self.shared.interpret(script, scope)
        };
        let panics = catch_unwind(AssertUnwindSafe(body)).unwrap_or_else(|it| E::fail(it));
        self.end(ForkStep::Ends { panics });
        if panics {
            resume_unwind(Box::new(Panicked(self.task)));
        }
    }

    /// Returns whether the task has a handle, and this thread has made a shutdown that cancels. The
    /// model cannot tell, because another thread may have claimed the task before that shutdown.
    fn is_cancelled(&self) -> bool {
        let ledger = self.shared.ledger();
        ledger.with_handles.contains(&ledger.tasks[usize::from(self.task)])
            && E::Runtime::thread().is_some_and(|thread| ledger.cancellers.contains(&thread))
    }

    fn end(&self, step: ForkStep) {
        self.shared.over[usize::from(self.task)].set(1);
        self.shared.report(step);
    }
}

impl<E: Forks> Drop for Job<E> {
    fn drop(&mut self) {
        // Loom and shuttle must not switch threads while a failed execution unwinds.
        if let Some(script) = self.script.as_ref().filter(|_| !std::thread::panicking()) {
            self.end(ForkStep::Drops { task: self.task });
            if script.contains(&Op::PanicIfDropped) {
                resume_unwind(Box::new(Unwanted));
            }
        }
    }
}

impl<E: Forks> Shared<E> {
    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn report(&self, step: ForkStep) {
        // Real threads have no number. There, `tell` identifies the thread by its name instead.
        (self.tell)(E::Runtime::thread().unwrap_or_default(), step);
    }

    fn job(self: &Arc<Self>, ledger: &mut Ledger, call: u8, script: Script) -> Job<E> {
        let task = ledger.tasks.len() as u8;
        ledger.tasks.push(call);
        Job { shared: Arc::clone(self), task, script: Some(script) }
    }

    /// Reports that `call` spawns another task, and returns that task.
    fn spawned(self: &Arc<Self>, call: u8, script: Script) -> Job<E> {
        let mut ledger = self.ledger();
        self.report(ForkStep::Spawns { call });
        self.job(&mut ledger, call, script)
    }

    /// Calls `make` with a job for each script, and then checks that all its tasks have ended.
    fn call<const N: usize>(
        self: &Arc<Self>,
        kind: Kind,
        scripts: [Script; N],
        make: impl FnOnce(u8, [Job<E>; N]),
    ) {
        let mut ledger = self.ledger();
        let call = ledger.calls;
        ledger.calls += 1;
        ledger.with_handles.extend((kind == Kind::Handles).then_some(call));
        self.report(ForkStep::Calls(kind));
        let jobs = scripts.map(|script| self.job(&mut ledger, call, script));
        drop(ledger);
        let payload = catch_unwind(AssertUnwindSafe(|| make(call, jobs))).err();
        // Only a panic from `Op::Panic` is expected. Any other fails the execution.
        let panic = payload.map(|payload| match payload.downcast::<Panicked>() {
            Ok(panicked) => panicked.0,
            Err(failure) if failure.is::<Unwanted>() => {
                std::mem::forget(failure);
                panic!("{}", Check::Tasks.fails("the caller hears of a panic in a drop"))
            }
            Err(failure) => resume_unwind(failure),
        });
        self.report(ForkStep::Returns { panic });
        let tasks = self.ledger().tasks.clone();
        for (task, _) in tasks.iter().enumerate().filter(|(_, of)| **of == call) {
            Check::WorkUnseen
                .assert(self.over[task].get() == 1, format_args!("the caller misses task {task}"));
        }
    }

    /// Shuts the executor down. Only the first shutdown is reported to the model.
    fn shut_down(&self) {
        let mut ledger = self.ledger();
        if !std::mem::replace(&mut ledger.closed, true) {
            self.report(ForkStep::ShutsDown);
        }
        drop(ledger);
        self.executor.shut_down(self.cancels);
        self.ledger().cancellers.extend(E::Runtime::thread().filter(|_| self.cancels));
    }

    /// Runs a script. Returns whether it ends with a panic.
    fn interpret(self: &Arc<Self>, script: Script, scope: InScope<'_, E>) -> bool {
        let executor = &self.executor;
        for op in script {
            match op {
                Op::Yield => E::yield_now(),
                Op::Panic => return true,
                Op::PanicIfDropped => {}
                Op::ShutDown => self.shut_down(),
                Op::Signal(flag) => {
                    self.flags[usize::from(flag)].swap(1, Relaxed);
                    self.flags[usize::from(flag)].wake_all();
                }
                Op::Await(flag) => _ = self.flags[usize::from(flag)].wait(0, false),
                Op::Run(task) => self.call(Kind::Run, [task], |_, [job]| executor.run(job, scope)),
                Op::Join(first, second) => self.call(Kind::Join, [first, second], |_, [a, b]| {
                    (self.join)(executor, a, b, scope);
                }),
                Op::Scope(body) => {
                    self.call(Kind::Scope, [body], |call, [body]| executor.scope(call, body));
                }
                Op::Spawn(task) => {
                    let (call, scope) = scope.expect("a script spawns inside a scope");
                    scope.spawn(call, self.spawned(call, task));
                }
                Op::Chain(0) => _ = self.interpret(vec![Op::Await(0)], scope),
                Op::Chain(tasks) => {
                    self.interpret(vec![Op::Spawn(vec![Op::Chain(tasks - 1)])], scope);
                }
                Op::Handles(tasks) => {
                    let mut tasks = tasks.into_iter();
                    let Some(first) = tasks.next() else { continue };
                    self.call(Kind::Handles, [first], |call, first| {
                        let others = tasks.map(|task| self.spawned(call, task));
                        executor.handles(first.into_iter().chain(others));
                    });
                }
            }
        }
        false
    }
}

/// A program on an executor, as a system under test.
pub(in super::super) struct Interpreter<E: Forks> {
    shared: Arc<Shared<E>>,
    program: Program,
}

impl<E: Forks> Interpreter<E> {
    /// Starts the executor. The program's joins call `join`.
    pub(in super::super) fn joining(
        join: Join<E>,
        case: &Case,
        tell: &Tell<ForkJoinAlgorithm>,
    ) -> Self {
        let program = case.setup.clone();
        let shared = Shared {
            flags: [0; FLAGS].map(<E::Runtime as Runtime>::Word::new),
            over: (0..program.tasks()).map(|_| Default::default()).collect(),
            executor: E::start(program.workers.into()),
            cancels: program.cancels,
            join,
            tell: Arc::clone(tell),
            ledger: Mutex::default(),
        };
        Self { shared: Arc::new(shared), program }
    }
}

impl<E: Forks> System<ForkJoinAlgorithm> for Interpreter<E> {
    type Runtime = E::Runtime;

    fn new(case: &Case, tell: &Tell<ForkJoinAlgorithm>) -> Self {
        Self::joining(E::join, case, tell)
    }

    fn call(&self, thread: usize, call: Call) {
        match call {
            Call::Script => _ = self.shared.interpret(self.program.scripts[thread].clone(), None),
            Call::ShutDown => self.shared.shut_down(),
        }
    }

    fn end(self, _results: &[(Call, ())]) -> Result<(), String> {
        match Arc::strong_count(&self.shared) - 1 {
            0 => Ok(()),
            leaked => Err(Check::Tasks.fails(format_args!("{leaked} were never dropped"))),
        }
    }
}
