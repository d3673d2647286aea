//! Checks how a simulated worker handles a task listing, a refused request and an expired lease.

use bisim::protocol::{Effect, Event};
use bisim::scheduler::lease_queue::{Ignored, Phase, Reply, Timer};
use bisim::store::{Answer, Error, Message};

use super::QueueNode;
use crate::cluster::{Role, Scene};
use crate::simulation::Observer;

/// An observer that checks that a worker waits only after it has listed every task, keeps a task
/// whose effect the store refuses, and stops when either of its lease timers fires.
pub(super) struct Workers;

impl Observer<QueueNode> for Workers {
    fn handled(
        &mut self,
        scene: &Scene<'_, QueueNode>,
        effects: &[Effect<QueueNode>],
    ) -> Result<(), String> {
        let Role::Client(client) = scene.node else { return Ok(()) };
        let has_stopped =
            matches!(client.phase(), Phase::Idle | Phase::Submitting | Phase::Leaving);
        if matches!(scene.event, Some(Event::Fired(Role::Client(Timer::Lease(_))))) && !has_stopped
        {
            return Err(format!("{} keeps working although its lease may have expired", scene.id));
        }
        let Some((_, Message::Response { result, .. })) = scene.message() else { return Ok(()) };
        match result.as_ref().map(|response| &response.answer) {
            Ok(Answer::Txn { answers, .. })
                if effects.contains(&Effect::Arm(Role::Client(Timer::Look)))
                    && answers.iter().any(is_cut) =>
            {
                Err(format!("{} waits although it has not seen every task", scene.id))
            }
            Err(Error::EmptyKey) => {
                let reply = Role::Client(Reply::Refused(Error::EmptyKey));
                let keeps = effects.contains(&Effect::Reply { reply, after: None })
                    && matches!(client.phase(), Phase::Running(_));
                if keeps || effects.contains(&Effect::Ignore(Role::Client(Ignored::OldAnswer))) {
                    return Ok(());
                }
                Err(format!("{} does not keep a task whose effect is refused", scene.id))
            }
            _ => Ok(()),
        }
    }
}

/// Returns whether an answer leaves out some keys of its range.
fn is_cut(answer: &Answer) -> bool {
    matches!(answer, Answer::Range { kvs, count } if (kvs.len() as u64) < *count)
}
