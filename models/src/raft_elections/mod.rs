//! Raft's elections, with pre-vote, check-quorum and the transfer of leadership.
//!
//! The model follows sections 3.10, 6.2 and 9.6 of "Consensus: Bridging Theory and Practice"
//! (Ongaro, 2014). It checks that a cluster makes progress. The model [`raft`](crate::raft) checks
//! that it is safe, and needs no assumption about time.
//!
//! [`Rules::react`] has the rules for one server. The parameter `timing` chooses how a cluster of
//! such servers runs:
//!
//! - **`none`** assumes nothing. Timers fire at any moment, servers restart, and the network loses,
//!   delays and reorders messages. The search starts from empty servers, and checks that every
//!   state that these faults leave behind is a start of the other two searches.
//! - **`in-order`** begins when the faults have ended: each link works for ever or never, and no
//!   server restarts. A step is a timeout or a request, with all the deliveries that it causes.
//! - **`any-order`** is the same, but each delivery is a step, so messages overtake each other.
//!
//! No algorithm can guarantee an election without assumptions about time (Fischer, Lynch and
//! Paterson, 1985). The last two searches make three:
//!
//! 1. Messages are faster than timers: a timer fires only when no message is in flight. This
//!    excludes split votes, which random timeouts make unlikely, and slow links.
//! 2. A follower does not time out while the heartbeats of a leader reach it.
//! 3. A leader sends a heartbeat before each check of its quorum.
//!
//! The manual's chapter is `docs/algorithms/raft-elections.md`.

mod cluster;
mod property;
mod reduction;
mod server;
mod starts;
mod state;

use std::sync::OnceLock;

pub use server::{Body, Input, LastEntry, Message, Reaction, Role, Rules, Server, Timer};
pub use state::{Action, State};

use crate::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;
use starts::{Network, Servers};

/// The model `raft-elections`: a cluster of servers that follow [`Rules`].
#[derive(Clone, Debug)]
pub struct RaftElections {
    rules: Rules,
    pub(crate) timing: Timing,
    network: Network,
    max_term: u8,
    max_commands: u8,
    max_msgs: u8,
    has_all_starts: bool,
    has_requests: bool,
    /// The servers of each start, reduced and sorted. They are computed on first use.
    starts: OnceLock<Vec<Servers>>,
}

/// The values of the parameter `timing`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timing {
    InOrder,
    AnyOrder,
    None,
}

impl Spec for RaftElections {
    const NAME: &'static str = "raft-elections";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("servers", "servers in the cluster", (2, 5), [3; 3]),
        Parameter::choice(
            "timing",
            "how a stable network delivers; none: faults, and no assumption about time",
            &["in-order", "any-order", "none"],
            [0; 3],
        ),
        Parameter::choice(
            "network",
            "the stable networks: all with one-way links, all without, or one shape",
            &["one-way", "two-way", "chain", "star", "complete"],
            [0; 3],
        ),
        Parameter::choice(
            "starts",
            "all that faults can leave, or only those in which all have voted and know a leader",
            &["all", "voted"],
            [0; 3],
        ),
        Parameter::count(
            "max_term",
            "the highest term at a start or under faults",
            (1, 20),
            [1, 2, 3],
        ),
        Parameter::count("max_commands", "commands of one term in a start", (0, 2), [0; 3]),
        Parameter::count("max_msgs", "messages in flight, with timing=none", (1, 20), [1; 3]),
        Parameter::flag("requests", "a leader may take one command, and transfer once", true),
        Parameter::flag("pre_vote", "a server asks before it starts a term", true),
        Parameter::flag("check_quorum", "a leader without a majority steps down", true),
    ];

    crate::action_classes! {
        ElectionTimeout: "dissertation 3.4 and 9.6",
        LeaseTimeout: "dissertation 4.2.3 and 6.2",
        Heartbeat: "dissertation 3.4",
        Propose: "dissertation 3.5",
        Transfer: "dissertation 3.10",
        Receive: "dissertation, figure 3.1",
        ReceiveHeartbeat: "dissertation 3.5: the consistency check fails",
        Drop: "dissertation 3.3",
        Restart: "dissertation 3.8",
        WidenGap: "own: it keeps the renumbering of terms sound",
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let timings = [Timing::InOrder, Timing::AnyOrder, Timing::None];
        let model = Self {
            rules: Rules {
                servers: params.at_most("servers", 5)?,
                pre_vote: params.flag("pre_vote"),
                check_quorum: params.flag("check_quorum"),
            },
            timing: timings[params.at_most("timing", timings.len() - 1)?],
            network: Network::ALL[params.at_most("network", Network::ALL.len() - 1)?],
            max_term: params.at_most("max_term", 100)?,
            max_commands: params.at_most("max_commands", 100)?,
            max_msgs: params.byte("max_msgs")?,
            has_all_starts: params.get("starts") == 0,
            has_requests: params.flag("requests"),
            starts: OnceLock::new(),
        };
        model.check_number_of_starts()?;
        Ok(model)
    }

    fn initial(&self) -> Vec<State> {
        self.initial_lazily().collect()
    }

    fn initial_lazily(&self) -> Box<dyn Iterator<Item = State> + '_> {
        self.initial_states()
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        self.list_actions(state, actions);
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        self.step_by(state, action, Rules::react)
    }

    fn has(&self, class: &str) -> bool {
        let has_faults = self.timing == Timing::None;
        match class {
            "LeaseTimeout" => self.rules.pre_vote || self.rules.check_quorum,
            "Propose" if has_faults => self.max_commands > 0,
            "Propose" | "Transfer" => self.has_requests,
            "Receive" => self.timing != Timing::InOrder,
            "ReceiveHeartbeat" | "Drop" | "Restart" => has_faults,
            // Smaller starts need not lead to a gap.
            "WidenGap" => !has_faults && self.max_term >= 2,
            _ => true,
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        property::of_states(self)
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        property::of_steps(self)
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        property::temporal(self)
    }

    /// Bounds the search under faults. The other searches need no bound: they renumber the terms.
    fn within(&self, state: &State) -> bool {
        let fits = |server: &Server| {
            server.current_term <= self.max_term && server.last_entry.offset <= self.max_commands
        };
        self.timing != Timing::None || state.servers.iter().all(fits)
    }

    fn lanes(&self) -> Vec<String> {
        self.ids().map(|id| format!("server {id}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        action.input().map(|(id, _)| id.into())
    }
}

spec_model!(RaftElections, State, Action, all_invariants);
