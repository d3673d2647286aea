//! The simulations of the service layer over each core, and the mutants that they kill.

use bisim::consensus::{Consensus as _, Managed as _};
use bisim::protocol::{Effect, Event};
use bisim::replica;
use bisim::service::{
    Body, Entry, Machine as _, Member, MultiPaxos, Raft, Reply, Request, Step, Zab,
};
use bisim::state_machine::{Applied, Command};

use super::service::{Service, Table};
use super::{shipped, simulated};
use crate::cluster::NodeMutation;
use crate::evidence::{Mutant, Simulate};

/// Returns each simulation with its name on the command line. They are no targets, because each
/// spans the models of the layer and that of a core.
pub fn all() -> Vec<(&'static str, Simulate)> {
    vec![
        ("raft-service", shipped::<Service<Member<Raft, Table>>>),
        ("zab-service", shipped::<Service<Member<Zab, Table>>>),
        ("multi-paxos-service", shipped::<Service<Member<MultiPaxos, Table>>>),
    ]
}

type Bug = NodeMutation<Member<Raft, Table>>;

/// A leader answers a read from its own state, without a round that confirms its term.
pub fn read_at_deposed_leader() -> Mutant {
    let bug = Bug::on_effects(|member, event, effects, _| {
        if let Event::Request(Request::Read(id, query)) = event
            && member.core().is_some_and(Raft::is_ready)
        {
            let reply = Reply::Read(*id, member.machine().query(query));
            effects.insert(0, Effect::Reply { reply, after: None });
        }
    });
    simulated::<Service<_>>(bug, "not linearizable")
}

/// A voter grants every pre-vote, also while it hears its leader.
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
    simulated::<Service<_>>(bug, "beside a live leader")
}

/// A leader takes the status of any member for that of each node that a change adds.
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
    simulated::<Service<_>>(bug, "outage")
}

/// A leader executes and answers the command after a stop entry. The next configuration starts
/// from the state at the stop, and so lacks it.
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
    simulated::<Service<_>>(bug, "not linearizable")
}
