//! Checks that Multi-Paxos nodes make progress once faults end, and seeds bugs that prevent it.

use bisim::consensus::Managed as _;
use bisim::paxos::multi_paxos::{Members, Message, Node, Timer};
use bisim::protocol::{Effect, Event, NodeId};
use bisim_conformance::recovery::{Recoveries, Recovers, Recovery};

use crate::cluster::{Bag, NodeMutation, scope};
use crate::evidence::{Bug, known};
use crate::shared::consensus::recovery::{CLAIM, of_cores};
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Acceptors>;
type Code = NodeMutation<Node<u64>>;

pub(super) struct Acceptors;

scope! {
    /// The size of the cluster, and of its batches, in the recovery check.
    Size {
        nodes: count("the number of nodes", (1, 7), [3; 3]),
        tight: flag("each message carries at most one command", false),
    }
}

impl Recovers for Acceptors {
    type Node = Node<u64>;
    type Network = Bag<Message<u64>>;
    type Scope = Size;

    const TARGET: &'static str = "multi-paxos";
    const CLAIM: &'static str = CLAIM;
    const ROUNDS: u32 = 20;
    const STATES: u64 = 12_000;
    const SCHEDULES: u64 = 500;
    const STEPS: usize = 300;

    fn explored() -> Vec<Size> {
        vec![Size { nodes: 3, tight: false }]
    }

    fn draw(rng: &mut Rng) -> Size {
        Size { nodes: rng.one_of([3, 3, 3, 3, 4, 5]), tight: rng.permille(500) }
    }

    fn recovery(Size { nodes, tight }: Size) -> Recovery<Node<u64>, Self::Network> {
        let node = |id| {
            let node = Node::create(NodeId(id), Members::first(nodes), usize::MAX);
            if tight { node.with_batch_bytes(size_of::<u64>()) } else { node }
        };
        of_cores((0..nodes).map(node).collect(), Self::ROUNDS)
    }
}

fn is_accept(effect: &Effect<Node<u64>>) -> bool {
    matches!(effect, Effect::Send { message: Message::Accept(_), .. })
}

pub(super) fn never_retransmits() -> Bug {
    let code = Code::on_effects(|_, event, effects, _| {
        if matches!(event, Event::Message { message: Message::Accepted(..), .. }) {
            effects.retain(|effect| !is_accept(effect));
        }
    });
    known("paxos/never-retransmits", "own")
        .title("a leader does not send the proposals that an acceptor's reply shows it to lack")
        .source("Lamport 2001, which leaves flow control open")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails: heartbeats succeed, so no other node replaces the leader.")
}

pub(super) fn leaves_acceptor_behind() -> Bug {
    let code = Code::on_effects(|_, event, effects, _| {
        if matches!(event, Event::Message { message: Message::Behind(..), .. }) {
            effects.retain(|effect| !is_accept(effect));
        }
    });
    known("paxos/leaves-acceptor-behind", "own")
        .title("a leader does not send an acceptor the earlier slots that it needs to vote")
        .source("Lamport 2001, which leaves flow control open")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails.")
}

pub(super) fn campaigns_once() -> Bug {
    let code = Code::on_effects(|_, _, effects, _| {
        let prepares = |it: &_| matches!(it, Effect::Send { message: Message::Prepare(..), .. });
        if effects.iter().any(prepares) {
            effects.retain(|effect| *effect != Effect::Arm(Timer::Election));
        }
    });
    known("paxos/campaigns-once", "own")
        .title("a candidate does not restart its election timer")
        .source("Lamport 2001, section 2.4")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails: candidates whose requests are lost wait forever.")
}
