//! Repeats a request until its outcome is known.

use std::fmt::Display;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::time::Duration;

use bisim::store::Error::{TooLarge, TooManyOperations};
use bisim::store::{self, Operation, Request};
use tokio::time::sleep;

use crate::error::is_full;
use crate::etcd::Outcome;
use crate::settle::settle;
use crate::{Error, Etcd, proto};

/// The time for a request of a client without a lease.
pub(crate) const PATIENCE: Duration = Duration::from_secs(15);
/// The longest pause before a client tries again.
pub(crate) const SOON: Duration = Duration::from_secs(1);

/// A request that etcd may carry out any number of times with the effect of one.
pub(crate) struct Call<'a> {
    request: &'a Request,
    /// The message for a request about keys. A caller may change it to an equivalent one.
    pub(crate) message: Option<proto::Request>,
    /// True if etcd may have carried out a copy without saying so.
    pub(crate) is_in_doubt: bool,
}

impl<'a> Call<'a> {
    pub(crate) fn new(request: &'a Request) -> Self {
        let message = match request {
            Request::Operation(operation) => Some(operation.into()),
            _ => None,
        };
        Self { request, message, is_in_doubt: false }
    }

    /// Sends copies, one at a time, until etcd answers or refuses. [`Error::Refused`] means that no
    /// copy has changed a key, and that none will.
    pub(crate) async fn send(&mut self, etcd: &Etcd) -> Outcome {
        let mut backoff = Backoff::up_to(etcd.deadline);
        let members = etcd.shared.transport.members();
        loop {
            let is_first = !self.is_in_doubt;
            match (self.send_copy(etcd).await, self.request) {
                (Err(Error::Unanswered(_)), _) => self.is_in_doubt = true,
                (Err(Error::Refused(why)), Request::Operation(_)) if !is_first => {
                    return Err(unknown(why));
                }
                // Each member has its own limits.
                (Ok(Err(why @ (TooLarge | TooManyOperations))), _) if !is_first && members > 1 => {
                    return Err(unknown(why));
                }
                (Ok(Err(store::Error::LeaseNotFound)), Request::LeaseRevoke(_)) if is_first => {
                    return Err(Error::Lost);
                }
                (outcome, _) => return outcome,
            }
            backoff.wait().await;
        }
    }

    async fn send_copy(&mut self, etcd: &Etcd) -> Outcome {
        let outcome = match self.message.clone() {
            Some(message) => etcd.operate_in_turn(message).await,
            None => etcd.until_election(etcd.execute(self.request)).await,
        };
        let why = match outcome {
            Err(Error::Unanswered(why)) if is_full(&why) => why,
            other => return other,
        };
        // A lease that nobody uses changes no key.
        let Request::Operation(Operation::Txn(txn)) = self.request else {
            return Err(Error::Refused(why));
        };
        self.is_in_doubt = true;
        match settle(etcd, txn).await {
            Ok(Some(response)) => Ok(Ok(response)),
            Ok(None) => Err(Error::Refused(why)),
            Err(_) => Err(Error::Unanswered(why)),
        }
    }
}

fn unknown(refusal: impl Display) -> Error {
    let doubt = "the outcome is unknown, and etcd refuses to repeat the request";
    Error::Unanswered(format!("{doubt}: {refusal}"))
}

/// Exponential backoff with jitter.
pub(crate) struct Backoff {
    pause: Duration,
    longest: Duration,
}

impl Backoff {
    const SHORTEST: Duration = Duration::from_millis(25);

    /// Pauses that are short beside the deadline of a request.
    pub(crate) fn up_to(deadline: Duration) -> Self {
        Self { pause: Self::SHORTEST, longest: (deadline / 2).clamp(Self::SHORTEST, SOON) }
    }

    pub(crate) async fn wait(&mut self) {
        sleep(self.pause / 2 + jitter(self.pause / 2)).await;
        self.pause = self.longest.min(self.pause * 2);
    }
}

/// A random time below `most`.
pub(crate) fn jitter(most: Duration) -> Duration {
    most * (random() % 1024) as u32 / 1024
}

pub(crate) fn random() -> u64 {
    // The standard library gives each of these hashers another random key.
    RandomState::new().build_hasher().finish()
}
