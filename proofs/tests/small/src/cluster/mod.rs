//! A cluster of the small Raft or Paxos, on a network that loses, duplicates and reorders messages.
//!
//! A [`Cluster`] applies an [`Event`] to real nodes, and returns a [`Step`] with all that a caller
//! can observe. An [`Algorithm`] derives the model's actions from that step. A [`Run`] does both.

mod event;
mod run;

use std::fmt::Debug;
use std::hash::Hash;

use bisim_models::common::Spec;

use crate::edits::File;

pub use event::{Event, MessageName, Route};
pub use run::{Difference, Follower, ModelRun, Played, Run, invariants_of};
pub(crate) use run::{Mapper, check_step};

/// The number of a node, from 0.
pub type Id = usize;

/// A value that a client proposes, below [`VALUES`]. It is shown as a [`letter`].
pub type Value = u8;

/// The number of distinct values. After Z comes A again.
pub const VALUES: Value = 26;

/// Returns the letter that stands for a value.
pub fn letter(value: Value) -> char {
    char::from(b'A' + value % VALUES)
}

/// A small file, with its mapping to its model.
pub trait Algorithm: Clone + 'static {
    /// The model.
    type Model: Spec;
    /// The node of the small file.
    type Node: Clone + Debug + Eq + Hash;
    /// The message of the small file.
    type Message: Clone + Debug + Eq + Hash;
    /// The results of a call, apart from its messages.
    type Results: Clone + Debug + Default;

    /// The file's name and its seeded bugs.
    const FILE: &'static File;
    /// The code of the file, unedited.
    const CODE: Code<Self>;
    /// The paper's word for a node.
    const NODE: &'static str;
    /// The events that can happen to a node, apart from the delivery of a message.
    const NODE_EVENTS: &'static [fn(Id) -> Event];

    /// Returns the model for a number of nodes, from 1 to 7.
    fn model(nodes: usize) -> Self::Model;

    /// Returns the route of a message.
    fn route(message: &Self::Message) -> Route;

    /// Returns whether one of the [`NODE_EVENTS`](Self::NODE_EVENTS) is worth offering to a reader.
    /// A follower's heartbeat is not, because it does nothing.
    fn offers(node: &Self::Node, event: Event) -> bool;

    /// Describes a message in a noun phrase, without its sender and its receiver.
    fn describe_message(message: &Self::Message) -> String;

    /// Describes the state of a node in one line.
    fn describe_node(node: &Self::Node) -> String;

    /// Describes a step in a plain sentence, such as "server 2 grants its vote to 1 in term 2".
    fn describe(step: &Step<Self>) -> String;

    /// Returns the title of the rule in the book that applies to a step.
    fn rule(step: &Step<Self>) -> &'static str;

    /// Lets the model take the actions of a step, and compares it with the cluster after that step.
    ///
    /// # Errors
    /// With the first difference. The model cannot follow any later step.
    fn follow(
        model: &Self::Model,
        run: &mut dyn ModelRun<Self::Model>,
        step: &Step<Self>,
        cluster: &Cluster<Self>,
    ) -> Result<(), Difference>;

    /// Evaluates each invariant of the model on the nodes' own state, and returns its name and
    /// whether it holds. This also works after a difference.
    fn invariants(run: &Run<Self>) -> Vec<(&'static str, bool)>;
}

/// The entry points of a small file, or of an edited copy.
#[derive(Clone)]
pub struct Code<A: Algorithm> {
    /// Starts a node for the first time, given its id and the number of nodes.
    pub start: fn(Id, usize) -> A::Node,
    /// Makes the call that an input asks for.
    pub call: fn(&mut A::Node, &Input<A::Message>) -> Output<A>,
}

/// The messages and the other results of a call.
pub type Output<A> = (Vec<<A as Algorithm>::Message>, <A as Algorithm>::Results);

/// An [`Event`], with the value or the message that it names.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "`Event` describes the variants")]
pub enum Input<M> {
    Timeout,
    Heartbeat,
    Propose(Value),
    Restart,
    Deliver(M),
    Drop(M),
    Duplicate(M),
}

/// All that a caller observes of one event.
#[derive(Clone, Debug)]
pub struct Step<A: Algorithm> {
    /// The node to which the event happened. For a message, this is its receiver.
    pub id: Id,
    /// The event.
    pub input: Input<A::Message>,
    /// The node before the event.
    pub before: A::Node,
    /// The node after the event.
    pub after: A::Node,
    /// The messages that the node has sent.
    pub sent: Vec<A::Message>,
    /// The other results of the call.
    pub results: A::Results,
}

/// Nodes, and the messages between them. Each call is atomic: its changes are on disk before its
/// messages are in flight.
#[derive(Clone)]
pub struct Cluster<A: Algorithm> {
    code: Code<A>,
    nodes: Vec<A::Node>,
    /// The messages in flight, oldest first.
    network: Vec<A::Message>,
    /// The value of the next proposal.
    next_value: Value,
}

impl<A: Algorithm> Cluster<A> {
    /// Starts a number of nodes that run this code.
    pub fn new(code: Code<A>, nodes: usize) -> Self {
        let nodes = (0..nodes).map(|id| (code.start)(id, nodes)).collect();
        Self { code, nodes, network: Vec::new(), next_value: 0 }
    }

    /// Returns the nodes, in the order of their ids.
    pub fn nodes(&self) -> &[A::Node] {
        &self.nodes
    }

    /// Returns the messages in flight, oldest first.
    pub fn network(&self) -> &[A::Message] {
        &self.network
    }

    /// Returns the names of the messages in flight, in the order of [`network`](Self::network).
    pub fn message_names(&self) -> Vec<MessageName> {
        let routes: Vec<Route> = self.network.iter().map(A::route).collect();
        let name = |(position, &route): (usize, &Route)| {
            let age = routes[position + 1..].iter().filter(|&&newer| newer == route).count();
            MessageName { route, age }
        };
        routes.iter().enumerate().map(name).collect()
    }

    /// Returns the events that are worth offering to a reader.
    pub fn events(&self) -> Vec<Event> {
        let mut events = Vec::new();
        for (id, node) in self.nodes.iter().enumerate() {
            let all = A::NODE_EVENTS.iter().map(|event| event(id));
            events.extend(all.filter(|&event| A::offers(node, event)));
        }
        for name in self.message_names() {
            events.extend([Event::Deliver(name), Event::Drop(name), Event::Duplicate(name)]);
        }
        events
    }

    /// Returns the one of [`events`](Self::events) that has this name.
    pub fn event_named(&self, name: &str) -> Option<Event> {
        self.events().into_iter().find(|event| event.to_string() == name)
    }

    /// Describes an event before it happens. Returns `None` if it cannot happen.
    pub fn announce(&self, event: Event) -> Option<String> {
        let (id, input, _) = self.resolve(event)?;
        Some(announce::<A>(id, &input))
    }

    /// Applies an event. Returns `None`, and changes nothing, if there is no such node or message.
    pub fn apply(&mut self, event: Event) -> Option<Step<A>> {
        let (id, input, position) = self.resolve(event)?;
        let before = self.nodes[id].clone();
        let (sent, results) = (self.code.call)(&mut self.nodes[id], &input);
        match (&input, position) {
            (Input::Propose(_), _) if !sent.is_empty() => {
                self.next_value = (self.next_value + 1) % VALUES;
            }
            (Input::Duplicate(message), _) => self.network.push(message.clone()),
            (_, Some(position)) => _ = self.network.remove(position),
            (_, None) => {}
        }
        self.network.extend_from_slice(&sent);
        Some(Step { id, input, before, after: self.nodes[id].clone(), sent, results })
    }

    /// Returns the node and the input of an event, and the position of its message if it has one.
    fn resolve(&self, event: Event) -> Option<(Id, Input<A::Message>, Option<usize>)> {
        let of_node = |id, input| {
            let exists = id < self.nodes.len() && A::NODE_EVENTS.iter().any(|it| it(id) == event);
            exists.then_some((id, input, None))
        };
        let of_message = |MessageName { route, age }, input: fn(_) -> _| {
            let newest_first = self.network.iter().enumerate().rev();
            let (position, message) = newest_first.filter(|it| A::route(it.1) == route).nth(age)?;
            (route.to < self.nodes.len())
                .then(|| (route.to, input(message.clone()), Some(position)))
        };
        match event {
            Event::Timeout(id) => of_node(id, Input::Timeout),
            Event::Heartbeat(id) => of_node(id, Input::Heartbeat),
            Event::Propose(id) => of_node(id, Input::Propose(self.next_value)),
            Event::Restart(id) => of_node(id, Input::Restart),
            Event::Deliver(name) => of_message(name, Input::Deliver),
            Event::Drop(name) => of_message(name, Input::Drop),
            Event::Duplicate(name) => of_message(name, Input::Duplicate),
        }
    }
}

/// Describes an input without its results.
pub(crate) fn announce<A: Algorithm>(id: Id, input: &Input<A::Message>) -> String {
    let node = A::NODE;
    let sent =
        |message| format!("{} from {}", A::describe_message(message), A::route(message).from);
    match input {
        Input::Timeout => format!("{node} {id} times out"),
        Input::Heartbeat => format!("the heartbeat timer of {node} {id} fires"),
        Input::Propose(value) => format!("a client gives {} to {node} {id}", letter(*value)),
        Input::Restart => format!("{node} {id} restarts"),
        Input::Deliver(message) => format!("{node} {id} receives {}", sent(message)),
        Input::Drop(message) => format!("the network loses {} to {id}", sent(message)),
        Input::Duplicate(message) => format!("the network duplicates {} to {id}", sent(message)),
    }
}
