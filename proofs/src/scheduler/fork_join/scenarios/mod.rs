//! The programs that are run on the library's executor: under loom, shuttle and real threads.

mod executors;
mod interpreter;
mod program;
mod real;

use bisim_models::scheduler::fork_join::ForkJoin;

use super::mapping::{ForkJoinAlgorithm, ForkJoinMapping, ForkStep};
use crate::threads::{Algorithm, Compared, Group, Samples, Survivor};

pub(super) use executors::InScope;
pub(super) use interpreter::{Interpreter, Job};
pub(super) use program::{Call, Case, Op, blocked_client, single};
use program::{Program, cases, helping_owner, rare_cases, stolen_half, stolen_task};
pub use real::on_real_threads;

impl Algorithm for ForkJoinAlgorithm {
    type Model = ForkJoin;
    type Setup = Program;
    type Call = Call;
    type Outcome = ();
    type Step = ForkStep;
    type Mapping = ForkJoinMapping;
    type OnLoom = Interpreter<bisim_loom::scheduler::Executor>;
    type OnShuttle = Interpreter<bisim_shuttle::scheduler::Executor>;

    const SOURCE: &'static str = "scheduler/executor/latch.rs";
    const SURVIVORS: &'static [Survivor] = &[(
        "AcqRel of .word.swap in set, scheduler/executor/latch.rs, made Release",
        "only a sleeping worker needs the Acquire, and in this scenario the waiting thread is a \
         client",
    )];
    const CHOICES: usize = 800;
    const STALLED_CASES: u32 = 1;

    fn constants(cases: &[Case]) -> Vec<(&'static str, usize)> {
        let most = |count: fn(&Case) -> usize| cases.iter().map(count).max().unwrap_or(1);
        vec![
            ("tasks", most(|case| case.setup.tasks().max(1))),
            ("clients", most(Case::threads)),
            ("workers", most(|case| case.setup.workers.into())),
        ]
    }

    fn lanes(case: &Case) -> Vec<String> {
        let threads = case.threads() + usize::from(case.setup.workers);
        (0..threads).map(|thread| format!("thread {thread}")).collect()
    }

    /// Two workers get no preemptions, which would cost too many runs. Flags force their steals.
    fn groups(_quick: bool) -> Vec<Group<Self>> {
        let panics = single(1, Op::Join(vec![Op::Panic], Vec::new()));
        let one = Group::new("one worker", vec![blocked_client(2), panics]);
        let two = Group::new("two workers", vec![stolen_task(), stolen_half(), helping_owner()]);
        [one.bounded(1), two.bounded(0)].map(|group| group.compared(Compared::Steps)).into()
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![Group::new("a client that blocks", vec![blocked_client(1)]).bounded(2)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let what = "0 to 3 workers, 1 or 2 clients, joins, scopes and handles three deep or \
                    140 wide, chains, panics, a shutdown after the first client's calls or from a \
                    task";
        let rare = "a steal from a worker that switches to another task, and shutdowns from tasks";
        vec![Samples::new(what, cases()), Samples::new(rare, rare_cases())]
    }
}
