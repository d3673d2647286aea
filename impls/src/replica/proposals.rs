//! The commands that a leader has proposed: it proposes each once, and answers each.

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::Reply;
use crate::protocol::NodeId;
use crate::session::{ClientId, Limits, Seen, SequenceNumber, Sessions};
use crate::state_machine::Applied;

/// The name of a command.
pub(crate) type Name = (ClientId, SequenceNumber);

/// The last commands of each client that a node has proposed since it leads.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize), serde(transparent))]
pub(crate) struct Proposals(Sessions<()>);

/// Whether a node can propose a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intake {
    Open,
    Busy,
    /// The node does not lead. It may know the leader.
    Redirect(Option<NodeId>),
}

/// The treatment of a client's command.
pub(crate) enum Admission<O> {
    /// The node proposes it.
    New,
    /// The node has proposed it, and will answer.
    InFlight,
    /// This is its answer.
    Answered(Reply<O>),
}

impl Proposals {
    /// No proposals. Only [`prune`](Self::prune) forgets any, however many clients come.
    pub(crate) fn new(limits: Limits) -> Self {
        Self(Sessions::new(Limits { clients: usize::MAX, ..limits }))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether the node has proposed this command, or one that supersedes it.
    pub(crate) fn knows(&self, (client, sequence): Name) -> bool {
        self.0.knows(client, sequence)
    }

    /// Returns whether the command's client has asked this node.
    #[inline]
    pub(crate) fn contains(&self, (client, sequence): Name) -> bool {
        self.0.seen(client, sequence) == Seen::Answered(&())
    }

    /// Decides what happens to a command, and notes it if it is new.
    #[inline]
    pub(crate) fn admit<O: Clone>(
        &mut self,
        (client, sequence): Name,
        sessions: &Sessions<O>,
        intake: Intake,
    ) -> Admission<O> {
        if intake == Intake::Open && self.0.advance(client, sequence, ()) {
            return Admission::New;
        }
        let seen = (sessions.seen(client, sequence), self.0.seen(client, sequence));
        Admission::Answered(match (seen, intake) {
            ((Seen::Answered(output), _), _) => {
                Reply::Applied(Applied { client, sequence, output: output.clone() })
            }
            ((Seen::Old, _), _) => Reply::Superseded { client, sequence },
            ((Seen::Expired, _), _) => expired((client, sequence), sessions),
            (_, Intake::Redirect(leader)) => Reply::NotLeader { client, sequence, leader },
            ((_, Seen::Answered(())), _) => return Admission::InFlight,
            ((_, Seen::Old), _) => Reply::Superseded { client, sequence },
            (_, Intake::Busy) => Reply::Busy { client, sequence },
            (_, Intake::Open) => {
                self.0.once(client, sequence, || ());
                return Admission::New;
            }
        })
    }

    /// Forgets all proposals, and refuses those that are not applied.
    pub(crate) fn refuse<O>(
        &mut self,
        sessions: &Sessions<O>,
        leader: Option<NodeId>,
        mut reply: impl FnMut(Reply<O>),
    ) {
        for (client, sequence, ()) in self.0.iter() {
            match sessions.seen(client, sequence) {
                Seen::New | Seen::NewClient => reply(Reply::NotLeader { client, sequence, leader }),
                Seen::Expired => reply(expired((client, sequence), sessions)),
                Seen::Answered(_) | Seen::Old => {}
            }
        }
        *self = Self::new(sessions.limits());
    }

    /// Forgets the proposals that are applied.
    pub(crate) fn prune<O>(&mut self, sessions: &Sessions<O>) {
        let all = core::mem::replace(self, Self::new(sessions.limits()));
        for (client, sequence, ()) in all.0.iter() {
            if !sessions.knows(client, sequence) {
                self.0.once(client, sequence, || ());
            }
        }
    }
}

/// Returns the answer to a command that was just applied, unless its client has had it. `output` is
/// the result of [`Sessions::once`].
#[inline]
pub(crate) fn answer<O>(
    (client, sequence): Name,
    output: Option<O>,
    sessions: &Sessions<O>,
) -> Option<Reply<O>> {
    match output {
        Some(output) => Some(Reply::Applied(Applied { client, sequence, output })),
        None => matches!(sessions.seen(client, sequence), Seen::Expired)
            .then(|| expired((client, sequence), sessions)),
    }
}

/// A new id must exceed every session's. A lesser one may be taken, or be the next to expire.
fn expired<O>((client, sequence): Name, sessions: &Sessions<O>) -> Reply<O> {
    Reply::Expired { client, sequence, last: sessions.greatest().unwrap_or(client) }
}

#[cfg(test)]
mod tests {
    use super::{ClientId, Limits, Reply, SequenceNumber, Sessions, answer};

    #[test]
    fn an_expired_client_is_served_under_the_id_after_last() {
        for gap in [1, 1_000] {
            let mut sessions = Sessions::new(Limits { clients: 3, in_flight: 1 });
            let first = SequenceNumber(1);
            for client in 1..=9 {
                sessions.once(ClientId(client * gap), first, || "another's answer");
            }
            let reply = answer((ClientId(gap), first), None, &sessions);
            let Some(Reply::Expired { last, .. }) = reply else { panic!("{reply:?}") };
            assert_eq!(sessions.once(ClientId(last.0 + 1), first, || "served"), Some(&"served"));
        }
    }
}
