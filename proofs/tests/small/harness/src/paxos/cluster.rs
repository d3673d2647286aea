//! Nodes of Paxos whose messages are opaque, and the properties that their callers can see.

use std::any::Any;
use std::ops::Range;
use std::rc::Rc;

use super::{Message, New, Subject};
use crate::run::caught;
use crate::watchdog::beat;

pub(super) const PROGRESS: &str = "progress";

/// The most proposals of a node without faults. That suffices to outbid every earlier ballot.
const ATTEMPTS: usize = 200;
/// The most messages that one proposal may cause.
const MESSAGES: usize = 1_000;

/// A violated property.
#[derive(Clone)]
pub(super) struct Harm {
    pub(super) property: &'static str,
    pub(super) why: String,
}

/// A lost message is one that no event delivers, and a duplicate is one that two events deliver.
#[derive(Clone, Copy)]
pub(super) enum Action {
    Propose(usize, char),
    Restart(usize),
    Deliver(Origin),
}

/// The name of the event that has sent a message, and the message's position among its siblings.
type Origin = (u32, usize);

/// An action with a name, which stays the same when shrinking removes other events.
pub(super) type Event = (u32, Action);

pub(super) struct Cluster {
    nodes: Vec<Box<dyn Subject>>,
    /// Every message so far, with its receiver, in ascending order of origin.
    messages: Vec<(Origin, usize, Rc<dyn Message>)>,
    /// Every event so far, in ascending order of name.
    events: Vec<Event>,
    /// For each event, the value that its node has learned in it.
    learned: Vec<Option<char>>,
    /// The number of events before the faults ended.
    faulty_events: usize,
    proposed: Vec<char>,
    /// The first node that has learned a value, and that value.
    decision: Option<(usize, char)>,
}

impl Cluster {
    pub(super) fn new(new: New, size: usize) -> Self {
        let nodes = (0..size).map(|id| new(id, size)).collect();
        let (messages, events, learned, proposed) = Default::default();
        Self { nodes, messages, events, learned, faulty_events: 0, proposed, decision: None }
    }

    pub(super) fn size(&self) -> usize {
        self.nodes.len()
    }

    /// Returns the number of messages that have been sent.
    fn sent(&self) -> usize {
        self.messages.len()
    }

    pub(super) fn has_decided(&self) -> bool {
        self.decision.is_some()
    }

    /// Returns the events so far, or only those before the faults ended.
    pub(super) fn events(&self, only_faulty: bool) -> &[Event] {
        if only_faulty { &self.events[..self.faulty_events] } else { &self.events }
    }

    /// Returns the action that gives a node the next letter.
    pub(super) fn proposal(&self, node: usize) -> Action {
        Action::Propose(node, char::from(b'A' + (self.proposed.len() % 26) as u8))
    }

    /// Returns the action that delivers the message with this index, in the order of sending.
    pub(super) fn delivery(&self, index: usize) -> Action {
        Action::Deliver(self.messages[index].0)
    }

    pub(super) fn receiver(&self, index: usize) -> u64 {
        self.messages[index].1 as u64
    }

    /// Returns whether a message is the only one that its event has sent.
    pub(super) fn is_reply(&self, index: usize) -> bool {
        let is_first = |index: usize| self.messages.get(index).is_none_or(|it| it.0.1 == 0);
        is_first(index) && is_first(index + 1)
    }

    /// Applies an action under a new name, and returns the indices of the messages that it sends.
    pub(super) fn apply(&mut self, action: Action) -> Result<Range<usize>, Harm> {
        let first = self.sent();
        self.replay((self.events.last().map_or(0, |(name, _)| name + 1), action))?;
        Ok(first..self.sent())
    }

    /// Applies an event, and checks the safety properties. A message that was not sent is skipped.
    pub(super) fn replay(&mut self, (name, action): Event) -> Result<(), Harm> {
        let Some((id, message)) = self.target(action) else { return Ok(()) };
        self.events.push((name, action));
        self.learned.push(None);
        if let Action::Propose(_, value) = action {
            self.proposed.push(value);
        }
        let (size, node) = (self.size(), &mut self.nodes[id]);
        let before = node.chosen();
        beat(if message.is_some() { "`receive`" } else { "`propose` or `new`" });
        let sent = caught(|| match (action, message) {
            (_, Some(message)) => node.receive(&*message as &dyn Any),
            (Action::Propose(_, value), _) => node.propose(value),
            _ => {
                node.restart(id, size);
                Vec::new()
            }
        });
        let sent = sent.map_err(|why| Harm { property: "no call panics", why })?;
        let sent = sent.into_iter().filter(|(to, _)| *to < size).enumerate();
        self.messages.extend(sent.map(|(nth, (to, message))| ((name, nth), to, message)));

        let Some(value) = node.chosen().filter(|&it| Some(it) != before) else { return Ok(()) };
        self.learned[self.events.len() - 1] = Some(value);
        let (first, decided) = *self.decision.get_or_insert((id, value));
        if !self.proposed.contains(&value) {
            let why = format!("node {id} learns {value:?}, which no client has proposed");
            return Err(Harm { property: "validity", why });
        }
        if value != decided {
            let why = format!("node {id} learns {value}, but node {first} has learned {decided}");
            return Err(Harm { property: "agreement", why });
        }
        Ok(())
    }

    /// Returns the node of an action, and the message that it receives.
    fn target(&self, action: Action) -> Option<(usize, Option<Rc<dyn Message>>)> {
        match action {
            Action::Propose(id, _) | Action::Restart(id) => Some((id, None)),
            Action::Deliver(origin) => {
                let index = self.messages.binary_search_by_key(&origin, |it| it.0).ok()?;
                let (_, to, message) = &self.messages[index];
                Some((*to, Some(Rc::clone(message))))
            }
        }
    }

    /// Lets a bare majority decide. Then all earlier messages arrive, which shows any value that
    /// was chosen unnoticed. Finally every node must learn the value.
    pub(super) fn run_without_faults(&mut self) -> Result<(), Harm> {
        self.faulty_events = self.events.len();
        let (size, earlier) = (self.size(), self.sent());
        self.apply(Action::Restart(0))?;
        self.propose_until_learned(0, size / 2 + 1)?;
        (0..earlier).try_for_each(|index| self.apply(self.delivery(index)).map(drop))?;
        (0..size).try_for_each(|id| self.propose_until_learned(id, size))
    }

    /// Delivers every new message for the nodes below `connected`, after each proposal of one node.
    fn propose_until_learned(&mut self, id: usize, connected: usize) -> Result<(), Harm> {
        let stuck = |why| {
            let last = connected - 1;
            let why = format!("the faults end, and nodes 0 to {last} are connected, but {why}");
            Err(Harm { property: PROGRESS, why })
        };
        for _ in 0..ATTEMPTS {
            if self.nodes[id].chosen().is_some() {
                return Ok(());
            }
            let first = self.apply(self.proposal(id))?.start;
            let mut next = first;
            while next < self.sent() {
                if next > first + MESSAGES {
                    return stuck(format!("one proposal causes more than {MESSAGES} messages"));
                }
                if self.messages[next].1 < connected {
                    self.apply(self.delivery(next))?;
                }
                next += 1;
            }
        }
        stuck(format!("node {id} proposes {ATTEMPTS} times and learns nothing"))
    }

    /// Writes one line for each of the [`events`](Self::events).
    pub(super) fn describe(&self, only_faulty: bool) -> String {
        let mut text = String::new();
        for (index, &(_, action)) in self.events(only_faulty).iter().enumerate() {
            let (id, message) = self.target(action).expect("the event has happened");
            let verb = match (action, message) {
                (_, Some(message)) => format!("receives {message:?}"),
                (Action::Propose(_, value), _) => format!("proposes {value}"),
                _ => "restarts".to_owned(),
            };
            let learns = self.learned[index].map(|value| format!(", and learns {value}"));
            text += &format!("{:>4}  node {id} {verb}{}\n", index + 1, learns.unwrap_or_default());
        }
        text
    }
}
