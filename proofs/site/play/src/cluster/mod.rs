//! Three real nodes and their network, with the model following each step.

pub(crate) mod paxos;
pub(crate) mod raft;
mod raft_history;

use std::collections::BTreeSet;

use bisim_small_proofs::cluster::{Algorithm, Code, Event, MessageName, Route, Run};
use serde::Serialize;
use serde_json::{Value, json};

use crate::game::{Game, Move, Step};

const NODES: usize = 3;

/// The parts of the picture that differ between Raft and Paxos.
trait Drawn: Algorithm {
    /// The text of the button for [`Event::Propose`].
    const PROPOSE: &'static str;
    /// The caption of a node's row of cells.
    const CELLS: &'static str;

    /// Returns a node, with its log or its ballots.
    fn node(run: &Run<Self>, node: &Self::Node) -> DrawnNode;

    /// Returns the few characters that stand for a message in the picture.
    fn tag(message: &Self::Message) -> String;

    /// Returns whether a message's receiver has moved on to a later term or ballot.
    fn is_outdated(message: &Self::Message, receiver: &Self::Node) -> bool;

    /// Returns the event that lets the connected nodes make progress when no message is in flight.
    fn when_quiet(nodes: &[&Self::Node]) -> Option<Event>;

    /// Returns each invariant's name, and whether the last step and the earlier ones keep it.
    fn invariants_of_run(run: &Run<Self>) -> Vec<(&'static str, bool)> {
        Self::invariants(run)
    }

    /// See [`Game::near_miss`].
    fn near_miss(run: &Run<Self>, invariant: &str) -> Option<String>;

    /// Returns a clause on a result of the last step that its node cannot know, if there is one.
    fn consequence(_: &Run<Self>) -> Option<String> {
        None
    }
}

#[derive(Serialize)]
struct DrawnNode {
    role: &'static str,
    /// The node's term or promise, which stands inside its circle.
    epoch: String,
    /// The rest of its state, as short phrases.
    facts: Vec<String>,
    cells: Vec<Cell>,
}

/// An entry of a log, or an acceptor's part in a ballot.
#[derive(Serialize)]
struct Cell {
    /// The index or the ballot.
    head: u64,
    /// The value, if there is one.
    text: String,
    note: String,
    /// Cells with the same tone get the same colour.
    tone: u64,
    /// Whether the entry is committed, or the vote is for a value that its ballot has chosen.
    firm: bool,
}

struct Nodes<A: Algorithm> {
    run: Run<A>,
    /// A serial number for each message in flight, in the network's order. It lets the page move a
    /// message smoothly, although the message's name changes.
    serials: Vec<usize>,
    /// The number of messages so far.
    sent: usize,
    /// The network drops each message between one of these nodes and any other node.
    isolated: BTreeSet<usize>,
}

fn start<A: Drawn>(code: Code<A>) -> Box<dyn Game> {
    let run = Run::new(code, NODES);
    Box::new(Nodes { run, serials: Vec::new(), sent: 0, isolated: BTreeSet::new() })
}

impl<A: Drawn> Nodes<A> {
    /// Applies an event, and lets the model follow. Returns `None` if the event cannot happen.
    fn apply(&mut self, event: Event) -> Option<Step> {
        if let Event::Deliver(gone) | Event::Drop(gone) = event {
            let names = self.run.cluster().message_names();
            self.serials.remove(names.iter().position(|name| *name == gone)?);
        }
        let played = self.run.play(event)?;
        let difference = played.difference.as_ref();
        let mut step = Step {
            name: event.to_string(),
            says: A::describe(&played.step),
            actions: played.actions.iter().map(|action| format!("{action:?}")).collect(),
            rule: difference.map_or_else(|| A::rule(&played.step), |difference| difference.rule),
            difference: difference.map(|difference| difference.what.clone()),
        };
        step.says.extend(A::consequence(&self.run));
        // The network appends new messages.
        while self.serials.len() < self.run.cluster().network().len() {
            self.serials.push(self.sent);
            self.sent += 1;
        }
        Some(step)
    }

    /// Returns the move that isolates a node, or that reconnects it if it is isolated.
    fn connection_move(&self, id: usize) -> Move {
        let label = if self.isolated.contains(&id) { "Reconnect" } else { "Isolate" };
        let verb = label.to_lowercase();
        let says = format!("the network {verb}s {} {id}", A::NODE);
        Move { name: format!("{verb}-{id}"), actor: Some(id), label: label.to_owned(), says }
    }

    /// Returns the oldest message between an isolated node and any other node.
    fn oldest_cut_off(&self) -> Option<MessageName> {
        self.run.cluster().message_names().into_iter().find(|name| {
            let Route { from, to, .. } = name.route;
            from != to && (self.isolated.contains(&from) || self.isolated.contains(&to))
        })
    }
}

impl<A: Drawn> Game for Nodes<A> {
    fn moves(&self) -> Vec<Move> {
        let cluster = self.run.cluster();
        let offer = |event| {
            let (actor, label) = match event {
                Event::Timeout(id) => (Some(id), "Time out"),
                Event::Heartbeat(id) => (Some(id), "Heartbeat"),
                Event::Propose(id) => (Some(id), A::PROPOSE),
                Event::Restart(id) => (Some(id), "Restart"),
                Event::Deliver(_) => (None, "Deliver"),
                Event::Drop(_) => (None, "Drop"),
                Event::Duplicate(_) => (None, "Duplicate"),
            };
            let says = cluster.announce(event)?;
            Some(Move { name: event.to_string(), actor, label: label.to_owned(), says })
        };
        let connections = (0..NODES).map(|id| self.connection_move(id));
        cluster.events().into_iter().filter_map(offer).chain(connections).collect()
    }

    fn play(&mut self, name: &str) -> Option<Step> {
        let Some(id) = (0..NODES).find(|&id| self.connection_move(id).name == name) else {
            return self.apply(self.run.cluster().event_named(name)?);
        };
        let Move { name, says, .. } = self.connection_move(id);
        if !self.isolated.remove(&id) {
            self.isolated.insert(id);
        }
        Some(Step { name, says, ..Step::default() })
    }

    fn drop_cut_off(&mut self, step: &mut Step) {
        let mut count = 0;
        while let Some(loss) = self.oldest_cut_off().and_then(|it| self.apply(Event::Drop(it))) {
            step.actions.extend(loss.actions);
            step.difference = step.difference.take().or(loss.difference);
            count += 1;
        }
        if count > 0 {
            let noun = if count == 1 { "message" } else { "messages" };
            step.says += &format!(". The isolation drops {count} {noun}");
        }
    }

    /// A link may isolate a node twice. The second name stands for no move.
    fn is_shortcut(&self, name: &str) -> bool {
        let is_repeated = self.isolated.iter().any(|id| name == format!("isolate-{id}"));
        is_repeated || ["quiet", "drop-outdated"].contains(&name)
    }

    fn next_move_of(&self, shortcut: &str) -> Option<String> {
        let cluster = self.run.cluster();
        let is_outdated = |it: &_| A::is_outdated(it, &cluster.nodes()[A::route(it).to]);
        let names = cluster.message_names();
        let event = match shortcut {
            "quiet" => Event::Deliver(*names.first()?),
            "drop-outdated" => Event::Drop(names[cluster.network().iter().position(is_outdated)?]),
            _ => return None,
        };
        Some(event.to_string())
    }

    fn suggestion(&self, _: usize) -> Option<String> {
        let cluster = self.run.cluster();
        let oldest = cluster.message_names().first().copied().map(Event::Deliver);
        let connected = (0..NODES).filter(|id| !self.isolated.contains(id));
        let connected: Vec<_> = connected.map(|id| &cluster.nodes()[id]).collect();
        // A minority can make no progress.
        let event = oldest.or(A::when_quiet(&connected).filter(|_| connected.len() > NODES / 2))?;
        cluster.events().contains(&event).then(|| event.to_string())
    }

    fn invariants(&self) -> Vec<(&'static str, bool)> {
        A::invariants_of_run(&self.run)
    }

    fn near_miss(&self, invariant: &str) -> Option<String> {
        A::near_miss(&self.run, invariant)
    }

    fn scene(&self) -> Value {
        let cluster = self.run.cluster();
        let nodes: Vec<_> = cluster.nodes().iter().map(|node| A::node(&self.run, node)).collect();
        let in_flight = cluster.network().iter().zip(cluster.message_names()).zip(&self.serials);
        let messages = in_flight.map(|((message, name), serial)| {
            json!({
                "name": name.to_string(),
                "serial": serial,
                "from": name.route.from,
                "to": name.route.to,
                "kind": name.route.kind,
                "tag": A::tag(message),
                "says": A::describe_message(message),
                "outdated": A::is_outdated(message, &cluster.nodes()[name.route.to]),
            })
        });
        let mut messages: Vec<_> = messages.collect();
        messages.sort_by_key(|message| message["outdated"] == true);
        json!({
            "kind": "cluster",
            "noun": A::NODE,
            "caption": A::CELLS,
            "nodes": nodes,
            "isolated": self.isolated,
            "messages": messages,
        })
    }
}

/// Lists the numbers of some nodes.
fn list<'a>(ids: impl IntoIterator<Item = &'a usize>) -> String {
    let ids: Vec<_> = ids.into_iter().map(ToString::to_string).collect();
    if ids.is_empty() { "none".to_owned() } else { ids.join(", ") }
}
