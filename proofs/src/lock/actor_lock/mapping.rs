//! Maps the actor lock's channel operations to the model's actions. A client's send is `Ask` or
//! `Leave`, the actor's receive is `Serve`, and the return of a reply to the caller is `Hear`. The
//! check compares the number of queued requests, and each reply.

use bisim_models::lock::actor_lock::{Action, Client, Request};

use crate::report::Reason;
use crate::threads::{At, ChannelStep, Mapping, Noted};

/// The conformance check of the actor lock against its model.
#[derive(Clone, Copy, Debug)]
pub struct ActorLockAlgorithm;

/// The mapping from `impls/src/lock/actor_lock.rs` to `models/src/lock/actor_lock.rs`.
///
/// In the model, a client sends a request when the request enters the channel, and gets the reply
/// when its call returns. The actor serves a request in one step, when it receives the request.
#[derive(Clone, Copy, Debug, Default)]
pub struct ActorLockMapping {
    /// Whether a client has passed a request directly to the blocked actor, which has yet to wake.
    handed: bool,
    /// Whether the actor's last step was to wake up with a directly passed request.
    received: bool,
}

type Place<'a> = At<'a, ActorLockAlgorithm>;

/// Returns whether the actor takes this step. Its thread is numbered after the clients' threads.
fn is_owner(at: &Place<'_>) -> bool {
    at.thread == at.scenario.threads()
}

impl Mapping<ActorLockAlgorithm> for ActorLockMapping {
    fn actions(&mut self, at: &Place<'_>, noted: &Noted) -> Result<Vec<Action>, Reason> {
        use ChannelStep::{Hand, Put, Return, Take};
        if is_owner(at) {
            self.received = self.handed && noted.step == Return;
            self.handed &= !self.received;
            let serves = self.received || noted.step == Take;
            return Ok(serves.then_some(Action::Serve).into_iter().collect());
        }
        let call = at.call()?;
        self.handed |= noted.step == Hand;
        Ok(match (noted.step, call.request, call.client) {
            (Put | Hand, Request::Leave, client) => vec![Action::Leave { client }],
            (Put | Hand, request, client) => vec![Action::Ask { client, request }],
            _ => Vec::new(),
        })
    }

    fn agrees(&mut self, at: &Place<'_>, noted: &Noted) -> Result<(), Reason> {
        use ChannelStep::{Close, Drained, Hand, Put, Return, Take, WaitToReceive};
        let state = at.state;
        let waiting = state.requests.len();
        let all_gone = state.clients.iter().all(|client| *client == Client::Gone);
        let queue_agrees = || match noted.seen.map(|seen| seen.buffered + usize::from(self.handed))
        {
            // The count includes a request that bypassed the buffer because the actor was waiting.
            Some(code) if code != waiting => {
                Err(format!("{code} requests wait, in the model {waiting}"))
            }
            _ => Ok(()),
        };
        if is_owner(at) {
            return match noted.step {
                Take | WaitToReceive { timed: false } => queue_agrees().map_err(Reason::Text),
                // The actor sends a reply or drops the reply channel. The model takes no step.
                Put | Hand | Close => Ok(()),
                Return if self.received => Ok(()),
                Return | Drained if all_gone && waiting == 0 && state.holder.is_none() => Ok(()),
                _ => Err("the model has no such step".into()),
            };
        }
        let call = at.call()?;
        let asks = call.request != Request::Leave;
        match noted.step {
            Put | Hand => queue_agrees().map_err(Reason::Text),
            // The client receives its reply, so the model must have served its request.
            Take | Return if asks => match state.clients[usize::from(call.client)] {
                Client::Answered { .. } => Ok(()),
                model => {
                    Err(format!("the client has a reply, in the model it is {model:?}").into())
                }
            },
            WaitToReceive { timed: false } | Close if asks => Ok(()),
            // The last client closes the channel for requests.
            Close if all_gone => Ok(()),
            _ => Err("the model has no such step".into()),
        }
    }

    fn ends(&mut self, at: &Place<'_>, answer: bool) -> Vec<Action> {
        let hears = at.call.filter(|call| call.request != Request::Leave);
        hears.map(|call| Action::Hear { client: call.client, answer }).into_iter().collect()
    }
}
