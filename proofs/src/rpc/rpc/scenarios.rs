//! The clients and servers that are explored, sampled and simulated.

mod giving_up;

use std::collections::BTreeMap;

use bisim::protocol::NodeId;
use bisim::rpc::{Client, Reply, Semantics, Server};
use bisim::state_machine::StateMachine;
use serde::{Deserialize, Serialize};

use crate::cluster::{Role, scope};
use crate::simulation::{Answers, Local, Rng, Turn};

pub(super) use giving_up::{SimulatedCallers, TOO_MANY_ANSWERS};

/// The call semantics that a server can guarantee, in the order of the model's `Semantics::ALL`.
pub(super) const PROMISES: [Semantics; 3] =
    [Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce];

/// The names of the call semantics, in the order of `PROMISES`.
const SEMANTICS: &[&str] = &["at-least-once", "at-most-once", "exactly-once"];

scope! {
    /// The bounds of a check of RPC clients and their server.
    RpcScope {
        semantics: choice("the call semantics that the server guarantees", SEMANTICS, [2; 3]),
        clients: count("the number of clients", (1, 4), [1; 3]),
        calls: count("the most calls of a client between two crashes", (1, 60), [2; 3]),
        crashes: count("the most crashes in a run", (0, 100), [1; 3]),
        faulty: flag("writes take time, and the network loses messages", false),
    }
}

impl RpcScope {
    /// Returns the bounds for one client, two calls and one crash.
    pub(super) const fn small(semantics: u32) -> Self {
        Self { semantics, clients: 1, calls: 2, crashes: 1, faulty: false }
    }
}

/// A procedure that counts the executions of each call. It returns its argument, the call's number.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Tally(BTreeMap<u64, u64>);

impl StateMachine for Tally {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, call: &u64) -> u64 {
        *self.0.entry(*call).or_default() += 1;
        *call
    }
}

/// A simulation of RPC clients and one server. Each run chooses the call semantics at random: at
/// least once, at most once or exactly once.
#[derive(Clone, Copy)]
pub struct SimulatedRpc {
    semantics: Semantics,
    clients: u32,
}

impl Local for SimulatedRpc {
    type Node = Role<Client<Tally>, Server<Tally>>;

    fn draw(rng: &mut Rng, clients: u32) -> Self {
        let semantics = rng.pick(&PROMISES).copied().unwrap_or(Semantics::ExactlyOnce);
        Self { semantics, clients }
    }

    fn describe(&self) -> String {
        format!("semantics {:?}", self.semantics)
    }

    fn node(&self, id: NodeId, _life: u64) -> Self::Node {
        match id.0 < self.clients {
            true => Role::Client(Client::new(NodeId(self.clients))),
            false => Role::Server(Server::new(self.semantics)),
        }
    }

    /// Returns a new call, or `None` after a time-out, because the client retries by itself.
    fn request(&self, _: &Self::Node, turn: Turn, _: &mut Rng) -> Option<Role<u64, ()>> {
        (!turn.again).then_some(Role::Client(turn.number))
    }

    fn judge(&self, answers: &Answers<Self>, nodes: &[&Self::Node]) -> Result<(), String> {
        let Some(Role::Server(server)) = nodes.last() else {
            return Err("the server is not running".into());
        };
        let Tally(executed) = &server.state().machine;
        for answer in answers {
            match answer {
                (Role::Client(call), Role::Client(Reply::Returned { output, .. }))
                    if output == call =>
                {
                    if !executed.contains_key(call) {
                        return Err(format!("call {call} returned, but was not executed"));
                    }
                }
                (_, Role::Client(Reply::Unknown { .. }))
                    if self.semantics == Semantics::AtMostOnce => {}
                (call, reply) => return Err(format!("{reply:?} is not a valid reply to {call:?}")),
            }
        }
        let once = self.semantics != Semantics::AtLeastOnce;
        match executed.iter().find(|(_, times)| once && **times > 1) {
            Some((call, times)) => Err(format!("call {call} was executed {times} times")),
            None => Ok(()),
        }
    }
}
