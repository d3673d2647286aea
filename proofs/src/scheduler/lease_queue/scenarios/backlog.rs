//! Long queues, compared with a FIFO queue.
//!
//! The model has two tasks, which fit into one listing and one page of a batch. Here three workers
//! take turns on queues that outgrow each of these sizes, without faults. Each search must yield
//! the oldest free task, within a few requests.

use std::collections::VecDeque;
use std::sync::atomic::Ordering::Relaxed;

use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::scheduler::lease_queue::{Call, Client, Queue, Reply, Request, Status, Timer};
use bisim::store::{
    Answer, Bytes, CallId, Error, LeaseId, Message, Operation, Put, Request as Ask, Response,
    Store, Txn,
};

use super::NAME;
use crate::checker::Verdict;
use crate::evidence::{ConformOptions, ConformReport, Conformance, Evidence, stale};
use crate::report::{Replayed, TraceError, TraceFile};
use crate::simulation::Rng;

/// The most requests to the store that one call of a user may take.
const MOST_REQUESTS: usize = 24;
/// The maximum number of listings that batching workers may need for a queue of free tasks.
const MOST_LISTINGS: usize = 4;
/// The check makes one pass over [`SIZES`] for this many requested test cases.
const CASES_PER_ROUND: u32 = 300;

/// The numbers of claimed and of free tasks, and whether the workers share batches. A listing holds
/// 16 tasks at first, or 512 with batches, and grows fourfold. A page of a batch holds 16 tasks, a
/// read 128, and a transaction 1,024.
const SIZES: [(u64, u64, bool); 10] = [
    (0, 40, false),
    (15, 3, false),
    (16, 1, false),
    (64, 1, false),
    (70, 20, false),
    (0, 17, true),
    (3, 140, true),
    (500, 40, true),
    (512, 1, true),
    (0, 1_600, true),
];

/// The check that workers claim the tasks of long queues in FIFO order.
pub(in crate::scheduler::lease_queue) struct Backlogs;

impl Conformance for Backlogs {
    fn name(&self) -> &'static str {
        "backlog"
    }

    fn evidence(&self) -> &'static [Evidence] {
        &[Evidence::Sampled]
    }

    fn conform(&self, options: &ConformOptions) -> Vec<ConformReport> {
        if options.exhaustive || options.weaken {
            return Vec::new();
        }
        let scope = format!("long queues yield their oldest free task, seed {}", options.seed);
        let mut report = ConformReport::new("lease-queue", Evidence::Sampled, scope);
        let (mut rng, mut checked) = (Rng::new(options.seed), 0);
        let rounds = 0..options.cases.div_ceil(CASES_PER_ROUND);
        for case in rounds.flat_map(|round| cases(round, &mut rng)) {
            if options.interrupt.load(Relaxed) {
                report.verdict = Verdict::Truncated;
                break;
            }
            crate::checker::heartbeat::beat();
            checked += 1;
            if let Err(why) = case.check() {
                report.verdict = Verdict::Violated;
                report.divergence = Some(format!("{why}, in {case:?}").into());
                break;
            }
        }
        report.figure("queues", checked);
        vec![report]
    }

    fn replay(&self, _: &TraceFile) -> Result<Replayed, TraceError> {
        Err(stale("the check of long queues records no trace"))
    }
}

/// The parameters of one test case: a long queue, its workers and its store.
#[derive(Clone, Copy, Debug)]
struct Backlog {
    /// The number of old tasks that other workers hold for ever.
    claimed: u64,
    /// The number of unclaimed tasks, which are newer than the claimed ones.
    free: u64,
    has_batches: bool,
    /// The store refuses a transaction with more operations than this.
    most_operations: Option<usize>,
    /// A salt for the task names, which are scrambled so that name order differs from age order.
    salt: u64,
}

/// Returns the queues of one round. The first round has exactly the [`SIZES`], and later ones add a
/// few tasks. The last queue is on a store that refuses large batches.
fn cases(round: u32, rng: &mut Rng) -> Vec<Backlog> {
    let sizes = SIZES.map(|size| (size, None)).into_iter().chain([((0, 300, true), Some(12))]);
    let spread = if round == 0 { 1 } else { 20 };
    let case = |((claimed, free, has_batches), most_operations)| Backlog {
        claimed: claimed + rng.below(spread) * u64::from(claimed > 0),
        free: free + rng.below(spread),
        has_batches,
        most_operations,
        salt: rng.below(1 << 16),
    };
    sizes.map(case).collect()
}

impl Backlog {
    fn check(self) -> Result<(), String> {
        let queue = Queue::new(NAME, 2);
        let mut server = Server { store: Store::default(), limit: None, listings: 0 };
        for task in 0..self.claimed {
            let put = |part| Put::new(&format!("{NAME}/{part}/held {task}").into(), "").into();
            server.change(Txn { success: ["task", "claim"].map(put).into(), ..Txn::default() })?;
        }
        let mut expected: VecDeque<_> = (0..self.free).map(|task| self.name(task)).collect();
        expected.iter().try_for_each(|id| server.change(queue.submit(id, id.clone())))?;
        server.limit = self.most_operations;

        let client = Client::new(NodeId(0), queue.clone(), 10, CallId(0));
        let client = if self.has_batches { client.with_batches(1) } else { client };
        let mut workers = [client.clone(), client.clone(), client];
        let work = |worker| Event::Request(Request::Work { lease: LeaseId(worker as u64 + 1) });
        for worker in (0..workers.len()).cycle() {
            let Some(oldest) = expected.pop_front() else { break };
            server.finish(&mut workers[worker], work(worker), &oldest)?;
        }
        if let Some(reply) = server.serve(&mut workers[0], work(0))? {
            return Err(format!("no task is free, but the worker replies {reply:?}"));
        }
        let is_plain = self.has_batches && self.claimed == 0 && self.most_operations.is_none();
        if is_plain && server.listings > MOST_LISTINGS {
            return Err(format!("the workers sort the queue {} times", server.listings));
        }
        let late = self.name(self.free);
        server.change(queue.submit(&late, late.clone()))?;
        server.finish(&mut workers[0], Event::Fired(Timer::Look), &late)
    }

    /// Returns the name of a free task, which is also its payload. Some names are padded, so that
    /// encoding their length takes two bytes.
    fn name(self, task: u64) -> Bytes {
        let padding = if task % 50 == 7 { 130 } else { 0 };
        format!("{:<padding$}", (task * 40_503 + self.salt) % (1 << 16)).into()
    }
}

/// A store that responds at once.
struct Server {
    store: Store,
    /// The most operations in a transaction.
    limit: Option<usize>,
    /// The number of times that a worker has listed the queue.
    listings: usize,
}

impl Server {
    fn change(&mut self, txn: Txn) -> Result<(), String> {
        self.execute(&txn.into()).map(drop).map_err(|why| format!("the store refuses: {why}"))
    }

    fn execute(&mut self, request: &Ask) -> Result<Response, Error> {
        match (request, self.limit) {
            (Ask::Operation(Operation::Txn(txn)), Some(most)) if txn.success.len() > most => {
                Err(Error::TooManyOperations)
            }
            _ => self.store.execute(request, &mut Vec::new()),
        }
    }

    /// Gives a worker an event and serves its requests. Returns its reply, or `None` if it waits.
    fn serve(
        &mut self,
        worker: &mut Client,
        first: Event<Client>,
    ) -> Result<Option<Reply>, String> {
        let (mut effects, mut next) = (Effects::<Client>::new(), Some(first));
        for _ in 0..=MOST_REQUESTS {
            let Some(event) = next.take() else { return Ok(None) };
            worker.handle(event, &mut effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Reply { reply, .. } => return Ok(Some(reply)),
                    Effect::Send { to, message: Message::Request { id, request }, .. } => {
                        let result = self.execute(&request);
                        let answer = result.as_ref().map(|response| &response.answer);
                        let succeeded = matches!(answer, Ok(Answer::Txn { succeeded: true, .. }));
                        self.listings += usize::from(succeeded && worker.call() == Call::List);
                        let message = Message::Response { id, result };
                        next = Some(Event::Message { from: to, message });
                    }
                    _ => {}
                }
            }
        }
        Err(format!("a worker sends more than {MOST_REQUESTS} requests for one task"))
    }

    /// Checks that an event makes a worker claim the task `oldest`, and lets it complete that task.
    fn finish(
        &mut self,
        worker: &mut Client,
        event: Event<Client>,
        oldest: &Bytes,
    ) -> Result<(), String> {
        match self.serve(worker, event)? {
            Some(Reply::Claimed(task))
                if (&task.id, &task.payload, task.attempt) == (oldest, oldest, 1) => {}
            Some(reply) => {
                return Err(format!(
                    "expected a claim of task {oldest} with its data, got {reply:?}"
                ));
            }
            None => return Err(format!("a worker waits although task {oldest} is free")),
        }
        let complete = Request::Complete { result: "done".into(), effect: Vec::new() };
        match self.serve(worker, Event::Request(complete))? {
            Some(Reply::Status(Status::Done(result))) if result == "done".into() => Ok(()),
            reply => Err(format!("completing task {oldest} gives {reply:?}")),
        }
    }
}
