//! Known bugs of distributed queues, in the model and in the nodes.

use bisim::protocol::Effect;
use bisim::scheduler::lease_queue::{Client, Phase};
use bisim::store::{
    Answer, Compare, Keys, Message, Operation, Property, Put, Relation, Response, Txn,
};
use bisim_models::common::{Disabled, Spec as _};
use bisim_models::scheduler::lease_queue::{Action, LeaseQueue, Message as Sent, Task};

use super::mapping::{Asked, LeaseQueueNodes, asked};
use super::scenarios::{
    ATTEMPTS, QueueNode, SAME_ATTEMPT, SimulatedQueue, WRONGLY_REFUSED, two_workers,
};
use crate::checker::step_with;
use crate::cluster::{NodeMutation, Nodes, Role, txn_in};
use crate::evidence::{Bug, explored, known};
use crate::refinement::Failure;
use crate::shared::script::Script;
use crate::shared::store_clients::LateErrors as _;
use crate::simulation::simulated;

type Mutation = crate::checker::Mutation<LeaseQueue>;
type Code = NodeMutation<QueueNode>;
type Queues = Nodes<LeaseQueueNodes>;

const ONCE: &str = "the effect of a task happens once, when it is done";

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        completed_by_any_attempt(),
        failed_by_any_attempt(),
        claimed_for_ever(),
        removed_when_claimed(),
        submitted_after_its_end(),
        attempts_without_limit(),
        trusts_the_list(),
        takes_back_any_claim(),
        super::recovery::looks_once(),
        error_means_unchanged(),
    ]
}

fn completed_by_any_attempt() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::Complete(run) = *action else { return None };
        state.msgs.contains(&Sent::Complete(run)).then(|| Ok(state.completed(run.task)))
    });
    let code = Code::on_arrival(|_, _, message| {
        if let Some((txn, Asked::Complete(..))) = purpose_in(message) {
            ignore(txn);
        }
    });
    known("scheduler/completed-by-any-attempt", "own")
        .title("the store accepts a success without checking that its attempt holds the claim")
        .source("OptimalBits/bull 308: a slow worker and its successor complete one job")
        .killed_by([explored(model, ONCE), Queues::explored(code, Failure::Disabled)])
}

fn failed_by_any_attempt() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::Fail(run) = *action else { return None };
        let Task::Claimed { attempt } = state.tasks[usize::from(run.task)] else { return None };
        let asks = state.msgs.contains(&Sent::Fail(run));
        asks.then(|| Ok(state.with(run.task, Task::Waiting { attempts: attempt })))
    });
    let code = Code::on_arrival(|_, _, message| {
        if let Some((txn, Asked::Fail(..))) = purpose_in(message) {
            ignore(txn);
        }
    });
    known("scheduler/failed-by-any-attempt", "own")
        .title("a worker whose claim has expired reports a failure, which ends a later attempt")
        .source("compare OptimalBits/bull 1416, where a stale worker only records its error")
        .killed_by([
            explored(model, "a later attempt makes the earlier ones void"),
            Queues::explored(code, Failure::Disabled),
        ])
}

fn claimed_for_ever() -> Bug {
    let model = Mutation::new(|_, _, action| {
        matches!(action, Action::Expire(_)).then_some(Err(Disabled("the claim has no lease")))
    });
    // Drop the store's timers, so that no lease ever expires.
    let code = Code::on_effects(|_, _, effects, _| {
        effects.retain(|effect| !matches!(effect, Effect::Arm(Role::Server(_))));
    });
    known("scheduler/claimed-for-ever", "own")
        .title("a claim never expires, so a task stays claimed after its worker crashes")
        .source("schmittjoh/JMSJobQueueBundle 258")
        .killed_by([
            explored(model, "every task is done or dead at last"),
            Queues::explored(code, Failure::Missing),
        ])
}

fn removed_when_claimed() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Claim { task, .. } = *action else { return None };
        step_with(model, state, action, |next| next.tasks[usize::from(task)] = Task::Unknown)
    });
    let code = Code::on_arrival(|_, _, message| {
        if let Some((txn, Asked::Claim(_))) = purpose_in(message)
            && let Some(Operation::Put(Put { key, .. })) = txn.success.first()
        {
            txn.success[0] = Operation::DeleteRange(key.into());
        }
    });
    known("scheduler/removed-when-claimed", "own")
        .title(
            "claiming a task removes it from the queue, so the task is lost if the worker crashes",
        )
        .source("bigcompany/resources 16: a process is killed, and its job is lost")
        .killed_by([explored(model, "no task is lost"), Queues::explored(code, Failure::WrongEnd)])
}

fn submitted_after_its_end() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::Submit(task) = *action else { return None };
        let is_done = state.tasks[usize::from(task)] == Task::Done;
        is_done.then(|| Ok(state.with(task, Task::Waiting { attempts: 0 })))
    });
    let code = Code::on_arrival(|_, _, message| {
        if let Some((txn, Asked::Submit(_))) = purpose_in(message) {
            txn.compare.truncate(1);
        }
    });
    known("scheduler/submitted-after-its-end", "own")
        .title(
            "the duplicate check of a submission ignores finished tasks, so a task can run twice",
        )
        .source("sidekiq/sidekiq 182: unique jobs do not count those that will be retried")
        .killed_by([explored(model, ONCE), Queues::explored(code, Failure::Disabled)])
}

fn attempts_without_limit() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let unlimited = || LeaseQueue { max_attempts: u8::MAX, ..model.clone() };
        matches!(action, Action::Claim { .. }).then(|| unlimited().step(state, action))
    });
    // Cap the version of each task that a worker reads, so that an attempt always seems left.
    let code = Code::on_arrival(|_, _, message| {
        if let Message::Response { result: Ok(Response { answer, .. }), .. } = message
            && let Answer::Txn { answers, .. } = answer
            && let [Answer::Range { .. }, Answer::Range { kvs: tasks, .. }, _] = &mut answers[..]
        {
            tasks.iter_mut().for_each(|task| task.version = task.version.min(ATTEMPTS.into()));
        }
    });
    known("scheduler/attempts-without-limit", "own")
        .title(
            "a claim ignores the limit on attempts, so a task that crashes its workers can be \
             retried forever",
        )
        .source("nazarli-shabnam/clevis 130")
        .killed_by([
            explored(model, "no task has too many attempts"),
            Queues::sampled(code, Failure::Disabled),
        ])
}

fn trusts_the_list() -> Bug {
    let code = Code::on_arrival(|_, _, message| {
        if let Message::Response { result: Ok(Response { answer, .. }), .. } = message
            && let Answer::Txn { answers, .. } = answer
            && let [Answer::Range { kvs: claim, .. }, _, _] = &mut answers[..]
        {
            claim.clear();
        }
    });
    let script = Script {
        cluster: two_workers,
        bug: code,
        steps: "hide 1 node:1 Submit; hide 2 Deliver; hide 1 node:1 Work; hide 2 Deliver; \
                show 1 Deliver; hide 1 node:0 Work; hide 6 Deliver !to:1; show 2 Deliver !to:1; \
                show 5 Deliver",
        is_harmed: |state| {
            state.clients().flatten().all(|it| matches!(it.phase(), Phase::Running(_)))
        },
    };
    known("scheduler/trusts-the-list", "own")
        .title(
            "a worker claims a task from a stale listing, although another worker has claimed it \
             since",
        )
        .source("the read before a claim in this client")
        .killed_by([script.mutant(), Queues::explored(code, Failure::Disabled)])
        .note("Only the code has a mutant, because workers in the model do not list tasks.")
}

fn takes_back_any_claim() -> Bug {
    let code = Code::on_sending(|_, message| {
        if let Some(txn) = txn_in(message)
            && let Some(Compare { property: Property::Lease(_), .. }) = txn.compare.first()
        {
            txn.compare.clear();
        }
    });
    let script = Script {
        cluster: two_workers,
        bug: code,
        steps: "hide 1 node:1 Submit; hide 2 Deliver; hide 1 node:0 Work; hide 5 Deliver; \
                show 1 Deliver; show 1 Drop; hide 1 node:1 Work; hide 5 Deliver; show 3 Deliver; \
                show 1 node:0 Stop; show 1 Deliver; hide 3 Deliver; show 1 node:1 Fail; \
                show 1 Deliver; hide 1 Deliver; hide 1 node:1 Work; hide 3 Deliver; show 3 Deliver",
        is_harmed: |state| {
            let mut phases = state.clients().flatten().map(Client::phase);
            phases.any(|phase| matches!(phase, Phase::Running(task) if task.attempt == 1))
        },
    };
    known("scheduler/takes-back-any-claim", "own")
        .title("a stopping worker undoes a claim without checking that the claim is its own")
        .source("the comparison in Queue::take_back")
        .killed_by([script.mutant(), simulated::<SimulatedQueue>(code, SAME_ATTEMPT)])
        .note("Only the code has a mutant, because a worker in the model cannot undo a claim.")
}

/// The transaction in a message, with its purpose.
fn purpose_in(message: &mut Message) -> Option<(&mut Txn, Asked)> {
    let txn = txn_in(message)?;
    let purpose = asked(txn);
    Some((txn, purpose))
}

/// Disables the first comparison of `txn`, by replacing it with one that always holds.
fn ignore(txn: &mut Txn) {
    txn.compare[0].keys = Keys::One("nothing".into());
    txn.compare[0].relation = Relation::NotEqual;
}

fn error_means_unchanged() -> Bug {
    let code = LeaseQueueNodes::passing_on();
    let [edges, schedules] = LeaseQueueNodes::misinforming(code);
    known("scheduler/error-means-unchanged", "own")
        .title(
            "a client reports a request as refused after an error reply, although the store has \
             applied it",
        )
        .source("etcd-io/etcd 16659")
        .killed_by([edges, schedules, simulated::<SimulatedQueue>(code, WRONGLY_REFUSED)])
}
