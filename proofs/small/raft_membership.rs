//! Raft's changes of members: Stateright searches the model, and proptest runs the code beside it.
//!
//! The logs of code and model must be equal after each step. The model may be ahead in who leads
//! and in what is committed, so it never obliges a server to act. The test adds those rules, and
//! the ones for timers, replies and `nextIndex`. A restart keeps all of `durable`.
//!
//! Each run ends without faults, though some servers may stay stopped. The others must then add a
//! server, remove their leader and commit a command. Scripts play the runs of the chapter.

#[path = "../../impls/small/raft_membership.rs"]
pub mod code;
#[path = "../../models/small/raft_membership.rs"]
pub mod model;

use std::fmt::{self, Debug};
use std::{cell::RefCell, mem, panic, vec};

use code::{Body, Content, Durable, Output, Progress, Refusal, Role};
use model::{Id, Index, RaftMembership, Servers, State, Step, Term, last_entry, last_voters};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use stateright::{Checker, Expectation, HasDiscoveries, Model, Property};

// 1. The search.

#[test]
fn raft_membership_model_is_safe() {
    let set = |ids: &[Id]| Servers::of(ids.iter().copied());
    let search = |servers, founders, candidates: &[&[Id]], changing, max_commands, max_entries| {
        let (founders, changing) = (Servers::of(0..founders), set(changing));
        let candidates = candidates.iter().map(|ids| set(ids)).collect();
        RaftMembership { servers, founders, candidates, changing, max_commands, max_entries }
    };
    let searches = [
        // The bug of 2015 needs three terms, and four founders. Here two leaders remove a server.
        search(4, 4, &[&[0], &[1], &[0]], &[0, 2, 3], 1, 4),
        // Here they may add different servers.
        search(6, 4, &[&[0], &[1], &[0]], &[3, 4, 5], 1, 2),
        // Any server may campaign, leave and return.
        search(3, 3, &[&[0, 1, 2], &[0, 1, 2]], &[0, 1, 2], 2, 4),
        // A new server catches up, joins and may lead.
        search(4, 3, &[&[0], &[1, 2, 3]], &[0, 1, 2, 3], 2, 4),
        // Figure 8 of the Raft paper needs four terms.
        search(3, 3, &[&[0], &[1], &[0], &[1]], &[0], 1, 2),
    ];
    for raft in searches {
        let checker = raft.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
        let raft = checker.model();
        for property in invariants(raft) {
            let Some(path) = checker.discovery(property.name) else { continue };
            let steps = describe_path(raft, &property, &path.into_vec());
            panic!(
                "{:?} counterexample\nThe founders are {:?}.{steps}",
                property.name, raft.founders
            );
        }
        checker.assert_properties();
        let RaftMembership { servers, founders, candidates, max_entries, .. } = raft;
        let (states, terms) = (checker.unique_state_count(), candidates.len());
        let cluster = format!("{servers} servers, {} founders", founders.ids().count());
        println!("{states} states: {cluster}, {terms} terms, {max_entries} entries");
    }
}

fn invariants(raft: &RaftMembership) -> impl Iterator<Item = Property<RaftMembership>> {
    raft.properties().into_iter().filter(|it| it.expectation == Expectation::Always)
}

/// Describes each step of a path up to the first violation, with the election or commit it causes.
fn describe_path(
    raft: &RaftMembership,
    property: &Property<RaftMembership>,
    path: &[(State, Option<(Id, Step)>)],
) -> String {
    let mut text = String::new();
    let steps = path.windows(2).take_while(|pair| (property.condition)(raft, &pair[0].0));
    for (number, pair) in (1..).zip(steps) {
        let [(before, Some(action)), (after, _)] = pair else { break };
        text += &format!("\n{number:>4}  {}", raft.format_action(action));
        for leader @ model::Leader { id, term, log, .. } in &after.leaders {
            let old = before.leaders.iter().find(|it| (it.id, it.term) == (*id, *term));
            let index = leader.committed().len();
            if old.is_none() {
                let terms: Vec<Term> = log.iter().map(|entry| entry.term).collect();
                text += &format!(", so server {id} leads term {term} with the log {terms:?}");
            } else if old.is_some_and(|old| old.committed().len() < index) {
                text += &format!(", so server {id} commits index {index}");
            }
        }
    }
    text
}

// 2. The mapping.

/// A command names the term and the index at which it was proposed, so a mix-up shows.
type Command = (Term, Index);
type Entry = code::Entry<Command>;
type Message = code::Message<Command>;
type Node = code::Node<Command>;

/// The cause of a step of one server.
#[derive(Clone, Debug)]
enum Input {
    Timeout,
    MissLeader,
    Heartbeat,
    Propose,
    Add(Id),
    Remove(Id),
    Restart,
    Receive(Message),
}

/// Gives an input to a real server.
fn call(node: &mut Node, input: &Input) -> Result<Output<Command>, Refusal> {
    match input {
        Input::Timeout => return Ok(node.timeout()),
        Input::Heartbeat => return Ok(node.heartbeat()),
        Input::Propose => return node.propose((node.durable.term, node.durable.log.len() + 1)),
        Input::Add(id) => return node.add_voter(*id),
        Input::Remove(id) => return node.remove_voter(*id),
        Input::Receive(message) => return Ok(node.receive(message.clone())),
        Input::MissLeader => node.miss_leader(),
        Input::Restart => *node = Node::new(node.id, node.durable.clone()),
    }
    Ok(Output { messages: Vec::new(), reset_timer: false })
}

/// Maps real entries to those of the model.
fn abstraction(log: &[Entry]) -> Vec<model::Entry> {
    let content = |entry: &Entry| match &entry.content {
        Content::Voters(voters) => model::Content::Voters(Servers::of(voters.iter().copied())),
        Content::Command(_) | Content::Blank => model::Content::Command,
    };
    log.iter().map(|entry| model::Entry { term: entry.term, content: content(entry) }).collect()
}

/// A run of the model.
struct Mapping {
    raft: RaftMembership,
    state: State,
}

impl Mapping {
    /// Takes the model's steps for an input that the code has accepted. The model must allow them.
    fn follow(&mut self, real: &Transition) -> Checked {
        let (id, me) = (real.old.id, &self.state.servers[real.old.id]);
        let voters = self.raft.voters(&me.log).ids();
        let change = |voters| Some(Step::Append(model::Content::Voters(voters)));
        let step = match (real.input, real.reply()) {
            _ if real.campaigns() => Some(Step::Campaign { term: real.term() }),
            (Input::Propose, _) => Some(Step::Append(model::Content::Command)),
            (&Input::Add(other), _) => change(Servers::of(voters.chain([other]))),
            (&Input::Remove(other), _) => change(Servers::of(voters.filter(|&id| id != other))),
            // A vote is no step if it is a repetition, or if the campaign is over in the model.
            (Input::Receive(request), Some(Body::Vote { granted: true })) => {
                let candidate = &self.state.servers[request.from];
                let is_open = candidate.is_candidate() && candidate.term == request.term;
                let counts = is_open && !candidate.votes.contains(id);
                counts.then_some(Step::Vote { candidate: request.from })
            }
            // An acknowledgement is no step if the server had those entries of that leader before.
            (Input::Receive(request), Some(Body::Appended { match_index: Some(index) })) => {
                let leader = self.state.leaders.iter().find(|it| it.term == request.term);
                let entries = leader.and_then(|leader| leader.log.get(..index));
                let is_known = entries.is_some_and(|entries| me.log.starts_with(entries));
                (!is_known).then_some(Step::Store { term: request.term, index })
            }
            _ => None,
        };
        let blank = real.wins().then_some(Step::Append(model::Content::Command));
        for action in step.into_iter().chain(blank).map(|step| (id, step)) {
            let Some(next) = self.raft.next_state(&self.state, action) else {
                let step = self.raft.format_action(&action);
                return Err(format!(
                    "the model forbids a step of the code. Either may be wrong.\n{step}"
                ));
            };
            self.state = next;
        }
        // The runs reach sizes that the searches do not, so they test the invariants too.
        match invariants(&self.raft).find(|it| !(it.condition)(&self.raft, &self.state)) {
            Some(Property { name, .. }) => Err(format!("code and model both violate {name:?}")),
            None => Ok(()),
        }
    }

    /// Compares a real server with the model.
    fn compare(&self, node: &Node) -> Checked {
        let log = abstraction(&node.durable.log);
        compare("the log", &log, &self.state.servers[node.id].log)?;
        // A joiner does not know the founders.
        let founders = Servers::of(node.durable.founders.iter().copied());
        compare("the voters", voters(node), last_voters(&log).unwrap_or(founders))?;
        let (found, due) = (&log[..node.commit_index], self.committed());
        compare("the committed entries", found, &due[..due.len().min(found.len())])
    }

    fn committed(&self) -> &[model::Entry] {
        let prefixes = self.state.leaders.iter().map(model::Leader::committed);
        prefixes.max_by_key(|entries| entries.len()).unwrap_or_default()
    }
}

/// A step of a real server. Its methods state the rules that the model leaves out.
#[derive(Clone, Copy)]
struct Transition<'a> {
    old: &'a Node,
    input: &'a Input,
    new: &'a Node,
}

impl Transition<'_> {
    /// Returns whether the input is a candidate's request, although there is a leader (4.2.3).
    fn is_disruption(&self) -> bool {
        matches!(self.input, Input::Receive(Message { body: Body::RequestVote { .. }, .. }))
            && (self.old.hears_leader || leads(self.old))
    }

    /// Returns whether the server must start an election.
    fn campaigns(&self) -> bool {
        matches!(self.input, Input::Timeout) && !leads(self.old) && !is_outside(self.old)
    }

    /// Returns the term that the server must have after the step.
    fn term(&self) -> Term {
        match self.input {
            Input::Receive(it) if !self.is_disruption() => it.term.max(self.old.durable.term),
            _ => self.old.durable.term + Term::from(self.campaigns()),
        }
    }

    /// Returns the sender and the body of the message, if it is of that term.
    fn current(&self) -> Option<(Id, &Body<Command>)> {
        let Input::Receive(message) = self.input else { return None };
        (message.term == self.term()).then_some((message.from, &message.body))
    }

    /// Returns the reply that the server owes, if any. Its configuration plays no part (4.1).
    fn reply(&self) -> Option<Body<Command>> {
        let Input::Receive(Message { from, term, body, .. }) = self.input else { return None };
        let (old, is_current) = (&self.old.durable, self.current().is_some());
        match *body {
            Body::RequestVote { last_term, last_index } if !self.is_disruption() => {
                let is_free = *term > old.term || old.voted_for.is_none_or(|id| id == *from);
                let is_up_to_date = (last_term, last_index) >= last_entry(&abstraction(&old.log));
                Some(Body::Vote { granted: is_current && is_free && is_up_to_date })
            }
            Body::AppendEntries { prev_index, prev_term, ref entries, .. } => {
                let is_stored = is_current && term_at(self.old, prev_index) == prev_term;
                Some(Body::Appended {
                    match_index: is_stored.then_some(prev_index + entries.len()),
                })
            }
            _ => None,
        }
    }

    /// Returns the server's votes after the step, if it is a candidate or has just won.
    fn votes(&self) -> Option<Servers> {
        let votes = votes(self.old).filter(|_| self.term() == self.old.durable.term);
        match (self.input, self.current()) {
            _ if self.campaigns() => Some(Servers::of([self.old.id])),
            (Input::Restart, _) | (_, Some((_, Body::AppendEntries { .. }))) => None,
            (_, Some((from, Body::Vote { granted: true }))) => {
                Some(Servers::of(votes?.ids().chain([from])))
            }
            _ => votes,
        }
    }

    fn wins(&self) -> bool {
        self.votes().is_some_and(|votes| votes.is_majority_of(voters(self.old)))
    }

    /// Returns the leader's due progress for a server. `next_index` is still that before the step.
    fn progress(&self, id: Id) -> Progress {
        let Some(mut progress) = follower(self.old, id) else {
            // A leader may start at any index.
            let next_index = follower(self.new, id).map_or(1, |it| it.next_index);
            return Progress { next_index, match_index: 0, has_responded: self.wins() };
        };
        match (self.input, self.current()) {
            (Input::Timeout, _) => progress.has_responded = false,
            (_, Some((from, Body::Appended { match_index }))) if from == id => {
                progress.has_responded = true;
                progress.match_index = progress.match_index.max(match_index.unwrap_or(0));
            }
            _ => {}
        }
        progress
    }

    /// Checks the server's term, vote and role.
    fn check_role(&self) -> Checked {
        let Self { old, input, new } = *self;
        expect("the term", new.durable.term, self.term())?;
        let earlier_vote = old.durable.voted_for.filter(|_| self.term() == old.durable.term);
        let (vote, hears_leader) = match (input, self.current()) {
            _ if self.campaigns() => (Some(old.id), false),
            (Input::Timeout | Input::MissLeader | Input::Restart, _) => (earlier_vote, false),
            // The model has no vote after a stored entry of the same term.
            (_, Some((from, Body::AppendEntries { .. }))) => (earlier_vote.or(Some(from)), true),
            (_, Some((from, _))) if self.reply() == Some(Body::Vote { granted: true }) => {
                (Some(from), false)
            }
            _ => (earlier_vote, old.hears_leader),
        };
        expect("the vote", new.durable.voted_for, vote)?;
        expect("whether the server hears a leader", new.hears_leader, hears_leader)?;

        let has_responded = |id| follower(old, id).is_none_or(|it| it.has_responded);
        let keeps_leading = match input {
            Input::Restart => false,
            Input::Timeout => those(has_responded).is_majority_of(voters(old)),
            _ => self.term() == old.durable.term && !is_outside(new),
        };
        expect("whether the server leads", leads(new), self.wins() || leads(old) && keeps_leading)?;
        expect("a candidate's votes", votes(new), self.votes().filter(|_| !self.wins()))
    }

    /// Checks that the server commits as soon as it can know, and no sooner.
    fn check_commit_index(&self) -> Checked {
        let Self { old, input, new } = *self;
        let is_committed = |&index: &Index| {
            let stored = those(|id| id == new.id || self.progress(id).match_index >= index);
            term_at(new, index) == self.term() && stored.is_majority_of(voters(new))
        };
        let is_stored = matches!(self.reply(), Some(Body::Appended { match_index: Some(_) }));
        let due = match (input, self.current()) {
            (Input::Restart, _) => return expect("the commit index", new.commit_index, 0),
            (_, Some((_, Body::AppendEntries { prev_index, entries, commit, .. }))) => {
                is_stored.then_some((prev_index + entries.len()).min(*commit))
            }
            _ if self.wins() || leads(old) && self.term() == old.durable.term => {
                (old.commit_index + 1..=new.durable.log.len()).rfind(is_committed)
            }
            _ => None,
        };
        expect("the commit index", new.commit_index, old.commit_index.max(due.unwrap_or(0)))
    }

    /// Checks a leader's followers against Figure 2 of the Raft paper.
    fn check_followers(&self) -> Checked {
        let Role::Leader { followers } = &self.new.role else { return Ok(()) };
        let lacking =
            voters(self.new).ids().find(|id| *id != self.new.id && !followers.contains_key(id));
        expect("a voter that is no follower", lacking, None)?;
        for (&id, &found) in followers {
            let mut due = self.progress(id);
            match self.current().filter(|&(from, _)| from == id) {
                Some((_, Body::Appended { match_index: Some(_) })) => {
                    due.next_index = due.match_index + 1;
                }
                // After a rejection, the leader may go back by any distance, but not to a match.
                Some((_, Body::Appended { .. })) => {
                    due.next_index =
                        found.next_index.min(due.next_index - 1).max(due.match_index + 1);
                }
                _ => {}
            }
            expect("a follower's progress", found, due)?;
        }
        Ok(())
    }

    /// Checks that the reason of a refusal is true, and that a new voter has caught up (4.2.1).
    fn check_refusal(&self, refusal: Option<Refusal>) -> Checked {
        let Self { old, input, .. } = *self;
        let has_caught_up = |id| {
            follower(old, id)
                .is_some_and(|it| it.has_responded && it.match_index >= old.commit_index)
        };
        let is_right = match (refusal, input) {
            (None, &Input::Add(id)) => has_caught_up(id),
            (None, _) => true,
            (Some(Refusal::NotLeader), _) => !leads(old),
            (_, Input::Propose) => false,
            (Some(Refusal::NewLeader), _) => term_at(old, old.commit_index) < old.durable.term,
            (Some(Refusal::ChangePending), _) => is_changing(old),
            (Some(Refusal::CatchingUp), &Input::Add(id)) => !has_caught_up(id),
            (Some(Refusal::AlreadyVoter), &Input::Add(id)) => voters(old).contains(id),
            (Some(Refusal::NotVoter), &Input::Remove(id)) => !voters(old).contains(id),
            (Some(Refusal::LastVoter), &Input::Remove(id)) => voters(old) == Servers::of([id]),
            _ => false,
        };
        match refusal {
            _ if is_right => Ok(()),
            Some(reason) => Err(format!("the server refuses with {reason:?}, which is not true")),
            None => Err("this test expects that a new voter has caught up".to_owned()),
        }
    }

    /// Checks the timer and the messages against Figure 2.
    fn check_output(&self, output: &Output<Command>) -> Checked {
        let (Self { old, input, new }, reply) = (*self, self.reply());
        let restarts_timer = matches!(input, Input::Timeout)
            || matches!(self.current(), Some((_, Body::AppendEntries { .. })))
            || reply == Some(Body::Vote { granted: true });
        expect("restarting the election timer", output.reset_timer, restarts_timer)?;

        let receivers = Servers::of(output.messages.iter().map(|message| message.to));
        let due_receivers = match input {
            Input::Receive(request) if reply.is_some() => Servers::of([request.from]),
            _ if self.campaigns() || self.wins() => {
                those(|id| id != new.id && voters(old).contains(id))
            }
            Input::Heartbeat => those(|id| follower(new, id).is_some()),
            _ => receivers,
        };
        expect("the receivers", receivers, due_receivers)?;

        for message in &output.messages {
            let body = match (&reply, follower(new, message.to), &message.body) {
                (Some(reply), ..) => reply.clone(),
                (None, _, Body::Vote { .. }) if self.is_disruption() => {
                    Body::Vote { granted: false }
                }
                (None, _, Body::RequestVote { .. }) if self.campaigns() => {
                    let (last_term, last_index) = last_entry(&abstraction(&old.durable.log));
                    Body::RequestVote { last_term, last_index }
                }
                (None, Some(progress), Body::AppendEntries { entries, .. }) => {
                    let prev_index = progress.next_index - 1;
                    // The leader chooses the size of a batch, but must send a lacking entry.
                    let size = entries.len().clamp(1, code::MAX_ENTRIES.max(1));
                    let entries =
                        new.durable.log[prev_index..].iter().take(size).cloned().collect();
                    let (prev_term, commit) = (term_at(new, prev_index), new.commit_index);
                    Body::AppendEntries { prev_index, prev_term, entries, commit }
                }
                _ => return expect("a message", Some(message), None),
            };
            let due = Message { from: new.id, to: message.to, term: self.term(), body };
            expect("a message", message, &due)?;
        }
        Ok(())
    }
}

/// Checks a real step against the model, and against the rules that the model leaves out.
fn check(
    real: &Transition,
    result: &Result<Output<Command>, Refusal>,
    model: &mut Mapping,
) -> Checked {
    let node = real.new;
    real.check_role()?;
    if let Ok(output) = result {
        model.follow(real)?;
        real.check_output(output)?;
    }
    model.compare(node)?;
    // The model does not tell commands apart. A leader's first entry is blank.
    for (index, Entry { term, content }) in (1..).zip(&node.durable.log) {
        let is_first = term_at(node, index - 1) != *term;
        let due = if is_first { Content::Blank } else { Content::Command((*term, index)) };
        if !matches!(content, Content::Voters(_)) {
            expect("an entry", content, &due)?;
        }
    }
    expect("`committed`", node.committed(), &node.durable.log[..node.commit_index])?;
    real.check_refusal(result.as_ref().err().copied())?;
    real.check_commit_index()?;
    real.check_followers()
}

fn leads(node: &Node) -> bool {
    matches!(node.role, Role::Leader { .. })
}

fn follower(node: &Node, id: Id) -> Option<Progress> {
    let Role::Leader { followers } = &node.role else { return None };
    followers.get(&id).copied()
}

fn votes(node: &Node) -> Option<Servers> {
    let Role::Candidate { votes } = &node.role else { return None };
    Some(Servers::of(votes.iter().copied()))
}

fn voters(node: &Node) -> Servers {
    Servers::of(node.voters().iter().copied())
}

fn is_changing(node: &Node) -> bool {
    last_voters(&abstraction(&node.durable.log[node.commit_index..])).is_some()
}

fn is_outside(node: &Node) -> bool {
    !voters(node).contains(node.id) && !is_changing(node)
}

fn term_at(node: &Node, index: Index) -> Term {
    index.checked_sub(1).and_then(|offset| node.durable.log.get(offset)).map_or(0, |it| it.term)
}

/// Returns the servers for which a condition holds.
fn those(condition: impl Fn(Id) -> bool) -> Servers {
    Servers::of((0..SERVERS).filter(|&id| condition(id)))
}

type Checked<T = ()> = Result<T, String>;

/// Compares the code with the model.
fn compare<T: PartialEq + Debug>(what: &str, found: T, due: T) -> Checked {
    if found == due {
        return Ok(());
    }
    Err(format!(
        "code and model differ in {what}. Either may be wrong.\ncode:  {found:?}\nmodel: {due:?}"
    ))
}

/// Checks an expectation of this test, about something that the model leaves out.
fn expect<T: PartialEq + Debug>(what: &str, found: T, due: T) -> Checked {
    if found == due {
        return Ok(());
    }
    Err(format!("code and test differ in {what}.\ncode: {found:?}\ntest: {due:?}"))
}

/// Turns a panic into an error, so that it is reported with the steps that lead to it.
fn catch_panic<T>(step: impl FnOnce() -> Checked<T>) -> Checked<T> {
    panic::catch_unwind(panic::AssertUnwindSafe(step)).unwrap_or_else(|panic| {
        let why = panic.downcast_ref::<String>().map(String::as_str);
        Err(format!("this step panics: {}", why.or(panic.downcast_ref().copied()).unwrap_or("?")))
    })
}

// 3. The cluster.

const SERVERS: usize = 6;
/// The server that is added at the end of a run. No earlier event concerns it.
const SPARE: Id = SERVERS - 1;

/// The real servers and their network, beside a run of the model.
struct Cluster {
    nodes: Vec<Node>,
    /// The messages in flight, oldest first.
    network: Vec<Message>,
    /// A message arrives only if a group has its sender and its receiver.
    groups: Vec<Servers>,
    /// Without a model, a run goes on after a wrong step, until it does harm.
    model: Option<Mapping>,
    /// The entries that any real server has committed so far.
    committed: Vec<Entry>,
    trace: Vec<(Id, Input)>,
}

impl Cluster {
    /// Creates a cluster whose founders are the servers with an id below `founders`.
    fn new(founders: usize) -> Self {
        let durable = |id| {
            if id < founders {
                Durable::founder((0..founders).collect())
            } else {
                Durable::joiner()
            }
        };
        let nodes = (0..SERVERS).map(|id| Node::new(id, durable(id))).collect();
        // The bounds limit only a search, and not `next_state`.
        let founders = Servers::of(0..founders);
        let raft = RaftMembership { servers: SERVERS, founders, ..RaftMembership::default() };
        let model = Some(Mapping { state: raft.init_states().remove(0), raft });
        let groups = vec![Servers::of(0..SERVERS)];
        Self { nodes, network: Vec::new(), groups, model, committed: Vec::new(), trace: Vec::new() }
    }

    /// Gives an input to a server, checks its step, and sends its messages.
    fn give(&mut self, id: Id, input: Input) -> Checked {
        self.trace.push((id, input.clone()));
        catch_panic(|| {
            let (old, new) = (&self.nodes[id].clone(), &mut self.nodes[id]);
            let result = call(new, &input);
            if let Some(model) = &mut self.model {
                check(&Transition { old, input: &input, new }, &result, model)?;
            }
            for (index, (found, due)) in (1..).zip(new.committed().iter().zip(&self.committed)) {
                if found != due {
                    let (found, due) = (describe_entry(found), describe_entry(due));
                    return Err(format!("index {index} is committed as {due}, and now as {found}"));
                }
            }
            self.committed.extend(new.committed().iter().skip(self.committed.len()).cloned());
            self.network.extend(result.into_iter().flat_map(|output| output.messages));
            Ok(())
        })
    }

    fn deliver(&mut self, message: Message) -> Checked {
        let has_both = |group: &Servers| group.contains(message.from) && group.contains(message.to);
        if self.groups.iter().any(has_both) {
            self.give(message.to, Input::Receive(message))?;
        }
        Ok(())
    }

    /// Repeats a step of another run. If its message was not sent in this run, delivers the newest
    /// one of the same kind on the same link.
    fn repeat(&mut self, (id, input): &(Id, Input)) -> Checked {
        let Input::Receive(old) = input else { return self.give(*id, input.clone()) };
        let kind = |it: &Message| (it.from, it.to, mem::discriminant(&it.body));
        let similar = self.network.iter().filter(|it| kind(it) == kind(old));
        similar.max_by_key(|&it| it == old).cloned().map_or(Ok(()), |it| self.deliver(it))
    }

    /// Gives an input to a server, and then delivers messages in order until none is left.
    fn settle(&mut self, id: Id, input: Input) -> Checked {
        self.give(id, input)?;
        // Each server may have to go back through the whole log, and then receive it.
        for _ in 0..6 * SERVERS * (self.nodes[id].durable.log.len() + 2) {
            if self.network.is_empty() {
                return Ok(());
            }
            let message = self.network.remove(0);
            self.deliver(message)?;
        }
        Err("this test expects that the servers fall silent until the next timer".to_owned())
    }

    /// Returns the servers that are in a group, and fulfil a condition. The others stand still.
    fn running(&self, condition: impl Fn(&Node) -> bool) -> vec::IntoIter<Id> {
        let runs = |id| self.groups.iter().any(|group| group.contains(id));
        Vec::from_iter((0..SERVERS).filter(|&id| runs(id) && condition(&self.nodes[id])))
            .into_iter()
    }

    /// Lets an election timeout pass. Of the servers that hear no leader, only `first` times out.
    fn wait(&mut self, first: Id) -> Checked {
        self.running(|it| it.hears_leader).try_for_each(|id| self.give(id, Input::MissLeader))?;
        self.running(leads).try_for_each(|id| self.give(id, Input::Timeout))?;
        self.running(leads).try_for_each(|id| self.settle(id, Input::Heartbeat))?;
        // The first campaign may only tell the server the latest term.
        for _ in 0..2 {
            if self.running(|it| !it.hears_leader && !leads(it)).any(|id| id == first) {
                self.settle(first, Input::Timeout)?;
            }
        }
        Ok(())
    }

    /// Repeats a request until a leader commits it. Returns that leader.
    fn achieve(&mut self, request: Input) -> Checked<Id> {
        for turn in 0..3 * SERVERS {
            self.wait(turn % SERVERS)?;
            for id in self.running(leads) {
                let last_index = self.nodes[id].durable.log.len();
                self.settle(id, request.clone())?;
                if self.nodes[id].commit_index > last_index {
                    return Ok(id);
                }
            }
        }
        let running = Servers::of(self.running(|_| true));
        Err(format!("the servers {running:?} stall: no leader commits the request {request:?}"))
    }

    /// Ends the faults, except that some servers stop. Checks that the others make progress.
    fn recover(&mut self, stopped: Servers) -> Checked {
        self.network.clear();
        self.groups = vec![those(|id| !stopped.contains(id))];
        self.achieve(Input::Propose)?;
        let former = self.achieve(Input::Add(SPARE))?;
        self.achieve(Input::Remove(former))?;
        let leader = self.achieve(Input::Propose)?;

        // Each removed server may campaign, but the leader stays, and all its voters commit.
        let term = self.nodes[leader].durable.term;
        (0..SERVERS).try_for_each(|first| self.wait(first))?;
        let voters = voters(&self.nodes[leader]);
        for id in self.running(|it| voters.contains(it.id)) {
            expect("a voter's last term", self.nodes[id].durable.term, term)?;
            expect(
                "a voter's last commit index",
                self.nodes[id].commit_index,
                self.committed.len(),
            )?;
        }
        Ok(())
    }

    /// Returns those of some servers that can stop while the committed configuration, and each
    /// pending one, keeps a majority.
    fn dispensable(&self, servers: &[Id]) -> Servers {
        let founders = Servers::of(self.nodes[0].durable.founders.iter().copied());
        let mut needed = vec![last_voters(&abstraction(&self.committed)).unwrap_or(founders)];
        for node in &self.nodes {
            let log = &node.durable.log;
            let shared = log.iter().zip(&self.committed).take_while(|(a, b)| a == b).count();
            needed.extend(abstraction(&log[shared..]).chunks(1).filter_map(last_voters));
        }
        let mut stopped = Servers::default();
        for &id in servers {
            let running = those(|other| other != id && !stopped.contains(other));
            if needed.iter().all(|&voters| running.is_majority_of(voters)) {
                stopped = those(|other| !running.contains(other));
            }
        }
        stopped
    }

    fn counterexample(&self, why: &str) -> String {
        let founders = &self.nodes[0].durable.founders;
        let mut text = format!("counterexample with the founders {founders:?}:\n");
        for (number, (id, input)) in (1..).zip(&self.trace) {
            text += &format!("{number:>4}  server {id} {}\n", describe_input(input));
        }
        text + why
    }
}

fn describe_input(input: &Input) -> String {
    match input {
        Input::Timeout => "times out".to_owned(),
        Input::MissLeader => "has not heard from a leader for a while".to_owned(),
        Input::Heartbeat => "is due to send heartbeats".to_owned(),
        Input::Propose => "gets a command".to_owned(),
        Input::Add(id) => format!("is asked to add server {id}"),
        Input::Remove(id) => format!("is asked to remove server {id}"),
        Input::Restart => "restarts".to_owned(),
        Input::Receive(Message { from, term, body, .. }) => {
            let content = match body {
                Body::RequestVote { .. } => "a request for its vote".to_owned(),
                Body::Vote { granted: true } => "a vote".to_owned(),
                Body::AppendEntries { prev_index, entries, commit, .. } => {
                    let entries = Vec::from_iter(entries.iter().map(describe_entry)).join(", ");
                    format!("[{entries}] after index {prev_index}, and commit {commit},")
                }
                Body::Appended { match_index: Some(index) } => {
                    format!("an acknowledgement of index {index}")
                }
                Body::Vote { .. } | Body::Appended { .. } => "a refusal".to_owned(),
            };
            format!("receives {content} from server {from} in term {term}")
        }
    }
}

fn describe_entry(Entry { term, content }: &Entry) -> String {
    match content {
        Content::Command(_) => format!("a command of term {term}"),
        Content::Voters(voters) => format!("the voters {voters:?} of term {term}"),
        Content::Blank => format!("the blank of term {term}"),
    }
}

// 4. The property test.

/// An event in the cluster. A message that no event delivers is lost.
#[derive(Clone, Debug)]
enum Event {
    At(Id, Input),
    /// Gives an input to one of the servers that believe that they lead, counting round.
    AtLeader(usize, Input),
    /// Lets all servers miss their leader, and one of them time out.
    Silence(Id),
    /// From now on, loses the messages between these servers and the others.
    Split(Vec<Id>),
    /// Delivers a message, skipping `age` newer ones. A copy may stay in flight.
    Deliver {
        age: usize,
        stays: bool,
    },
}

/// The events of a run. A failure shows its steps instead, so this prints only their number.
struct Events(Vec<Event>);

impl Debug for Events {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{} events", self.0.len())
    }
}

/// Draws the number of founders, the events, and the servers that stop at the end if they can.
fn runs() -> impl Strategy<Value = (usize, Events, Vec<Id>)> {
    let id = || 0..SPARE;
    let request = prop_oneof![
        3 => Just(Input::Heartbeat),
        1 => Just(Input::Propose),
        4 => id().prop_map(Input::Add),
        2 => id().prop_map(Input::Remove),
    ];
    let fault = prop_oneof![Just(Input::Timeout), Just(Input::MissLeader), Just(Input::Restart)];
    let age = prop_oneof![8 => 0..4_usize, 1 => 0..100_usize];
    let delivery = (age, prop::bool::weighted(0.1));
    let event = prop_oneof![
        3 => (id(), fault).prop_map(|(id, input)| Event::At(id, input)),
        1 => (id(), request.clone()).prop_map(|(id, input)| Event::At(id, input)),
        20 => (id(), request).prop_map(|(nth, input)| Event::AtLeader(nth, input)),
        3 => id().prop_map(Event::Silence),
        2 => prop::collection::vec(id(), 0..3).prop_map(Event::Split),
        71 => delivery.prop_map(|(age, stays)| Event::Deliver { age, stays }),
    ];
    let events = prop::collection::vec(event, 0..1_000).prop_map(Events);
    (1..=SPARE, events, prop::collection::vec(id(), 0..12))
}

/// The things that a sample must reach during its faults.
const GOALS: [&str; 3] = ["commit an addition", "commit a removal", "overwrite a configuration"];

/// Runs a cluster beside the model. Returns whether it has reached each of the [`GOALS`].
fn run(cluster: &mut Cluster, events: Vec<Event>, stopping: &[Id]) -> Checked<[bool; 3]> {
    let mut size = cluster.nodes[0].voters().len();
    let [mut has_added, mut has_removed, mut has_overwritten] = [false; 3];
    for event in events {
        match event {
            Event::At(id, input) => cluster.give(id, input)?,
            Event::AtLeader(nth, input) => {
                let leader = cluster.nodes.iter().filter(|node| leads(node)).cycle().nth(nth);
                leader.map(|node| node.id).map_or(Ok(()), |id| cluster.give(id, input))?;
            }
            Event::Silence(id) => {
                let mut hearing = cluster.running(|node| node.hears_leader);
                hearing.try_for_each(|id| cluster.give(id, Input::MissLeader))?;
                cluster.give(id, Input::Timeout)?;
            }
            Event::Split(side) => {
                cluster.groups = vec![those(|id| !side.contains(&id)), Servers::of(side)];
            }
            Event::Deliver { age, stays } => {
                let network = &mut cluster.network;
                let Some(last) = network.len().checked_sub(1) else { continue };
                let at = last.saturating_sub(age);
                let message = if stays { network[at].clone() } else { network.remove(at) };
                let (id, old) = (message.to, abstraction(&cluster.nodes[message.to].durable.log));
                cluster.deliver(message)?;
                let new = abstraction(&cluster.nodes[id].durable.log);
                let kept = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
                has_overwritten |= last_voters(&old[kept..]).is_some();
            }
        }
    }
    for entry in &cluster.committed {
        let Content::Voters(voters) = &entry.content else { continue };
        has_added |= voters.len() > size;
        has_removed |= voters.len() < size;
        size = voters.len();
    }

    let (step, stopped) = (cluster.trace.len() + 1, cluster.dispensable(stopping));
    let note = format!("from step {step} on, the only fault is that {stopped:?} are stopped.\n");
    cluster.recover(stopped).map_err(|why| note + &why)?;
    Ok([has_added, has_removed, has_overwritten])
}

/// Deletes steps of a failed run for as long as the same check fails. Returns the counterexample.
fn shrink(founders: usize, mut cluster: Cluster, mut why: String) -> String {
    let mut old_len = usize::MAX;
    while cluster.trace.len() < old_len {
        old_len = cluster.trace.len();
        for at in (0..old_len).rev() {
            let rest = cluster.trace.iter().enumerate().filter(|&(other, _)| other != at);
            let mut shorter = Cluster::new(founders);
            let result = rest.map(|(_, step)| step).try_for_each(|step| shorter.repeat(step));
            if let Err(new) = result
                && why.lines().any(|line| new.lines().next() == Some(line))
            {
                (cluster, why) = (shorter, new);
            }
        }
    }
    cluster.counterexample(&why)
}

#[test]
fn raft_membership_code_follows_the_model() {
    let config = Config {
        cases: 500,
        // A deleted event changes the meaning of later ones, so `shrink` does better than proptest.
        max_shrink_iters: 0,
        rng_seed: RngSeed::Fixed(0),
        failure_persistence: None,
        ..Config::default()
    };
    let reached = RefCell::new(Vec::new());
    proptest!(config, |((founders, events, stopping) in runs())| {
        let mut cluster = Cluster::new(founders);
        let result = run(&mut cluster, events.0, &stopping);
        let goals = result.map_err(|why| TestCaseError::fail(shrink(founders, cluster, why)))?;
        reached.borrow_mut().push(goals);
    });
    let reached = reached.into_inner();
    let counts = [0, 1, 2].map(|goal| reached.iter().filter(|goals| goals[goal]).count());
    for (goal, count) in GOALS.into_iter().zip(counts) {
        assert!(count > 0, "the sample is vacuous: its runs never {goal}");
    }
    let (cases, [added, removed, overwritten]) = (reached.len(), counts);
    println!(
        "{cases} runs with faults; {added} add, {removed} remove, {overwritten} lose a change"
    );
}

// 5. The scripts.

/// Plays a script twice: first without the model, so that a wrong rule shows its harm.
fn play(founders: usize, script: fn(&mut Cluster) -> Checked) {
    let alone = Cluster { model: None, ..Cluster::new(founders) };
    for mut cluster in [alone, Cluster::new(founders)] {
        let result = script(&mut cluster).and_then(|()| cluster.recover(Servers::default()));
        result.unwrap_or_else(|why| panic!("{}", cluster.counterexample(&why)));
    }
}

impl Cluster {
    fn connect(&mut self, groups: &[&[Id]]) {
        self.groups = groups.iter().map(|ids| Servers::of(ids.iter().copied())).collect();
    }

    /// Lets a server campaign among its groups, up to three times. If it wins, its blank is lost.
    fn elect(&mut self, id: Id) -> Checked {
        self.running(|it| it.hears_leader).try_for_each(|id| self.give(id, Input::MissLeader))?;
        for _ in 0..3 {
            self.give(id, Input::Timeout)?;
            while let Some(message) = self.network.pop() {
                if leads(&self.nodes[id]) {
                    self.network.clear();
                    return Ok(());
                }
                self.deliver(message)?;
            }
        }
        Ok(())
    }

    /// While server 0 stands still, server 3 replaces server 2 in a cluster of three.
    fn replace_2_without_0(&mut self) -> Checked {
        self.connect(&[&[1, 2, 3]]);
        self.achieve(Input::Add(3))?;
        self.achieve(Input::Remove(2)).map(drop)
    }
}

#[test]
fn two_servers_do_not_join_at_once() {
    play(3, |cluster| {
        cluster.achieve(Input::Propose)?;
        cluster.connect(&[&[0, 3, 4], &[1, 2]]);
        for input in [Input::Add(3), Input::Add(4), Input::Heartbeat, Input::Add(3)] {
            cluster.settle(0, input)?;
        }
        cluster.elect(1)?;
        cluster.settle(1, Input::Heartbeat)
    });
}

#[test]
fn two_changes_do_not_overlap() {
    play(3, |cluster| {
        cluster.achieve(Input::Propose)?;
        cluster.connect(&[&[0], &[1, 2]]);
        cluster.settle(0, Input::Remove(1))?;
        cluster.settle(0, Input::Remove(2))?;
        cluster.elect(1)?;
        cluster.settle(1, Input::Heartbeat)
    });
}

#[test]
fn a_new_leader_commits_before_it_changes_the_members() {
    play(4, |cluster| {
        cluster.elect(0)?;
        cluster.connect(&[&[0], &[1, 2, 3]]);
        cluster.settle(0, Input::Remove(3))?;
        cluster.elect(1)?;
        cluster.connect(&[&[0, 2], &[1, 3]]);
        cluster.settle(1, Input::Remove(2))?;
        cluster.give(0, Input::Restart)?;
        cluster.elect(0)?;
        cluster.settle(0, Input::Heartbeat)
    });
}

#[test]
fn a_leader_that_has_missed_a_change_steps_down() {
    play(3, |cluster| {
        cluster.achieve(Input::Propose)?;
        cluster.replace_2_without_0()?;
        cluster.connect(&[&[0, 3]]);
        cluster.achieve(Input::Propose).map(drop)
    });
}

#[test]
fn a_removed_leader_that_reaches_one_voter_steps_down() {
    play(5, |cluster| {
        cluster.achieve(Input::Propose)?;
        cluster.connect(&[&[1, 2, 3]]);
        cluster.achieve(Input::Remove(0))?;
        cluster.connect(&[&[0, 4], &[2, 3, 4]]);
        cluster.achieve(Input::Propose).map(drop)
    });
}

#[test]
fn a_leader_that_reaches_one_of_three_followers_steps_down() {
    play(4, |cluster| {
        cluster.achieve(Input::Propose)?;
        cluster.connect(&[&[0, 1], &[1, 2, 3]]);
        cluster.achieve(Input::Propose).map(drop)
    });
}

#[test]
fn an_absent_server_is_not_added() {
    play(3, |cluster| {
        cluster.connect(&[&[0, 1]]);
        cluster.achieve(Input::Propose)?;
        for input in [Input::Add(3), Input::Heartbeat, Input::Add(3)] {
            cluster.settle(0, input)?;
        }
        cluster.achieve(Input::Propose).map(drop)
    });
}

// No rule prevents the next two mistakes of an operator.

#[test]
fn removing_a_needed_voter_stalls_until_a_stopped_one_returns() {
    play(3, |cluster| {
        cluster.connect(&[&[0, 1]]);
        cluster.achieve(Input::Propose)?;
        cluster.settle(0, Input::Remove(1))?;
        assert_eq!(cluster.nodes[0].add_voter(1).err(), Some(Refusal::ChangePending));
        assert!(cluster.achieve(Input::Propose).is_err_and(|why| why.contains("stall")));
        Ok(())
    });
}

#[test]
fn an_id_that_returns_with_an_empty_disk_splits_the_cluster() -> Checked {
    let mut cluster = Cluster { model: None, ..Cluster::new(3) };
    cluster.replace_2_without_0()?;
    cluster.nodes[2] = Node::new(2, Durable::joiner());
    cluster.connect(&[&[0, 2]]);
    assert!(cluster.achieve(Input::Propose).is_err_and(|why| why.contains("2 is committed as")));
    Ok(())
}
