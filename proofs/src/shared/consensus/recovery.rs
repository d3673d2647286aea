//! The recovery check of consensus algorithms: their fault-free round, and the cluster to test.

use bisim::consensus::{Managed, Request, Timeout};
use bisim::protocol::NodeId;
use bisim_conformance::recovery::{Calm, Recovery};
use stateright::Property;

use crate::cluster::{CRASHES, Checked, Cluster, ClusterState, Network, has_crashed};

pub(crate) const CLAIM: &str = "each bare majority commits a new command";

/// The command that the fault-free rounds must commit. All earlier commands are smaller.
pub(crate) const NEW: u64 = 1_000;

/// Runs one fault-free round. It fires the heartbeat timers. If no node leads, it fires the lease
/// timers and one node's election timer, in rotation. It then gives `proposal` to each leader.
pub(crate) fn round<P: Checked>(
    calm: &mut Calm<'_, P>,
    timer: fn(Timeout) -> Option<P::Timer>,
    leads: fn(&P) -> bool,
    proposal: &P::Request,
) {
    timer(Timeout::Heartbeat).inspect(|timer| calm.fire_all(timer));
    if !calm.nodes().any(leads) {
        timer(Timeout::Lease).inspect(|timer| calm.fire_all(timer));
        timer(Timeout::Election).inspect(|timer| calm.fire(calm.in_turn(), timer));
    }
    for id in calm.group() {
        if leads(calm.node(id)) {
            calm.request(id, proposal.clone());
        }
    }
}

/// Returns the timer that the algorithm `C` uses for `purpose`, if it has one.
pub(crate) fn timer<C: Managed>(purpose: Timeout) -> Option<C::Timer> {
    C::timers().find(|(_, of)| *of == purpose).map(|(timer, _)| timer)
}

/// Returns the nodes that are not crashed in `state`.
pub(crate) fn running<P: Checked, N>(state: &ClusterState<P, N>) -> impl Iterator<Item = &P> {
    state.sites.iter().filter_map(|site| site.node.as_ref())
}

/// Returns the recovery check of consensus nodes that get proposals, crash, and compact their logs.
pub(crate) fn of_cores<C, N>(nodes: Vec<C>, rounds: u32) -> Recovery<C, N>
where
    C: Managed<Command = u64> + Checked,
    N: Network<C::Message>,
{
    let requests =
        (0..).take(nodes.len()).map(|id| (NodeId(id), Request::Propose(1 + u64::from(id))));
    let sometimes = Property::<Cluster<C, N>>::sometimes;
    let situations = vec![
        has_crashed(),
        sometimes("commands are committed", |_, state| running(state).any(|it| it.decided() > 2)),
        sometimes("a node needs a snapshot", |_, state| {
            let discarded = running(state).map(|node| node.snapshot().0).max();
            state.sites.iter().any(|site| Some(site.disk.log.last_index().0) < discarded)
        }),
    ];
    let cluster = Cluster::new(nodes, N::default())
        .with_requests(requests.collect())
        .with_crashes(CRASHES)
        .without_write_names()
        .with_properties(situations);
    let recovery = Recovery::new(cluster, rounds, |calm| {
        round(calm, timer::<C>, C::leads, &Request::Propose(NEW));
        calm.nodes().all(|node| (1..=node.decided()).any(|index| node.command(index) == Some(&NEW)))
    });
    recovery.with_compaction(|node, out| {
        let last = node.decided();
        if last > node.snapshot().0 {
            node.compact(last, vec![1; last as usize], 0, out);
        }
    })
}
