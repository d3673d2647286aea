//! Sends and receipts of messages, as steps of the model.

use bisim_models::raft::{Action, Index, Message, ServerId, term_at};

use super::event::{Event, Kind, Msg, Status};
use super::run::{Run, Sent, Stop, expect, require};
use crate::report::{brief, changes, to_value};

type Outgoing = Result<Option<Message>, Stop>;

impl Msg {
    /// Returns whether the message leaves its sender only after the sender's state is durable.
    pub(super) fn is_promise(&self) -> bool {
        matches!(self.kind, Kind::VoteResp | Kind::AppResp)
    }
}

fn message(event: &Event) -> Result<Msg, Stop> {
    event.msg.ok_or_else(|| Stop::Malformed("missing field `msg`".to_owned()))
}

impl Run {
    pub(super) fn vote_for_itself(&mut self, i: ServerId) -> Result<(), Stop> {
        self.step(&Action::RequestVote { i, j: i })?;
        let request = self.outgoing();
        self.node(i).own_vote = self.deliver(request)?;
        Ok(())
    }

    pub(super) fn send(&mut self, i: ServerId, event: &Event) -> Result<(), Stop> {
        let msg = message(event)?;
        expect("msg.from", msg.from.0, event.nid.0)?;
        expect("msg.term", msg.term, self.term(i))?;
        let j = self.server(msg.to)?;
        // A node logs a vote before it records it, and an acknowledgement after it has appended.
        let reports_after = matches!(msg.kind, Kind::AppResp | Kind::HeartbeatResp);
        if !reports_after {
            self.compare(i, event)?;
        }
        let model = match msg.kind {
            Kind::Vote => self.request_vote(i, j, &msg)?,
            Kind::VoteResp => self.answer_candidate(i, &msg)?,
            Kind::App => self.append_entries(i, j, &msg)?,
            Kind::Heartbeat => {
                let leader = &self.state.server(i).volatile;
                let known = leader.match_index[usize::from(j)];
                self.expect_index("msg.commit", msg.commit, leader.commit_index.min(known))?;
                self.entries_after(i, j, known, 0)?
            }
            Kind::Snap => {
                self.step(&Action::InstallSnapshot { i, j, last: self.relative(msg.entries) })?;
                self.outgoing()
            }
            Kind::AppResp if i == j => self.append_proposals(i, &msg)?,
            Kind::AppResp | Kind::HeartbeatResp => self.answer_leader(i, j, &msg)?,
        };
        if reports_after {
            self.compare(i, event)?;
        }
        let sent = self.sent.entry(msg).or_insert(Sent { line: event.line, model: None });
        sent.model = sent.model.take().or(model);
        Ok(())
    }

    pub(super) fn receive(&mut self, i: ServerId, event: &Event) -> Result<(), Stop> {
        let msg = message(event)?;
        self.compare(i, event)?;
        expect("msg.to", msg.to.0, event.nid.0)?;
        let j = self.server(msg.from)?;
        let sent = self.sent.get(&msg).ok_or_else(|| self.unsent(&msg))?;
        let (line, model) = (sent.line, sent.model.clone());
        if msg.is_promise() {
            self.node(j).disk.confirm(line);
        }
        self.node(i).request = None;
        match msg.kind {
            // The model receives a request only when the node responds. Otherwise it is lost.
            Kind::Vote | Kind::App | Kind::Heartbeat | Kind::Snap => {
                self.node(i).request = Some((msg, event.state.commit));
            }
            // A leader acknowledges its own entries once they are durable.
            Kind::AppResp if i == j && self.leads(i, msg.term) => {
                for _ in self.state.server(i).durable.synced..self.relative(msg.index) {
                    self.step(&Action::Sync { i })?;
                }
            }
            _ if msg.term == self.term(i) => drop(self.deliver(model)?),
            _ => {}
        }
        Ok(())
    }

    fn request_vote(&mut self, i: ServerId, j: ServerId, msg: &Msg) -> Outgoing {
        require(self.node(i).status == Some(Status::Candidate), "the node is not a candidate")?;
        expect("msg.index", msg.index, self.last_index(i))?;
        self.expect_log_term(i, msg)?;
        self.step(&Action::RequestVote { i, j })?;
        Ok(self.outgoing())
    }

    fn answer_candidate(&mut self, i: ServerId, msg: &Msg) -> Outgoing {
        let response = if msg.from == msg.to {
            expect("msg.reject", msg.reject, false)?;
            self.node(i).own_vote.take()
        } else {
            let (request, _) = self.answered(i, msg, &[Kind::Vote])?;
            // A node that knows a leader refuses votes that the model would grant.
            if msg.reject {
                return Ok(None);
            }
            self.deliver(self.in_model(&request))?
        };
        let is_granted = response.as_ref().and_then(Message::vote).is_some();
        require(is_granted, "the node has a later term or log, or has voted for another node")?;
        Ok(response)
    }

    fn append_entries(&mut self, i: ServerId, j: ServerId, msg: &Msg) -> Outgoing {
        if msg.index < self.base {
            return Err(Stop::Undecided(
                "the leader sends entries that precede the start of the trace".to_owned(),
            ));
        }
        let entries = msg.entries.try_into().unwrap_or(Index::MAX);
        let request = self.entries_after(i, j, self.relative(msg.index), entries)?;
        self.expect_log_term(i, msg)?;
        self.expect_index("msg.commit", msg.commit, self.state.server(i).volatile.commit_index)?;
        Ok(request)
    }

    /// Sends entries. `nextIndex` is taken from the trace: safety does not depend on it.
    fn entries_after(&mut self, i: ServerId, j: ServerId, prev: Index, entries: Index) -> Outgoing {
        self.state.server_mut(i).volatile.next_index.set(j.into(), prev.saturating_add(1));
        self.step(&Action::AppendEntries { i, j, entries })?;
        Ok(self.outgoing())
    }

    fn expect_log_term(&mut self, i: ServerId, msg: &Msg) -> Result<(), Stop> {
        let term = term_at(&self.state.server(i).durable.log, self.relative(msg.index));
        let term = term.map_or_else(|| *self.base_term.get_or_insert(msg.log_term), u64::from);
        expect("msg.logTerm", msg.log_term, term)
    }

    /// Appends the leader's pending proposals in the model. etcd may drop a membership change.
    ///
    /// No event announces the entry that updates a node or leaves a joint configuration. So a
    /// leader without a pending proposal may append one entry.
    fn append_proposals(&mut self, i: ServerId, msg: &Msg) -> Outgoing {
        let (normal, changes) = std::mem::take(&mut self.node(i).proposed);
        let appended = msg.index.saturating_sub(self.last_index(i));
        for _ in 0..appended.clamp(normal, (normal + changes).max(1)) {
            self.step(&Action::ClientRequest { i, v: 0 })?;
        }
        expect("msg.reject", msg.reject, false)?;
        expect("msg.index", msg.index, self.last_index(i))?;
        Ok(None)
    }

    fn answer_leader(&mut self, i: ServerId, j: ServerId, msg: &Msg) -> Outgoing {
        let (request, commit) = self.answered(i, msg, &[Kind::App, Kind::Heartbeat, Kind::Snap])?;
        // The node responds to a deposed leader with an empty `AppResp` that carries the new term.
        if request.term < msg.term {
            expect("msg.type", msg.kind, Kind::AppResp)?;
            return expect("msg.index", msg.index, 0).map(|()| None);
        }
        let is_heartbeat = request.kind == Kind::Heartbeat;
        expect(
            "msg.type",
            msg.kind,
            if is_heartbeat { Kind::HeartbeatResp } else { Kind::AppResp },
        )?;
        let is_old = request.kind == Kind::App && request.index < commit
            || request.kind == Kind::Snap && request.entries <= commit;
        let mut model = self.in_model(&request);
        // etcd ignores a request below its commit index, and acknowledges that index. The model
        // loses the request, and delivers an empty one at that index if the sender still leads.
        if is_old {
            expect("msg.index", msg.index, commit)?;
            if !self.leads(j, request.term) {
                return Ok(None);
            }
            model = self.entries_after(j, i, self.relative(commit), 0)?;
        }
        let response = self.deliver(model)?;
        if let Some(Message::AppendEntriesResponse { msuccess, mmatch_index, .. }) = response {
            expect("msg.reject", msg.reject, !msuccess)?;
            let is_echo = is_heartbeat || !msuccess;
            let index = if is_echo { request.index } else { self.absolute(mmatch_index) };
            expect("msg.index", msg.index.max(self.base), index.max(self.base))?;
        }
        Ok(response)
    }

    /// Takes the pending request that `msg` responds to, with the commit index at its arrival.
    fn answered(&mut self, i: ServerId, msg: &Msg, kinds: &[Kind]) -> Result<(Msg, u64), Stop> {
        let request = self.node(i).request.take().filter(|(request, _)| {
            request.from == msg.to && request.term <= msg.term && kinds.contains(&request.kind)
        });
        request.ok_or_else(|| Stop::Violated("the node has received no such request".to_owned()))
    }

    fn in_model(&self, msg: &Msg) -> Option<Message> {
        self.sent.get(msg)?.model.clone()
    }

    /// Returns the error for a `msg` that is not in flight. It names the most similar sent message.
    fn unsent(&self, msg: &Msg) -> Stop {
        let logged = to_value(msg);
        let similar = self.sent.iter().filter(|(other, _)| other.kind == msg.kind);
        let similar = similar.map(|(other, sent)| {
            let is_elsewhere = (other.from, other.to) != (msg.from, msg.to);
            (is_elsewhere, changes(&logged, &to_value(other)), sent.line)
        });
        let nearest = similar.min_by_key(|(is_elsewhere, fields, line)| {
            (*is_elsewhere, fields.len(), std::cmp::Reverse(*line))
        });
        let nearest =
            nearest.map_or("no message of this type was sent".to_owned(), |(_, fields, line)| {
                let fields = fields.into_iter().map(|field| {
                    let [logged, sent] = [field.before, field.after].map(|v| brief(&v.into()));
                    format!("{} is {logged} here, and {sent} there", field.path)
                });
                format!(
                    "the closest match, sent in line {line}, differs: {}",
                    fields.collect::<Vec<_>>().join("; ")
                )
            });
        Stop::Unsent(msg.from, format!("the message is not in flight; {nearest}"))
    }
}
