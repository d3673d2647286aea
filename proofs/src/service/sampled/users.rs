//! Checks each reply against its request and the earlier replies, independently of any model.

use std::collections::BTreeMap;

use bisim::replica;
use bisim::service::{Bytes, Refusal, Reply, Request, RequestId};

use super::{Node, Turn, each};
use crate::cluster::ClusterAction;
use crate::refinement::Mismatch;

/// The name of the check that a read includes every command that a user saw before it began.
pub(crate) const STALE: &str = "stale read";
/// The name of the check that all replies agree on one order of the commands.
pub(crate) const ORDER: &str = "order of commands";
/// The name of the check that a reply matches its request and the member's state.
const REPLY: &str = "reply";

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Users {
    /// The longest list of commands in any answer.
    pub(super) seen: Bytes,
    /// The number of requests with an id so far.
    pub(super) requests: u64,
    open: BTreeMap<RequestId, Open>,
}

/// A request that has no answer yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Open {
    node: usize,
    request: Request,
    seen: Bytes,
}

impl Users {
    pub(super) fn waits(&self, id: RequestId) -> bool {
        self.open.contains_key(&id)
    }

    pub(super) fn observe(&mut self, turn: &Turn<'_>) -> Result<(), Mismatch> {
        let Some(node) = turn.node else {
            self.open.retain(|_, open| open.node != turn.id);
            return Ok(());
        };
        let fault = each!(node, member => member.fault());
        Mismatch::unless(fault.is_none(), "fault", || format!("the member stops: {fault:?}"))?;
        if let ClusterAction::Request { request, .. } = turn.event
            && let Some(id) = id_of(request)
        {
            let (request, seen) = (request.clone(), self.seen.clone());
            self.open.insert(id, Open { node: turn.id, request, seen });
            self.requests += 1;
        }
        // A lagging state machine serves reads before it applies more, so allow its old state too.
        let behind = turn.before.node.as_ref().filter(|node| each!(node, it => it.has_work()));
        turn.replies.iter().try_for_each(|reply| {
            let fits = self.fits(node, behind, reply)?;
            Mismatch::unless(fits, REPLY, || {
                format!("node {} sends the unexpected reply {reply:?}", turn.id)
            })
        })
    }

    fn fits(
        &mut self,
        node: &Node,
        behind: Option<&Node>,
        reply: &Reply,
    ) -> Result<bool, Mismatch> {
        let id = match reply {
            Reply::Call(replica::Reply::Applied(applied)) => {
                self.see(&applied.output)?;
                let own = applied.output.iter().position(|it| u64::from(*it) == applied.client.0);
                return Ok(own.is_some_and(|at| at + 1 == applied.output.len()));
            }
            Reply::Call(replica::Reply::NotLeader { .. } | replica::Reply::Busy { .. }) => {
                return Ok(true);
            }
            Reply::Read(id, _)
            | Reply::Reconfigured(id, _)
            | Reply::Transferred(id)
            | Reply::Refused(id, _) => id,
            _ => return Ok(false),
        };
        let Some(Open { request, seen, .. }) = self.open.remove(id) else { return Ok(false) };
        let present = node.configuration();
        Ok(match (&request, reply) {
            (Request::Read(..), Reply::Read(_, list)) => {
                self.see(list)?;
                Mismatch::unless(list.starts_with(&seen), STALE, || {
                    format!("a read returns {:?} after a user has seen {:?}", &list[..], &seen[..])
                })?;
                list == node.list() || behind.is_some_and(|before| list == before.list())
            }
            (Request::Reconfigure { members, .. }, Reply::Reconfigured(_, number)) => {
                (*number, members) == (present.number, &present.members)
            }
            (Request::Transfer(_, successor), Reply::Transferred(_)) => {
                each!(node, member => member.leader()) == Some(*successor)
            }
            (_, Reply::Refused(_, refusal)) => may_refuse(node, &request, *refusal),
            _ => false,
        })
    }

    fn see(&mut self, list: &Bytes) -> Result<(), Mismatch> {
        if list.starts_with(&self.seen) {
            self.seen = list.clone();
        }
        Mismatch::unless(self.seen.starts_with(list), ORDER, || {
            format!("one user sees {:?}, and another {:?}", &self.seen[..], &list[..])
        })
    }
}

fn id_of(request: &Request) -> Option<RequestId> {
    match *request {
        Request::Read(id, _) | Request::Reconfigure { id, .. } | Request::Transfer(id, _) => {
            Some(id)
        }
        _ => None,
    }
}

fn may_refuse(node: &Node, request: &Request, refusal: Refusal) -> bool {
    let present = node.configuration();
    match (request, refusal) {
        (_, Refusal::NotLeader(_))
        | (Request::Reconfigure { .. } | Request::Transfer(..), Refusal::Busy) => true,
        (Request::Reconfigure { from, .. }, Refusal::Conflict(number)) => {
            number == present.number && number != *from
        }
        (Request::Reconfigure { members, .. }, Refusal::Removed(id)) => {
            members.contains(id) && present.removed.contains(&id)
        }
        (Request::Reconfigure { members, .. }, Refusal::Unreachable(id)) => members.is_voter(id),
        (Request::Transfer(_, successor), Refusal::NotAVoter(id)) => {
            id == *successor && !present.members.is_voter(id)
        }
        (Request::Transfer(_, successor), Refusal::Unreachable(id)) => id == *successor,
        _ => false,
    }
}
