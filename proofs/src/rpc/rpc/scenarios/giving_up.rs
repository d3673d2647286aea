//! A simulation in which clients abandon calls that are slow or are never delivered.

use bisim::protocol::{Effect, Effects, Event, NodeId, Out, Protocol, WriteId};
use bisim::rpc::{CallId, Client, Epoch, Ignored, Message, Reply, Retry, Server};
use serde::{Deserialize, Serialize};

use super::{SimulatedRpc, Tally};
use crate::cluster::Role;
use crate::simulation::{Answers, Local, Rng, Turn};

/// The command of a call that is never delivered. No ordinary call uses this value.
const UNDELIVERABLE: u64 = 0;
/// The number of later calls after which a caller gives up a call.
const PATIENCE: u64 = 4;
/// The most replies that the server may keep per client. One request can add two pending calls.
const MOST_ANSWERS: usize = PATIENCE as usize + 2;

pub(in super::super) const TOO_MANY_ANSWERS: &str = "the server keeps too many answers";

/// A request of a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(in super::super) enum Request {
    Call(u64),
    /// Makes a call that is never delivered, and then a call with this command.
    CallBehindLost(u64),
    GiveUp(CallId),
}

/// A wrapper of the library's client that can abandon calls, and drops the undeliverable ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) struct Caller(Client<Tally>);

impl Protocol for Caller {
    type Durable = Epoch;
    type Record = Epoch;
    type Message = Message<u64, u64>;
    type Request = Request;
    type Reply = Reply<u64>;
    type Timer = Retry;
    type Step = ();
    type Ignored = Ignored;

    fn apply(durable: &mut Epoch, epoch: &Epoch) {
        Client::<Tally>::apply(durable, epoch);
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        // A client writes only once, at startup, so write ids can restart at 0 for each event.
        let mut own = Effects::<Client<Tally>>::naming_from(WriteId(0), out.latest_write());
        let event = match event {
            Event::Request(Request::GiveUp(id)) => {
                self.0.give_up(id, &mut own);
                return forward(own, out);
            }
            Event::Request(Request::CallBehindLost(command)) => {
                self.0.handle(Event::Request(UNDELIVERABLE), &mut own);
                Event::Request(command)
            }
            Event::Request(Request::Call(command)) => Event::Request(command),
            Event::Recover(epoch) => Event::Recover(epoch),
            Event::Message { from, message } => Event::Message { from, message },
            Event::Fired(timer) => Event::Fired(timer),
            Event::Durable(epoch) => Event::Durable(epoch),
            Event::Disconnected(peer) => Event::Disconnected(peer),
        };
        self.0.handle(event, &mut own);
        forward(own, out);
    }
}

fn forward(mut effects: Effects<Client<Tally>>, out: &mut impl Out<Caller>) {
    for effect in effects.drain() {
        match effect {
            Effect::Write { record, .. } => _ = out.write(record),
            Effect::Send { message: Message::Call { command: UNDELIVERABLE, .. }, .. } => {}
            Effect::Send { to, message, after } => out.send(after, to, message),
            Effect::Reply { reply, after } => out.reply(after, reply),
            Effect::Disconnect(peer) => out.disconnect(peer),
            Effect::Arm(timer) => out.arm(timer),
            Effect::Cancel(timer) => out.cancel(timer),
            Effect::Ignore(why) => out.ignore(why),
        }
    }
}

/// The callers of [`SimulatedRpc`], who in half of the runs also give up calls. In the other half
/// every call must get its answer.
#[derive(Clone, Copy)]
pub(in super::super) struct SimulatedCallers {
    rpc: SimulatedRpc,
    give_up: bool,
}

impl SimulatedCallers {
    fn choose(self, client: &Client<Tally>, turn: Turn, rng: &mut Rng) -> Option<Request> {
        let last = client.last();
        if turn.again {
            let gives_up = self.give_up && client.waits_for(last) && rng.permille(300);
            return gives_up.then_some(Request::GiveUp(last));
        }
        Some(match client.waiting().next() {
            Some((number, ..)) if number + PATIENCE <= last.number => {
                Request::GiveUp(CallId { number, ..last })
            }
            _ if self.give_up && rng.permille(100) => Request::CallBehindLost(turn.number),
            _ => Request::Call(turn.number),
        })
    }
}

impl Local for SimulatedCallers {
    type Node = Role<Caller, Server<Tally>>;

    fn draw(rng: &mut Rng, clients: u32) -> Self {
        Self { rpc: SimulatedRpc::draw(rng, clients), give_up: rng.permille(500) }
    }

    fn describe(&self) -> String {
        let callers = if self.give_up { ", clients may abandon calls" } else { "" };
        format!("{}{callers}", self.rpc.describe())
    }

    fn node(&self, id: NodeId, life: u64) -> Self::Node {
        match self.rpc.node(id, life) {
            Role::Client(client) => Role::Client(Caller(client)),
            Role::Server(server) => Role::Server(server),
        }
    }

    fn request(&self, node: &Self::Node, turn: Turn, rng: &mut Rng) -> Option<Role<Request, ()>> {
        let Role::Client(Caller(client)) = node else { return None };
        self.choose(client, turn, rng).map(Role::Client)
    }

    /// Checks the replies, the call semantics and the size of the server's table of saved replies.
    fn judge(&self, answers: &Answers<Self>, nodes: &[&Self::Node]) -> Result<(), String> {
        let Some(Role::Server(server)) = nodes.last() else {
            return Err("the server is not running".into());
        };
        let mut calls = Vec::new();
        for (request, reply) in answers {
            match *request {
                Role::Client(Request::Call(call) | Request::CallBehindLost(call)) => {
                    calls.push((Role::Client(call), reply.clone()));
                }
                Role::Client(Request::GiveUp(id))
                    if *reply == Role::Client(Reply::Unknown { id }) => {}
                _ => return Err(format!("{reply:?} is not a valid reply to {request:?}")),
            }
        }
        self.rpc.judge(&calls, &[&Role::Server(server.clone())])?;
        let table = &server.state().answers;
        for (client, _) in table.clients() {
            let kept = table.calls().filter(|(of, _)| *of == client).count();
            if kept > MOST_ANSWERS {
                return Err(format!("{TOO_MANY_ANSWERS}: {kept} for {client}"));
            }
        }
        Ok(())
    }
}
