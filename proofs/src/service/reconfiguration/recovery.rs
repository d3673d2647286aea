//! Checks that the service recovers once faults stop, with each core and across membership changes.
//!
//! A round is that of consensus, but begins with one tick. A group is a smallest set with a
//! majority of the present voters, and of those of each later change in the scenario. Its voters
//! must apply a new command within 30 rounds, which leaves a margin above the most that `--cases
//! 20000` needs.

use bisim::protocol::{Event, NodeId};
use bisim::service::{Body, Membership, Request, RequestId, Role, Timer};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::recovery::{Calm, Recoveries, Recovers, Recovery};
use bisim_models::common::{Params, Preset, SmallSet};
use bisim_models::service::groups;
use stateright::Property;

use crate::cluster::{CRASHES, Cluster, ClusterState, Scope as _, has_crashed};
use crate::evidence::{Bug, known};
use crate::service::sampled::{Bounds, Code, Node, Wires, each};
use crate::shared::consensus::recovery::{round, running};
use crate::shared::script::Script;
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Services>;

pub(super) struct Services;

/// The command that the fault-free rounds must apply. It is also the id of its client.
const NEW: u8 = u8::MAX;

impl Recovers for Services {
    type Node = Node;
    type Network = Wires;
    type Scope = Bounds;

    const TARGET: &'static str = "reconfiguration";
    const CLAIM: &'static str = "each bare majority of the voters applies a new command";
    const ROUNDS: u32 = 30;
    const STATES: u64 = 1_000;
    const SCHEDULES: u64 = 150;
    const STEPS: usize = 600;

    fn explored() -> Vec<Bounds> {
        (0..3).map(|core| bounds(core, (3, 3, 0), true)).collect()
    }

    fn draw(rng: &mut Rng) -> Bounds {
        let size = rng.one_of([(3, 3, 0), (3, 3, 0), (2, 1, 1), (4, 3, 1), (4, 3, 1), (5, 3, 2)]);
        bounds(rng.one_of([0, 1, 2]), size, rng.permille(700))
    }

    fn recovery(bounds: Bounds) -> Recovery<Node, Wires> {
        let sometimes = Property::<Cluster<Node, Wires>>::sometimes;
        let situations = vec![
            has_crashed(),
            sometimes("commands are applied", |_, state| {
                running(state).any(|node| node.list().len() > 1)
            }),
            sometimes("the members have changed", |_, state| {
                running(state).any(|node| node.configuration().number > 1)
            }),
        ];
        let cluster = bounds.cluster().with_crashes(CRASHES).forgetting_replies(|_| true);
        Recovery::new(cluster.with_properties(situations), Self::ROUNDS, applies_new_command)
            .with_requests(move |state| requests(&bounds, state))
            .with_groups(move |nodes| majorities(&bounds, nodes))
    }
}

fn bounds(core: u32, (nodes, founders, changes): (u32, u32, u32), tight: bool) -> Bounds {
    let params = Params::preset(Bounds::PARAMETERS, Preset::Quick)
        .with("core", core)
        .with("nodes", nodes)
        .with("founders", founders)
        .with("changes", changes)
        .with("tight", tight.into());
    Bounds::from_params(&params).expect("the founders are among the nodes")
}

/// Returns the voters of a configuration. Each change replaces the lowest voter by the next node.
fn voters(bounds: &Bounds, number: u64) -> impl Iterator<Item = u32> + use<> {
    let (first, nodes) = (number as u32 - 1, bounds.nodes);
    (first..first + bounds.founders).filter(move |id| *id < nodes)
}

fn call(client: u8) -> Request {
    let (sequence, command) = (SequenceNumber(1), vec![client].into());
    Request::Call(Command { client: ClientId(client.into()), sequence, command })
}

/// Returns the requests to each leader: commands, a transfer, and the next change of members.
fn requests(bounds: &Bounds, state: &ClusterState<Node, Wires>) -> Vec<(NodeId, Request)> {
    let mut requests = Vec::new();
    for (id, site) in (0..).zip(&state.sites) {
        let Some(node) = site.node.as_ref().filter(|node| node.leads()) else { continue };
        let (from, next) = (node.configuration().number, node.list().len().min(100) as u8);
        let mut all: Vec<_> = (1..=3).map(|client| call(next + client)).collect();
        all.push(Request::Transfer(RequestId(0), NodeId((id + 1) % bounds.nodes)));
        if from <= bounds.changes.into() {
            let members = Membership::of(voters(bounds, from + 1).map(NodeId));
            all.push(Request::Reconfigure { id: RequestId(from), from, members });
        }
        requests.extend(all.into_iter().map(|request| (NodeId(id), request)));
    }
    requests
}

/// Returns the smallest groups with a majority of each configuration that may be needed: the last
/// one that a majority of its voters has reached, and the later ones, which may be decided.
fn majorities(bounds: &Bounds, nodes: &[Node]) -> Vec<Vec<NodeId>> {
    let has_majority = |number, counts: &dyn Fn(usize) -> bool| {
        let some = voters(bounds, number).filter(|id| counts(*id as usize));
        2 * some.count() > voters(bounds, number).count()
    };
    let last = u64::from(bounds.changes) + 1;
    let is_reached =
        |number| has_majority(number, &|id| nodes[id].configuration().number >= number);
    let first = (1..=last).rfind(|number| is_reached(*number)).unwrap_or(1);
    let suffices = |group: &SmallSet, without: Option<usize>| {
        let counts = |id| group.contains(id) && Some(id) != without;
        (first..=last).all(|number| has_majority(number, &counts))
    };
    let smallest = groups(nodes.len())
        .filter(|group| suffices(group, None) && !group.iter().any(|id| suffices(group, Some(id))));
    smallest.map(|group| group.iter().map(|id| NodeId(id as u32)).collect()).collect()
}

/// Runs one fault-free tick. Returns whether the group's current voters have all applied `NEW`.
fn applies_new_command(calm: &mut Calm<'_, Node>) -> bool {
    calm.fire_all(&Timer::Tick);
    round(calm, |timeout| Some(Timer::Core(timeout)), Node::leads, &call(NEW));
    let latest = calm.nodes().map(Node::configuration).max_by_key(|it| it.number);
    let voters =
        calm.group().into_iter().filter(|id| latest.is_some_and(|it| it.members.is_voter(*id)));
    let applied: Vec<_> = voters.map(|id| calm.node(id).list().contains(&NEW)).collect();
    applied.contains(&true) && !applied.contains(&false)
}

pub(super) fn only_leader_donates() -> Bug {
    let code = Code::on_event(|node, event| match &event {
        Event::Message { message, .. }
            if node.role() != Role::Leader
                && each!(message, it => matches!(it.body, Body::Fetch(..))) =>
        {
            Vec::new()
        }
        _ => vec![event],
    });
    let script = Script {
        cluster: || {
            let members = Membership::of([0, 1].map(NodeId));
            let change = Request::Reconfigure { id: RequestId(1), from: 1, members };
            bounds(0, (2, 1, 1), false).cluster().with_requests(vec![(NodeId(0), change)])
        },
        bug: code,
        steps: "hide 1 Fire node:0 Election; show 1 Reconfigure; hide 3 Deliver; \
                hide 1 Fire node:1 Tick; hide 2 Deliver; show 1 Fire node:1 Tick; hide 1 Deliver; \
                show 1 Deliver; hide 1 Deliver; show 1 Deliver; hide 1 Deliver; show 1 Deliver; \
                hide 1 Deliver; show 2 Deliver; hide 1 Fire node:0 Election; hide 9 Deliver",
        is_harmed: |state| {
            let numbers = running(state).map(|node| node.configuration().number);
            Vec::from_iter(numbers) == [2, 1] && !running(state).any(Node::leads)
        },
    };
    known("service/only-leader-donates", "own")
        .title("only the leader sends its state to a lagging member, although any member should")
        .source("this service, in which any member is a donor")
        .killed_by([script.mutant(), Check::mutant(code)])
        .note("Only liveness fails: an election may need the vote of the lagging member.")
}
