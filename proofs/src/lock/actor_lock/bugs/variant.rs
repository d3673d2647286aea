//! A copy of the actor lock in which a mutant can override one function of the actor.

use std::marker::PhantomData;

use bisim_models::lock::actor_lock::Request;

use crate::evidence::deviates_next;
use crate::lock::actor_lock::{Client, Locked};
use crate::threads::{Loom, Runtime as _, Shuttle};

/// The decisions of the actor in `impls/src/lock/actor_lock.rs`. A mutant overrides one.
pub(super) trait Owner: Send + Sync + 'static {
    /// Returns whether `client` may release the lock.
    fn owns(holder: Option<u8>, client: u8) -> bool {
        holder == Some(client)
    }

    /// Handles a disconnect: releases the lock if `client` holds it.
    fn leave(holder: &mut Option<u8>, client: u8) {
        *holder = holder.filter(|holder| *holder != client);
    }
}

/// Applies a client's request to `holder`, and returns the reply.
fn serve<O: Owner>(holder: &mut Option<u8>, client: u8, request: Request) -> bool {
    match request {
        Request::Acquire => {
            let free = holder.is_none();
            *holder = holder.or(Some(client));
            free
        }
        Request::Release => {
            let owns = O::owns(*holder, client);
            if owns {
                *holder = None;
            }
            owns
        }
        Request::Leave => {
            O::leave(holder, client);
            true
        }
    }
}

/// Defines the client and the system under test for one build of the library: loom or shuttle.
macro_rules! clients {
    ($system:ident $client:ident $copy:ident $runtime:ident) => {
        /// The actor lock with the actor `O`, which may be a mutant. If `ONE_CHANNEL` is set, all
        /// clients share one reply channel.
        pub(super) type $system<O, const ONE_CHANNEL: bool> =
            Locked<$runtime, $client<O, ONE_CHANNEL>>;

        pub(super) struct $client<O, const ONE_CHANNEL: bool> {
            name: u8,
            requests: $copy::channel::Sender<(u8, Request, Option<$copy::channel::Sender<bool>>)>,
            answers: Option<($copy::channel::Sender<bool>, $copy::channel::Receiver<bool>)>,
            owner: PhantomData<O>,
        }

        impl<O, const ONE_CHANNEL: bool> $client<O, ONE_CHANNEL> {
            fn ask(&self, request: Request) -> bool {
                let own = || $copy::channel::bounded(1);
                let (reply, answer) = self.answers.clone().unwrap_or_else(own);
                let asked = self.requests.send((self.name, request, Some(reply)));
                asked.is_ok() && answer.recv().unwrap_or(false)
            }
        }

        impl<O, const ONE_CHANNEL: bool> Drop for $client<O, ONE_CHANNEL> {
            fn drop(&mut self) {
                let _ = self.requests.send((self.name, Request::Leave, None));
            }
        }

        impl<O: Owner, const ONE_CHANNEL: bool> Client for $client<O, ONE_CHANNEL> {
            fn start(owner: usize, clients: usize) -> Vec<Self> {
                let (requests, asked) = $copy::channel::bounded(64);
                $runtime::spawn(Box::new(move || {
                    $runtime::enter(owner);
                    let mut holder = None;
                    while let Ok((client, request, reply)) = asked.recv() {
                        let answer = serve::<O>(&mut holder, client, request);
                        if ONE_CHANNEL && answer && request == Request::Acquire {
                            deviates_next(Some(owner), "a grant must go to its client's channel");
                        }
                        let reply: Option<$copy::channel::Sender<bool>> = reply;
                        let _ = reply.map(|reply| reply.send(answer));
                    }
                    drop(asked);
                    $runtime::leave();
                }));
                let answers = ONE_CHANNEL.then(|| $copy::channel::bounded(clients));
                let client = |name| {
                    let (requests, answers) = (requests.clone(), answers.clone());
                    Self { name, requests, answers, owner: PhantomData }
                };
                (0..clients).map(|name| client(name as u8)).collect()
            }

            fn acquire(&self) -> bool {
                self.ask(Request::Acquire)
            }

            fn release(&self) -> bool {
                self.ask(Request::Release)
            }
        }
    };
}

clients!(OnLoom LoomClient bisim_loom Loom);
clients!(OnShuttle ShuttleClient bisim_shuttle Shuttle);
