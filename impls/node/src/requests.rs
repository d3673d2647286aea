//! The requests of clients at a member: their checks, and the way back for each reply.

use std::collections::HashMap;

use bisim::replica::Reply as Call;
use bisim::service::{Core, Machine, Member, Refusal, Reply, Request, RequestId};
use bisim::session::{ClientId, SequenceNumber};

use crate::driver::Driver;
use crate::identity::check_members;
use crate::machine::{Encoded, NONCE, too_large, unpack};
use crate::network::{Hub, Sender};
use crate::wire::{self, Answer, Ask};
use crate::{MAX_COMMAND, NodeId, Role, StateMachine, Status};

/// The most reads that wait. One event can answer them all, so this bounds their answers' memory.
const MAX_READS: usize = 256;

/// A client's connection, and its number for a request.
pub(crate) struct Caller(pub(crate) Sender, pub(crate) u64);

impl Caller {
    /// Sends an answer. If the client reads too slowly, it must ask again.
    fn answer(self, answer: &Answer) {
        if !self.0.offer(wire::encode(&(self.1, answer))) {
            self.0.offer(wire::encode(&(self.1, Answer::Again(None))));
        }
    }
}

/// The requests that have no reply yet.
#[derive(Default)]
pub(crate) struct Requests {
    calls: HashMap<(ClientId, SequenceNumber), Caller>,
    others: HashMap<RequestId, Caller>,
    last_id: u64,
}

impl Requests {
    /// Answers a client at once, or returns the request for the member.
    pub(crate) fn admit<C: Core, M: StateMachine>(
        &mut self,
        driver: &Driver<C, Encoded<M>>,
        hub: &Hub,
        caller: Caller,
        ask: Ask,
    ) -> Option<Request> {
        self.last_id += 1;
        let id = RequestId(self.last_id);
        match self.examine(driver, hub, id, ask) {
            Ok(request) => {
                let earlier = match &request {
                    Request::Call(call) => self.calls.insert((call.client, call.sequence), caller),
                    _ => self.others.insert(id, caller),
                };
                earlier.into_iter().for_each(|earlier| earlier.answer(&Answer::Again(None)));
                Some(request)
            }
            Err(answer) => {
                caller.answer(&answer);
                None
            }
        }
    }

    fn examine<C: Core, M: StateMachine>(
        &self,
        driver: &Driver<C, Encoded<M>>,
        hub: &Hub,
        id: RequestId,
        ask: Ask,
    ) -> Result<Request, Answer> {
        let member = driver.member();
        let refused = |why: crate::Error| Answer::Refused(why.to_string());
        let needs_leader = !matches!(ask, Ask::Read(_) | Ask::Status { of_leader: false });
        match ask {
            _ if needs_leader && member.role() != Role::Leader => {
                Err(Answer::Redirect(address(member, member.leader())))
            }
            Ask::Call(call) if call.command.len() > NONCE + MAX_COMMAND => {
                Err(refused(too_large()))
            }
            Ask::Call(call) => {
                unpack::<M::Command>(&call.command).map_err(Answer::Refused)?;
                Ok(Request::Call(call))
            }
            Ask::Read(_) if self.others.len() >= MAX_READS => Err(Answer::Busy),
            Ask::Read(query) => Ok(Request::Read(id, query)),
            Ask::Reconfigure { from, members } => {
                check_members(&members).map_err(refused)?;
                members.iter().try_for_each(|(_, it)| hub.security.check(it)).map_err(refused)?;
                Ok(Request::Reconfigure { id, from, members })
            }
            Ask::Transfer(successor) => Ok(Request::Transfer(id, successor)),
            Ask::Status { of_leader: true } if driver.is_overloaded() => Err(Answer::Busy),
            Ask::Status { .. } => Err(Answer::Status(Status {
                id: member.id(),
                role: member.role(),
                algorithm: hub.identity.algorithm,
                leader: member.leader(),
                configuration: member.configuration().number,
                members: member.configuration().members.clone(),
                applied: member.applied(),
            })),
        }
    }

    /// Sends a reply of the member to the client that waits for it.
    pub(crate) fn reply<C: Core, M: Machine>(
        &mut self,
        member: &Member<C, M>,
        hub: &Hub,
        reply: Reply,
    ) {
        let again = |leader| Answer::Again(address(member, leader));
        let mut call = |client, sequence, answer| (self.calls.remove(&(client, sequence)), answer);
        let mut other = |id, answer| (self.others.remove(&id), answer);
        let (caller, answer) = match reply {
            Reply::Call(reply) => match reply {
                Call::Applied(it) => call(it.client, it.sequence, Answer::Value(it.output)),
                Call::NotLeader { client, sequence, leader } => {
                    call(client, sequence, again(leader))
                }
                Call::Busy { client, sequence } => call(client, sequence, Answer::Busy),
                Call::Superseded { client: client @ last, sequence }
                | Call::Expired { client, sequence, last } => {
                    call(client, sequence, Answer::Expired(last))
                }
            },
            Reply::Read(id, value) => other(id, Answer::Value(value)),
            Reply::Reconfigured(id, _) | Reply::Transferred(id) => other(id, Answer::Done),
            Reply::Refused(id, Refusal::NotLeader(leader)) => other(id, again(leader)),
            Reply::Refused(id, Refusal::Busy) => other(id, Answer::Busy),
            Reply::Refused(id, Refusal::Conflict(_)) => other(id, Answer::Conflict),
            Reply::Refused(id, Refusal::Unreachable(peer)) => other(id, unreachable(hub, peer)),
            Reply::Refused(id, why) => other(id, Answer::Refused(why.to_string())),
            _ => return,
        };
        caller.into_iter().for_each(|caller| caller.answer(&answer));
    }

    /// Forgets the commands of a closed connection. Its reads count until the member answers them.
    pub(crate) fn close(&mut self, connection: &Sender) {
        self.calls.retain(|_, caller| !caller.0.is_same(connection));
    }
}

fn unreachable(hub: &Hub, peer: NodeId) -> Answer {
    Answer::Refused(match hub.failures.borrow().get(&peer) {
        Some(Some(why)) => format!("member {} is out of reach: {why}", peer.0),
        _ => format!("member {} is slow or behind: try again, or choose a longer tick", peer.0),
    })
}

fn address<C: Core, M: Machine>(member: &Member<C, M>, id: Option<NodeId>) -> Option<String> {
    member.configuration().members.address(id?).map(str::to_owned)
}
