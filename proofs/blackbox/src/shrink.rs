//! The search for a smaller run that breaks the same property.

use crate::cluster::{Action, Event};
use crate::network::Label;
use crate::run::{Outcome, Run, Script};

/// A failing run, and a test of smaller ones.
struct Shrinker<'a> {
    seed: u64,
    servers: usize,
    events: Vec<Event>,
    /// The first server of the majority that fails to recover after `events`, if that is the fault.
    recovery: Option<usize>,
    fails: &'a mut dyn FnMut(&Run) -> Option<Outcome>,
}

/// Shrinks a random run. `fails` returns the outcome of a run if it breaks the same property.
pub(crate) fn shrink(
    run: &Run,
    outcome: &Outcome,
    fails: &mut dyn FnMut(&Run) -> Option<Outcome>,
) -> Run {
    let Run { seed, servers, .. } = *run;
    let mut best = Shrinker { seed, servers, events: Vec::new(), recovery: None, fails };
    // A failure during the recovery may only need its events, which can then be shrunk too.
    let is_repeated = best.attempt(servers, outcome.events.clone(), None)
        || outcome.recovery.is_some_and(|(length, first)| {
            best.attempt(servers, Vec::new(), Some(first))
                || best.attempt(servers, outcome.events[..length].to_vec(), Some(first))
        });
    if !is_repeated {
        return run.clone();
    }
    loop {
        let size = (best.servers, best.events.len());
        best.remove_stretches();
        (0..best.servers).rev().for_each(|id| best.remove_server(id));
        if size == (best.servers, best.events.len()) && !best.remove_pair() {
            return Run {
                seed,
                servers: best.servers,
                script: Script::Events(best.events, best.recovery),
            };
        }
    }
}

impl Shrinker<'_> {
    /// Tries a run, and keeps it if it fails. Only the events that had their turn are kept.
    fn attempt(&mut self, servers: usize, events: Vec<Event>, recovery: Option<usize>) -> bool {
        let run = Run { seed: self.seed, servers, script: Script::Events(events, recovery) };
        let Some(Outcome { mut events, recovery, .. }) = (self.fails)(&run) else { return false };
        events.truncate(recovery.map_or(events.len(), |(length, _)| length));
        (self.servers, self.events) = (servers, events);
        self.recovery = recovery.map(|(_, first)| first);
        true
    }

    fn remove(&mut self, is_removed: impl Fn(usize) -> bool) -> bool {
        let kept = (0..self.events.len()).filter(|&position| !is_removed(position));
        let events = kept.map(|position| self.events[position]).collect();
        self.attempt(self.servers, events, self.recovery)
    }

    fn remove_stretches(&mut self) {
        for width in [256, 128, 64, 32, 16, 8, 6, 4, 3, 2, 1_usize] {
            let mut end = self.events.len();
            while end >= width {
                let is_gone = self.remove(|position| (end - width..end).contains(&position));
                let step = if is_gone { width } else { width.div_ceil(4) };
                end = self.events.len().min(end - step);
            }
        }
    }

    fn remove_pair(&mut self) -> bool {
        let mut pairs = (0..self.events.len().min(60)).flat_map(|b| (0..b).map(move |a| (a, b)));
        pairs.any(|(a, b)| self.remove(|position| position == a || position == b))
    }

    /// Tries the run without one server. Those with greater ids move down.
    fn remove_server(&mut self, gone: usize) {
        let moved = |id: usize| (id != gone).then(|| id - usize::from(id > gone));
        let renamed = |&Event { name, action }: &Event| {
            let action = match action {
                Action::Tick(id) => Action::Tick(moved(id)?),
                Action::Wait(id) => Action::Wait(moved(id)?),
                Action::Propose(id) => Action::Propose(moved(id)?),
                Action::Work(id) => Action::Work(moved(id)?),
                Action::Read(id) => Action::Read(moved(id)?),
                Action::Retry { id, age } => Action::Retry { id: moved(id)?, age },
                Action::Restart(id) => Action::Restart(moved(id)?),
                Action::Break(a, b) => Action::Break(moved(a)?, moved(b)?),
                Action::Deliver(it) => {
                    Action::Deliver(Label { from: moved(it.from)?, to: moved(it.to)?, ..it })
                }
            };
            Some(Event { name, action })
        };
        if self.servers > 1 {
            let events = self.events.iter().filter_map(renamed).collect();
            let first = self.recovery.map(|id| moved(id).unwrap_or(id) % (self.servers - 1));
            self.attempt(self.servers - 1, events, first);
        }
    }
}
