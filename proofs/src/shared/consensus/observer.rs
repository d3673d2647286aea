//! The check of simulated replicas: each decision, applied command, snapshot and reply is compared
//! with the specification in the event where it happens.

use std::collections::BTreeMap;

use bisim::consensus::{Log, LogIndex, Term, quorum};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::replica::{Ignored, Replica};
use bisim::state_machine::{LoggedOf, Replicated};

use super::answers::Answers;
use super::decisions::Decisions;
use super::timers::Timers;
use super::{Core, trusts_peer};
use crate::cluster::Scene;
use crate::simulation::failures::NOT_DURABLE;
use crate::simulation::{Observer, ReplicaSettings, Sketch, Store};

/// Creates the observer of a cluster with these settings.
pub(crate) fn observer<C: Core<Command = LoggedOf<Store>>>(
    settings: ReplicaSettings,
) -> Box<dyn Observer<Replica<C, Store>>> {
    let (decisions, answers) =
        (Decisions::new(settings.sessions), Answers::new(settings.most_undecided));
    let (checked, timers, leaders) = Default::default();
    Box::new(Outputs { settings, decisions, answers, checked, timers, leaders })
}

struct Outputs<C: Core> {
    settings: ReplicaSettings,
    decisions: Decisions,
    answers: Answers,
    checked: BTreeMap<NodeId, Progress>,
    timers: BTreeMap<NodeId, Timers<C::Timer>>,
    /// The leader of each term.
    leaders: BTreeMap<Term, NodeId>,
}

/// The term and the indices of a node after its last event.
#[derive(Clone, Copy, Default)]
struct Progress {
    term: Term,
    decided: u64,
    snapshot: u64,
}

impl<C: Core<Command = LoggedOf<Store>>> Observer<Replica<C, Store>> for Outputs<C> {
    fn handled(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        effects: &[Effect<Replica<C, Store>>],
    ) -> Result<(), String> {
        self.check(scene, effects).map_err(|why| format!("{}: {why}", scene.id))
    }

    fn sent(
        &self,
        node: &Replica<C, Store>,
        disk: &C::Durable,
        message: &C::Message,
    ) -> Result<(), String> {
        match node.core().backs(disk, message) {
            true => Ok(()),
            false => Err(format!(
                "{NOT_DURABLE}: the node sends too early: its disk lacks what {message:?} promises"
            )),
        }
    }

    fn sketch(&self, node: &Replica<C, Store>) -> Option<Sketch> {
        let (term, log) = node.core().memory()?;
        Some(Sketch::of_voter(node.core().leads(), term, node.core().decided(), log))
    }

    fn stable(
        &self,
        healed: &[&Replica<C, Store>],
        cut_off: &[&Replica<C, Store>],
    ) -> Result<(), String> {
        let leader = healed.iter().find(|node| node.core().leads());
        let leader = leader.and_then(|node| node.core().leader());
        require(
            leader.is_some() && healed.iter().all(|node| node.core().leader() == leader),
            "no progress: the connected nodes agree on no leader after the faults have stopped",
        )?;
        require(
            !cut_off.iter().any(|node| node.core().leads() && node.core().steps_down()),
            "no progress: a leader without a majority does not step down",
        )
    }
}

impl<C: Core<Command = LoggedOf<Store>>> Outputs<C> {
    fn check(
        &mut self,
        scene: &Scene<'_, Replica<C, Store>>,
        effects: &[Effect<Replica<C, Store>>],
    ) -> Result<(), String> {
        let (node, core) = (scene.node, scene.node.core());
        let term = core.memory().map(|(term, _)| term).unwrap_or_default();
        let now = Progress { term, decided: core.decided(), snapshot: core.snapshot().0 };
        let restarts = matches!(scene.event, Some(Event::Recover(_)));
        let before = self.checked.insert(scene.id, now).filter(|_| !restarts).unwrap_or_default();
        require(before.term <= now.term, "the node's promised term has decreased")?;
        require(
            before.decided <= now.decided,
            "the node's decided index drops below an index that was decided",
        )?;
        self.decisions.decide(scene, before.decided)?;
        require(
            node.last_applied() == now.decided,
            "the node has not applied exactly the prefix that was decided",
        )?;
        let machine = self.decisions.state(now.decided)?.machine();
        require(
            node.machine() == machine,
            "the node's state is not the result of applying the log that was decided",
        )?;
        self.check_snapshot(core, now.snapshot != before.snapshot)?;
        self.check_leader(scene)?;
        let neglects = scene.message().is_some_and(|(_, message)| core.has_neglected(message));
        require(!neglects, "no progress: the node ignores a message that needs a reply")?;
        if restarts || matches!(scene.event, Some(Event::Durable(_))) {
            let is_kept = scene.on_majority(|disk| self.decisions.is_kept_in(C::stored(disk).1));
            require(
                is_kept,
                "Durability: a command that was decided is no longer on a majority of disks",
            )?;
        }
        let mut writes = scene.unsynced;
        for effect in effects {
            match effect {
                Effect::Write { record, .. } => {
                    let is_stale =
                        C::written_snapshot(record).is_some_and(|at| at.0 < before.decided);
                    require(
                        !is_stale,
                        "the node installs a snapshot older than its decided index",
                    )?;
                    writes += 1;
                }
                Effect::Send { message: answer, .. } => require(
                    scene.message().is_none_or(|(_, message)| !core.disrupts(message, answer)),
                    "no progress: the node's reply invites a needless election",
                )?,
                Effect::Ignore(Ignored::Core(why)) => trusts_peer::<C>(why).map_err(|no| no.why)?,
                _ => {}
            }
        }
        Self::check_writes(scene, writes > 0)?;
        self.answers.check(scene, effects, &self.decisions, before.decided)?;
        if restarts {
            self.check_recovery(scene)?;
        }
        self.timers.entry(scene.id).or_default().check(scene, effects)
    }

    /// Checks that a node that is not writing has the same term and log in memory as on disk.
    fn check_writes(scene: &Scene<'_, Replica<C, Store>>, is_writing: bool) -> Result<(), String> {
        let core = scene.node.core();
        let ends = |(term, log): (Term, &Log<_>)| {
            (term, log.discarded(), log.last_index(), log.last_term())
        };
        let stored = ends(C::stored(scene.disk(scene.id)));
        let is_written = is_writing || core.memory().is_none_or(|memory| ends(memory) == stored);
        require(
            is_written,
            "Durability: the node's term or log differs from its disk, but no write is pending",
        )
    }

    /// Checks that a used replica and a new one recover the same state from a disk. A driver may
    /// restart either, but the simulator only restarts new ones.
    fn check_recovery(&self, scene: &Scene<'_, Replica<C, Store>>) -> Result<(), String> {
        let Some(used) = scene.nodes().max_by_key(|node| node.last_applied()) else {
            return Ok(());
        };
        let mut both = [used.clone(), self.settings.replica(used.core().clone())];
        for node in &mut both {
            let disk = scene.disk(scene.id).clone();
            node.handle(Event::Recover(disk), &mut Effects::<_, ()>::new());
        }
        require(
            both[0] == both[1],
            "a restarted replica and a newly created one differ after recovering from the same \
             disk",
        )
    }

    /// Checks that snapshots bound the log, and that a new one restores the specified state.
    fn check_snapshot(&self, core: &C, is_new: bool) -> Result<(), String> {
        let ReplicaSettings { snapshot_every, kept, sessions, .. } = self.settings;
        let (index, parts) = core.snapshot();
        let interval = snapshot_every.max(parts.len() as u64);
        require(core.decided() < index + interval, "the node's next snapshot is overdue")?;
        let discarded = core.memory().map_or(0, |(_, log)| log.discarded().0);
        let bounded = index <= discarded + kept * interval / snapshot_every;
        require(bounded, "the node keeps too many log entries that its snapshot already covers")?;
        let restored = || Replicated::<Store>::restore(sessions, parts);
        let restores = !is_new || restored() == *self.decisions.state(index)?;
        require(
            restores,
            "the node's snapshot is not the result of applying the log that was decided",
        )
    }

    /// Checks that a term has one leader, which counts only true acknowledgments and decides as
    /// soon as they make a majority.
    fn check_leader(&mut self, scene: &Scene<'_, Replica<C, Store>>) -> Result<(), String> {
        let core = scene.node.core();
        let names_itself = core.leader() == Some(scene.id);
        require(
            names_itself == core.leads(),
            "the node's `leader()` and `leads()` disagree on whether it is the leader",
        )?;
        let Some((term, log)) = core.memory().filter(|_| core.leads()) else { return Ok(()) };
        require(
            self.leaders.contains_key(&term) || self.decisions.is_complete(log, term),
            "Leader Completeness: the new leader's log lacks a command that was decided",
        )?;
        let decided = LogIndex(core.decided());
        require(
            !core.is_own(decided.0) || log.term_at(decided) == Some(term),
            "the leader treats an entry of an earlier term as one of its own term",
        )?;
        let first = *self.leaders.entry(term).or_insert(scene.id);
        require(
            first == scene.id,
            "Election Safety: another node was already the leader of this term",
        )?;
        let mut peers = (0..).map(NodeId).zip(scene.disks()).filter(|(id, _)| *id != scene.id);
        require(
            peers.all(|(peer, disk)| core.counts_truly(peer, disk)),
            "the leader counts an acknowledgment that the peer has not given in this term",
        )?;
        let (_, own) = C::stored(scene.disk(scene.id));
        let synced = if own.last_term() == term { own.last_index() } else { LogIndex(0) };
        let members = (0..scene.disks().count() as u32).map(NodeId);
        let known = members.map(|id| if id == scene.id { synced } else { core.acknowledged(id) });
        let stored = quorum::stored_by_majority(known).unwrap_or_default();
        require(
            stored.0 <= core.decided()
                || log.term_at(stored) != Some(term)
                || !core.decides(stored),
            "no progress: the leader does not decide an entry that a majority has acknowledged",
        )
    }
}

fn require(holds: bool, violation: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(violation.to_owned()) }
}
