//! Checks that Zab servers make progress once faults end, and seeds bugs that prevent it.

use bisim::consensus::Managed as _;
use bisim::protocol::{Effect, Event, NodeId};
use bisim::zab::{Members, Message, Node, Role, Timer};
use bisim_conformance::recovery::{Recoveries, Recovers, Recovery};

use crate::cluster::{Links, NodeMutation, scope};
use crate::evidence::{Bug, known};
use crate::shared::consensus::recovery::{CLAIM, of_cores};
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Servers>;
type Code = NodeMutation<Node<u64>>;

pub(super) struct Servers;

scope! {
    /// The size of the cluster in the recovery check.
    Size {
        nodes: count("servers", (1, 7), [3; 3]),
    }
}

impl Recovers for Servers {
    type Node = Node<u64>;
    type Network = Links<Message<u64>>;
    type Scope = Size;

    const TARGET: &'static str = "zab";
    const CLAIM: &'static str = CLAIM;
    const ROUNDS: u32 = 8;
    const STATES: u64 = 12_000;
    const SCHEDULES: u64 = 500;
    const STEPS: usize = 300;

    fn explored() -> Vec<Size> {
        vec![Size { nodes: 3 }]
    }

    fn draw(rng: &mut Rng) -> Size {
        Size { nodes: rng.one_of([3, 3, 3, 3, 4, 5]) }
    }

    fn recovery(Size { nodes }: Size) -> Recovery<Node<u64>, Self::Network> {
        let node = |id| Node::create(NodeId(id), Members::first(nodes), usize::MAX);
        of_cores((0..nodes).map(node).collect(), Self::ROUNDS)
    }
}

pub(super) fn looks_without_timer() -> Bug {
    let code = Code::on_effects(|_, event, effects, _| {
        if matches!(event, Event::Disconnected(_)) {
            effects.retain(|effect| *effect != Effect::Arm(Timer::Election));
        }
    });
    known("zab/looks-without-timer", "own")
        .title("a server that loses its leader or its quorum does not start its election timer")
        .source("Junqueira, Reed, Serafini 2011, which leaves the election open")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails.")
}

pub(super) fn keeps_follower_waiting() -> Bug {
    let code = Code::on_event(|node, event| match &event {
        Event::Message { message: Message::CEpoch(_), .. }
            if node.server().is_some_and(|server| server.role() != Role::Leading) =>
        {
            Vec::new()
        }
        _ => vec![event],
    });
    known("zab/keeps-follower-waiting", "own")
        .title("a former leader ignores a connecting follower instead of disconnecting it")
        .source("Junqueira, Reed, Serafini 2011, which leaves the election open")
        .killed_by([Check::mutant(code)])
        .note("Only liveness fails: a follower has no timer while it is connected.")
}
