//! The small Raft in a cluster, and its mapping to the model `raft`.

mod code;
mod mapping;
pub mod rules;
mod state;
mod words;

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::raft as model;
use bisim_small::raft::{self as small, Body, Role};

use crate::cluster::{
    Algorithm, Cluster, Code, Difference, Event, Id, ModelRun, Route, Run, Step, VALUES, Value,
    invariants_of,
};
use crate::edits::{File, RAFT};

/// A server of the small Raft.
pub type Node = small::Node<Value>;
/// A message of the small Raft.
pub type Message = small::Message<Value>;
/// An entry of a log.
pub type Entry = small::Entry<Value>;

/// The results of a call, apart from its messages.
#[derive(Clone, Debug, Default)]
pub struct Results {
    /// Whether the server asks to restart its election timer.
    pub reset_timer: bool,
    /// Whether `propose` has returned `Some`.
    pub accepted: bool,
    /// The result of `committed` after the call.
    pub committed: Vec<Entry>,
}

/// The small Raft.
#[derive(Clone, Copy, Debug)]
pub struct Raft;

/// Returns whether a server takes itself for the leader.
pub fn leads(node: &Node) -> bool {
    matches!(node.role, Role::Leader { .. })
}

impl Algorithm for Raft {
    type Model = model::Raft;
    type Node = Node;
    type Message = Message;
    type Results = Results;

    const FILE: &'static File = &RAFT;
    const CODE: Code<Self> = crate::raft_code!(small);
    const NODE: &'static str = "server";
    const NODE_EVENTS: &'static [fn(Id) -> Event] =
        &[Event::Timeout, Event::Heartbeat, Event::Propose, Event::Restart];

    /// The bounds of the model limit only a search of it, not the steps that it can follow.
    fn model(servers: usize) -> model::Raft {
        let params = Params::preset(model::Raft::PARAMETERS, Preset::Quick)
            .with("servers", servers as u32)
            .with("values", VALUES.into())
            .with("max_entries", u16::MAX.into())
            .with("hardened", 1)
            .with("free_next", 1);
        model::Raft::new(&params).expect("only a scenario can lie outside the bounds")
    }

    fn route(message: &Message) -> Route {
        let kind = match message.body {
            Body::RequestVote { .. } => "requestvote",
            Body::Vote { .. } => "vote",
            Body::AppendEntries { .. } => "appendentries",
            Body::Appended { .. } => "appended",
        };
        Route { from: message.from, to: message.to, kind }
    }

    fn offers(node: &Node, event: Event) -> bool {
        match event {
            Event::Timeout(_) => !leads(node),
            Event::Heartbeat(_) | Event::Propose(_) => leads(node),
            _ => true,
        }
    }

    fn describe_message(message: &Message) -> String {
        words::message(message)
    }

    fn describe_node(node: &Node) -> String {
        words::node(node)
    }

    fn describe(step: &Step<Self>) -> String {
        words::step(step)
    }

    fn rule(step: &Step<Self>) -> &'static str {
        rules::of(step)
    }

    fn follow(
        model: &model::Raft,
        run: &mut dyn ModelRun<model::Raft>,
        step: &Step<Self>,
        cluster: &Cluster<Self>,
    ) -> Result<(), Difference> {
        mapping::follow(model, run, step, cluster.network())
    }

    fn invariants(run: &Run<Self>) -> Vec<(&'static str, bool)> {
        invariants_of(run.model(), &state::of(run.cluster()))
    }
}
