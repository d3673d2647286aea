//! The steps of the model `lease-queue` as transitions of its specification.

use bisim_models::scheduler::lease_queue::{Action, LeaseQueue, Message, Run, State, Task};
use bisim_prover::{Shadow, Specification, Universe};

use super::LeaseQueueNodes;
use crate::cluster::Nodes;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<LeaseQueue>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Nodes<LeaseQueueNodes>>,
    )
}

impl Tie for LeaseQueue {
    const WALKED: &'static [Settings] = &[&[("tasks", 4), ("workers", 4), ("max_attempts", 5)]];

    fn start<'a>(&self, spec: &'a Specification, _: &State) -> Result<Shadow<'a>, String> {
        // Include one attempt number above the limit, so that only a guard can rule it out.
        let most = usize::from(self.max_attempts);
        let sizes =
            [("worker", self.workers.into()), ("task", self.tasks.into()), ("attempt", most + 2)];
        Universe::new(spec, &sizes)?.order("le")?.define("most", |[]| most)?.start()
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Submit(task) => shadow.fire("submit", elements![task]),
            Action::Claim { worker, task } => {
                let [before, after] = [state, next].map(|s| s.tasks[usize::from(task)].attempts());
                shadow.fire("claim", elements![worker, task, before, after])
            }
            Action::Begin { worker, run } => {
                shadow.fire("begin", elements![worker, run.task, run.attempt])
            }
            Action::Finish(worker) | Action::GiveUp(worker) => {
                let run = state.running[usize::from(worker)].ok_or("the worker has no task")?;
                let name = if *action == Action::Finish(worker) { "finish" } else { "give_up" };
                shadow.fire(name, elements![worker, run.task, run.attempt])
            }
            Action::Stop(worker) => shadow.fire("stop", elements![worker]),
            Action::Complete(run) => shadow.fire("complete", elements![run.task, run.attempt]),
            Action::Fail(run) => shadow.fire("fail", elements![run.task, run.attempt]),
            Action::Expire(task) => shadow.fire("expire", elements![task]),
            Action::Bury(task) => shadow.fire("bury", elements![task]),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { tasks, effects, running, msgs } = state;
        let is_pending = |task: Task| task != Task::Unknown && !task.is_over();
        shadow
            .agrees("pending", |[t, a]| is_pending(tasks[t]) && tasks[t].attempts() == a as u8)?;
        shadow.agrees("leased", |[t]| matches!(tasks[t], Task::Claimed { .. }))?;
        shadow.agrees("done", |[t]| tasks[t] == Task::Done)?;
        shadow.agrees("dead", |[t]| tasks[t] == Task::Dead)?;
        // The theorem equates being done with having had an effect.
        shadow.agrees("done", |[t]| effects[t] > 0)?;
        shadow.agrees("repeated", |[t]| effects[t] > 1)?;
        shadow.agrees("running", |[w, t, a]| {
            running[w] == Some(Run { task: t as u8, attempt: a as u8 })
        })?;
        msgs.iter().try_for_each(|message| {
            let Run { task, attempt } = message.run();
            match *message {
                Message::Claimed { worker, .. } => {
                    shadow.has("claimed", elements![worker, task, attempt])
                }
                Message::Complete(_) => shadow.has("finished", elements![task, attempt]),
                Message::Fail(_) => shadow.has("given_up", elements![task, attempt]),
            }
        })
    }
}
