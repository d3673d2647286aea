//! Extension: links that break, as an implementation knows them.
//!
//! As published, a leader and a follower lose each other in one step, an oracle tells all servers
//! of one leader, and a leader learns the whole history of each follower. An implementation has
//! none of this. With `links`:
//!
//! - `Timeout` breaks the link between two servers. Each notices by itself (`Disconnected`); what
//!   it sends meanwhile is lost, and then a new link begins.
//! - A server leads, or follows any other one, when it likes. One that does not lead turns its
//!   followers away (`Refuse`), and a leader may leave them (`GiveUp`).
//! - A follower tells its last epoch and transaction alone. A leader that is not ahead of a quorum
//!   cannot go on, nor can one whose epoch a follower would refuse. Only leaders know who has
//!   acknowledged what.
//! - A leader without a quorum cannot process the ACKEPOCH of a follower that had accepted the same
//!   epoch before (step f.1.2 of the paper). That follower may have done so for another leader.
//! - The number in a zxid is the place in the history. It does not begin anew with an epoch.
//! - A leader also commits what ACKLD acknowledges. As published, a transaction that is under way
//!   when a follower comes back can remain uncommitted for ever, and all after it: the follower
//!   gets it with the history, and acknowledges it by ACKLD alone.
//! - A leader proposes its requests before it takes any other step. Otherwise ACKLD could commit a
//!   transaction that the other followers have not got.
//!
//! `recorder` and the history variables are then not kept.

use super::message::Message;
use super::state::{Past, Phase, Role};
use super::{Action, Epoch, History, Index, Server, ServerId, State, Taken, Txn, Zab, require};
use crate::common::SmallSet;

impl State {
    /// The link between two servers breaks.
    pub(super) fn break_link(&mut self, i: ServerId, j: ServerId) -> Taken {
        require(i < j, "the server with the smaller id must be named first")?;
        self.end_link(i, j);
        self.channel_mut(j, i).push(Message::Broken);
        Ok(())
    }

    /// Server `i` breaks its link to `j`, which will notice.
    pub(super) fn end_link(&mut self, i: ServerId, j: ServerId) {
        self.clean(i, j);
        self.channel_mut(i, j).push(Message::Broken);
    }

    /// Server `i` looks for a leader, and forgets all that it knew as one.
    pub(super) fn shut_down(&mut self, i: ServerId) {
        self.follower_shutdown(i);
        let server = self.server_mut(i);
        *server = Server {
            accepted_epoch: server.accepted_epoch,
            current_epoch: server.current_epoch,
            history: without_acks(&server.history),
            last_committed: server.last_committed,
            ..Server::default()
        };
    }

    /// Server `i` follows a leader.
    pub(super) fn follow(&mut self, i: ServerId, leader: ServerId) -> Taken {
        require(self.server(i).state == Role::Looking, "the server has a leader")?;
        let server = self.server_mut(i);
        (server.state, server.zab_state) = (Role::Following, Phase::Discovery);
        server.connect_info = Some(leader);
        self.send(i, leader, Message::CEPOCH { mepoch: self.server(i).accepted_epoch });
        Ok(())
    }

    /// Returns whether follower `j` has accepted the epoch of leader `i`, and not another one's.
    pub(super) fn has_accepted_newly(&self, i: ServerId, j: ServerId) -> bool {
        let leader = self.server(i);
        let newly = |(_, before): &(bool, Epoch)| *before < leader.accepted_epoch;
        leader.acke_recv.contains_key(&j) || leader.cepoch_recv.get(&j).is_some_and(newly)
    }

    /// The guard of every action: a leader with a request to propose only takes more requests,
    /// proposes, or suffers a fault.
    pub(super) fn proposes_at_once(&self, action: &Action) -> Taken {
        use Action::{LeaderBroadcastPROPOSE, LeaderProcessRequest, Restart, Timeout};
        let server = self.server(action.servers().0);
        let own = server.history.iter().filter(|txn| txn.zxid.epoch == server.current_epoch);
        let has_request = (server.state, server.zab_state) == (Role::Leading, Phase::Broadcast)
            && own.count() > server.send_counter.into();
        let is_allowed = matches!(
            action,
            LeaderProcessRequest { .. }
                | LeaderBroadcastPROPOSE { .. }
                | Restart { .. }
                | Timeout { .. }
        );
        require(!has_request || is_allowed, "the leader proposes its request first")
    }

    /// Leader `i` has a new follower.
    pub(super) fn connect(&mut self, i: ServerId, j: ServerId) -> Taken {
        require(self.server(i).state == Role::Leading, "the server does not lead")?;
        let leader = self.server_mut(i);
        leader.learners = leader.learners.with(j.into());
        Ok(())
    }

    /// `GiveUp(i)`: a leader leaves its followers.
    pub(super) fn give_up(&mut self, i: ServerId) -> Taken {
        require(self.server(i).state == Role::Leading, "the server does not lead")?;
        let followers = self.server(i).learners.without(i.into());
        followers.iter().for_each(|j| self.end_link(i, j as ServerId));
        self.shut_down(i);
        Ok(())
    }

    /// `Refuse(i, j)`: server `i` does not lead, and turns follower `j` away.
    pub(super) fn refuse(&mut self, i: ServerId, j: ServerId) -> Taken {
        let m = self.channel(j, i).first();
        require(matches!(m, Some(Message::CEPOCH { .. })), "the first message is no CEPOCH")?;
        require(self.server(i).state != Role::Leading, "the server leads")?;
        if self.server(i).connect_info == Some(j) {
            self.follower_shutdown(i);
        }
        self.end_link(i, j);
        Ok(())
    }
}

impl Zab {
    /// `Disconnected(i, j)`: server `i` notices that its link to `j` is broken.
    pub(super) fn disconnected(&self, next: &mut State, i: ServerId, j: ServerId) -> Taken {
        let m = next.channel(j, i).first();
        require(m == Some(&Message::Broken), "the link is not broken, or has messages left")?;
        next.discard(j, i);
        if next.server(i).connect_info == Some(j) {
            next.follower_shutdown(i);
        } else if next.server(i).learners.contains(j.into()) {
            next.remove_learner(i, j);
            if !self.is_quorum(next.server(i).learners) {
                return next.give_up(i);
            }
        }
        Ok(())
    }

    /// The past of a server, as it tells it.
    pub(super) fn past(&self, server: &Server) -> Past {
        let last = server.history.last().map(|txn| Txn { zxid: txn.zxid, ..Txn::default() });
        let history = match self.constants.links {
            true => last.into_iter().collect(),
            false => server.history.clone(),
        };
        Past { current_epoch: server.current_epoch, history }
    }

    /// A history as a leader sends it.
    pub(super) fn sent(&self, history: &History) -> History {
        if self.constants.links { without_acks(history) } else { history.clone() }
    }

    /// Leader `i` commits what a quorum has acknowledged by ACKLD.
    pub(super) fn commit_outstanding(&self, next: &mut State, i: ServerId) {
        let first = usize::from(next.server(i).last_committed.index);
        for place in first..next.server(i).history.len() {
            let txn = next.server(i).history[place];
            self.try_to_commit(next, i, place as Index + 1, txn);
        }
    }
}

fn without_acks(history: &[Txn]) -> History {
    history.iter().map(|txn| Txn { ack_sid: SmallSet::EMPTY, ..*txn }).collect()
}
