//! The check that a simulated member causes no needless election.
//!
//! Such an election breaks no invariant, and the healed cluster recovers from it. So each vote and
//! campaign is checked in its own event, against the messages and timers that the member has seen.

use std::collections::BTreeSet;

use bisim::consensus::{Managed as _, Term, Timeout};
use bisim::protocol::{Effect, Event, NodeId};
use bisim::service::{Body, Configuration, Core, ELECTION_TICKS, Member, Membership, Timer};

use super::inbox::Inbox;
use super::{Driver, Table};
use crate::cluster::Scene;
use crate::simulator::failures::DISRUPTION;

/// The election state observed at one member, in one configuration and since its restart.
#[derive(Default)]
pub(super) struct Elections {
    /// The consensus core's state after the last event, or `None` if the member is not a voter.
    before: Option<Standing>,
    /// The ticks since the core restarted the election timer, while that runs. A timer that has
    /// fired counts as a whole timeout.
    silence: Option<u32>,
    /// The voters that have granted the pre-vote. Empty unless the election timer has fired since
    /// the core last restarted or cancelled it.
    granted: BTreeSet<NodeId>,
    /// True while the heartbeat timer runs.
    beats: bool,
}

/// The part of a core's state that elections depend on.
#[derive(Clone, Copy)]
struct Standing {
    promised: Term,
    leader: Option<NodeId>,
    /// The index up to which the core has discarded its log.
    floor: u64,
}

impl Standing {
    fn of<C: Core>(member: &Member<C, Table>) -> Option<Self> {
        let core = member.core()?;
        let floor = member.base() + core.snapshot().0;
        Some(Self { promised: core.promised(), leader: core.leader(), floor })
    }
}

impl Elections {
    /// Returns whether the member leads, or has heard its leader within an election timeout.
    pub(super) fn hears_leader(&self, me: NodeId) -> bool {
        let is_recent = self.silence.is_none_or(|ticks| ticks < ELECTION_TICKS);
        self.before.and_then(|it| it.leader).is_some_and(|leader| leader == me || is_recent)
    }

    /// Checks the votes, campaigns and transfers of one event. `inbox` must include that event.
    pub(super) fn check<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
        inbox: &Inbox,
    ) -> Result<(), String> {
        let now = Standing::of(scene.node.member());
        if times_out(scene) {
            self.granted = [scene.id].into();
        }
        if let Some((before, now)) = self.before.zip(now) {
            self.check_pre_votes(scene, effects, inbox, before.floor)?;
            self.check_leader(scene, effects, inbox, [before, now])?;
            check_transfer(scene, effects, before)?;
        }
        self.before = now;
        self.note_timers(scene, effects);
        Ok(())
    }

    /// Checks the pre-votes that the member grants, and counts one that it receives. In both cases
    /// the peer must have applied the log up to `floor`, up to which this member has discarded it.
    fn check_pre_votes<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
        inbox: &Inbox,
        floor: u64,
    ) -> Result<(), String> {
        let is_in_step = |id| inbox.live(id).is_some_and(|it| it.applied >= floor);
        for effect in effects {
            if let Effect::Send { to, message, .. } = effect
                && let Body::PreVoteGranted(_) = message.body
            {
                require(!self.hears_leader(scene.id), DISRUPTION)?;
                require(is_in_step(*to), "the member grants a pre-vote to a lagging candidate")?;
            }
        }
        if let Some((from, message)) = scene.message()
            && message.body == Body::PreVoteGranted(scene.node.member().configuration().number)
            && !self.granted.is_empty()
            && is_in_step(from)
        {
            self.granted.insert(from);
        }
        Ok(())
    }

    /// Checks that the member has a reason to campaign, or to give up its leader.
    fn check_leader<D: Driver>(
        &self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
        inbox: &Inbox,
        [before, now]: [Standing; 2],
    ) -> Result<(), String> {
        let body = scene.message().map(|(_, message)| &message.body);
        // Skip messages for the consensus core: the core's own simulation checks its reactions.
        if let Some(Body::Core(..) | Body::Part(..)) = body {
            return Ok(());
        }
        // A Zab candidate does not raise its term yet, so detect it by its heartbeat timer.
        let invites =
            !self.beats && effects.contains(&Effect::Arm(Timer::Core(Timeout::Heartbeat)));
        if invites || now.promised > before.promised {
            let Configuration { number, members, first_leader, .. } =
                scene.node.member().configuration();
            let is_first = *first_leader == Some(scene.id) && before.promised == Term(0);
            let is_successor = body == Some(&Body::TimeoutNow(*number, before.promised));
            let has_won = is_majority(members, |id| self.granted.contains(&id));
            return require(
                is_first || is_successor || has_won,
                "the member campaigns without winning a pre-vote",
            );
        }
        let is_told =
            matches!(scene.event, Some(Event::Fired(Timer::Core(_)) | Event::Disconnected(_)));
        let lost = before.leader.filter(|id| *id != scene.id && now.leader != Some(*id));
        require(
            is_told || lost.and_then(|id| inbox.live(id)).is_none(),
            "the member abandons a leader that it has recently heard from",
        )
    }

    fn note_timers<D: Driver>(&mut self, scene: &Scene<'_, D>, effects: &[Effect<D>]) {
        for effect in effects {
            let (timeout, runs) = match *effect {
                Effect::Arm(Timer::Core(timeout)) => (timeout, true),
                Effect::Cancel(Timer::Core(timeout)) => (timeout, false),
                _ => continue,
            };
            match timeout {
                Timeout::Election => {
                    self.silence = runs.then_some(0);
                    self.granted.clear();
                }
                Timeout::Heartbeat => self.beats = runs,
                _ => {}
            }
        }
        if times_out(scene) {
            (self.silence, self.granted) = (Some(ELECTION_TICKS), [scene.id].into());
        } else if let Some(Event::Fired(Timer::Tick)) = scene.event {
            self.silence = self.silence.map(|ticks| ticks.saturating_add(1));
        }
    }
}

/// Checks that a leader resigns only for a successor that has its whole log, and so can win.
fn check_transfer<D: Driver>(
    scene: &Scene<'_, D>,
    effects: &[Effect<D>],
    before: Standing,
) -> Result<(), String> {
    let number = scene.node.member().configuration().number;
    let order = Body::TimeoutNow(number, before.promised);
    let successor = effects.iter().find_map(|effect| match effect {
        Effect::Send { to, message, .. } if message.body == order => Some(*to),
        _ => None,
    });
    let Some(successor) = successor.filter(|_| before.leader == Some(scene.id)) else {
        return Ok(());
    };
    // Skip a member in a later term or another configuration, whose log is not comparable.
    let last_index = |id| {
        let member = scene.nodes().map(D::member).find(|member| member.id() == id)?;
        let core = member.core().filter(|_| member.configuration().number == number)?;
        (core.promised() <= before.promised).then(|| core.durable().log.last_index())
    };
    let lacks = last_index(successor).is_some_and(|last| Some(last) < last_index(scene.id));
    require(!lacks, "the leader transfers leadership to a member that lacks log entries")
}

fn times_out<D: Driver>(scene: &Scene<'_, D>) -> bool {
    matches!(scene.event, Some(Event::Fired(Timer::Core(Timeout::Election))))
}

/// Returns whether more than half of the voters satisfy a condition.
pub(super) fn is_majority(members: &Membership, holds: impl Fn(NodeId) -> bool) -> bool {
    members.voters().filter(|id| holds(*id)).count() > members.voters().count() / 2
}

fn require(holds: bool, violation: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(format!("needless election: {violation}")) }
}
