//! The steps that the model allows and the implementation leaves out, each class with its reason.

use bisim::consensus::Request;
use bisim::protocol::NodeId;
use bisim::raft::{self as shipped, AppendResult, Peer, Role, Server, Timer};
use bisim::state_machine::Logged;
use bisim_models::raft::{Action, Message, ServerId};
use stateright::Model;

use super::compaction::needs_chunk;
use super::{Add, RaftNode, RaftState};
use crate::cluster::{ClusterAction, Envelope, Move, NodeRefinement as _, Site};
use crate::raft::raft::Implementation;
use crate::refinement::{Exception, Refinement};

/// A predicate: whether an exception explains why the code cannot take an action in a state.
type Applies = fn(&Implementation, &RaftState, &Action) -> bool;

fn class(name: &'static str, reason: &'static str, applies: Applies) -> Exception<Implementation> {
    Exception { name, reason, applies }
}

impl Implementation {
    /// Returns the exceptions that can apply with this scope's bounds and options.
    pub(in crate::raft::raft) fn classes(&self) -> Vec<Exception<Self>> {
        let scope = self.scope();
        let mut classes = Self::of_every_scope();
        if scope.nodes > 2 {
            classes.push(class(
                "a heartbeat goes to another follower first",
                "a leader sends to all followers in one event, in the order of their ids, so its \
                 next heartbeat includes this step",
                Self::another_follower_first,
            ));
        }
        if scope.max_log > 0 {
            classes.push(class(
                "a heartbeat holds the entries that fit, or none while others are under way",
                "the model may send any number of entries at any time",
                Self::holds_other_entries,
            ));
        }
        if scope.no_op {
            classes.push(class(
                "a leader makes its no-op when its term begins",
                "the model may append any value, including a no-op, at any time",
                Self::is_a_no_op,
            ));
        }
        if scope.clients > 0 {
            classes.push(class(
                "the command is known",
                "a leader appends no second entry for a command that it has proposed, or whose \
                 reply is in the client's session",
                Self::is_known,
            ));
        }
        if scope.window > 1 || scope.fast_backtracking {
            classes.push(class(
                "nextIndex follows requests and answers",
                "no response in flight leads to this nextIndex, or the leader sets it as soon as \
                 it receives that response",
                Self::sets_next_index_when_due,
            ));
        }
        if scope.snapshots > 0 {
            classes.push(class(
                "snapshots are taken and sent when they are due",
                "the model may snapshot any committed prefix at any time; a server takes snapshots \
                 at certain indexes, and sends one only to a follower that needs discarded entries",
                Self::is_no_snapshot_due,
            ));
        }
        if scope.pre_vote {
            classes.push(class(
                "a term begins when a majority would vote",
                "with pre-vote, a server that cannot win does not start an election",
                Self::lacks_promises,
            ));
        }
        classes
    }

    /// Returns the exceptions that do not depend on any option of the scope.
    fn of_every_scope() -> Vec<Exception<Self>> {
        vec![
            class(
                "the server writes something else first",
                "a server takes its steps in the order of its disk writes",
                |this, state, action| {
                    this.is_busy(state, action) || this.writes_later(state, action)
                },
            ),
            class(
                "the message has arrived",
                "the receiver is already writing the message's effects to disk, so the network can \
                 no longer lose or duplicate it",
                Self::has_arrived,
            ),
            class(
                "no crash is left",
                "the search bounds the number of crashes, but the model may restart a server at \
                 any time",
                Self::no_crash_is_left,
            ),
            class(
                "the write is beyond the bounds",
                "the disk write for this step would start in a state outside the bounds of the \
                 search",
                Self::is_beyond_the_bounds,
            ),
            class(
                "a candidate asks for votes once",
                "a candidate sends RequestVote to each server once, when its term begins",
                Self::has_asked,
            ),
            class(
                "the response is old",
                "a server ignores a duplicated response, or one for an earlier term or role; the \
                 model receives it",
                Self::is_ignored,
            ),
        ]
    }

    pub(super) fn site<'s>(&self, state: &'s RaftState, i: ServerId) -> &'s Site<RaftNode> {
        &state.sites[usize::from(i)]
    }

    pub(super) fn running<'s>(&self, state: &'s RaftState, i: ServerId) -> Option<&'s Server<Add>> {
        self.site(state, i).node.as_ref()?.core().server()
    }

    /// Returns whether a pending write makes the server of `action` take another step first.
    pub(super) fn is_busy(&self, state: &RaftState, action: &Action) -> bool {
        let Some(i) = action.server() else { return false };
        // Background writes delay only `Sync` and `TakeSnapshot`, not the server's other steps.
        let writes = matches!(action, Action::Sync { .. } | Action::TakeSnapshot { .. });
        let pending = self.site(state, i).pending.iter();
        let waits = pending.filter(|pending| writes || !pending.behind);
        let next = waits.flat_map(|pending| &pending.steps).next();
        !matches!(action, Action::Restart { .. })
            && next.is_some_and(|step| self.action(state, step).as_ref() != Some(action))
    }

    fn has_arrived(&self, state: &RaftState, action: &Action) -> bool {
        let (Action::DuplicateMessage { m } | Action::DropMessage { m }) = action else {
            return false;
        };
        let pending = &self.site(state, m.mdest()).pending;
        let before = pending.iter().filter_map(|pending| pending.before.as_ref());
        let mut arrived = before.flat_map(|before| &before.arrived);
        arrived.any(|envelope| self.message(state, envelope).as_ref() == Some(m))
    }

    fn lacks_promises(&self, state: &RaftState, action: &Action) -> bool {
        matches!(*action, Action::Timeout { i } if !self.wins_poll(state, i))
            && !self.is_busy(state, action)
    }

    /// Returns whether the last pre-vote that server `i` needs can arrive within the bounds.
    fn wins_poll(&self, state: &RaftState, i: ServerId) -> bool {
        let Some(server) = self.running(state, i).filter(|server| server.is_polling()) else {
            return false;
        };
        let promises = server.peers().iter().filter(|peer| peer.pre_vote()).count();
        let completes = |envelope: &Envelope<shipped::Message<Add>>| {
            let shipped::Message::PreVoteResponse { term } = envelope.message else { return false };
            let arrives = ClusterAction::Network(Move::Deliver(envelope.clone()));
            (envelope.to, Some(term)) == (NodeId(i.into()), server.current_term().next())
                && !server.peers()[envelope.from.0 as usize].pre_vote()
                && (self.cluster().run(state, &arrives))
                    .is_some_and(|after| self.cluster().within_boundary(&after.state))
        };
        promises == server.peers().len() / 2 && state.network.under_way().iter().any(completes)
    }

    fn no_crash_is_left(&self, state: &RaftState, action: &Action) -> bool {
        matches!(action, Action::Restart { .. }) && state.crashes_left == 0
    }

    /// Returns the timeout, request or delivery that makes a running server begin `action`.
    fn driven(&self, state: &RaftState, action: &Action) -> Option<ClusterAction<RaftNode>> {
        match action {
            Action::Timeout { i } if !self.scope().pre_vote => {
                Some(ClusterAction::Fire { node: NodeId((*i).into()), timer: Timer::Election })
            }
            Action::ClientRequest { i, v } => {
                let is_it = |command: &_| self.value(&Logged::Command(*command)) == *v;
                let request = self.scope().all_commands().find(is_it).map(Request::Propose)?;
                Some(ClusterAction::Request { node: NodeId((*i).into()), request })
            }
            Action::Receive { m } => {
                let is_it =
                    |envelope: &&Envelope<_>| self.message(state, envelope).as_ref() == Some(m);
                let envelope = state.network.under_way().iter().find(is_it)?;
                Some(ClusterAction::Network(Move::Deliver(envelope.clone())))
            }
            _ => None,
        }
    }

    fn is_beyond_the_bounds(&self, state: &RaftState, action: &Action) -> bool {
        self.begun(state, action).is_some_and(|after| !self.cluster().within_boundary(&after))
    }

    /// Returns whether the write for `action` is, or would be, queued behind a background write.
    fn writes_later(&self, state: &RaftState, action: &Action) -> bool {
        let Some(site) = action.server().map(|i| self.site(state, i)) else { return false };
        let behind = site.pending.first().is_some_and(|pending| pending.behind);
        behind
            && match site.held().and_then(|held| held.steps.first()) {
                Some(step) => self.action(state, step).as_ref() == Some(action),
                None => {
                    let begun = self.begun(state, action);
                    begun.is_some_and(|after| self.cluster().within_boundary(&after))
                }
            }
    }

    /// Triggers `action`, and returns the state in which its server has taken it or begun its
    /// write. Returns `None` if the server waits for another write, or takes another step.
    fn begun(&self, state: &RaftState, action: &Action) -> Option<RaftState> {
        let i = action.server()?;
        let site = self.site(state, i);
        if site.held().is_some() {
            return None;
        }
        let node = NodeId(i.into());
        let restarted = match site.node {
            Some(_) => None,
            None => self.cluster().run(state, &ClusterAction::Restart { node }),
        };
        let state = restarted.as_ref().map_or(state, |transition| &transition.state);
        let after = self.cluster().run(state, &self.driven(state, action)?)?;
        let writes = self.site(&after.state, i).held();
        let next = writes.and_then(|pending| pending.steps.first()).or(after.steps.first());
        let next = next.and_then(|step| self.action(&after.state, step));
        (next.as_ref() == Some(action)).then_some(after.state)
    }

    /// Returns whether `action` delivers a response that an idle server ignores, because the
    /// response is of an earlier term or changes nothing.
    fn is_ignored(&self, state: &RaftState, action: &Action) -> bool {
        let Action::Receive { m } = action else { return false };
        let old = match m {
            Message::RequestVoteRequest { .. }
            | Message::AppendEntriesRequest { .. }
            | Message::InstallSnapshotRequest { .. } => {
                return false;
            }
            Message::RequestVoteResponse { mvote_granted, .. } => {
                self.is_counted(state, m, *mvote_granted)
            }
            Message::AppendEntriesResponse { .. } => {
                !self.has_role(state, m.mdest(), Role::Leader) || self.has_acted_on(state, m)
            }
        };
        let term = self.map_term(state, m.mdest());
        !self.is_busy(state, action) && (m.mterm() < term || (m.mterm() == term && old))
    }

    fn has_role(&self, state: &RaftState, i: ServerId, role: Role) -> bool {
        self.running(state, i).is_some_and(|server| server.role() == role)
    }

    /// Returns the receiver's record of the peer that sent `m`.
    fn sender<'s>(&self, state: &'s RaftState, m: &Message) -> Option<&'s Peer> {
        self.running(state, m.mdest())?.peers().get(usize::from(m.msource()))
    }

    /// Returns whether a vote changes nothing: its receiver is no candidate any more, or has
    /// counted it.
    fn is_counted(&self, state: &RaftState, m: &Message, granted: bool) -> bool {
        let counted = self.sender(state, m).is_some_and(|peer| peer.vote() >= Some(granted));
        counted || !self.has_role(state, m.mdest(), Role::Candidate)
    }

    /// Returns whether the leader would ignore each response in flight that maps to `m`. It acts on
    /// a rejection only if it still waits for a response to the rejected request.
    fn has_acted_on(&self, state: &RaftState, m: &Message) -> bool {
        let (Some(leader), Some(peer)) = (self.running(state, m.mdest()), self.sender(state, m))
        else {
            return true;
        };
        let is_news = |envelope: &Envelope<shipped::Message<Add>>| {
            let shipped::Message::AppendEntriesResponse(response) = &envelope.message else {
                return false;
            };
            match response.result {
                AppendResult::Success { .. } => true,
                AppendResult::Failure { prev_log_index: prev, .. } => {
                    let sent = peer.match_index() < prev && prev < peer.next_index();
                    sent && (!peer.is_probing() || prev.next() == peer.next_index())
                }
                AppendResult::Partial { last_included_index, received } => {
                    needs_chunk(leader, peer, last_included_index, received)
                }
            }
        };
        let mut under_way = state.network.under_way().iter();
        !under_way
            .any(|envelope| self.message(state, envelope).as_ref() == Some(m) && is_news(envelope))
    }

    /// The term of a server, as the model counts it.
    fn map_term(&self, state: &RaftState, i: ServerId) -> bisim_models::raft::Term {
        self.map(state).server(i).durable.current_term
    }
}
