//! The checks of a simulated service after each event, and at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::hash::Hash;

use bisim::consensus::{Consensus as _, Managed as _};
use bisim::protocol::{Effect, Event, NodeId, Taken};
use bisim::service::{
    Body, Configuration, Core, Entry, Ignored, Member, Raft, Reply, Role, Settings, Step,
};

use super::changes::Changes;
use super::elections::Elections;
use super::inbox::Inbox;
use super::ledger::{SharedLedger, Transfer};
use super::restarts::Restarts;
use super::situations::stored;
use super::{Driver, Table, damage, limits};
use crate::checker::fingerprint;
use crate::cluster::Scene;
use crate::simulator::{Invariants, Observer, Sketch, View};

/// The names of the `Ignored` variants which claim that a message's sender is faulty.
const ACCUSATIONS: [&str; 4] = ["Impossible", "Malformed", "NotAPeer", "Damaged"];

/// The situation in which a member must refuse a pre-vote.
const ASKED_IN_VAIN: &str = "a voter that hears a leader is asked for a pre-vote";

/// The safety checks of the simulated service. All members must apply the same log and reach equal
/// states, no read may be stale, and a term may have only one leader. No member may stop, reject a
/// peer's message as invalid, cause a needless election, propose voters that have not caught up, or
/// overlook corrupted data.
pub struct Checks {
    ledger: SharedLedger,
    /// The upper bounds of the members' size limits. Some members run with smaller ones.
    settings: Settings,
    lives: BTreeMap<NodeId, Life>,
    /// The number of events of all members.
    events: usize,
    shuffles: bool,
    /// A cache for `blames_peer`: the fingerprints of the `Ignored` values already examined.
    harmless: BTreeSet<u64>,
}

/// The state of the checks of one member. It is reset when the member restarts.
#[derive(Default)]
struct Life {
    inbox: Inbox,
    restarts: Restarts,
    /// The configuration to which `elections` and `changes` belong.
    configuration: u64,
    elections: Elections,
    changes: Changes,
}

impl Checks {
    pub(super) fn new(ledger: SharedLedger, settings: Settings, shuffles: bool) -> Self {
        let (lives, harmless) = Default::default();
        Self { ledger, settings, lives, events: 0, shuffles, harmless }
    }

    fn check_life<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
    ) -> Result<(), String> {
        let (life, mut ledger) =
            (self.lives.entry(scene.id).or_default(), self.ledger.borrow_mut());
        match scene.event {
            Some(Event::Recover(_)) => *life = Life::default(),
            Some(event) => life.inbox.note(event),
            None => {}
        }
        let number = scene.node.member().configuration().number;
        if std::mem::replace(&mut life.configuration, number) != number {
            (life.elections, life.changes) = Default::default();
        }
        if scene.message().is_some_and(|(_, message)| message.body == Body::PreVote(number)) {
            ledger.reach(ASKED_IN_VAIN, life.elections.hears_leader(scene.id));
        }
        life.elections.check(scene, effects, &life.inbox)?;
        life.changes.check(scene, effects, &life.inbox, (&ledger, &self.settings))?;
        life.restarts.check(scene, effects, &mut ledger)
    }

    fn blames_peer(&mut self, why: &(impl Debug + Hash)) -> bool {
        self.harmless.insert(fingerprint(why))
            && ACCUSATIONS.iter().any(|name| format!("{why:?}").contains(name))
    }

    fn check_steps<C: Core>(
        &self,
        member: &Member<C, Table>,
        steps: &[Taken<Step<C::Step>>],
    ) -> Result<(), String> {
        let (mut ledger, mut moved) = (self.ledger.borrow_mut(), false);
        ledger.decide(last_decided(member));
        for Taken { step, .. } in steps {
            moved |= matches!(step, Step::Apply { .. } | Step::Install(_) | Step::Recover(_));
            match *step {
                Step::Apply { configuration, index, ref entry, .. } => {
                    ledger.apply(configuration, index, entry)?;
                }
                Step::Install(_) => ledger.install(),
                Step::Recover(_) => ledger.recover(member.id(), member.core().is_some()),
                Step::Read(id, _) => ledger.begin_read(id),
                Step::BeginRound { round, index, .. } => {
                    ledger.begin_round(member.id(), round, index);
                }
                Step::EndRound(round) => ledger.end_round(member.id(), round)?,
                Step::Answer(id, index) => ledger.answer(id, index)?,
                _ => {}
            }
        }
        if !moved {
            return Ok(());
        }
        let sessions = member.sessions().iter().fold(0, |sum, it| sum ^ fingerprint(&it));
        let rest = (member.sessions().expired(), member.configuration().number, member.base());
        ledger.compare(member.applied(), fingerprint(&(member.machine().cells, sessions, rest)))
    }

    fn check_effects<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
    ) -> Result<(), String> {
        let member = scene.node.member();
        for effect in effects {
            limits::check_history(scene, effect, self.settings, &self.ledger.borrow())?;
            match effect {
                Effect::Ignore(why) if scene.message().is_some() && self.blames_peer(why) => {
                    return Err(format!("the member rejects a correct peer's message as {why:?}"));
                }
                Effect::Reply { reply: Reply::Reconfigured(_, number), .. } => {
                    let stored: Vec<_> = scene.disks().map(stored).collect();
                    self.ledger.borrow_mut().report(*number, &stored)?;
                }
                _ => {}
            }
        }
        let mut ledger = self.ledger.borrow_mut();
        if let Some((donor, message)) = scene.message()
            && let Body::Chunk(_, manifest, chunk) = &message.body
            && !effects.iter().any(|effect| matches!(effect, Effect::Ignore(Ignored::Stale)))
        {
            let transfer = Transfer { donor, index: manifest.index, digest: manifest.digest };
            ledger.take_chunk(scene.id, transfer, chunk.number);
        }
        match member.core().filter(|core| core.leads()) {
            Some(core) => ledger.lead(scene.id, member.configuration().number, core.promised()),
            None => Ok(()),
        }
    }

    /// Returns the nodes that belong to the latest configuration.
    fn members<'a, D: Driver>(
        &self,
        nodes: &[&'a D],
    ) -> impl Iterator<Item = &'a Member<D::Core, Table>> {
        let latest = self.ledger.borrow().latest();
        nodes.iter().map(|node| node.member()).filter(move |it| latest.members.contains(it.id()))
    }
}

/// Returns the last index that a member knows to be decided. Entries after the first stop entry in
/// its core's log do not count, because that entry ends the configuration.
fn last_decided<C: Core>(member: &Member<C, Table>) -> u64 {
    let (base, applied) = (member.base(), member.applied());
    let Some(core) = member.core() else { return applied };
    let is_stop = |index: &u64| matches!(core.command(index - base), Some(Entry::Stop(_)));
    let last = applied.max(base + core.decided());
    (applied + 1..=last).find(is_stop).unwrap_or(last)
}

impl<D: Driver> Observer<D> for Checks {
    fn arriving(&mut self, scene: &Scene<'_, D>) -> Result<(), String> {
        self.events += 1;
        let ledger = &mut self.ledger.borrow_mut();
        damage::check(scene, self.events, ledger)
            .and_then(|()| limits::check_refusals(scene, self.settings, ledger))
            .map_err(|why| format!("{}: {why}", scene.id))
    }

    fn stepped(&mut self, scene: &Scene<'_, D>, steps: &[Taken<D::Step>]) -> Result<(), String> {
        if let Some(Body::Confirm(_, term, _)) = scene.message().map(|(_, message)| &message.body)
            && scene.node.member().core().is_some_and(|core| core.promised() > *term)
            && steps.iter().any(|taken| matches!(taken.step, Step::Confirm(..)))
        {
            return Err(format!(
                "{} confirms a leader's term for a read although it has promised a later term",
                scene.id
            ));
        }
        self.check_steps(scene.node.member(), steps).map_err(|why| format!("{}: {why}", scene.id))
    }

    fn handled(&mut self, scene: &Scene<'_, D>, effects: &[Effect<D>]) -> Result<(), String> {
        let checked = self.check_effects(scene, effects);
        checked
            .and_then(|()| self.check_life(scene, effects))
            .map_err(|why| format!("{}: {why}", scene.id))
    }

    fn sent(&self, node: &D, disk: &D::Durable, message: &D::Message) -> Result<(), String> {
        let claimed = match message.body {
            Body::Status(status) => status.stored,
            Body::Core(number, _) if number == node.member().configuration().number => {
                node.member().base()
            }
            _ => 0,
        };
        match claimed <= stored(disk) {
            true => Ok(()),
            false => Err(format!(
                "Durability: the member sends {message:?} before its disk has the data"
            )),
        }
    }

    fn sketch(&self, node: &D) -> Option<Sketch> {
        let member = node.member();
        let mut sketch = match (member.core(), member.role()) {
            (Some(it), _) => Sketch::of_voter(it.leads(), it.promised(), 0, &it.durable().log),
            (_, Role::Learner) => Sketch::new("learner"),
            (_, Role::Removed) => Sketch::new("removed"),
            _ => Sketch::new("spare"),
        };
        sketch.shift_log(member.base());
        sketch.decided = Some(member.applied());
        let Configuration { number, members, .. } = member.configuration();
        let seat = |id| format!("{id}{}", if members.is_voter(id) { "" } else { " (learner)" });
        let seats: Vec<_> = members.iter().map(|(id, _)| seat(id)).collect();
        sketch.members = (*number > 0).then(|| (*number, seats.join(", ")));
        Some(sketch)
    }

    fn stable(&self, healed: &[&D], cut_off: &[&D]) -> Result<(), String> {
        let leader = self.members(healed).find(|it| it.role() == Role::Leader).map(Member::id);
        if leader.is_none() || self.members(healed).any(|member| member.leader() != leader) {
            return Err("no progress: the members agree on no leader after faults stop".to_owned());
        }
        match cut_off.iter().find(|node| node.member().role() == Role::Leader) {
            Some(node) => Err(format!(
                "no progress: the disconnected leader {} does not step down",
                node.member().id()
            )),
            None => Ok(()),
        }
    }
}

impl<D: Driver> Invariants<D> for Checks {
    fn look(&mut self, view: &View<'_, D>) -> Result<(), String> {
        let Some(member) = view.node.map(D::member) else { return Ok(()) };
        // Give each node its own snapshot order here: a state machine is created without a node id.
        if self.shuffles {
            member.machine().begin_snapshots_at(5 * view.id.0 as usize);
        }
        member.fault().map_or(Ok(()), |fault| {
            Err(format!("{} has stopped with a fatal error: {fault}", view.id))
        })
    }

    fn settled(&self, nodes: &[&D]) -> Result<(), String> {
        let last = self.ledger.borrow().last_index();
        match self.members(nodes).find(|member| member.applied() < last) {
            Some(it) => Err(format!(
                "no progress: {} has applied only {} of {last} log entries",
                it.id(),
                it.applied()
            )),
            None => Ok(()),
        }
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        // Raft uses its own pre-vote instead of the service's, so it cannot reach this goal.
        self.ledger.borrow().counts((D::Core::NAME != Raft::NAME).then_some(ASKED_IN_VAIN))
    }
}
