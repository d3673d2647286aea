//! Linearizable reads without a log entry or a clock (Ongaro's dissertation, section 6.4), while
//! leaders and members change.
//!
//! A ready leader notes its index. A majority of its configuration then confirms that it has
//! promised no later term. Any node that has applied up to that index may answer the reads that
//! began before the round. It need not look for a stop: only a later leader could have decided one
//! that this leader has not applied.
//!
//! The model has no messages. A delay is the time between `Confirm`, `EndRound` and `Answer`.

mod consensus;
mod property;
mod state;

pub use state::{Action, Entry, Epoch, Node, Read, Round, State};

use super::{founders, groups, lanes, require};
use crate::common::{
    Disabled, Draft, Parameter, ParameterError, Params, SmallSet, Spec, StateProperty,
    StepProperty, Taken,
};
use crate::spec_model;

/// The model `read-index`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadIndex {
    /// The number of nodes.
    pub nodes: usize,
    /// The voters of configuration 0.
    pub founders: SmallSet,
    /// The number of clients.
    pub clients: usize,
    /// The most elections that are explored, and the last term.
    pub max_leaders: usize,
    /// The most decided entries that are explored.
    pub max_entries: usize,
    /// The most stops among them.
    pub max_stops: usize,
    /// True if the terms belong to the voters in turn, which leaves out many symmetric states.
    pub rotation: bool,
    /// True if nodes crash.
    pub crashes: bool,
}

spec_model!(ReadIndex, State, Action, all_invariants);

/// The buffer into which an action writes the next state.
type Next<'n> = &'n mut Draft<State>;

impl ReadIndex {
    /// Returns the voters of a node's configuration.
    pub fn voters(&self, state: &State, node: usize) -> SmallSet {
        let applied = &state.log[..state.nodes[node].applied];
        applied.iter().rev().find_map(|entry| entry.stop).unwrap_or(self.founders)
    }

    /// `BeginRound`. A sole voter that has applied every entry need not wait for its own promise.
    fn begin_round(&self, state: &State, next: Next<'_>, n: usize) -> Taken {
        let is_sole = self.voters(state, n) == SmallSet::EMPTY.with(n);
        let knows_all = is_sole && state.nodes[n].applied == state.log.len();
        require(
            state.nodes[n].is_ready || knows_all,
            "the node may lack entries of earlier leaders",
        )?;
        let (index, confirmed) = (state.nodes[n].applied, SmallSet::EMPTY.with(n));
        let next = next.of(state);
        next.nodes[n].round = Some(Round { index, clients: state.waiting(), confirmed });
        Ok(())
    }

    /// `Confirm`: a voter of the leader's configuration has promised no later term.
    fn confirm(&self, state: &State, next: Next<'_>, n: usize, leader: usize) -> Taken {
        require(leader < self.nodes, "there is no such node")?;
        let Node { promised: epoch, round, .. } = state.nodes[leader];
        let round = round.ok_or(Disabled("the leader has no round"))?;
        require(state.configuration(n) == epoch.0, "the node is in another configuration")?;
        require(self.voters(state, n).contains(n), "the node is no voter")?;
        require(state.nodes[n].promised <= epoch, "the voter has promised a later term")?;
        let next = next.of(state);
        next.nodes[leader].round = Some(Round { confirmed: round.confirmed.with(n), ..round });
        Ok(())
    }

    /// `EndRound`: with a majority of confirmations, the round's reads get its index.
    fn end_round(&self, state: &State, next: Next<'_>, n: usize) -> Taken {
        let round = state.nodes[n].round.ok_or(Disabled("the leader has no round"))?;
        let voters = self.voters(state, n).len();
        require(round.confirmed.is_majority_of(voters), "no majority has confirmed the round")?;
        let next = next.of(state);
        next.nodes[n].round = None;
        for client in round.clients.iter() {
            if let Some(Read { index, .. }) = &mut next.reads[client] {
                *index = Some(round.index.min(index.unwrap_or(usize::MAX)));
            }
        }
        Ok(())
    }

    /// `Answer`: a node that has applied the read index replies.
    fn answer(state: &State, next: Next<'_>, n: usize, client: usize) -> Taken {
        let index = state.reads[client].and_then(|read| read.index);
        let index = index.ok_or(Disabled("no round that began after the read has ended"))?;
        require(state.nodes[n].applied >= index, "the node has not reached the read index")?;
        set_read(next.of(state), client, None);
        Ok(())
    }
}

/// Replaces a client's read. No round in progress serves the new one.
fn set_read(next: &mut State, client: usize, read: Option<Read>) {
    next.reads[client] = read;
    for round in next.nodes.iter_mut().filter_map(|node| node.round.as_mut()) {
        round.clients = round.clients.without(client);
    }
}

const READS: &str = "Ongaro 2014, section 6.4";
const CONSENSUS: &str = "Ongaro 2014, figure 3.2";

impl Spec for ReadIndex {
    const NAME: &'static str = "read-index";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("nodes", "nodes", (1, 6), [3, 3, 3]),
        Parameter::count("founders", "voters of the first configuration", (1, 6), [3, 3, 3]),
        Parameter::count("clients", "clients that read", (1, 32), [1, 1, 1]),
        Parameter::count("max_leaders", "elections, and the last term", (1, 100), [2, 2, 2]),
        Parameter::count("max_entries", "decided entries", (1, 100), [1, 2, 3]),
        Parameter::count("max_stops", "stop entries among the decided ones", (0, 100), [0, 1, 1]),
        Parameter::flag("rotation", "the terms belong to the voters in turn", true),
        Parameter { presets: [0, 1, 1], ..Parameter::flag("crashes", "nodes crash", true) },
    ];

    crate::action_classes! {
        Elect: CONSENSUS,
        Ready: READS,
        Decide: CONSENSUS,
        Learn: CONSENSUS,
        Crash: "Ongaro 2014, section 3.8",
        Read: READS,
        BeginRound: READS,
        Confirm: READS,
        EndRound: READS,
        Answer: READS,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let get = |name| params.get(name) as usize;
        Ok(Self {
            nodes: get("nodes"),
            founders: founders(params)?,
            clients: params.set_size("clients")?.into(),
            max_leaders: get("max_leaders"),
            max_entries: get("max_entries"),
            max_stops: get("max_stops"),
            rotation: params.flag("rotation"),
            crashes: params.flag("crashes"),
        })
    }

    fn has(&self, class: &str) -> bool {
        class != "Crash" || self.crashes
    }

    fn initial(&self) -> Vec<State> {
        let (nodes, reads) = (vec![Node::default(); self.nodes], vec![None; self.clients]);
        vec![State { nodes, reads, ..State::default() }]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend((0..self.clients).map(Action::Read));
        for (n, node) in state.nodes.iter().enumerate() {
            let is_free = |term: &u64| !state.elected.contains(&(state.configuration(n), *term));
            for term in (1..=self.max_leaders as u64).filter(is_free) {
                actions.extend(groups(self.nodes).map(|quorum| Action::Elect(n, term, quorum)));
            }
            if node.leads {
                actions.extend([Action::Ready(n), Action::Decide(n, None)]);
                actions.extend(groups(self.nodes).map(|voters| Action::Decide(n, Some(voters))));
            }
            actions.push(Action::BeginRound(n));
            if node.round.is_some() {
                actions.push(Action::EndRound(n));
                actions.extend((0..self.nodes).map(|voter| Action::Confirm(voter, n)));
            }
            actions.extend((node.applied + 1..=state.log.len()).map(|i| Action::Learn(n, i)));
            actions.extend((0..=node.applied).map(|index| Action::Crash(n, index)));
            actions.extend(state.waiting().iter().map(|client| Action::Answer(n, client)));
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        Draft::taken(|next| self.step_into(state, action, next))
    }

    fn step_into(&self, state: &State, action: &Action, next: Next<'_>) -> Taken {
        require(action.node().is_none_or(|n| n < self.nodes), "there is no such node")?;
        match *action {
            Action::Read(client) | Action::Answer(_, client) if client >= self.clients => {
                Err(Disabled("there is no such client"))
            }
            Action::Elect(n, term, quorum) => self.elect(state, next, n, term, quorum),
            Action::Ready(n) => Self::ready(state, next, n),
            Action::Decide(n, stop) => self.decide(state, next, n, stop),
            Action::Learn(n, index) => Self::learn(state, next, n, index),
            Action::Crash(n, index) => self.crash(state, next, n, index),
            Action::Read(client) => {
                let read = Read { decided: state.log.len(), index: None };
                set_read(next.of(state), client, Some(read));
                Ok(())
            }
            Action::BeginRound(n) => self.begin_round(state, next, n),
            Action::Confirm(n, leader) => self.confirm(state, next, n, leader),
            Action::EndRound(n) => self.end_round(state, next, n),
            Action::Answer(n, client) => Self::answer(state, next, n, client),
        }
    }

    fn within(&self, state: &State) -> bool {
        state.elected.len() <= self.max_leaders
            && state.log.len() <= self.max_entries
            && state.configuration_at(state.log.len()) <= self.max_stops
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        vec![StateProperty::always("no read index is stale", READS, |_, s: &State| {
            s.reads.iter().flatten().all(|read| read.index.is_none_or(|i| i >= read.decided))
        })]
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        property::of_steps(self)
    }

    fn lanes(&self) -> Vec<String> {
        [lanes(self.nodes), vec!["clients".to_owned()]].concat()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        Some(action.node().unwrap_or(self.nodes))
    }
}
