//! Steps the Raft model through the events of an etcd trace.

use std::collections::BTreeMap;
use std::fmt::Debug;

use bisim_models::common::{Params, Preset, Spec as _};
use bisim_models::raft::{
    Action, Constants, Index, Message, Raft, ServerId, State, Term, last_index,
};

use super::disk::Disk;
use super::event::{Event, Id, Msg, Name, Status};

pub(super) const MERGE: &str = "merge the traces of all nodes, sorted by time";

/// The reason why validation stops at an event.
pub(super) enum Stop {
    Violated(String),
    /// The event receives a message that its sender, the given node, has not sent.
    Unsent(Id, String),
    /// The model cannot express the event.
    Undecided(String),
    Malformed(String),
}

/// The state of an etcd node that the model does not track.
#[derive(Default)]
pub(super) struct Node {
    /// `None` until the node takes part. The model has no step from candidate back to follower, so
    /// a candidate of the model may stand for a follower.
    pub(super) status: Option<Status>,
    /// True from a restart until the node has loaded its state.
    pub(super) loads: bool,
    /// The request that the node handles, with the node's commit index when it arrived.
    pub(super) request: Option<(Msg, u64)>,
    /// The numbers of normal entries and of membership changes that the leader has yet to append.
    pub(super) proposed: (u64, u64),
    /// The candidate's vote for itself, kept until the trace shows the node sending it.
    pub(super) own_vote: Option<Message>,
    pub(super) disk: Disk,
}

/// A message in the network.
pub(super) struct Sent {
    /// The trace line at which the message was first sent.
    pub(super) line: usize,
    /// The model's message; `None` if the receiver can learn only a term from it.
    pub(super) model: Option<Message>,
}

pub(super) struct Run {
    model: Raft,
    /// The state of the model. Between events its messages are in `sent`.
    pub(super) state: State,
    /// The sorted ids of the members. The model's server `i` is the node `ids[i]`.
    pub(super) ids: Vec<Id>,
    pub(super) nodes: Vec<Node>,
    /// The last index at the start, which is the model's index 0.
    pub(super) base: u64,
    /// The term of the entry at index `base`, once a message has revealed it.
    pub(super) base_term: Option<u64>,
    /// All messages so far: the network may deliver each any number of times.
    pub(super) sent: BTreeMap<Msg, Sent>,
    /// The line of a restart after which the trace does not determine the node's log.
    pub(super) guessed: Option<usize>,
    highest_term: u64,
    /// True once a leader has proposed a change of members.
    changes_members: bool,
}

/// Compares a field of an event with the model's.
pub(super) fn expect<T: PartialEq + Debug>(field: &str, logged: T, model: T) -> Result<(), Stop> {
    if logged == model {
        return Ok(());
    }
    Err(Stop::Violated(format!("{field} is {logged:?} in the trace, and {model:?} in the model")))
}

pub(super) fn require(holds: bool, otherwise: &str) -> Result<(), Stop> {
    if holds { Ok(()) } else { Err(Stop::Violated(otherwise.to_owned())) }
}

fn other_members() -> Stop {
    Stop::Undecided("the members change, and the model has fixed members".to_owned())
}

impl Run {
    /// Starts a run with the members and the log of the first candidate.
    pub(super) fn new(first: &Event) -> Result<Self, String> {
        if first.name != Name::BecomeCandidate {
            return Err(format!(
                "no election precedes this event: record from the start, and {MERGE}"
            ));
        }
        let (ids, most) = (first.conf[0].clone(), Constants::SERVERS);
        if !(1..=most).contains(&ids.len()) {
            return Err(format!(
                "there are {} voters, but the model supports 1 to {most}",
                ids.len()
            ));
        }
        let params = Params::preset(Raft::PARAMETERS, Preset::Standard)
            .with("servers", ids.len() as u32)
            .with("max_entries", Index::MAX.into());
        let extensions = ["hardened", "step_down", "sync", "snapshots"];
        let params = extensions.iter().fold(params, |params, name| params.with(name, 1));
        let model = Raft::new(&params).map_err(|why| why.to_string())?;
        Ok(Self {
            state: model.initial().swap_remove(0),
            model,
            nodes: ids.iter().map(|_| Node::default()).collect(),
            ids,
            base: first.log,
            base_term: None,
            sent: BTreeMap::new(),
            guessed: None,
            highest_term: 0,
            changes_members: false,
        })
    }

    /// Takes the model's steps for `event`, and checks the state that the event reports.
    pub(super) fn follow(&mut self, event: &Event) -> Result<(), Stop> {
        let i = match self.server(event.nid) {
            Ok(i) if self.node(i).status.is_some() => i,
            _ if event.is_setup() => return Ok(()),
            server => self.join(server?, event)?,
        };
        self.handle(i, event).map_err(|stop| match (stop, self.guessed) {
            (Stop::Violated(why), Some(line)) => Stop::Undecided(format!(
                "{why}; but the trace does not say which log survived the restart in line {line}"
            )),
            (stop, _) => stop,
        })?;
        self.highest_term = self.highest_term.max(event.state.term);
        Ok(())
    }

    /// Gives a server the term and the vote with which its node starts.
    fn join(&mut self, i: ServerId, event: &Event) -> Result<ServerId, Stop> {
        if event.log != self.base {
            return Err(Stop::Undecided(format!(
                "the node starts at index {} and the first candidate at {}: the model needs \
                 equal logs",
                event.log, self.base
            )));
        }
        let campaigns = event.name == Name::BecomeCandidate;
        let term = Term::try_from(event.state.term.saturating_sub(campaigns.into()));
        let vote = self.server(event.state.vote).ok().filter(|_| !campaigns);
        let durable = &mut self.state.server_mut(i).durable;
        durable.current_term = term
            .map_err(|_| Stop::Undecided(format!("the model's highest term is {}", Term::MAX)))?;
        durable.voted_for = vote;
        self.node(i).status = Some(Status::Follower);
        self.write(i, event.line);
        Ok(i)
    }

    fn handle(&mut self, i: ServerId, event: &Event) -> Result<(), Stop> {
        // Check the voters only at events that need a majority: they differ during a log replay.
        let counts = matches!(event.name, Name::BecomeLeader | Name::Commit);
        if counts && (event.conf[0] != self.ids || !event.conf[1].is_empty()) {
            return Err(other_members());
        }
        match event.name {
            Name::InitState => {
                self.node(i).loads = true;
                return Ok(());
            }
            Name::ApplyConfChange => {
                let stays = event.prop.as_ref().is_none_or(|prop| prop.cc.newconf == self.ids);
                return if self.changes_members && !stays { Err(other_members()) } else { Ok(()) };
            }
            Name::Send => return self.send(i, event),
            Name::Receive => return self.receive(i, event),
            Name::Ready => self.write(i, event.line),
            Name::BecomeFollower if self.node(i).loads => self.restart(i, event)?,
            Name::BecomeFollower => self.become_follower(i, event.state.term)?,
            Name::BecomeCandidate => {
                self.step(&Action::Timeout { i })?;
                self.vote_for_itself(i)?;
                self.node(i).status = Some(Status::Candidate);
            }
            Name::BecomeLeader => {
                let was = self.node(i).status.replace(Status::Leader);
                require(was == Some(Status::Candidate), "the node is not a candidate")?;
                self.step(&Action::BecomeLeader { i })?;
                self.node(i).proposed = (0, 0);
            }
            Name::Replicate | Name::ChangeConf if !self.leads(i, event.state.term) => {
                require(false, "the node is not the leader of that term")?;
            }
            Name::Replicate => self.node(i).proposed.0 += 1,
            Name::ChangeConf => {
                self.node(i).proposed.1 += 1;
                self.changes_members = true;
            }
            Name::Commit => self.step(&Action::AdvanceCommitIndex { i })?,
        }
        self.compare(i, event)
    }

    /// Makes server `i` a follower in `term`. The node may have learned the term from a pre-vote,
    /// which the trace omits, so the model reaches it by timeouts and requests no votes.
    fn become_follower(&mut self, i: ServerId, term: u64) -> Result<(), Stop> {
        let all_joined = self.nodes.iter().all(|node| node.status.is_some());
        require(term <= self.highest_term || !all_joined, "no node has had that term")?;
        if self.node(i).status.replace(Status::Follower) == Some(Status::Leader) {
            self.step(&Action::StepDown { i })?;
        }
        (self.term(i)..term).try_for_each(|_| self.step(&Action::Timeout { i }))
    }

    /// Compares the state that an event reports with the model's.
    pub(super) fn compare(&mut self, i: ServerId, event: &Event) -> Result<(), Stop> {
        let status = self.node(i).status.get_or_insert(Status::Follower);
        // No event marks the start of a pre-vote.
        if event.role == Status::PreCandidate && *status != Status::Leader {
            *status = Status::PreCandidate;
        }
        expect("role", event.role, *status)?;
        let server = self.state.server(i);
        expect("term", event.state.term, self.term(i))?;
        expect("vote", event.state.vote.0, self.vote(server.durable.voted_for).0)?;
        expect("log", event.log, self.last_index(i))?;
        self.expect_index("commit", event.state.commit, server.volatile.commit_index)
    }

    /// Compares a logged index with the model's. The model's 0 matches any index up to `base`.
    pub(super) fn expect_index(&self, field: &str, logged: u64, model: Index) -> Result<(), Stop> {
        if model == 0 && logged <= self.base {
            return Ok(());
        }
        expect(field, logged, self.absolute(model))
    }

    pub(super) fn step(&mut self, action: &Action) -> Result<(), Stop> {
        self.state = self.model.step(&self.state, action).map_err(|guard| match guard.limit() {
            Some(_) => Stop::Undecided(format!("a limit of the model: {guard}")),
            None => Stop::Violated(guard.to_string()),
        })?;
        Ok(())
    }

    /// Takes the message that the last step has sent out of the model's network.
    pub(super) fn outgoing(&mut self) -> Option<Message> {
        let messages = std::mem::take(&mut self.state.messages);
        messages.iter().next().map(|(m, _)| m.clone())
    }

    /// Delivers a copy of a message that the model has sent, and returns the response.
    pub(super) fn deliver(&mut self, m: Option<Message>) -> Result<Option<Message>, Stop> {
        let Some(m) = m else { return Ok(None) };
        self.state.send(m.clone());
        while self.state.messages.contains(&m) {
            self.step(&Action::Receive { m: m.clone() })?;
        }
        Ok(self.outgoing())
    }

    pub(super) fn server(&self, id: Id) -> Result<ServerId, Stop> {
        self.ids.binary_search(&id).map(|i| i as ServerId).map_err(|_| {
            Stop::Undecided(format!(
                "node {} is not a voter, and the model has fixed members",
                id.0
            ))
        })
    }

    pub(super) fn node(&mut self, i: ServerId) -> &mut Node {
        &mut self.nodes[usize::from(i)]
    }

    pub(super) fn leads(&self, i: ServerId, term: u64) -> bool {
        self.nodes[usize::from(i)].status == Some(Status::Leader) && self.term(i) == term
    }

    pub(super) fn term(&self, i: ServerId) -> u64 {
        self.state.server(i).durable.current_term.into()
    }

    pub(super) fn vote(&self, voted_for: Option<ServerId>) -> Id {
        voted_for.map_or(Id(0), |j| self.ids[usize::from(j)])
    }

    pub(super) fn last_index(&self, i: ServerId) -> u64 {
        self.absolute(last_index(&self.state.server(i).durable.log))
    }

    /// Converts an index of the model to one of the trace.
    pub(super) fn absolute(&self, index: Index) -> u64 {
        self.base.saturating_add(index.into())
    }

    /// Converts an index of the trace to one of the model. No log reaches the largest index.
    pub(super) fn relative(&self, index: u64) -> Index {
        index.saturating_sub(self.base).try_into().unwrap_or(Index::MAX)
    }
}
