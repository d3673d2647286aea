//! The simulations of the replicated service on Raft, Zab and Multi-Paxos, and the mutants
//! (versions with an injected bug) that these simulations must detect.

use bisim::consensus::{Consensus as _, Managed as _};
use bisim::protocol::{Effect, Event};
use bisim::replica;
use bisim::service::{
    Body, Entry, Machine as _, Member, MultiPaxos, Raft, Reply, Request, Step, Zab,
};
use bisim::state_machine::{Applied, Command};

use super::failures::{DISRUPTION, NOT_LINEARIZABLE, OUTAGE};
use super::service::{Service, Table};
use super::{shipped, simulated};
use crate::cluster::NodeMutation;
use crate::evidence::{Mutant, Simulate};

/// Returns the function that runs each service's simulation, with its name for `bisim simulate`.
/// The services are not targets, because each combines several models.
pub fn all() -> Vec<(&'static str, Simulate)> {
    vec![
        ("raft-service", shipped::<Service<Member<Raft, Table>>>),
        ("zab-service", shipped::<Service<Member<Zab, Table>>>),
        ("multi-paxos-service", shipped::<Service<Member<MultiPaxos, Table>>>),
    ]
}

type Bug = NodeMutation<Member<Raft, Table>>;

/// Returns a mutant of the Raft service whose leader serves a read from its own state, without
/// confirming that it still leads. The simulation must find a history that is not linearizable.
pub fn read_at_deposed_leader() -> Mutant {
    let bug = Bug::on_effects(|member, event, effects, _| {
        if let Event::Request(Request::Read(id, query)) = event
            && member.core().is_some_and(Raft::is_ready)
        {
            let reply = Reply::Read(*id, member.machine().query(query));
            effects.insert(0, Effect::Reply { reply, after: None });
        }
    });
    simulated::<Service<_>>(bug, NOT_LINEARIZABLE)
}

/// Returns a mutant whose voters grant pre-votes although they still hear from a leader.
pub(crate) fn pre_vote_beside_leader() -> Mutant {
    let bug = NodeMutation::<Member<MultiPaxos, Table>>::on_effects(|member, event, effects, _| {
        if let Event::Message { from, message } = event
            && message.body == Body::PreVote(member.configuration().number)
            && member.core().is_some_and(|core| core.leader().is_some())
        {
            let mut message = message.clone();
            (message.incarnation, message.index) = (0, 0);
            message.body = Body::PreVoteGranted(member.configuration().number);
            effects.push(Effect::Send { to: *from, message, after: None });
        }
    });
    simulated::<Service<_>>(bug, DISRUPTION)
}

/// Returns a mutant whose leader credits any member's status to each node that is about to join.
pub(crate) fn stop_before_catching_up() -> Mutant {
    let bug = Bug::on_event(|member, event| match &event {
        Event::Message { message, .. } if matches!(message.body, Body::Status(_)) => {
            let is_new = |id: &_| !member.configuration().members.contains(*id);
            let new = member.contacts().map(|(id, _)| id).filter(is_new);
            let new = new.filter(|_| member.core().is_some_and(Raft::leads));
            let statuses = new.map(|from| Event::Message { from, message: message.clone() });
            statuses.chain([event.clone()]).collect()
        }
        _ => vec![event],
    });
    simulated::<Service<_>>(bug, OUTAGE)
}

/// Returns a mutant of the Raft service whose leader applies and acknowledges a command that
/// follows a stop entry, which ends a configuration. The next configuration lacks that command, so
/// the simulation must find a history that is not linearizable.
pub fn command_after_stop() -> Mutant {
    let bug = Bug::on_effects(|member, _, effects, steps| {
        if let Some(core) = member.core().filter(|core| core.leads())
            && steps.iter().any(|taken| matches!(taken.step, Step::Start(_)))
            && let Some(Entry::Stop(_)) = core.command(core.decided() + 1)
            && let Some(Entry::Call(call)) = core.command(core.decided() + 2)
        {
            let Command { client, sequence, ref command } = *call;
            let output = member.machine().clone().apply(command);
            let reply = Reply::Call(replica::Reply::Applied(Applied { client, sequence, output }));
            effects.insert(0, Effect::Reply { reply, after: None });
        }
    });
    simulated::<Service<_>>(bug, NOT_LINEARIZABLE)
}
