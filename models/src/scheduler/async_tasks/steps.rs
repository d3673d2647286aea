//! The guard and the effect of each step.

use std::mem;

use super::{Action, Cell, End, Pc, Shutdown, Stage, State};
use crate::common::Disabled;

type Step = Result<(), Disabled>;

fn require(holds: bool, otherwise: &'static str) -> Step {
    if holds { Ok(()) } else { Err(Disabled(otherwise)) }
}

impl State {
    /// Takes a step. The state is meaningless after an error.
    pub(super) fn apply(&mut self, action: Action) -> Step {
        let Some(w) = action.worker() else { return self.step_of_client(action) };
        if action == Action::Put(w) {
            return self.put(w);
        }
        require(self.worker(w).hand.is_empty(), "the worker must first queue a task")?;

        use Pc::{Checking, Holding, Parking, Polling, Roused, Searching, Sleeping, Watching};
        match (action, self.worker(w).pc) {
            (Action::Find(_, task), Roused | Searching) => self.find(w, task),
            (Action::Take(_, end), Roused | Searching) => self.take(w, end),
            (Action::Steal(_, victim), Roused | Searching | Watching) => self.steal(w, victim),
            (Action::Rescue(_, victim), Roused | Searching) => self.rescue(w, victim),
            (Action::Begin(_), Holding(task)) => self.begin(w, task),
            (Action::Poll(_), Checking(task)) => self.poll(w, task),
            (Action::Wake(_, task), Polling(_)) => self.wake(Some(w), task),
            (Action::Register(_), Polling(task)) => self.register(w, task),
            (Action::Park(_), Polling(task) | Parking(task)) => self.park(w, task),
            (Action::Finish(_), Polling(task)) => self.end(w, task),
            (Action::Cancel(_), Checking(task) | Polling(task)) => self.cancel(w, task),
            (Action::Watch(_), Roused | Searching) => self.watch(w),
            (Action::Displace(_, owner), Watching) => self.displace(owner),
            (Action::Deactivate(_, owner), Watching) => self.deactivate(owner),
            (Action::Sleep(_), Roused | Searching | Watching) => self.sleep(w),
            (Action::Rouse(_), Watching | Sleeping) => self.rouse(w),
            (Action::Exit(_), Roused | Searching) => self.exit(),
            _ => Err(Disabled("this is not the worker's next step")),
        }
    }

    fn step_of_client(&mut self, action: Action) -> Step {
        match action {
            Action::Spawn(task) => self.spawn(task),
            Action::Signal(task) => self.wake(None, task),
            Action::Close(how) => self.close(how),
            Action::Sweep(task) => self.sweep(task),
            _ => Err(Disabled("this is not a client's step")),
        }
    }

    fn spawn(&mut self, task: u8) -> Step {
        let next = self.tasks.iter().position(|it| it.stage == Stage::Unspawned);
        require(next == Some(task.into()), "this is not the next task")?;
        require(self.shutdown == Shutdown::No, "the shutdown has begun")?;
        self.task(task).stage = Stage::New;
        self.task(task).needs_poll = true;
        self.share([task]);
        Ok(())
    }

    /// Only the wake-up that finds the cell parked queues the task.
    fn wake(&mut self, worker: Option<u8>, task: u8) -> Step {
        let woken = self.task(task);
        require(woken.stage != Stage::Unspawned, "the task is not spawned")?;
        woken.needs_poll = woken.stage != Stage::Ended;
        if mem::replace(&mut woken.cell, Cell::Woken) == Cell::Parked {
            match worker {
                Some(w) => self.worker(w).hand.push(task),
                None => self.share([task]),
            }
        }
        Ok(())
    }

    fn begin(&mut self, w: u8, task: u8) -> Step {
        self.task(task).cell = Cell::Running;
        self.go(w, Pc::Checking(task))
    }

    fn poll(&mut self, w: u8, task: u8) -> Step {
        require(!self.is_cancelled(task), "the shutdown cancels this task")?;
        self.task(task).needs_poll = false;
        self.go(w, Pc::Polling(task))
    }

    fn park(&mut self, w: u8, task: u8) -> Step {
        require(self.task(task).stage != Stage::New, "the task is not registered")?;
        match self.task(task).cell {
            Cell::Running => self.task(task).cell = Cell::Parked,
            Cell::Woken | Cell::Parked => self.worker(w).hand.push(task),
        }
        self.go(w, Pc::Searching)
    }

    /// The cell is never parked again, so no wake-up queues the task.
    fn end(&mut self, w: u8, task: u8) -> Step {
        let ended = self.task(task);
        (ended.stage, ended.is_unswept, ended.needs_poll) = (Stage::Ended, false, false);
        self.go(w, Pc::Searching)
    }

    /// A task that a poll has woken goes into the slot, and any other into the queue.
    fn put(&mut self, w: u8) -> Step {
        let own = self.worker(w);
        require(!own.hand.is_empty(), "the worker has no task to queue")?;
        own.queue.extend(own.slot.take());
        match own.pc {
            Pc::Polling(_) => own.slot = own.hand.pop(),
            _ => own.queue.append(&mut own.hand),
        }
        if !mem::replace(&mut own.is_active, true) {
            self.notify();
        }
        Ok(())
    }

    fn find(&mut self, w: u8, task: u8) -> Step {
        let position = self.shared.iter().position(|it| *it == task);
        self.shared.remove(position.ok_or(Disabled("no shared queue holds this task"))?);
        self.hold(w, task)
    }

    fn take(&mut self, w: u8, end: End) -> Step {
        let own = self.worker(w);
        let task = match end {
            End::Slot => own.slot.take(),
            End::Queue => (!own.queue.is_empty()).then(|| own.queue.remove(0)),
        };
        self.hold(w, task.ok_or(Disabled("this end of the run queue is empty"))?)
    }

    fn steal(&mut self, w: u8, victim: u8) -> Step {
        let queue = &mut self.worker(victim).queue;
        require(victim != w && !queue.is_empty(), "the victim has no task to steal")?;
        let oldest = queue.remove(0);
        self.worker(w).hand = queue.drain(..queue.len() / 2).collect();
        self.hold(w, oldest)
    }

    fn rescue(&mut self, w: u8, victim: u8) -> Step {
        let other = self.worker(victim);
        require(victim != w && !other.is_empty(), "the victim has no task to rescue")?;
        let tasks = mem::take(&mut other.queue).into_iter().chain(other.slot.take());
        self.share(tasks);
        Ok(())
    }

    /// Other threads may have relied on an idle worker, so it passes their notification on.
    fn hold(&mut self, w: u8, task: u8) -> Step {
        let was_idle = mem::replace(&mut self.worker(w).pc, Pc::Holding(task)) != Pc::Searching;
        if was_idle && (!self.shared.is_empty() || self.needs_watcher()) {
            self.notify();
        }
        Ok(())
    }

    fn watch(&mut self, w: u8) -> Step {
        require(self.worker(w).is_empty(), "the worker has a woken task")?;
        require(self.needs_watcher(), "no run queue is active, or another worker watches")?;
        // A task or a shutdown that has come since the worker's last search ends its first nap.
        self.is_notified |= !self.shared.is_empty() || self.may_exit();
        self.go(w, Pc::Watching)
    }

    fn displace(&mut self, owner: u8) -> Step {
        let owner = self.worker(owner);
        owner.queue.push(owner.slot.take().ok_or(Disabled("the slot is empty"))?);
        Ok(())
    }

    fn deactivate(&mut self, owner: u8) -> Step {
        let owner = self.worker(owner);
        require(owner.is_active && owner.is_empty(), "the run queue is inactive, or has a task")?;
        owner.is_active = false;
        Ok(())
    }

    /// The eventcount makes the last search and the sleep one step.
    fn sleep(&mut self, w: u8) -> Step {
        self.worker(w).pc = Pc::Sleeping;
        require(self.shared.is_empty() && self.worker(w).is_empty(), "a task is queued")?;
        require(!self.needs_watcher(), "a run queue is active, and no other worker watches")?;
        require(!self.may_exit(), "the worker must end the shutdown")
    }

    fn rouse(&mut self, w: u8) -> Step {
        self.is_notified = false;
        self.go(w, Pc::Roused)
    }

    fn close(&mut self, how: Shutdown) -> Step {
        require(self.shutdown == Shutdown::No && how != Shutdown::No, "the shutdown has begun")?;
        self.shutdown = how;
        self.tasks.iter_mut().for_each(|task| task.is_unswept = task.stage == Stage::Registered);
        self.notify();
        Ok(())
    }

    fn sweep(&mut self, task: u8) -> Step {
        require(mem::take(&mut self.task(task).is_unswept), "the shutdown has no such entry")?;
        self.wake(None, task)
    }

    /// The code registers first and then checks. So the shutdown finds the task, or the worker sees
    /// the shutdown.
    fn register(&mut self, w: u8, task: u8) -> Step {
        require(self.task(task).stage == Stage::New, "this is not the first poll")?;
        require(
            self.shutdown == Shutdown::No,
            "a worker reads the flag again, and drops the task",
        )?;
        self.task(task).stage = Stage::Registered;
        self.go(w, Pc::Parking(task))
    }

    fn cancel(&mut self, w: u8, task: u8) -> Step {
        let is_cancelled = match self.worker(w).pc {
            Pc::Polling(_) => self.task(task).stage == Stage::New && self.shutdown != Shutdown::No,
            _ => self.is_cancelled(task),
        };
        require(is_cancelled, "no shutdown cancels the task at this point")?;
        self.end(w, task)
    }

    fn exit(&mut self) -> Step {
        require(self.may_exit(), "no shutdown has begun, or a task is left")?;
        self.workers.iter_mut().for_each(|worker| worker.pc = Pc::Exited);
        Ok(())
    }

    /// Returns whether the shutdown denies `task` its next poll.
    fn is_cancelled(&self, task: u8) -> bool {
        match self.shutdown {
            Shutdown::No => false,
            Shutdown::Drain => self.tasks[usize::from(task)].stage != Stage::New,
            Shutdown::Cancel => true,
        }
    }

    fn may_exit(&self) -> bool {
        self.shutdown != Shutdown::No
            && self.shared.is_empty()
            && self.workers.iter().all(|worker| worker.pc.task().is_none())
            && self.tasks.iter().all(|task| task.stage != Stage::Registered)
    }

    fn needs_watcher(&self) -> bool {
        self.workers.iter().any(|worker| worker.is_active) && self.count(Pc::Watching) == 0
    }

    /// Adds tasks to the shared queues, and notifies an idle worker.
    pub fn share(&mut self, tasks: impl IntoIterator<Item = u8>) {
        self.shared.extend(tasks);
        self.shared.sort_unstable();
        self.notify();
    }

    fn notify(&mut self) {
        self.is_notified |= self.count(Pc::Sleeping) + self.count(Pc::Watching) > 0;
    }

    fn go(&mut self, w: u8, pc: Pc) -> Step {
        self.worker(w).pc = pc;
        Ok(())
    }
}
