//! Raft under the fault simulator: its timers, and its invariants (Figure 3 of the paper).

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use bisim::protocol::NodeId;
use bisim::raft::{self as shipped, Config, HardState, LogIndex, Members, Node, Role, Term, Timer};
use bisim::replica::Replica;
use bisim::state_machine::{KeyValue, LoggedOf};

use super::situations;
use crate::cluster::Situation;
use crate::shared::consensus::observer;
use crate::shared::consensus::situations::of_replicas;
use crate::simulation::{
    Clients, Invariants, Micros, Observer, ReplicaSettings, Rng, Simulated, View,
};

type Store = KeyValue<u32, u64>;
type StoreNode = Replica<Node<LoggedOf<Store>>, Store>;
type Server = shipped::Server<LoggedOf<Store>>;
type Entry = shipped::Entry<LoggedOf<Store>>;

/// A simulated cluster of Raft servers that replicate a key-value store. Each run chooses at random
/// which optional features, such as pre-vote, the servers enable.
pub struct SimulatedRaft {
    /// The configuration of each node.
    configs: Vec<Arc<Config>>,
    settings: ReplicaSettings,
}

impl Simulated for SimulatedRaft {
    type Node = StoreNode;
    type Workload = Clients;
    type Invariants = Figure3;

    const ASYNCHRONOUS: bool = true;

    /// Draws the nodes' options. In a fifth of the clusters each node has its own, as during a
    /// rolling change of the configuration.
    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        let mixed = rng.permille(200);
        let one = Arc::new(features(rng, nodes));
        let own = |_| if mixed { Arc::new(features(rng, nodes)) } else { Arc::clone(&one) };
        let configs = (0..nodes).map(own).collect();
        Self { configs, settings: ReplicaSettings::draw(rng) }
    }

    fn describe(&self) -> String {
        let mut each: Vec<_> = self.configs.iter().map(|config| describe(config)).collect();
        each.dedup();
        format!("{}; {}", each.join("; "), self.settings)
    }

    fn node(&self, id: NodeId, _life: u64) -> StoreNode {
        let node = Node::new(id, Arc::clone(&self.configs[id.0 as usize]));
        self.settings.replica(node)
    }

    /// Returns the range of a timer. Elections time out after 150 to 300 ms (paper, section 9.3).
    fn timer(timer: &Timer) -> RangeInclusive<Micros> {
        match timer {
            Timer::Election => 150_000..=300_000,
            Timer::Heartbeat => 40_000..=40_000,
            Timer::Lease => 150_000..=150_000,
        }
    }

    fn workload(&self, _nodes: u32) -> Clients {
        self.settings.clients()
    }

    fn observer(&self) -> Option<Box<dyn Observer<StoreNode>>> {
        Some(observer(self.settings))
    }

    fn situations() -> Vec<Situation<StoreNode>> {
        [situations::sampled(), situations::rare(), of_replicas()].into_iter().flatten().collect()
    }

    fn invariants(&self) -> Figure3 {
        let seen = self.configs.iter().map(|_| Seen::default()).collect();
        Figure3 { seen, ..Figure3::default() }
    }
}

/// Draws a random configuration for a node.
fn features(rng: &mut Rng, nodes: u32) -> Config {
    Config {
        no_op: rng.permille(500),
        max_entries: rng.pick(&[1, 3, 1024]).copied().unwrap_or(1),
        // With the smaller limit a snapshot takes several chunks.
        max_bytes: rng.one_of([128, 1 << 20]),
        window: rng.pick(&[1, 2, 256]).copied().unwrap_or(1),
        fast_backtracking: rng.permille(500),
        eager_commit: rng.permille(500),
        pre_vote: rng.permille(500),
        check_quorum: rng.permille(500),
        ..Config::figure_2(Members::first(nodes))
    }
}

fn describe(config: &Config) -> String {
    let Config { max_entries, max_bytes, window, .. } = *config;
    let features = [
        ("no-op", config.no_op),
        ("fast backtracking", config.fast_backtracking),
        ("eager commit", config.eager_commit),
        ("pre-vote", config.pre_vote),
        ("check-quorum", config.check_quorum),
    ];
    let on = features.iter().filter(|(_, on)| *on).map(|(name, _)| format!(", {name}"));
    let on: String = on.collect();
    format!("max_entries {max_entries}, max_bytes {max_bytes}, window {window}{on}")
}

/// An observer that checks the safety properties of Figure 3 of the Raft paper during a simulation.
/// It checks incrementally: the last entry of a log stands for all preceding ones, which suffices
/// if Log Matching has held so far.
#[derive(Default)]
pub struct Figure3 {
    /// The leader of each term.
    leaders: BTreeMap<Term, NodeId>,
    /// Every entry that was ever committed, with the term in which it was first seen committed.
    committed: BTreeMap<LogIndex, (Entry, Term)>,
    /// The entry that was seen at each index and term, with the term of the preceding entry.
    entries: BTreeMap<(LogIndex, Term), (Entry, Term)>,
    /// The state of each node when it was last observed.
    seen: Vec<Seen>,
}

#[derive(Default)]
struct Seen {
    disk: HardState,
    /// If the node leads: its term, and the index and the term of its last entry.
    leads: Option<(Term, LogIndex, Term)>,
    /// The index and the term of the node's last entry.
    last: (LogIndex, Term),
    commit_index: LogIndex,
    /// If the node holds a partial snapshot: its current term, and the length received so far.
    chunks: Option<(Term, usize)>,
}

impl Invariants<StoreNode> for Figure3 {
    fn look(&mut self, view: &View<'_, StoreNode>) -> Result<(), String> {
        let View { id, node, disk, pending, .. } = *view;
        let seen = &mut self.seen[id.0 as usize];
        let (before, now) = (seen.disk, disk.hard);
        if now.current_term < before.current_term {
            return Err(format!("{id}: the term on its disk went back to {}", now.current_term));
        }
        let changed = before.voted_for.is_some() && now.voted_for != before.voted_for;
        if changed && now.current_term == before.current_term {
            return Err(format!("{id}: the vote on its disk changed in {}", now.current_term));
        }
        seen.disk = now;
        match node.and_then(|node| node.core().server()) {
            Some(server) => {
                // Check the log and commits only with no write pending: a crash could undo them.
                if !pending {
                    self.matches(id, server)?;
                    self.commits(id, server)?;
                }
                let opens = node.is_some_and(|node| node.core().config().no_op);
                if opens
                    && server.role() == Role::Leader
                    && server.log().last_term() < server.current_term()
                {
                    return Err(format!("no progress: {id} leads without its no-op"));
                }
                self.receives(id, server)?;
                self.leads(id, server)
            }
            None => {
                *seen = Seen { disk: now, ..Seen::default() };
                Ok(())
            }
        }
    }

    fn settled(&self, nodes: &[&StoreNode]) -> Result<(), String> {
        // Without a no-op, a leader that no client asks for anything commits nothing. Its followers
        // may know of more commits than it does.
        let servers = || nodes.iter().filter_map(|node| node.core().server());
        let waits = |server: &Server| {
            server.role() == Role::Leader && server.log().last_term() < server.current_term()
        };
        if servers().any(waits) {
            let mut logs = servers().map(|server| end(server.log()));
            let first = logs.next();
            return match logs.all(|log| Some(log) == first) {
                true => Ok(()),
                false => Err("the logs do not agree".into()),
            };
        }
        let mut machines = nodes.iter().filter_map(|node| {
            let server = node.core().server()?;
            Some((node.core().id(), server.commit_index(), node.machine()))
        });
        let Some((first, at, machine)) = machines.next() else { return Ok(()) };
        for (other, index, one) in machines {
            if (index, one) != (at, machine) {
                return Err(format!(
                    "the state machines of {first} at {at} and {other} at {index} do not agree"
                ));
            }
        }
        Ok(())
    }

    fn counts(&self) -> Vec<(&'static str, u64)> {
        vec![
            ("terms with a leader", self.leaders.len() as u64),
            ("entries committed", self.committed.len() as u64),
        ]
    }
}

/// Returns the index and the term of the last entry. By Log Matching they identify the whole log.
fn end(log: &shipped::Log<LoggedOf<Store>>) -> (LogIndex, Term) {
    (log.last_index(), log.last_term())
}

impl Figure3 {
    /// Checks Log Matching: an index and a term determine an entry and its predecessors in any log.
    fn matches(&mut self, id: NodeId, server: &Server) -> Result<(), String> {
        let log = server.log();
        let last = end(log);
        if std::mem::replace(&mut self.seen[id.0 as usize].last, last) == last {
            return Ok(());
        }
        // The entries before a known one were checked when that one was new.
        for index in (1..=last.0.0).rev().map(LogIndex) {
            let Some(entry) = log.get(index) else { return Ok(()) };
            let before = log.term_at(index.previous()).unwrap_or_default();
            let here = (entry.clone(), before);
            match self.entries.get(&(index, entry.term)) {
                Some(there) if *there == here => return Ok(()),
                Some((other, _)) => {
                    return Err(format!(
                        "Log Matching: {id} has {entry:?} at {index}, after an entry of {before}; \
                         another log had {other:?} there, and the entry or the preceding term \
                         differs"
                    ));
                }
                None => drop(self.entries.insert((index, entry.term), here)),
            }
        }
        Ok(())
    }

    /// Checks State Machine Safety: no two servers commit different entries at the same index. Also
    /// checks that the commit index of a running server never decreases.
    fn commits(&mut self, id: NodeId, server: &Server) -> Result<(), String> {
        let seen = &mut self.seen[id.0 as usize];
        let commit = server.commit_index();
        if commit < seen.commit_index {
            return Err(format!("{id}: the commit index went back to {commit}"));
        }
        let first = seen.commit_index.next();
        seen.commit_index = commit;
        // Walk back through `self.entries`, because the server may have compacted its own log.
        let mut term = server.log().term_at(commit);
        for place in (first.0..=commit.0).rev().map(LogIndex) {
            let Some((entry, before)) = term.and_then(|term| self.entries.get(&(place, term)))
            else {
                return match place <= server.log().discarded() {
                    true => Ok(()),
                    false => Err(format!("{id}: committed {place}, which its log does not hold")),
                };
            };
            match self.committed.get(&place) {
                Some((other, _)) if other == entry => {}
                Some((other, _)) => {
                    return Err(format!(
                        "State Machine Safety: {id} committed {entry:?} at {place}, where \
                         {other:?} was committed before"
                    ));
                }
                None => {
                    self.committed.insert(place, (entry.clone(), server.current_term()));
                }
            }
            term = Some(*before);
        }
        Ok(())
    }

    /// Checks that a server drops a partial snapshot in a new term, as another leader may order the
    /// state differently. The simulated store never does, so its state would not reveal the bug.
    fn receives(&mut self, id: NodeId, server: &Server) -> Result<(), String> {
        let now = server.partial_snapshot().map(|part| (server.current_term(), part.state.len()));
        let before = std::mem::replace(&mut self.seen[id.0 as usize].chunks, now);
        match before.zip(now) {
            Some(((term, held), (later, holds))) if term < later && held <= holds => {
                Err(format!("{id} keeps chunks of a snapshot of {term} in {later}"))
            }
            _ => Ok(()),
        }
    }

    /// Checks Election Safety, Leader Append-Only and Leader Completeness, if `server` leads.
    fn leads(&mut self, id: NodeId, server: &Server) -> Result<(), String> {
        let seen = &mut self.seen[id.0 as usize];
        let (term, log) = (server.current_term(), server.log());
        if server.role() != Role::Leader {
            seen.leads = None;
            return Ok(());
        }
        let before = seen.leads.replace((term, log.last_index(), log.last_term()));
        if let Some((led, end, of)) = before
            && led == term
        {
            return match log.term_at(end) == Some(of) {
                false => Err(format!("Leader Append-Only: {id} in {term} lost {end}")),
                true => Ok(()),
            };
        }
        let leader = *self.leaders.entry(term).or_insert(id);
        if leader != id {
            return Err(format!("Election Safety: both {leader} and {id} lead in {term}"));
        }
        for (index, (entry, committed)) in self.committed.range(log.discarded().next()..) {
            if *committed < term && log.get(*index) != Some(entry) {
                return Err(format!(
                    "Leader Completeness: {id} leads in {term} without {entry:?} at {index}, \
                     which was committed in {committed}"
                ));
            }
        }
        Ok(())
    }
}
