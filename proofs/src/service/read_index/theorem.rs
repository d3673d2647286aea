//! The steps of the model `read-index` as transitions of its specification.

use bisim_models::common::SmallSet;
use bisim_models::service::read_index::{Action, Epoch, ReadIndex, State};
use bisim_prover::{Shadow, Specification, Universe};

use crate::service::sampled::Members;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<ReadIndex>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Members<ReadIndex>>,
    )
}

/// Returns the index of a configuration and term in the specification's ordered sort `epoch`.
fn epoch(shadow: &Shadow<'_>, (configuration, term): Epoch) -> Result<usize, String> {
    let mut first = 0;
    while shadow.value("config_of", &[first])? < configuration {
        first += 1;
    }
    Ok(first + term as usize)
}

/// Encodes a set of nodes as a bit mask, which is its index in the specification's sort `group`.
fn group(nodes: SmallSet) -> usize {
    nodes.iter().map(|node| 1 << node).sum()
}

impl Tie for ReadIndex {
    const WALKED: &'static [Settings] = &[&[
        ("nodes", 4),
        ("clients", 2),
        ("max_leaders", 8),
        ("max_entries", 8),
        ("max_stops", 2),
        ("rotation", 0),
        ("crashes", 1),
    ]];
    const CHOICES: usize = 300;

    fn start<'a>(&self, spec: &'a Specification, _: &State) -> Result<Shadow<'a>, String> {
        let sizes = [
            ("node", self.nodes),
            ("client", self.clients),
            ("index", self.max_entries + 1),
            ("config", self.max_stops + 1),
            ("epoch", (self.max_stops + 1) * (self.max_leaders + 1)),
            ("group", 1 << self.nodes),
        ];
        let is_majority =
            |[part, all]: [usize; 2]| part & !all == 0 && 2 * part.count_ones() > all.count_ones();
        let universe = Universe::new(spec, &sizes)?.order("le")?.order("ele")?.order("cle")?;
        universe
            .define("next", |[one, other]| one + 1 == other)?
            .define("config_of", |[epoch]| epoch / (self.max_leaders + 1))?
            .define("member", |[node, group]| group >> node & 1 == 1)?
            .define("majority", is_majority)?
            .define("founders", |[]| group(self.founders))?
            .start()
    }

    fn label(
        &self,
        state: &State,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        let n = action.node().unwrap_or(0);
        let (node, j) = (&state.nodes[n], next.nodes[n].applied);
        let (i, e) = (node.applied, epoch(shadow, node.promised)?);
        match *action {
            Action::Elect(_, term, quorum) => {
                let e = epoch(shadow, (state.configuration(n), term))?;
                shadow.fire("elect", &[n, i, e, group(quorum)])
            }
            Action::Ready(_) => shadow.fire("become_ready", &[n, i, e]),
            Action::Decide(_, stop) => {
                shadow.fire("decide", &[n, e, j, next.configuration(n), stop.map_or(0, group)])
            }
            Action::Learn(..) => shadow.fire("learn", &[n, i, j]),
            Action::Crash(..) => shadow.fire("crash", &[n, j]),
            Action::Read(client) => shadow.fire("read", &[client]),
            Action::BeginRound(_) => shadow.fire("begin_round", &[n, i, e]),
            Action::Confirm(_, leader) => shadow.fire("confirm", &[n, leader]),
            Action::EndRound(_) => {
                let round = node.round.ok_or("the node has no round")?;
                let quorum = group(round.confirmed) & group(self.voters(state, n));
                shadow.fire("end_round", &[n, i, e, round.index, quorum])
            }
            Action::Answer(_, client) => {
                let index = state.reads[client].and_then(|read| read.index);
                shadow.fire("answer", &[n, i, client, index.ok_or("the read has no index")?])
            }
            _ => Err("the specification has no such step".into()),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { log, nodes, reads, .. } = state;
        let promised = nodes.iter().map(|node| epoch(shadow, node.promised));
        let promised: Vec<_> = promised.collect::<Result<_, _>>()?;
        shadow.equals("last", &[], log.len())?;
        shadow.agrees("applied", |[n, i]| nodes[n].applied == i)?;
        shadow.agrees("reached", |[n, e]| promised[n] >= e)?;
        shadow.agrees("left", |[n, e]| promised[n] > e)?;
        shadow.agrees("leads", |[n, e]| nodes[n].leads && promised[n] == e)?;
        shadow.agrees("ready", |[n, e]| nodes[n].is_ready && promised[n] == e)?;
        shadow.agrees("round", |[n, e, i]| {
            promised[n] == e && nodes[n].round.is_some_and(|round| round.index == i)
        })?;
        for (n, node) in nodes.iter().enumerate() {
            let configuration = state.configuration(n);
            shadow.equals("config_at", &[node.applied], configuration)?;
            shadow.equals("voters", &[configuration], group(self.voters(state, n)))?;
            let Some(round) = node.round else { continue };
            for m in 0..nodes.len() {
                shadow.equals("confirmed", &[n, m], round.confirmed.contains(m).into())?;
            }
            for client in 0..reads.len() {
                shadow.equals("serves", &[n, client], round.clients.contains(client).into())?;
            }
        }
        shadow.agrees("reading", |[client]| reads[client].is_some())?;
        for (client, read) in reads.iter().enumerate() {
            let Some(read) = read else { continue };
            shadow.equals("began_at", &[client], read.decided)?;
            read.index.map_or(Ok(()), |index| shadow.has("read_index", &[client, index]))?;
        }
        Ok(())
    }

    /// Makes elections, stop entries and crashes rare, so that leaders last long enough to read.
    fn weight(_: &State, action: &Action) -> u64 {
        match action {
            Action::Elect(..) | Action::Decide(_, Some(_)) | Action::Crash(..) => 1,
            Action::Decide(..) | Action::Read(_) | Action::BeginRound(_) => 20,
            _ => 60,
        }
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let (mut model, end) = (self.clone(), &run[run.len() - 1]);
        model.max_entries = end.log.len();
        model.max_stops = end.configuration_at(end.log.len());
        model.max_leaders = end.elected.iter().map(|(_, term)| *term as usize).max().unwrap_or(0);
        model.start(spec, &run[0])
    }
}
