//! A client's connection to one member. All its requests share it.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::lock;
use crate::network::{Connection, Sender};
use crate::wire::{self, Answer, Ask};

/// The requests that wait for an answer, or `None` once the connection has ended.
type Waiting = Mutex<Option<HashMap<u64, oneshot::Sender<Answer>>>>;

pub(super) struct Line {
    outgoing: Sender,
    waiting: Arc<Waiting>,
    numbers: AtomicU64,
    reader: JoinHandle<()>,
}

impl Line {
    /// Takes over a connection. `learn` gets each new roster, and ends the line by returning false.
    pub(super) fn new(
        connection: Connection,
        learn: impl Fn(wire::Roster) -> bool + Send + 'static,
    ) -> Self {
        let Connection { outgoing, mut incoming, .. } = connection;
        let waiting = Arc::new(Waiting::new(Some(HashMap::new())));
        let shared = Arc::clone(&waiting);
        let reader = tokio::spawn(async move {
            while let Ok(Some(message)) = incoming.message().await
                && let Some((number, answer)) = wire::decode(&message)
            {
                if let Answer::Members(roster) = answer {
                    if learn(roster) {
                        continue;
                    }
                    break;
                }
                let waiter = lock(&shared).as_mut().and_then(|all| all.remove(&number));
                _ = waiter.map(|waiter| waiter.send(answer));
            }
            *lock(&shared) = None;
        });
        Self { outgoing, waiting, numbers: AtomicU64::new(0), reader }
    }

    pub(super) fn is_open(&self) -> bool {
        !self.reader.is_finished()
    }

    /// Sends a request and waits for its answer, or for the end of the connection. It sets `sent`
    /// once the request can reach the member.
    pub(super) async fn ask(&self, ask: &Ask, sent: &mut bool) -> Option<Answer> {
        let slot = Slot(&self.waiting, self.numbers.fetch_add(1, Ordering::Relaxed));
        let (waiter, answer) = oneshot::channel();
        lock(&self.waiting).as_mut()?.insert(slot.1, waiter);
        let message = wire::encode(&(slot.1, ask));
        *sent = self.outgoing.send(message.len(), message).await;
        answer.await.ok()
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

/// Removes a request whose caller has given up.
struct Slot<'a>(&'a Waiting, u64);

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        lock(self.0).as_mut().map(|all| all.remove(&self.1));
    }
}
