//! The timers of simulated replicas. A cluster usually recovers in spite of one node's wrong timer,
//! so each is checked in the event where it goes wrong.

use std::collections::BTreeMap;

use bisim::protocol::{Effect, Event, NodeId};
use bisim::replica::Replica;
use bisim::state_machine::LoggedOf;

use super::Core;
use crate::cluster::Scene;
use crate::simulation::Store;

/// The timers of one node since its last start. Time is measured in events of that node.
pub(super) struct Timers<T> {
    now: u64,
    /// The time at which each running timer was armed.
    armed: BTreeMap<T, u64>,
    /// The time of each peer's last response that the node received while it was the leader.
    answered: BTreeMap<NodeId, u64>,
    leads: bool,
    /// The time of the node's election if it leads: the last event that it began as a non-leader.
    elected: u64,
}

impl<T> Default for Timers<T> {
    fn default() -> Self {
        Self { now: 0, armed: BTreeMap::new(), answered: BTreeMap::new(), leads: false, elected: 0 }
    }
}

impl<T: Clone + Ord + std::fmt::Debug> Timers<T> {
    /// Checks that an event leaves the right timers armed, and that a leader steps down when due.
    pub(super) fn check<C: Core<Command = LoggedOf<Store>, Timer = T>>(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        effects: &[Effect<Replica<C, Store>>],
    ) -> Result<(), String> {
        let core = scene.node.core();
        let has_led = std::mem::replace(&mut self.leads, core.leads());
        self.now += 1;
        if !has_led {
            self.elected = self.now;
        }
        match scene.event {
            Some(Event::Recover(_)) => *self = Self::default(),
            Some(Event::Fired(timer)) => {
                let since = self.armed.remove(timer).unwrap_or_default();
                let peers = self.answered.values().filter(|at| **at > since).count();
                let has_majority = peers >= scene.disks().count() / 2;
                if has_led && !core.leads() && has_majority {
                    return Err("no progress: the leader steps down although a majority responds"
                        .to_owned());
                }
                // Exempt a leader's first timeout: the votes that elected it count as responses.
                let is_due = C::checks_quorum(timer) && since > self.elected;
                if is_due && core.leads() && !has_majority {
                    return Err(
                        "no progress: the leader does not step down although no majority responds"
                            .to_owned(),
                    );
                }
            }
            Some(Event::Message { from, message }) => {
                let is_ignored = effects.iter().any(|effect| matches!(effect, Effect::Ignore(_)));
                if has_led && C::is_answer(message) && !is_ignored {
                    self.answered.insert(*from, self.now);
                }
            }
            _ => {}
        }
        for effect in effects {
            match effect {
                Effect::Arm(timer) => {
                    if let Some((from, message)) = scene.message().filter(|_| !has_led)
                        && !core.may_arm(timer, from, message)
                    {
                        return Err(format!(
                            "no progress: {message:?} wrongly restarts the timer {timer:?}"
                        ));
                    }
                    self.armed.insert(timer.clone(), self.now);
                }
                Effect::Cancel(timer) => _ = self.armed.remove(timer),
                _ => {}
            }
        }
        match core.needed_timers().iter().find(|timer| !self.armed.contains_key(timer)) {
            Some(timer) => Err(format!(
                "no progress: the node needs its timer {timer:?}, which is not running"
            )),
            None => Ok(()),
        }
    }
}
