//! The refinement mapping from the service's members to the model `reconfiguration`.
//!
//! - The step `Apply` is `Fetch` if a peer supplied the entry. Otherwise it is `Apply`, preceded by
//!   `Decide` at the first member to apply the index. Entries after a stop entry are never mapped.
//! - The step `Install` is `Install`, and a crash is `Crash`.
//! - A durable write that raises the stored index is `Store`.
//! - Receiving a `Fetch` message is `Serve`, and replying `Reconfigured` is `Announce`.
//!
//! After each event, the member's commands, applied index, configuration number, base index and
//! voters must equal the model's, and the member must vote exactly if the model's node does.

use bisim::consensus::Consensus as _;
use bisim::protocol::Event;
use bisim::service::{self, Body, Reply, Role, Step, Ticket};
use bisim_models::common::Params;
use bisim_models::service::reconfiguration::{Action, Entry, Reconfiguration, State};

use crate::checker::fingerprint;
use crate::cluster::Situation;
use crate::refinement::Mismatch;
use crate::service::sampled::{
    Follower, Mapping, Message, Node, Turn, WRITERS, counted, each, same, stop, voters,
};
use crate::shared::consensus::after;

/// The model's command for a no-op.
const NO_OP: u8 = 0;

/// The name under which a failure of [`is_separate`] is reported.
pub(super) const SEPARATE: &str = "separate cores";

impl Mapping for Reconfiguration {
    type Memory = ();

    const CLAIM: &'static str = "the members refine reconfiguration";
    const CHANGES: u32 = 2;
    const STALLS: bool = true;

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
        let is_fetch = |it: &Message| each!(it, it => matches!(it.body, Body::Fetch(..)));
        if turn.message().is_some_and(|(_, message)| is_fetch(message)) {
            model.take(Action::Serve(n))?;
        }
        turn.steps.iter().try_for_each(|step| take(n, step, model))?;
        let mut changes = turn.replies.iter().filter(|it| matches!(it, Reply::Reconfigured(..)));
        changes.try_for_each(|_| model.take(Action::Announce(n)))
    }

    fn compare(&self, state: &State, turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
        is_separate(turn, member)?;
        holds_prefix(turn, member)?;
        turn.steps.iter().try_for_each(|step| reads_decided(turn, member, step))?;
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

/// Checks that a consensus message of another configuration does not affect the member's core.
fn is_separate(turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
    let Some((before, (from, message))) = turn.before.node.as_ref().zip(turn.message()) else {
        return Ok(());
    };
    let own = before.configuration().number;
    let is_foreign = each!(message, it => matches!(it.body, Body::Core(of, _) if of != own));
    // Any message shows that its sender is alive, which may affect the core. So compare with a copy
    // of the member that gets a harmless message instead: a read index that it never requested.
    let is_same = || {
        let mut message = message.clone();
        each!(&mut message, it => it.body = Body::ReadIndex(Ticket::default(), 0));
        let copy = after(before, &Event::Message { from, message });
        let core = |node: &Node| each!(node, it => fingerprint(&it.core()));
        core(&copy) == core(member)
    };
    Mismatch::unless(!is_foreign || is_same(), SEPARATE, || {
        format!("a message of another configuration changes the core of node {}", turn.id)
    })
}

/// Checks that a leader's read index covers all decided entries, even unapplied ones, and that none
/// of the unapplied ones is a stop entry. The model `read-index` assumes both.
fn reads_decided(turn: &Turn<'_>, member: &Node, step: &Step<()>) -> Result<(), Mismatch> {
    let Step::BeginRound { index, .. } = *step else { return Ok(()) };
    let decided = each!(member, it => it.core().map_or(0, |core| it.base() + core.decided()));
    let mut backlog = member.pending().take(decided.saturating_sub(member.applied()) as usize);
    let is_stopped = backlog.any(|entry| stop(entry).is_some());
    Mismatch::unless(index >= decided && !is_stopped, "a read index covers all decisions", || {
        let rest = if is_stopped { "a stop".to_owned() } else { format!("index {decided}") };
        format!("node {} takes the read index {index}, but has decided {rest}", turn.id)
    })
}

/// Checks that the member has applied every entry that its consensus core has compacted away.
fn holds_prefix(turn: &Turn<'_>, member: &Node) -> Result<(), Mismatch> {
    let floor = each!(member, it => it.core().map_or(0, |core| it.base() + core.snapshot().0));
    Mismatch::unless(floor <= member.applied(), "a member holds its core's prefix", || {
        format!("the core of node {} discards index {floor}, which is not applied", turn.id)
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

/// Returns the commands that the state machine executes: `applied` without no-ops and duplicates.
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
