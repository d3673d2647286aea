//! The events of members as actions of the model `reconfiguration`.
//!
//! An entry counts as decided when the first member applies it from its core. A member drops its
//! core at the stop, so the model never hears of a later decision.

use bisim::service::{self, Body, Reply, Role, Step};
use bisim_models::common::Params;
use bisim_models::service::reconfiguration::{Action, Entry, Reconfiguration, State};

use crate::cluster::Situation;
use crate::refinement::Mismatch;
use crate::service::sampled::{
    Follower, Mapping, Node, Turn, WRITERS, counted, each, same, stop, voters,
};

/// The model's command for a no-op.
const NO_OP: u8 = 0;

/// The check of [`is_separate`].
pub(super) const SEPARATE: &str = "separate cores";

impl Mapping for Reconfiguration {
    type Memory = ();

    const CLAIM: &'static str = "the members refine reconfiguration";
    const CHANGES: u32 = 2;

    fn constants(params: Params) -> Params {
        params.with("commands", u32::from(WRITERS) + 1)
    }

    fn follow(turn: &Turn<'_>, (): &mut (), model: &mut Follower<'_, Self>) -> Option<()> {
        let n = turn.id;
        if turn.node.is_none() {
            return model.take(Action::Crash(n));
        }
        let stored = turn.durable().map_or(0, |record| counted(each!(record, it => it.stored())));
        if stored > model.state.nodes[n].stored {
            model.take(Action::Store(n, stored))?;
        }
        if turn.message().is_some_and(|it| each!(it, it => matches!(it.body, Body::Fetch(..)))) {
            model.take(Action::Serve(n))?;
        }
        turn.steps.iter().try_for_each(|step| take(n, step, model))?;
        let mut changes = turn.replies.iter().filter(|it| matches!(it, Reply::Reconfigured(..)));
        changes.try_for_each(|_| model.take(Action::Announce(n)))
    }

    fn compare(&self, state: &State, turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
        is_separate(turn, member)?;
        let id = turn.id;
        let node = &state.nodes[id];
        same("commands", &member.list()[..], &commands(&node.applied))?;
        same("applied", counted(member.applied()), node.applied.len())?;
        same("configuration", counted(member.configuration().number), node.configuration())?;
        same("base", counted(each!(member, it => it.base())), node.base())?;
        let votes = matches!(member.role(), Role::Leader | Role::Follower);
        same("votes", votes, self.voters(node).contains(id))?;
        // A new member knows no voters before its first entry.
        if member.applied() == 0 {
            return Ok(());
        }
        same("voters", voters(member.configuration()), self.voters(node))
    }

    fn situations() -> Vec<Situation<Node>> {
        super::scenarios::situations()
    }
}

/// Checks the model's assumption that each configuration has a consensus of its own.
fn is_separate(turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
    let Some((before, message)) = turn.before.node.as_ref().zip(turn.message()) else {
        return Ok(());
    };
    let own = before.configuration().number;
    let is_foreign = each!(message, it => matches!(it.body, Body::Core(of, _) if of != own));
    let is_same = || before.applied() == member.applied() && before.pending().eq(member.pending());
    Mismatch::unless(!is_foreign || is_same(), SEPARATE, || {
        format!("a message of another configuration changes the log of node {}", turn.id)
    })
}

fn take(n: usize, step: &Step<()>, model: &mut Follower<'_, Reconfiguration>) -> Option<()> {
    match *step {
        Step::Apply { index: 1, .. } | Step::Install(1) => Some(()),
        Step::Apply { ref entry, donor: Some(_), .. } => model.take(Action::Fetch(n, image(entry))),
        Step::Apply { configuration, index, ref entry, .. } => {
            if counted(index) > model.state.chain().count() {
                model.take(Action::Decide(n, image(entry)))?;
            }
            model.take(Action::Apply(n, counted(configuration)))
        }
        Step::Install(index) => model.take(Action::Install(n, counted(index))),
        _ => Some(()),
    }
}

fn image(entry: &service::Entry) -> Entry {
    match entry {
        service::Entry::Call(call) => Entry::Command(call.command[0]),
        _ => stop(entry).map_or(Entry::Command(NO_OP), Entry::Stop),
    }
}

/// Returns the commands that reach the machine. Sessions outlive configurations, so each does once.
fn commands(applied: &[Entry]) -> Vec<u8> {
    let mut commands = Vec::with_capacity(applied.len());
    for entry in applied {
        if let Entry::Command(command) = *entry
            && command != NO_OP
            && !commands.contains(&command)
        {
            commands.push(command);
        }
    }
    commands
}
