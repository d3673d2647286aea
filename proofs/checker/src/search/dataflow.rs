//! The breadth-first search as a timely dataflow: one operator in a loop.
//!
//! ```text
//!            ┌───────────────────────────────────────────┐
//!            ▼                                           │ successors,
//!   exchange by fingerprint ──► visit ──► feedback: time + 1
//! ```
//!
//! States of depth `d` arrive at time `2 d`. `visit` looks them up and checks them at once. But it
//! explores them only when its input frontier has passed the time `2 d + 1`: then no worker can
//! reach another state of this depth. So every state is reached by a shortest path first, whatever
//! the number of workers.
//!
//! If a state of depth `d` is a violation, the other processes hear of it by time `2 d + 1`. Then
//! no process explores depth `d`.
//!
//! Only the states that another process owns go round the loop. A worker looks the others up
//! itself, while it explores depth `d - 1`. In their place, one message goes to each worker of its
//! process, and says that depth `d` has states.
//!
//! The dataflow carries states as bytes, so it is compiled once and not for each model.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use timely::dataflow::Scope;
use timely::dataflow::channels::pact::Exchange;
use timely::dataflow::operators::generic::operator::Operator;
use timely::dataflow::operators::{Capability, ConnectLoop, Feedback};
use timely::execute::execute_from;
use timely::worker::Worker;

use crate::search::batch::{Batch, Contents};
use crate::search::control::Control;
use crate::search::found::Found;
use crate::search::hosts;
use crate::search::progress::Progress;
use crate::search::store::queues::Queues;
use crate::search::store::tree::GENERATION;
use crate::search::store::visited::Visited;
use crate::search::work::{NewWork, Setup, Work};

/// The maximum number of states in a block: enough to amortize a lock, and few enough that workers
/// can share a level.
const BLOCK: usize = GENERATION;

/// Runs the search on as many threads as the options ask for, together with those of the other
/// processes. Returns the results of this process's workers. If `is_dense`, the search keeps its
/// fingerprints in less memory, and looks them up more slowly.
pub(crate) fn run(control: &Arc<Control>, new: Arc<NewWork>, is_dense: bool) -> Vec<Found> {
    let (builders, guard) = match &control.options.hosts {
        None => hosts::alone(control.options.workers),
        Some(hosts) => hosts.allocators(),
    };
    let searches_with_others = control.options.hosts.is_some();
    let (control, config) = (Arc::clone(control), timely::WorkerConfig::default());
    let visited = Arc::new(Visited::new(control.options.workers, is_dense));
    let queues = Arc::new(Queues::new(control.options.workers));
    let work = move |worker: &mut Worker| {
        let (visited, queues) = (Arc::clone(&visited), Arc::clone(&queues));
        let (index, peers) = (worker.index(), worker.peers());
        work(worker, &control, new(Setup { index, peers, visited, queues, block: BLOCK }))
    };
    let guards = execute_from(builders, guard, config, work);
    let guards = guards.expect("the system has a thread for each worker");
    let join = || -> Vec<Found> {
        let found = guards.join().into_iter();
        found.map(|found| found.expect("a panic is caught by the operator")).collect()
    };
    if !searches_with_others {
        return join();
    }
    // A lost connection makes timely panic.
    catch_unwind(AssertUnwindSafe(join)).unwrap_or_else(|_| hosts::wait_for_the_end())
}

fn work(worker: &mut Worker, control: &Arc<Control>, part: Box<dyn Work>) -> Found {
    let part = Rc::new(RefCell::new(part));
    worker.dataflow(|scope| build(scope, control, &part));
    while worker.has_dataflows() {
        worker.step_or_park(None);
    }
    Rc::into_inner(part).expect("the dataflow that shared it is over").into_inner().finish()
}

fn build(scope: Scope<'_, u32>, control: &Arc<Control>, part: &Rc<RefCell<Box<dyn Work>>>) {
    let (control, part) = (Arc::clone(control), Rc::clone(part));
    let mut progress = Progress::start(&control.options, false).filter(|_| scope.index() == 0);
    let (handle, arrivals) = scope.feedback::<Vec<Batch>>(1);
    let owner = Exchange::new(|batch: &Batch| batch.to as u64);
    arrivals
        .unary_frontier(owner, "visit", move |initially, info| {
            let activator = scope.activator_for(info.address);
            let mut initially = Some(initially);
            let mut levels = Levels::default();
            move |(input, frontier), output| {
                let mut part = part.borrow_mut();
                let visit = AssertUnwindSafe(|| {
                    if let Some(capability) = initially.take() {
                        let begin = capability.delayed(&1);
                        let mut session = output.session(&begin);
                        part.start(&mut |batch| session.give(batch));
                        session.give_iterator(news(&control));
                    }
                    let port = output.output_index();
                    input.for_each(|capability, batches| {
                        let time = *capability.least().expect("a message has a time");
                        let depth = time / 2;
                        batches
                            .drain(..)
                            .for_each(|batch| receive(&mut **part, &control, depth, batch));
                        let now = capability.delayed(&time, port);
                        output.session(&now).give_iterator(news(&control));
                        levels
                            .waiting
                            .entry(depth)
                            .or_insert_with(|| capability.delayed(&explored_at(depth), port));
                    });
                    levels.advance(&mut **part, |depth| !frontier.less_equal(&explored_at(depth)));
                    if waits(&control) {
                        activator.activate();
                    } else if let Some(level) = &levels.now {
                        let mut session = output.session(level);
                        let goes_on = part.explore(&mut |batch| session.give(batch));
                        session.give_iterator(news(&control));
                        drop(session);
                        match goes_on {
                            true => activator.activate(),
                            false => levels.now = None,
                        }
                    }
                });
                if let Err(payload) = catch_unwind(visit) {
                    part.panicked(&payload);
                    control.end_with_panic(payload);
                    // Run the operator again to drain its input, or the dataflow never ends.
                    activator.activate();
                }
                if control.ended() {
                    levels = Levels::default();
                }
                if let Some(progress) = &mut progress {
                    report(progress, &control, part.found().depth);
                }
            }
        })
        .connect_loop(handle);
}

fn report(progress: &mut Progress, control: &Control, depth: u32) {
    progress.report(control.distinct(), Some(control.waiting()), depth);
}

fn receive(part: &mut dyn Work, control: &Control, depth: u32, batch: Batch) {
    match batch.contents {
        Contents::States(_) if control.ended() => {}
        Contents::States(states) => part.arrive(depth, &states),
        Contents::Violation(depth) => control.heard_of_violation(depth),
        // `Queued` carries no data. It only makes the caller retain a timely capability for the
        // level, as the caller does for every message.
        Contents::Queued => {}
    }
}

/// Applies backpressure: sleeps briefly if the network is congested. Returns whether it is.
fn waits(control: &Control) -> bool {
    let congested = control.options.hosts.as_ref().is_some_and(|hosts| hosts.are_congested());
    if congested {
        std::thread::sleep(Duration::from_millis(1));
    }
    congested
}

/// Returns the dataflow timestamp at which the states of `depth` are explored.
fn explored_at(depth: u32) -> u32 {
    2 * depth + 1
}

/// Returns a message for each other process if this one has a violation that it has yet to report.
fn news(control: &Control) -> impl Iterator<Item = Batch> + '_ {
    control.options.hosts.iter().flat_map(|hosts| {
        let told = |depth| {
            hosts.others().map(move |to| Batch { to, contents: Contents::Violation(depth) })
        };
        control.untold_violation().into_iter().flat_map(told)
    })
}

/// The timely capabilities for the level being explored, and for later levels that have states.
#[derive(Default)]
struct Levels {
    now: Option<Capability<u32>>,
    waiting: BTreeMap<u32, Capability<u32>>,
}

impl Levels {
    /// Starts the next level, if the current one is done and no more states of the next can arrive.
    fn advance(&mut self, part: &mut dyn Work, complete: impl Fn(u32) -> bool) {
        if self.now.is_some() {
            return;
        }
        if let Some(next) = self.waiting.first_entry().filter(|next| complete(*next.key())) {
            part.begin_level(*next.key());
            self.now = Some(next.remove());
        }
    }
}
