//! A task queue for workers that may crash or pause, with leases, retries and dead letters.
//!
//! A worker claims a task for a limited time, and keeps it as long as it renews that lease in time.
//! If the worker fails or its lease expires, the task is retried after a growing delay, until no
//! attempt is left. The first worker may only have been slow, so **a task may run again, but it
//! completes at most once**.
//!
//! The [`Queue`] has no socket, disk or clock. Each call is one transaction: **save `durable`
//! before you respond**. `now` is the queue's clock, never a worker's, and it must continue across
//! restarts. The network may lose, duplicate and reorder the calls. A claim that reaches no worker
//! still uses up an attempt, so a task can become a dead letter without having run.
//!
//! | when | call |
//! |---|---|
//! | there is work to do | [`Queue::submit`] |
//! | a worker is idle | [`Queue::claim`] |
//! | a worker has used a third of its lease | [`Queue::renew`] |
//! | a worker has finished | [`Queue::complete`] or [`Queue::fail`] |
//! | about once per lease | [`Queue::rescue`] |
//! | the queue restarts | [`Queue::restore`] |
//! | the queue has paused, or no worker could reach it | [`Queue::resume`] |
//!
//! This file needs only the standard library. It leaves out results, jitter and an index, so
//! `claim` and `rescue` read all tasks. `bisim::scheduler::lease_queue` is a queue in a store such
//! as etcd.

use std::collections::BTreeMap;

/// The name of a task. The submitter chooses it, so that it can repeat a submission.
pub type Id = u64;
/// A fencing token: a number that is greater for each later claim.
pub type Token = u64;
/// A reading of the queue's clock, or a duration, in a unit of your choice.
pub type Time = u64;

/// The settings of a queue. All must be above 0.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// The length of a lease.
    pub ttl: Time,
    /// The delay before the first retry. It doubles with each further one.
    pub backoff: Time,
    pub max_attempts: u32,
}

/// One attempt at a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    pub id: Id,
    pub token: Token,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// A worker may claim the task once the clock reaches `until`.
    Waiting { until: Time },
    /// A worker has the task, and its lease expires at `until`.
    Running { token: Token, until: Time },
    /// A worker has completed the task.
    Done,
    /// No attempt is left. The task stays as a dead letter, for a person to look at.
    Dead,
}

#[derive(Clone, Debug)]
pub struct Task<T> {
    pub payload: T,
    pub status: Status,
    /// The number of claims so far. It is below `max_attempts` while the task waits.
    pub attempts: u32,
}

/// The state that must survive a crash of the queue.
#[derive(Clone, Debug)]
pub struct Durable<T> {
    pub tasks: BTreeMap<Id, Task<T>>,
    /// The token of the latest claim. A count per task would repeat when an id is used again.
    pub last_token: Token,
}

#[derive(Clone, Debug)]
pub struct Queue<T> {
    pub durable: Durable<T>,
    settings: Settings,
}

impl<T> Queue<T> {
    /// Creates an empty queue.
    pub fn new(settings: Settings) -> Self {
        let Settings { ttl, backoff, max_attempts } = settings;
        assert!(ttl > 0 && backoff > 0 && max_attempts > 0, "all settings must be above 0");
        Self { durable: Durable { tasks: BTreeMap::new(), last_token: 0 }, settings }
    }

    /// Restarts a queue from its saved state, and [resumes](Queue::resume) it.
    pub fn restore(now: Time, settings: Settings, durable: Durable<T>) -> Self {
        let mut queue = Self { durable, ..Self::new(settings) };
        queue.resume(now);
        queue
    }

    /// Gives each running task a whole lease. Call it after an outage, before the next `rescue`,
    /// which cannot tell a worker that has crashed from one that could not reach the queue.
    pub fn resume(&mut self, now: Time) {
        for task in self.durable.tasks.values_mut() {
            if let Status::Running { until, .. } = &mut task.status {
                *until = now.saturating_add(self.settings.ttl);
            }
        }
    }

    /// Adds a task. Returns false if the queue has this id, even as a task that has ended.
    pub fn submit(&mut self, now: Time, id: Id, payload: T) -> bool {
        if self.durable.tasks.contains_key(&id) {
            return false;
        }
        let status = Status::Waiting { until: now };
        self.durable.tasks.insert(id, Task { payload, status, attempts: 0 });
        true
    }

    /// Starts an attempt at the task that has been due for longest, if any is due.
    pub fn claim(&mut self, now: Time) -> Option<(Claim, &T)> {
        let due = self.durable.tasks.iter_mut().filter_map(|(&id, task)| match task.status {
            Status::Waiting { until } if until <= now => Some((until, id, task)),
            _ => None,
        });
        let (_, id, task) = due.min_by_key(|&(until, ..)| until)?;
        // Count the attempt now, because a task that kills its worker reports no failure.
        task.attempts += 1;
        self.durable.last_token += 1;
        let token = self.durable.last_token;
        task.status = Status::Running { token, until: now.saturating_add(self.settings.ttl) };
        Some((Claim { id, token }, &task.payload))
    }

    /// Extends a lease. Returns false if the attempt has ended, and its worker should stop.
    #[must_use]
    pub fn renew(&mut self, now: Time, claim: Claim) -> bool {
        let until = now.saturating_add(self.settings.ttl);
        let renewed = Status::Running { token: claim.token, until };
        self.running(claim).map(|task| task.status = renewed).is_some()
    }

    /// Completes a task. Only if this returns true, apply its effect in the same transaction.
    /// A repeated call returns false, so ask [`Queue::status`] whether the task is done.
    #[must_use]
    pub fn complete(&mut self, claim: Claim) -> bool {
        self.running(claim).map(|task| task.status = Status::Done).is_some()
    }

    /// Ends an attempt as failed. Returns false if it has already ended.
    pub fn fail(&mut self, now: Time, claim: Claim) -> bool {
        let settings = self.settings;
        self.running(claim).map(|task| task.fail(now, settings)).is_some()
    }

    /// Fails each attempt whose lease has expired, because its worker may have crashed.
    pub fn rescue(&mut self, now: Time) {
        for task in self.durable.tasks.values_mut() {
            if matches!(task.status, Status::Running { until, .. } if until <= now) {
                task.fail(now, self.settings);
            }
        }
    }

    /// Cancels or forgets a task. A later submission of its id, even a late copy, is a new task.
    pub fn remove(&mut self, id: Id) -> Option<T> {
        self.durable.tasks.remove(&id).map(|task| task.payload)
    }

    /// Returns the status of a task, or `None` if the queue does not have it.
    pub fn status(&self, id: Id) -> Option<Status> {
        self.durable.tasks.get(&id).map(|task| task.status)
    }

    /// Returns the id and the payload of each task that has failed its last attempt.
    pub fn dead_letters(&self) -> impl Iterator<Item = (Id, &T)> {
        let dead = self.durable.tasks.iter().filter(|(_, task)| task.status == Status::Dead);
        dead.map(|(&id, task)| (id, &task.payload))
    }

    /// Returns the task of an attempt that has not ended. The token decides that, not the clock.
    fn running(&mut self, claim: Claim) -> Option<&mut Task<T>> {
        let task = self.durable.tasks.get_mut(&claim.id)?;
        matches!(task.status, Status::Running { token, .. } if token == claim.token).then_some(task)
    }
}

impl<T> Task<T> {
    /// Schedules a retry, or dead-letters the task after its last attempt.
    fn fail(&mut self, now: Time, Settings { backoff, max_attempts, .. }: Settings) {
        self.status = if self.attempts < max_attempts {
            // Without a delay, a short outage would use up all attempts at once.
            let delay = backoff.saturating_mul(2_u64.saturating_pow(self.attempts - 1));
            Status::Waiting { until: now.saturating_add(delay) }
        } else {
            Status::Dead
        };
    }
}

/// An example: two workers run one task, and only the later one completes it.
pub fn main() {
    let mut queue = Queue::new(Settings { ttl: 10, backoff: 2, max_attempts: 3 });
    queue.submit(0, 17, "the invoice");

    let (anna, task) = queue.claim(0).expect("the task is due");
    println!("Anna claims {task}, and pauses beyond her lease");
    queue.rescue(10);
    let (bert, task) = queue.claim(12).expect("the delay has passed");
    println!("Bert claims {task}");
    for (name, claim) in [("Anna", anna), ("Bert", bert)] {
        let outcome = if queue.complete(claim) { "accepted" } else { "refused" };
        println!("{name}'s completion is {outcome}");
    }
}
