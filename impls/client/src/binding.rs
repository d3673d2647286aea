//! The interface through which the driver runs one of the clients in [`bisim`] on etcd.
//!
//! A client reports the kind (`Name`) of its request in flight, so the driver never has to guess it
//! from the request's shape. This allows two shorter encodings that etcd has and the abstract store
//! lacks: a listing asks for keys without values, and a claim omits the unchanged payload.

use std::pin::Pin;

use bisim::protocol::{NodeId, Protocol};
use bisim::store::{self, CallId, Message};

use crate::etcd::Outcome;
use crate::{Error, Etcd};

/// The node id under which the clients address the etcd cluster.
pub(crate) const ETCD: NodeId = NodeId(0);

pub(crate) type Request<B> = <<B as Binding>::Client as Protocol>::Request;
pub(crate) type Reply<B> = <<B as Binding>::Client as Protocol>::Reply;
pub(crate) type Timer<B> = <<B as Binding>::Client as Protocol>::Timer;

/// A future that waits for a change in etcd, and returns the client timer to fire in response.
pub(crate) type Alarm<T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send>>;

/// The part of a lock, counter or queue that is particular to etcd.
pub(crate) trait Binding: Send + Sync + Sized + 'static {
    /// The state machine. It talks to a store only, and keeps nothing on a disk.
    type Client: Protocol<
            Durable = (),
            Record = (),
            Message = Message,
            Timer: Copy + Send,
            Request: Send,
            Reply: Send,
        > + Send;

    /// The information that `call` needs about a key-value request, such as its purpose.
    type Name: Send;

    /// The request that the driver gives the client at shutdown, so that it releases what it holds.
    const LEAVE: Option<Request<Self>>;

    /// Maps one of the client's timers to the store timer that determines its duration.
    fn timer(timer: Timer<Self>) -> store::Timer;

    /// Returns whether the client still needs the answer to a call.
    fn waits_for(client: &Self::Client, id: CallId) -> bool;

    /// Returns the `Name` of the key-value request that the client has just made.
    fn name(client: &Self::Client) -> Self::Name;

    /// Sends a key-value request to etcd, and retries until it gets a response or a final error.
    fn call(
        &self,
        etcd: &Etcd,
        name: Self::Name,
        request: store::Request,
    ) -> impl Future<Output = Outcome> + Send;

    /// Returns a future that watches etcd for a change, in place of the client's polling timer.
    fn look(&self, _etcd: &Etcd) -> Option<Alarm<Timer<Self>>> {
        None
    }

    /// Observes a reply to the user, unless `is_lost` holds for it. May return an alarm that
    /// watches the key that the client now holds.
    fn replied(&self, _etcd: &Etcd, _reply: &Reply<Self>) -> Option<Alarm<Timer<Self>>> {
        None
    }

    /// Returns whether the reply says that the client no longer has what it held or waited for.
    fn is_lost(_reply: &Reply<Self>) -> bool {
        false
    }

    /// Returns whether the client's key-value request, if any, writes under a lock or ends a task.
    /// If etcd refuses such a request, the client reports the error and keeps its lock or task.
    fn writes_for_user(_client: &Self::Client) -> bool {
        false
    }

    /// Returns whether the client must wait for the response in flight before it shuts down.
    fn must_finish(_client: &Self::Client) -> bool {
        false
    }

    /// Runs just before the driver gives the client `LEAVE`. The queue uses it to tell its client
    /// that the user never received the claimed task.
    fn before_leaving(&self, _client: &mut Self::Client) {}

    /// Takes the reason for which the client has ignored an event. Returns an error message if that
    /// reason is fatal, and the driver then stops the client.
    fn fault(_ignored: <Self::Client as Protocol>::Ignored) -> Option<&'static str> {
        None
    }
}
