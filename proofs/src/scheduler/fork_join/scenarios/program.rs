//! Programs that fork and join, and the strategies that generate them.

use proptest::bool::weighted;
use proptest::collection::vec;
use proptest::prelude::{BoxedStrategy, Just, Strategy, any, prop_oneof};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use crate::threads::{Scenario, Setup};

use Op::{
    Await, Chain, Handles, Join, Panic, PanicIfDropped, Run, Scope, ShutDown, Signal, Spawn, Yield,
};

/// The body of a task, or the calls of a client.
pub(in super::super) type Script = Vec<Op>;

/// The number of flags that `Signal` and `Await` can use.
pub(super) const FLAGS: usize = 4;

/// An operation of a script. The script catches the panics that its calls pass on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Op {
    /// Lets other threads run.
    Yield,
    /// Ends the task with a panic.
    Panic,
    /// Does nothing. But if the task is dropped instead of run, that panics.
    PanicIfDropped,
    /// `Executor::shutdown`.
    ShutDown,
    /// Sets a flag.
    Signal(u8),
    /// Blocks the thread until a flag is set.
    Await(u8),
    /// `Executor::run`.
    Run(Script),
    /// `Executor::join`.
    Join(Script, Script),
    /// `Executor::scope`.
    Scope(Script),
    /// `Scope::spawn`, in the innermost scope.
    Spawn(Script),
    /// Spawns a chain of this many tasks, each from the one before. The last awaits flag 0.
    Chain(u8),
    /// `Executor::spawn` for each script, and then `Handle::join` for each.
    Handles(Vec<Script>),
}

/// The number of tasks that a script creates at most.
fn tasks(script: &Script) -> usize {
    let with = |script: &Script| 1 + tasks(script);
    let of = |op: &Op| match op {
        Yield | Panic | PanicIfDropped | ShutDown | Signal(_) | Await(_) => 0,
        Run(script) | Scope(script) | Spawn(script) => with(script),
        Chain(tasks) => usize::from(*tasks),
        Join(first, second) => with(first) + with(second),
        Handles(scripts) => scripts.iter().map(with).sum(),
    };
    script.iter().map(of).sum()
}

/// An executor, and the script of each client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) struct Program {
    pub(super) workers: u8,
    /// Whether the shutdown cancels the independent tasks that have not started.
    pub(super) cancels: bool,
    pub(super) scripts: Vec<Script>,
}

impl Program {
    /// The number of tasks that the program creates at most.
    pub(super) fn tasks(&self) -> usize {
        self.scripts.iter().map(tasks).sum()
    }

    /// The scenario in which each client runs its script, and the first one then shuts down.
    fn scenario(self) -> Scenario<Call, Self> {
        let mut calls = vec![vec![Call::Script]; self.scripts.len()];
        calls[0].push(Call::ShutDown);
        Scenario { setup: self, calls }
    }
}

impl Setup for Program {
    fn describe(&self) -> String {
        let how = if self.cancels { "cancels" } else { "drains" };
        format!("{} workers, a shutdown that {how}, scripts {:?}", self.workers, self.scripts)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Call {
    /// Run the client's script.
    Script,
    /// Shut the executor down.
    ShutDown,
}

/// A program with the calls of its clients.
pub(in super::super) type Case = Scenario<Call, Program>;

/// Returns a scenario in which a single client performs `call` and then shuts down.
pub(in super::super) fn single(workers: u8, call: Op) -> Case {
    Program { workers, cancels: false, scripts: vec![vec![call]] }.scenario()
}

/// A scope whose task is stolen, and ends while its owner begins to wait.
pub(super) fn stolen_task() -> Case {
    let body = vec![Spawn(vec![Signal(0), Await(1)]), Await(0), Signal(1)];
    single(2, Run(vec![Scope(body)]))
}

/// Returns a join whose second task is stolen, and ends while its owner begins to wait. A join may
/// fail to wake a sleeping thief, so the first task spawns a scoped task to wake it.
pub(super) fn stolen_half() -> Case {
    let first = vec![Scope(vec![Spawn(Vec::new())]), Await(0), Signal(1)];
    single(2, Join(first, vec![Signal(0), Await(1)]))
}

/// A scope with a task that only the waiting owner can run.
pub(super) fn helping_owner() -> Case {
    let stolen = vec![Signal(0), Spawn(vec![Signal(1)]), Await(1)];
    single(2, Run(vec![Scope(vec![Spawn(stolen), Await(0)])]))
}

/// A worker waits while a client submits an independent task, which that worker must not run.
fn stranger_from_outside() -> Case {
    let waits = vec![Scope(vec![Spawn(vec![Signal(0), Await(1)]), Await(0)])];
    single(2, Scope(vec![Spawn(waits), Await(0), Spawn(Vec::new()), Yield, Yield, Signal(1)]))
}

/// A worker may wait with an independent task in its own deque, which it must not run.
fn stranger_in_own_deque() -> Case {
    let first = vec![Yield, Yield, Spawn(Vec::new()), Signal(0)];
    single(2, Scope(vec![Join(first, vec![Await(0), Yield, Yield])]))
}

/// A join whose second task is stolen, while the first leaves a task of the scope in the deque.
fn stolen_from_below() -> Case {
    let first = vec![Scope(vec![Spawn(Vec::new())]), Await(0), Spawn(vec![Signal(1)])];
    single(2, Run(vec![Scope(vec![Join(first, vec![Signal(0), Await(1)])])]))
}

/// A thief may leave tasks of a scope in its deque when it turns to another client's join. The
/// scope's owner must get these tasks, and none of the join.
fn turning_thief(owner: Op) -> Case {
    let stolen = vec![Spawn(Vec::new()), Spawn(vec![Signal(2)]), Signal(0), Yield, Yield, Yield];
    let scope = vec![Run(vec![Scope(vec![Spawn(stolen), owner])])];
    let join = vec![Await(0), Join(vec![Signal(1), Await(2), Yield, Yield], Vec::new())];
    Program { workers: 2, cancels: false, scripts: vec![scope, join] }.scenario()
}

/// A worker may choose a victim that runs its own top-level task, and then steal from it after the
/// victim has turned to another client's join. It must not run the subtask of that join.
fn turning_victim(leftovers: usize) -> Case {
    let spawns = vec![Spawn(vec![Signal(3)]); leftovers];
    let stolen = [vec![Signal(2), Await(1)], spawns, vec![Signal(0)]].concat();
    let scope = vec![Run(vec![Scope(vec![Spawn(stolen), Await(0)])])];
    let join =
        vec![Await(2), Scope(vec![Spawn(vec![Join(vec![Await(3)], Vec::new())]), Signal(1)])];
    Program { workers: 2, cancels: false, scripts: vec![scope, join] }.scenario()
}

/// Returns a scenario in which a client spawns `tasks` scoped tasks, and blocks until they end.
pub(in super::super) fn blocked_client(tasks: usize) -> Case {
    single(1, Scope(vec![Spawn(Vec::new()); tasks]))
}

/// Generates a task's script from `ops`, and sometimes appends a panic.
fn task(ops: impl Strategy<Value = Script> + 'static) -> BoxedStrategy<Script> {
    let script = |(ops, panics): (Script, bool)| -> Script {
        ops.into_iter().chain(panics.then_some(Panic)).collect()
    };
    (ops, weighted(0.15)).prop_map(script).boxed()
}

/// Returns generators of operations nested up to `depth`: for use outside a scope, and inside one.
fn ops(depth: u32) -> [BoxedStrategy<Op>; 2] {
    if depth == 0 {
        return [Just(Yield).boxed(), Just(Yield).boxed()];
    }
    let below = ops(depth - 1);
    let [outside, inside] = below.clone().map(|op| task(vec(op, 0..=2)));
    let spawn = inside.clone().prop_map(Spawn);
    let body = task(vec(prop_oneof![3 => spawn.clone(), 1 => below[1].clone()], 1..=3));
    let call = |task: BoxedStrategy<Script>| {
        prop_oneof![
            1 => Just(Yield),
            5 => (task.clone(), task.clone()).prop_map(|(first, second)| Join(first, second)),
            3 => body.clone().prop_map(Scope),
            1 => task.prop_map(Run),
            1 => vec(outside.clone(), 1..=3).prop_map(Handles),
        ]
    };
    [call(outside.clone()).boxed(), prop_oneof![2 => call(inside), 1 => spawn].boxed()]
}

/// Generates nested calls by one or two clients. The second client races with the shutdown.
fn nested() -> impl Strategy<Value = Case> {
    let [op, _] = ops(3);
    let scripts = prop_oneof![
        3 => op.clone().prop_map(|op| vec![vec![op]]),
        2 => (vec(op.clone(), 0..=1), op).prop_map(|(first, op)| vec![first, vec![op]]),
    ];
    (select(vec![0_u8, 1, 2, 2, 2, 3, 3]), any::<bool>(), scripts)
        .prop_map(|(workers, cancels, scripts)| Program { workers, cancels, scripts }.scenario())
}

/// Generates one call with 33 to 140 tasks. That can exceed both a batch and the interval at which
/// a worker takes its oldest task instead of its newest.
fn wide() -> impl Strategy<Value = Case> {
    (0..=2_u8, 33..=140_usize, 0..3, any::<bool>()).prop_map(|(workers, tasks, shape, inside)| {
        let spawns = vec![Spawn(Vec::new()); tasks];
        let call = match shape {
            0 => Scope(spawns),
            // The second task of the join lies below all others in the deque.
            1 => Scope(vec![Join(spawns, Vec::new())]),
            _ => Handles(vec![Vec::new(); tasks]),
        };
        single(workers, if inside { Run(vec![call]) } else { call })
    })
}

/// Generates starvation tests: the only worker must take its oldest task within 128 polls, although
/// there is always a newer one. In some cases it first runs 70 other tasks.
fn starving() -> impl Strategy<Value = Case> {
    select(vec![0, 70]).prop_map(|earlier| {
        let earlier = Scope(vec![Spawn(Vec::new()); earlier]);
        single(1, Run(vec![earlier, Scope(vec![Spawn(vec![Signal(0)]), Chain(130)])]))
    })
}

/// Tasks that shut their own executor down, and one that panics when a join drops it.
fn unruly() -> impl Strategy<Value = Case> {
    let calls = vec![
        Handles(vec![vec![ShutDown], vec![Yield], Vec::new()]),
        Join(vec![Yield, ShutDown], vec![ShutDown]),
        Run(vec![Scope(vec![Spawn(vec![ShutDown]), Yield, Spawn(Vec::new())])]),
        Join(vec![Panic], vec![PanicIfDropped]),
    ];
    (1..=2_u8, any::<bool>(), select(calls)).prop_map(|(workers, cancels, call)| {
        Program { workers, cancels, scripts: vec![vec![call]] }.scenario()
    })
}

/// Generates the programs that are sampled separately, because few of their runs expose a bug.
pub(super) fn rare_cases() -> impl Strategy<Value = Case> {
    prop_oneof![3 => (1..=3_usize).prop_map(turning_victim), 1 => unruly()]
}

/// Generates a weighted mix of fixed race scenarios and random programs.
pub(super) fn cases() -> impl Strategy<Value = Case> {
    let races = select(vec![stolen_task(), stolen_half(), helping_owner()]);
    let strangers = select(vec![stranger_from_outside(), stranger_in_own_deque()]);
    let long = prop_oneof![5 => wide(), 1 => starving()];
    let thefts =
        select(vec![stolen_from_below(), turning_thief(Await(0)), turning_thief(Await(1))]);
    prop_oneof![3 => races, 2 => thefts, 2 => strangers, 12 => nested(), 1 => long, 1 => unruly()]
}
