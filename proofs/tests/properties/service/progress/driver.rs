//! The simulated members, with a driver that also serves slow links and slow machines.

use std::cell::RefCell;
use std::collections::HashSet;
use std::marker::PhantomData;
use std::mem::discriminant;
use std::ops::RangeInclusive;
use std::rc::Rc;

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim::service::{
    Body, Core, ELECTION_TICKS, Member, Membership, Reply, Settings, Timer, Work,
};
use bisim_models::common::Value;
use bisim_proofs::cluster::Checked;
use bisim_proofs::simulation::service::Table;
use bisim_proofs::simulation::{Hardware, Micros, Replies, Rng, Simulated};

pub(super) const TICK: Micros = 100_000;
pub(super) const TIMEOUT: Micros = ELECTION_TICKS as Micros * TICK;

/// A consensus core that the simulator can run.
pub(crate) trait Tested: Core<Hard: Value> + Checked {}

impl<C: Core<Hard: Value> + Checked> Tested for C {}

/// The behaviour of the drivers, which a scenario changes during a run.
#[derive(Default)]
pub(super) struct Controls {
    /// True if each machine takes only one step in each tick.
    pub(super) has_slow_machines: bool,
    /// If set, the number of snapshots that machines may still restore. Further ones wait.
    pub(super) restores_left: Option<u32>,
    /// The member that handles no events, although its links stay open.
    pub(super) frozen: Option<NodeId>,
    /// The member that withholds its snapshots.
    pub(super) withholder: Option<NodeId>,
    /// If set, each link loses the first message of each kind, except those of the core. The set
    /// holds the sender, receiver and kind of the messages that were lost so far.
    pub(super) lost: Option<HashSet<(NodeId, NodeId, String)>>,
}

pub(super) struct Drivers<C> {
    pub(super) founders: Membership,
    pub(super) settings: Settings,
    pub(super) controls: Rc<RefCell<Controls>>,
    core: PhantomData<C>,
}

impl<C: Tested> Simulated for Drivers<C> {
    type Node = Member<C, Table>;
    type Workload = Replies<Reply>;
    type Invariants = ();

    const LINKS: bool = C::LINKS;

    fn draw(rng: &mut Rng, voters: u32) -> Self {
        let (mut settings, bytes) = (Settings::default(), rng.one_of([400, 100_000]));
        (settings.message_bytes, settings.snapshot_bytes) = (bytes, 3 * bytes);
        (settings.undecided_bytes, settings.sessions.clients) = (rng.one_of([1, 3 * bytes]), 64);
        let founders = Membership::of((0..voters).map(NodeId)).with_learner(NodeId(voters), "");
        Self { founders, settings, controls: Rc::default(), core: PhantomData }
    }

    fn node(&self, id: NodeId, _life: u64) -> Self::Node {
        match self.founders.contains(id) {
            true => Member::founding(id, self.founders.clone(), self.settings),
            false => Member::joining(id, self.settings),
        }
        .with_steps_per_event(0)
    }

    fn give_event(
        &self,
        member: &mut Self::Node,
        event: Event<Self::Node>,
        out: &mut impl Out<Self::Node>,
    ) {
        let mut controls = self.controls.borrow_mut();
        if controls.frozen == Some(member.id()) {
            return;
        } else if let Event::Message { from, message } = &event {
            if message.incarnation == 0 {
                return member.hearing(*from, out);
            } else if let Some(lost) = &mut controls.lost
                && !matches!(message.body, Body::Core(..) | Body::Part(..))
                && lost.insert((*from, member.id(), format!("{:?}", discriminant(&message.body))))
            {
                return;
            }
        }
        let mut is_tick = matches!(event, Event::Fired(Timer::Tick));
        member.set_withholds_snapshots(controls.withholder == Some(member.id()));
        member.handle(event, out);
        if member.has_work() {
            member.work(out, |work| match (work, &mut controls.restores_left) {
                (Work::Restore, Some(left)) => {
                    left.checked_sub(1).map(|rest| *left = rest).is_some()
                }
                _ => !controls.has_slow_machines || std::mem::take(&mut is_tick),
            });
        }
    }

    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        let ticks = timer.ticks();
        Micros::from(*ticks.start()) * TICK..=Micros::from(*ticks.end()) * TICK
    }

    fn workload(&self, _nodes: u32) -> Self::Workload {
        Replies::default()
    }

    fn invariants(&self) {}

    fn hardware(&self) -> Option<Hardware<Self::Node>> {
        let mut hardware = Hardware::<Self::Node>::new(|it| it.size::<C>() as u64, |_| 0, |_| 0);
        // No member has the incarnation 0, so this message can stand for a piece of a large one.
        let piece = r#"{ "incarnation": 0, "index": 0, "body": { "PreVote": 0 } }"#;
        hardware.pieces = Some((4_000, serde_json::from_str(piece).expect("a valid message")));
        Some(hardware)
    }
}
