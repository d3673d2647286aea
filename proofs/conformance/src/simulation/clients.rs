//! The users of a replicated key-value store, whose history must be linearizable.

use bisim::consensus::Request;
use bisim::protocol::NodeId;
use bisim::replica::Reply;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Applied, Command, KeyValueCommand};

use super::history::History;
use super::{Rng, Workload};
use crate::cluster::Checked;

/// An operation on the replicated key-value store. Values are never used twice.
pub type Operation = KeyValueCommand<u32, u64>;

/// The output of an operation: the value before.
pub type Outcome = Option<u64>;

/// A client with its session.
#[derive(Clone, Copy, Default)]
struct Client {
    /// The command whose answer it waits for.
    waiting: Option<Command<Operation>>,
    /// The number of its last command.
    sequence: u64,
}

/// The clients of a replicated key-value store, and the answers that they saw.
#[derive(Default)]
pub struct Clients {
    all: [Client; 4],
    history: History,
    /// The operations so far.
    operations: u64,
}

impl Clients {
    /// The keys: few, so that the clients meet.
    const KEYS: u64 = 2;

    /// A client compares with a value of one of the last operations.
    const RECENT: u64 = 24;

    /// A new command of a client.
    fn command(&mut self, client: usize, rng: &mut Rng) -> Command<Operation> {
        self.operations += 1;
        let key = rng.below(Self::KEYS) as u32;
        let value = self.operations;
        let operation = match rng.below(10) {
            0..4 => KeyValueCommand::Get(key),
            4..7 => KeyValueCommand::Put(key, value),
            7 => KeyValueCommand::Delete(key),
            _ => {
                let recent = rng.below(Self::RECENT);
                let expected = (recent > 0).then(|| value.saturating_sub(recent));
                KeyValueCommand::CompareAndSwap(key, expected, value)
            }
        };
        self.all[client].sequence += 1;
        let id = client as u64;
        self.history.invoke(id, operation);
        Command {
            client: ClientId(id),
            sequence: SequenceNumber(self.all[client].sequence),
            command: operation,
        }
    }
}

impl<P> Workload<P> for Clients
where
    P: Checked<Request = Request<Command<Operation>>, Reply = Reply<Outcome>>,
{
    const LOCAL: bool = false;

    fn users(&self) -> usize {
        self.all.len()
    }

    fn request(
        &mut self,
        user: usize,
        _: Option<&P>,
        _again: bool,
        rng: &mut Rng,
    ) -> Option<P::Request> {
        let command = self.all[user].waiting.unwrap_or_else(|| self.command(user, rng));
        self.all[user].waiting = Some(command);
        Some(Request::Propose(command))
    }

    fn refusal(&self, reply: &Reply<Outcome>) -> Option<(usize, Option<NodeId>)> {
        let Reply::NotLeader { client, sequence, leader } = *reply else { return None };
        let user = client.0 as usize;
        let waits = self.all.get(user)?.waiting.is_some_and(|of| of.sequence == sequence);
        waits.then_some((user, leader))
    }

    fn reply(&mut self, _from: NodeId, reply: Reply<Outcome>) -> Option<usize> {
        let Reply::Applied(Applied { client, sequence, output }) = reply else { return None };
        let user = client.0 as usize;
        let waiting = &mut self.all.get_mut(user)?.waiting;
        waiting.take_if(|command| command.sequence == sequence)?;
        self.history.complete(client.0, output);
        Some(user)
    }

    fn judge(&self, _nodes: &[&P]) -> Result<(), String> {
        self.history.judge()
    }
}
