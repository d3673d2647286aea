//! Checks that each reply of a simulated replica is correct, and that no due reply is missing.

use std::collections::{BTreeMap, BTreeSet};

use bisim::consensus::{Request, Size as _};
use bisim::protocol::{Effect, Event, NodeId};
use bisim::replica::{Ignored, Replica, Reply};
use bisim::session::{ClientId, Seen, SequenceNumber, Sessions};
use bisim::state_machine::{Applied, Logged, LoggedOf};

use super::Core;
use super::decisions::Decisions;
use crate::cluster::Scene;
use crate::simulation::{Outcome, Store};

/// The state of the reply check: the clients' commands that have reached any node.
pub(super) struct Answers {
    most_undecided: usize,
    /// The highest sequence number that each client has sent.
    latest: BTreeMap<ClientId, SequenceNumber>,
    /// The commands that each node has received and not yet replied to.
    open: BTreeSet<(NodeId, ClientId, SequenceNumber)>,
}

impl Answers {
    pub(super) fn new(most_undecided: usize) -> Self {
        Self { most_undecided, latest: BTreeMap::new(), open: BTreeSet::new() }
    }

    /// Checks the replies of one event. Before it, the node had applied the log up to `applied`.
    pub(super) fn check<C: Core<Command = LoggedOf<Store>>>(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        effects: &[Effect<Replica<C, Store>>],
        decisions: &Decisions,
        applied: u64,
    ) -> Result<(), String> {
        let (core, now) = (scene.node.core(), scene.node.last_applied());
        let sessions = decisions.state(now)?.sessions();
        self.take_requests(scene, sessions)?;
        for effect in effects {
            let Effect::Reply { reply, .. } = effect else { continue };
            let mut states = (applied..=now).filter_map(|index| decisions.state(index).ok());
            if !states.any(|state| self.is_true(reply, core, state.sessions())) {
                return Err(format!(
                    "nothing in the decided log or the node's state justifies its reply {reply:?}"
                ));
            }
            if effects.contains(&Effect::Ignore(Ignored::UnderWay)) {
                return Err(format!(
                    "the node reports a request as ignored, but replies {reply:?}"
                ));
            }
            let (client, sequence) = command_of(reply);
            if matches!(reply, Reply::NotLeader { .. }) && scene.node.knows(client, sequence) {
                return Err(format!(
                    "the node replies NotLeader to command {sequence} of client {client}, but \
                     would ignore a retry"
                ));
            }
            self.open.remove(&(scene.id, client, sequence));
        }
        // No reply is owed once the client has moved on, or by a non-leader to an expired session.
        let has_expired = |client, sequence| sessions.seen(client, sequence) == Seen::Expired;
        self.open.retain(|&(node, client, sequence)| {
            !has_gone_on(self.latest[&client], sequence, sessions)
                && (node != scene.id || core.leads() || !has_expired(client, sequence))
        });
        let is_due = |client, sequence| match sessions.seen(client, sequence) {
            Seen::New | Seen::NewClient => !core.leads(),
            Seen::Expired => undecided(core).is_empty(),
            Seen::Answered(_) | Seen::Old => true,
        };
        let mut open = self.open.iter().filter(|(node, ..)| *node == scene.id);
        match open.find(|(_, client, number)| is_due(*client, *number)) {
            Some((_, client, number)) => {
                Err(format!("the node leaves command {number} of client {client} unanswered"))
            }
            None => Ok(()),
        }
    }

    /// Records the commands of a request, and checks the node's limit on undecided bytes.
    fn take_requests<C: Core<Command = LoggedOf<Store>>>(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        sessions: &Sessions<Outcome>,
    ) -> Result<(), String> {
        let commands = match scene.event {
            Some(Event::Request(Request::Propose(command))) => std::slice::from_ref(command),
            Some(Event::Request(Request::ProposeAll(commands))) => commands,
            Some(Event::Recover(_)) => {
                self.open.retain(|(node, ..)| *node != scene.id);
                return Ok(());
            }
            _ => return Ok(()),
        };
        for command in commands {
            let latest = self.latest.entry(command.client).or_insert(command.sequence);
            *latest = command.sequence.max(*latest);
            // Expect no reply yet to a known command at a leader, which may first propose it again.
            if !scene.node.core().leads() || !sessions.knows(command.client, command.sequence) {
                self.open.insert((scene.id, command.client, command.sequence));
            }
        }
        let before_last: usize = undecided(scene.node.core()).iter().rev().skip(1).sum();
        match before_last < self.most_undecided {
            true => Ok(()),
            false => Err(format!(
                "the node accepts a command beyond its limit, with {before_last} bytes undecided"
            )),
        }
    }

    fn is_true<C: Core<Command = LoggedOf<Store>>>(
        &self,
        reply: &Reply<Outcome>,
        core: &C,
        sessions: &Sessions<Outcome>,
    ) -> bool {
        let (client, sequence) = command_of(reply);
        let seen = sessions.seen(client, sequence);
        match reply {
            Reply::Applied(applied) => seen == Seen::Answered(&applied.output),
            Reply::NotLeader { leader, .. } => !core.leads() && *leader == core.leader(),
            Reply::Busy { .. } => undecided(core).iter().sum::<usize>() >= self.most_undecided,
            Reply::Superseded { .. } => {
                self.latest.get(&client).is_some_and(|last| has_gone_on(*last, sequence, sessions))
            }
            Reply::Expired { last, .. } => {
                let mut taken = sessions.iter().map(|(id, ..)| id).chain(sessions.expired());
                seen == Seen::Expired && taken.all(|id| id <= *last)
            }
        }
    }
}

/// Returns whether sending command `last` implies that the client has the reply to `earlier`.
fn has_gone_on(last: SequenceNumber, earlier: SequenceNumber, of: &Sessions<Outcome>) -> bool {
    earlier.0 + of.limits().in_flight <= last.0
}

/// Returns the sizes of the commands that a leader has proposed and not decided.
fn undecided<C: Core<Command = LoggedOf<Store>>>(core: &C) -> Vec<usize> {
    let rest = (core.decided() + 1..).map_while(|index| Some((index, core.command(index)?)));
    let own = rest.filter(|(index, of)| matches!(of, Logged::Command(_)) && core.is_own(*index));
    own.map(|(_, command)| command.size()).collect()
}

fn command_of(reply: &Reply<Outcome>) -> (ClientId, SequenceNumber) {
    let (Reply::Applied(Applied { client, sequence, .. })
    | Reply::NotLeader { client, sequence, .. }
    | Reply::Busy { client, sequence }
    | Reply::Superseded { client, sequence }
    | Reply::Expired { client, sequence, .. }) = *reply;
    (client, sequence)
}
