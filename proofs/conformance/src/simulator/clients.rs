//! The users of a replicated key-value store, whose history must be linearizable.

use bisim::consensus::Request;
use bisim::protocol::NodeId;
use bisim::replica::Reply;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{Applied, Command, KeyValueCommand};

use super::history::{History, Operation, Outcome};
use super::{Rng, Workload};
use crate::cluster::Checked;

/// The session state of one simulated user.
#[derive(Clone, Copy, Default)]
struct Client {
    /// The command that awaits a reply, if any.
    waiting: Option<Command<Operation>>,
    /// The sequence number of the session's last command.
    sequence: u64,
    /// The number of its session. A later session has a greater number.
    session: u64,
}

/// A workload of key-value clients, which checks that their history is linearizable.
#[derive(Default)]
pub struct Clients {
    all: [Client; Self::USERS],
    pub(crate) history: History,
    /// The number of operations generated so far. It also supplies unique values to write.
    operations: u64,
    /// Whether clients also send batches, and occasionally start a new session.
    varied: bool,
    /// The maximum number of commands in flight per session. 0 is treated as 1.
    in_flight: u64,
}

impl Clients {
    pub(crate) const USERS: usize = 4;

    /// The number of keys. It is small, so that the clients' operations conflict.
    pub(crate) const KEYS: u64 = 2;

    /// The number of recent operations from which a compare-and-swap picks its expected value.
    const RECENT: u64 = 24;

    /// Creates clients that also send batches of commands, and occasionally start a new session.
    pub fn varied() -> Self {
        Self { varied: true, ..Self::default() }
    }

    /// Creates [varied](Self::varied) clients with up to `in_flight` unanswered commands in each
    /// session. These commands may arrive in any order.
    pub fn pipelined(in_flight: u64) -> Self {
        Self { in_flight, ..Self::varied() }
    }

    /// Returns the id of a user's own session, which also names the user in the history.
    fn id(&self, user: usize) -> ClientId {
        ClientId(self.all[user].session * self.all.len() as u64 + user as u64)
    }

    /// Returns whether a user's session has room for another command.
    fn has_room(&self, user: usize) -> bool {
        let waiting = self.all.iter().filter_map(|client| client.waiting);
        let first = waiting.filter(|of| of.client == self.id(user)).map(|of| of.sequence.0).min();
        first.is_none_or(|first| self.all[user].sequence + 1 < first + self.in_flight)
    }

    /// Returns the user in whose session `user` sends its next command. With pipelining, users
    /// often share a neighbour's session, so that it has several commands in flight.
    fn choose_session(&mut self, user: usize, rng: &mut Rng) -> usize {
        let neighbour = user ^ 1;
        let borrows = self.in_flight > 1 && rng.permille(500);
        if (borrows || !self.has_room(user)) && self.has_room(neighbour) {
            return neighbour;
        }
        if !self.has_room(user) {
            self.begin_session(user);
        }
        user
    }

    /// Starts a new session for `user`, with a client id greater than all earlier ones.
    fn begin_session(&mut self, user: usize) {
        let latest = self.all.iter().map(|client| client.session).max().unwrap_or_default();
        self.all[user] = Client { session: latest + 1, ..Client::default() };
    }

    /// Returns the user who waits for the answer to a command.
    pub(crate) fn waiting_for(&self, client: ClientId, sequence: SequenceNumber) -> Option<usize> {
        let is_it = |of: Command<Operation>| (of.client, of.sequence) == (client, sequence);
        self.all.iter().position(|user| user.waiting.is_some_and(is_it))
    }

    /// Returns the next request of `user`: a retry of its pending command, or else a new command.
    pub(crate) fn ask(&mut self, user: usize, rng: &mut Rng) -> Request<Command<Operation>> {
        let command = self.all[user].waiting.unwrap_or_else(|| self.command(user, rng));
        self.all[user].waiting = Some(command);
        if self.varied && rng.permille(100) {
            let waiting = self.all.iter().filter_map(|client| client.waiting);
            return Request::ProposeAll(waiting.collect());
        }
        Request::Propose(command)
    }

    /// Handles a reply. Returns the user whose command it completes, if any.
    pub(crate) fn take(&mut self, reply: Reply<Outcome>) -> Option<usize> {
        if let Reply::Expired { client, sequence, .. } = reply {
            // The command's outcome stays unknown. The user's next retry sends a new command.
            self.begin_session(self.waiting_for(client, sequence)?);
        }
        let Reply::Applied(Applied { client, sequence, output }) = reply else { return None };
        let user = self.waiting_for(client, sequence)?;
        self.all[user].waiting = None;
        self.history.complete(self.id(user).0, output);
        Some(user)
    }

    /// Generates a random command for `client`, and records its invocation in the history.
    fn command(&mut self, client: usize, rng: &mut Rng) -> Command<Operation> {
        if self.varied && rng.permille(10) {
            self.begin_session(client);
        }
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
        let owner = self.choose_session(client, rng);
        self.all[owner].sequence += 1;
        self.history.invoke(self.id(client).0, operation);
        Command {
            client: self.id(owner),
            sequence: SequenceNumber(self.all[owner].sequence),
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
        Some(self.ask(user, rng))
    }

    fn refusal(&self, reply: &Reply<Outcome>) -> Option<(usize, Option<NodeId>)> {
        let Reply::NotLeader { client, sequence, leader } = *reply else { return None };
        Some((self.waiting_for(client, sequence)?, leader))
    }

    fn reply(&mut self, _from: NodeId, reply: Reply<Outcome>) -> Option<usize> {
        self.take(reply)
    }

    fn judge(&self, _nodes: &[&P]) -> Result<(), String> {
        self.history.judge()
    }
}
