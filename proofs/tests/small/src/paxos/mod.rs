//! The small Paxos in a cluster, and its mapping to the model `paxos`.

mod code;
mod mapping;
pub mod rules;
mod state;
mod words;

use bisim_models::paxos::{Ballot, Constants, paxos as model};
use bisim_small::paxos::{self as small, Body};

use crate::cluster::{
    Algorithm, Cluster, Code, Difference, Event, Id, ModelRun, Route, Run, Step, VALUES, Value,
    invariants_of,
};
use crate::edits::{File, PAXOS};

/// A node of the small Paxos.
pub type Node = small::Node<Value>;
/// A message of the small Paxos.
pub type Message = small::Message<Value>;

/// A node above this ballot is offered no more proposals, because the model's ballots end at 255.
const LAST_OFFERED_BALLOT: small::Ballot = 200;

/// The small Paxos.
#[derive(Clone, Copy, Debug)]
pub struct Paxos;

impl Algorithm for Paxos {
    type Model = model::Paxos;
    type Node = Node;
    type Message = Message;
    type Results = ();

    const FILE: &'static File = &PAXOS;
    const CODE: Code<Self> = crate::paxos_code!(small);
    const NODE: &'static str = "node";
    const NODE_EVENTS: &'static [fn(Id) -> Event] = &[Event::Propose, Event::Restart];

    fn model(nodes: usize) -> model::Paxos {
        model::Paxos { constants: Constants::new(nodes as u8, VALUES, Ballot::MAX) }
    }

    fn route(message: &Message) -> Route {
        let kind = match message.body {
            Body::Prepare => "prepare",
            Body::Promise { .. } => "promise",
            Body::Accept { .. } => "accept",
            Body::Accepted { .. } => "accepted",
            Body::Refused => "refused",
        };
        Route { from: message.from, to: message.to, kind }
    }

    fn offers(node: &Node, event: Event) -> bool {
        !matches!(event, Event::Propose(_)) || node.durable.last_ballot <= LAST_OFFERED_BALLOT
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
        model: &model::Paxos,
        run: &mut dyn ModelRun<model::Paxos>,
        step: &Step<Self>,
        _: &Cluster<Self>,
    ) -> Result<(), Difference> {
        mapping::follow(model, run, step)
    }

    /// The model has no learners, so this adds an invariant for them.
    fn invariants(run: &Run<Self>) -> Vec<(&'static str, bool)> {
        let mut invariants = invariants_of(run.model(), &state::of(run));
        let mut learned = run.played().iter().filter_map(|played| played.step.after.chosen);
        let first = learned.next();
        invariants.push(("learners agree", learned.all(|value| Some(value) == first)));
        invariants
    }
}
